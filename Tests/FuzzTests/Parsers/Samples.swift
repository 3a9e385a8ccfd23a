import Catalogue
import Foundation
import Membership
import Overlay
@_spi(Verification) import Primitives

@testable import Transport

/// Small valid values of every kind that nodes exchange. The fuzzer's inputs are made from them.
enum Samples {
    static let now = WallTime(milliseconds: 1_790_000_000_000)
    static let founder = identity(1)
    static let member = identity(2)
    static let stranger = identity(3)
    static let networkKey = Bytes32(9, 9, 9, 9)
    static let file = FileID(Bytes32(1, 2, 3, 4))
    static let privateLink: PrivateLink = {
        var generator = SeededGenerator(seed: 1)
        return PrivateLink(content: file, key: LinkKey(using: &generator))
    }()

    /// A different key for each number, the same in every run.
    static func identity(_ number: UInt64) -> Identity {
        Identity(signingSecret: Bytes32(number, 1, 2, 3), agreementSecret: Bytes32(number, 4, 5, 6))
    }

    static let certificate = founder.sign(
        MembershipCertificate(subject: member.nodeID, issuer: founder.nodeID, network: founder.nodeID, issuedAt: now)
    ).value

    static func card(_ identity: Identity, certificate: MembershipCertificate?, endpoints: String...) -> ContactCard {
        identity.sign(
            ContactCard(
                nodeID: identity.nodeID, agreementKey: identity.agreementKey, network: founder.nodeID, version: 7,
                name: "küche", endpoints: endpoints.compactMap { Endpoint($0) }, url: "http://192.0.2.1:8080",
                place: Place(latitude: 52.5, longitude: 13.4), share: .gigabytes(8), period: .month,
                certificate: certificate)
        ).value
    }

    static let founderCard = card(founder, certificate: nil, endpoints: "192.0.2.1:8080")
    static let memberCard = card(member, certificate: certificate, endpoints: "192.0.2.2:8080", "[2001:db8::2]:8080")

    static let status = member.sign(
        ResourceStatus(
            node: member.nodeID.short, version: 9, remaining: QuantisedByteCount(.gigabytes(1)), load: 1,
            freeDisk: QuantisedByteCount(.gigabytes(2)),
            coordinate: NetworkCoordinate(x: 1, y: -2, z: 3, height: 4, error: 5))
    ).value
    static let vote = founder.sign(
        FailureVote(subject: member.nodeID.short, issuer: founder.nodeID.short, version: 9)
    ).value
    static let departure = member.sign(Departure(node: member.nodeID.short, version: 10)).value
    static let news: [MemberNews] = [
        .card(founderCard), .card(memberCard), .status(status), .vote(vote), .departure(departure),
    ]

    static let networkStatements: [NetworkStatement] = {
        guard
            let ban = Ban(
                subject: member.nodeID, issuer: founder.nodeID, network: founder.nodeID, sequence: 3, at: now,
                includesInvited: true, reason: "spam – 迷惑"),
            let charter = Charter(
                issuer: founder.nodeID, network: founder.nodeID, version: 4, isOpen: true,
                deputies: [member.nodeID, stranger.nodeID])
        else { preconditionFailure("statements within their limits") }
        let revocation = KeyRevocation(
            node: member.nodeID, successor: stranger.nodeID, network: founder.nodeID, at: now)
        return [
            .ban(founder.sign(ban).value), .charter(founder.sign(charter).value),
            .revocation(member.sign(revocation).value),
        ]
    }()

    static let pulse = Pulse(
        number: 5, interval: .seconds(60), range: ChangeRange(epoch: 3, after: 4, through: 9),
        acknowledgement: Cursor(epoch: 1, position: 2), hasMore: true, mentions: [6, 7], wants: [8],
        minute: 29_000_000, quietHash: 99, coordinate: NetworkCoordinate(x: 6, y: 7, z: -8, height: 9, error: 10))
    static let messages: [Message] = [
        .pulse(pulse), .pulseReply(pulse), .probe(number: 1), .probeReply(number: 2), .indirectFailure(number: 8),
        .line(
            LineMessage(
                .sampled(LineSample(rate: .megabits(8), limit: .eitherLine)),
                report: LineReport(
                    speed: .measured(.megabits(20)), load: LineLoad(downloads: 3, backlog: .megabytes(9))))),
        .line(
            LineMessage(.readers(ReaderCounts(arrived: 3, finished: 2, broken: 1)), report: LineReport(speed: .unknown))
        ),
        .line(LineMessage(.readersWanted(areFailing: true), report: LineReport(speed: .unknown))),
        .line(LineMessage(.crowded(FileID(Bytes32(1, 2, 3, 4))), report: LineReport(speed: .unknown))),
        .indirectProbe(number: 3, target: member.nodeID.short), .indirectReply(number: 4),
        .suspicion(number: 5, version: 6), .buckets(minute: 7, hashes: Array(repeating: 8, count: 256)),
        .rows(MemberDigests(minute: 8, buckets: BucketSet(), rows: [.init(id: 1, hash: 2)], isQuestion: true)),
        .urgentNews,
    ]

