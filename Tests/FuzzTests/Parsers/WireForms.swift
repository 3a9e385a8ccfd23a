import Allowance
import Catalogue
import Membership
import Overlay
import Primitives
import Storage

@testable import Transport
@testable import Website

extension Subject {
    /// Everything in wire format. The parsers accept each value in only one form, the one that this code writes.
    /// Anything that is passed on has to be accepted by other nodes.
    static let wireForms: [Subject] = [
        wire("card", Samples.founderCard, Samples.memberCard, limit: 600) { card in
            try claim(card.wireBytes.count <= ContactCard.byteLimit, "a card of \(card.wireBytes.count) bytes")
            try claimPrintable(card.name, "the name of a node")
            try claimPrintable(card.url, "the URL of a node")
            for endpoint in card.endpoints {
                try claim(Endpoint(endpoint.description) == endpoint, "an address in another form: \(endpoint)")
            }
        },
        wire("news", all: Samples.news, limit: 700),
        wire("network-statement", all: Samples.networkStatements, limit: 700) { statement in
            if case .ban(let ban) = statement { try claimPrintable(ban.reason, "the reason of a ban") }
        },
        wire(
            "envelope",
            all: Samples.messages.map { Envelope($0) } + [
                Envelope(.probe(number: 1), news: Array(Samples.news.dropFirst()))
            ], limit: 1200),
        wire("posting", all: Samples.postings, limit: 4096) { posting in
            try claimPrintable(posting.name, "the name of a file")
            try claim(posting.length <= PieceGeometry.lengthLimit, "a length of \(posting.length)")
            try claim(!posting.name.utf8.contains(UInt8(ascii: "/")), "a name with a slash")
            try claim(posting.geometry.count <= PieceGeometry.pieceLimit, "\(posting.geometry.count) pieces")
        },
        wire("manifest", Samples.manifest, limit: 4096) { _ = $0.isConsistent },
        wire("bitfield", Samples.bitfield, Bitfield(count: 0), Bitfield(count: 9, full: true), limit: 600) { field in
            let runs = field.runs
            try claim(runs.reduce(0) { $0 + $1.count } == field.setCount, "runs that do not match its pieces")
            try claim(field.isFull == (field.setCount == field.count), "a wrong count")
        },
        wire("request", all: Samples.requests, limit: 8192) { request in
            try claim(request.wireBytes.count <= PeerProtocol.requestLimit.bytes, "a request too long to send on")
            try claim(PeerRequestKind(rawValue: request.name) != nil, "a request that the table lacks")
        },
        wire("answer", all: Samples.answers, limit: 8192),
        wire("join-request", all: Samples.joinRequests, limit: 400) { request in
            let checked = Result { () throws(JoinRefusal) in
                try JoinAdmission.check(
                    request.wireBytes, signedBy: Samples.member.nodeID, own: Samples.founder.nodeID, isOpen: false,
                    refusesPrivate: true, seenAs: .v4(0x0909_0909))
            }
            if case .failure(let refusal) = checked { try claimPrintable("\(refusal)", "a refusal") }
        },
        wire(
            "certificate-check",
            all: [ACMEChallengeResponse(host: "cdn.friends.example", token: "a", text: "a.b")].compactMap(\.self),
            limit: 400
        ) { answer in
            try claimPrintable(answer.text, "the answer to a check")
        },
        wire("download-report", Samples.downloadReport, limit: 600),
        wire("timed-download-report", Samples.timedDownloadReport, limit: 600),
        wire(
            "file-report", all: [FileReport(of: Samples.file, reason: "Das ist verboten. 🚫")].compactMap(\.self),
            limit: 600
        ) { report in
            try claimPrintable(report.reason, "the reason of a report")
            try claim(report.reason.utf8.count <= FileReport.reasonLimit, "a reason that is too long")
        },
        wire(
            "application",
            Application(
                Samples.joinRequests[0], name: "Kellertür", url: "https://b.example", place: nil,
                monthlyShare: .gigabytes(8), message: "<b>Hi"),
            limit: 1200
        ) { try claimPrintable($0.name + $0.url + $0.message, "a request to join") },
        wire(
            "application-answer",
            ApplicationAnswer(.waiting, by: Samples.founder.nodeID, name: "anna", url: "http://a:1"), limit: 400
        ) {
            try claimPrintable($0.name + $0.url, "the answer to a request to join")
        },
        wire("support-order", supportOrder, limit: 2000) { try claimPrintable($0.address.url, "a publisher's URL") },
        wire(
            "support-report",
            SupportReport(by: Samples.founder.nodeID, at: supportOrder.address, answering: supportOrder), limit: 1000
        ) {
            try claim($0.lendable >= .zero && $0.room < .max / 2, "a supporter's figures that can overflow")
        },
        wire("move-question", MoveQuestion(about: Samples.founder.nodeID, hasNews: true), limit: 100),
        wire(
            "blocks", BlockList([.site("a.example"), .program("curl")].map { BlockList.Entry($0, until: .latest) }),
            limit: 600),
        wire("link-check", LinkCheck(of: Samples.file), LinkCheck(of: nil), limit: 100),
        wire(
            "whole-audit", WholeAudit(of: Samples.file, ByteCount(9), at: "http://a/b?via=c", followsRedirects: true),
            limit: 600),
        wire("site-check", SiteCheck(of: "http://a/b.zip", length: ByteCount(9), mark: 7), limit: 600),
        wire("link-trials", LinkCheck.Answer([LinkCheck.Trial(at: "http://a", isIPv6: true, .silent)]), limit: 600),
        wire(
            "move-answer",
            MoveAnswer(
                in: Samples.founder.nodeID,
                votes: [
                    MoveVote(
                        by: NodeID(.zero), moving: NodeID(.zero), to: Samples.founder.nodeID,
                        at: WallTime(milliseconds: 1))
                ],
                follows: true, mayFound: true), limit: 1000),
        wire("arrivals", Arrivals([Samples.certificate]), limit: 1000),
        wire("join-answer", all: Samples.joinAnswers, limit: 4096),
        wire("certificate", Samples.certificate, limit: 300),
        wire("announcement", Samples.announcement, limit: 300),
    ]