    static func posting(
        length: ByteCount = .megabytes(1), audience: PermittedHolders = .network, key: LinkKey? = nil,
        expires: WallTime? = nil
    ) -> Posting {
        guard
            let draft = Posting(
                file: key == nil ? file : privateLink.file, publisher: founder.nodeID, length: length, name: "film.mp4",
                mediaType: "video/mp4", sha256: .zero, audience: audience, keyHash: key?.sha256, replicas: 3,
                postedAt: now, expires: expires, sequence: 4)
        else { preconditionFailure("a posting within its limits") }
        return founder.sign(draft).value
    }

    static let postings = [
        posting(), posting(length: .zero), posting(audience: .named([founder.nodeID, member.nodeID].sorted())),
        posting(expires: now + .seconds(3600)), posting(key: privateLink.key),
    ]
    static let manifest = Manifest(posting: postings[0], pieces: Array(repeating: Bytes32(1, 2, 3, 4), count: 4))
    static let announcement = member.sign(
        HolderAnnouncement(file: file, holder: member.nodeID, version: 3, state: .filling)
    ).value
    static let withdrawal = founder.sign(Withdrawal(of: postings[3], at: now)).value
    static let offer = FileOffer(
        posting: postings[0], holders: [founder.nodeID], group: [founder.nodeID, member.nodeID])

    static var bitfield: Bitfield {
        var field = Bitfield(count: 70)
        field.insert(3..<67)
        return field
    }

    static let catalogueRequests: [CatalogueRequest] = [
        .announce([announcement, announcement], postings, [withdrawal]), .confirm([file]), .lookUp(file), .offer(offer),
        .firstCopy(offer, reads: 7),
        .compare(FileRanges([.init(1...5, digest: 3), .init(7...7, digest: 4)], salt: 9, asksBack: true)),
        .manifest(file), .pieces(file),
    ]
    static let catalogueAnswers: [CatalogueAnswer] = [
        .noted, .found(postings, [announcement], [withdrawal]), .withdrawn([withdrawal]),
        .differing(Bitfield(count: 9, full: true)),
        .confirmed(postings, [withdrawal], unknown: [file]), .unknown, .accepted, .declined(.policy),
        .manifest(manifest),
        .pieces(bitfield),
    ]
    static let requests: [PeerRequest] =
        catalogueRequests.map(PeerRequest.catalogue) + [
            .introduce(news), .introduce(news, wantsTable: false),
            .prove(nonce: .zero, by: memberCard), .callBack(memberCard), .rules(.compare(digest: 7)),
            .rules(.exchange(networkStatements, wanted: [8])), .batch([.manifest(file), .pieces(file)]),
        ] + (audit.map { [.audit($0)] } ?? [])
    static let audit = AuditRequest(
        posting: postings[0],
        announcement: member.sign(HolderAnnouncement(file: file, holder: member.nodeID, version: 3, state: .complete))
            .value,
        proof: BlockProof(block: 7, leaf: .zero, path: Array(repeating: .zero, count: 6)))
    static let answers: [PeerAnswer] =
        catalogueAnswers.map(PeerAnswer.catalogue) + [
            .table(news), .proof(member.sign(URLProof(node: member.nodeID, nonce: .zero, url: "http://a")).value),
            .dialBack(
                DialBackResult(
                    url: .silent,
                    endpoints: [DialBackResult.EndpointResult(Endpoint(address: .v4(1), port: 2), .answered)])),
            .dialBack(DialBackResult(url: .untried, endpoints: [], newer: memberCard)), .rules(.same),
            .rules(.held([7, 8])), .rules(.statements(networkStatements)), .batch([.unknown, .noted]),
        ]

    static let invite = Invite(
        inviter: founder.nodeID, network: founder.nodeID, url: "http://192.0.2.1:8080", expires: now)
    static let joinRequests = [
        JoinRequest(by: member, invite: nil), JoinRequest(by: member, invite: invite),
        JoinRequest(
            by: member, invite: invite,
            reachedAt: [
                Endpoint(address: .v4(0x0909_0909), port: 80),
                Endpoint(address: .v6(high: 0x2A00 << 48, low: 1), port: 9),
            ]),
    ]
    static let joinAnswers: [JoinAnswer] = joinRequests.compactMap { request in
        try? JoinAdmission.answer(
            request, by: founder, network: founder.nodeID, networkKey: networkKey, table: news,
            certificates: [certificate], seenAs: IPAddress("192.0.2.2"), at: now
        ).value
    }

    static var statementVerifier: StatementVerifier {
        let statementVerifier = StatementVerifier(founder: founder.nodeID)
        for card in [founderCard, memberCard] { statementVerifier.learn(Verified(checked: card)) }
        return statementVerifier
    }
}