    private static var supportOrder: SupportOrder {
        // Seeds are the same in each run, so the random nonce is replaced.
        var order = SupportOrder(
            from: NodeAddress("http://a:1", secureURL: "https://a"), knowing: ListPosition(edition: 7, count: 2))
        order.drop = [FileID(.zero)]
        order.pass = SupportPass(by: Samples.founder.nodeID, for: Samples.founder.nodeID, account: "show")
        let bytes = order.wireBytes
        return (try? SupportOrder(wireBytes: [bytes[0]] + Bytes32.zero.array + bytes.dropFirst(33))) ?? order
    }

    private static func wire<Value: WireCodable & Equatable & Sendable>(
        _ name: String, _ seeds: Value..., limit: Int, also: @escaping @Sendable (Value) throws -> Void = { _ in }
    ) -> Subject {
        wire(name, all: seeds, limit: limit, also: also)
    }

    static func wire<Value: WireCodable & Equatable & Sendable>(
        _ name: String, all seeds: [Value], limit: Int, also: @escaping @Sendable (Value) throws -> Void = { _ in }
    ) -> Subject {
        Subject(name: name, limit: limit, seeds: { seeds.map(\.wireBytes) }) { bytes in
            let value: Value
            switch Result(catching: { () throws(WireError) in try Value(wireBytes: bytes) }) {
            case .success(let read): value = read
            case .failure(let error):
                try claimPrintable(error.description, "the error")
                return false
            }
            let written = value.wireBytes
            try claim(
                written == bytes,
                "two forms of one value: \(written.count) bytes are written where \(bytes.count) were read")
            try claim((try? Value(wireBytes: written)) == value, "what is written is read as something else")
            try also(value)
            return true
        }
    }
}

extension Samples {
    fileprivate static var timedDownloadReport: DownloadReport {
        var report = downloadReport
        for megabits: Int64 in [8, 8, 100] { report.counts[0].speeds.add(.megabits(megabits)) }
        return report
    }

    fileprivate static let downloadReport = DownloadReport(
        counts: ["DE", ""].map {
            DownloadCount(
                file: file, day: 20_000, country: $0,
                totals: DownloadTotals(complete: 3, partial: 1, bytes: .megabytes(9)))
        })
}
