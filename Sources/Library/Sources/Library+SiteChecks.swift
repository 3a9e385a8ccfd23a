import Claims
import Edge
import Foundation
public import Operations
import Primitives
import Routing
import Storage
import Synchronization
import Transport

// `source check`: what a site does with a stranger's requests for a source's files.
extension Library {
    private typealias Handover = (outcome: SiteOutcome, request: SiteRequest)
    private typealias Verdict = (sentence: String, isFault: Bool)

    private static let sampleLimit = 5
    private static let refusals = [401, 403]

    public func check(_ request: SiteCheckRequest) async throws -> SiteCheckView {
        guard let source = sources.settings[request.source] else { throw Self.unknownSource(request.source) }
        let paths = try await sources.paths(of: request.source)
        let known = await paths.site.flatMap { $0 == .hidden ? nil : $0.host + $0.folder + "/" } ?? source.url
        guard let url = (request.link ?? known).flatMap({ URL(string: $0) }), ["http", "https"].contains(url.scheme),
            url.host() != nil, url.query() == nil
        else {
            throw AdminError(
                .unusable, "Give your site's link of this source's folder, such as https://anna.example/files/.")
        }
        let isFile = !url.hasDirectoryPath && !url.pathExtension.isEmpty
        let folder = url.absoluteString + (url.absoluteString.hasSuffix("/") ? "" : "/")
        let samples =
            isFile
            ? [(url.absoluteString, await paths.key(endingLike: url.absoluteString))]
            : await paths.samples(Self.sampleLimit).map { key -> (String, String?) in
                (folder + key.drop { $0 != "/" }.dropFirst(), key)
            }
        guard !samples.isEmpty else {
            throw AdminError(
                .conflict, "The node knows no file of \(OldLink.leastLength) or more there; give the link of one.")
        }
        var view = SiteCheckView()
        for (link, key) in samples {
            let (plain, local, needsMember) = await tryHere(link, key, of: paths)
            var verdict = local
            if !local.isFault, let outside = await tryOutside(link, key, here: plain, of: paths) {
                (view.member, verdict) = (outside.member, outside.verdict ?? local)
            } else if !local.isFault, needsMember, source.outsideCheck != false {
                verdict = ("The site keeps this file. " + SourcePaths.withoutMember, true)
            }
            view.findings.append(SiteCheckView.Finding(link, verdict.sentence, isFault: verdict.isFault))
        }
        return view
    }

    /// Nil if the site has not handed the request with this mark over.
    private func watching<Value>(_ body: (UInt64) async -> Value) async -> (Value, Handover?) {
        let mark = UInt64.random(in: 1 ... .max)
        sources.checks.withLock { $0[mark] = .some(nil) }
        let value = await body(mark)
        return (value, sources.checks.withLock { $0.removeValue(forKey: mark) ?? nil })
    }

    private func tryHere(_ link: String, _ key: String?, of paths: SourcePaths) async -> (
        plain: AnswerHead?, Verdict, needsMember: Bool
    ) {
        var request = WebClient.request("GET", link)
        request.timeLimit = .seconds(8)
        guard let plain = await paths.pieces.host.firstByte(of: request) else {
            return (nil, ("The site does not answer this node, or its certificate is not valid.", true), false)
        }
        let (handed, handover) = await watching { [request] mark in
            var request = request
            request.fields =
                request.fields.filter { $0.name != "CDN-Loop" } + [HeaderField(name: SiteCheck.field, value: "\(mark)")]
            return await paths.pieces.host.firstByte(of: request)
        }
        guard let handover else { return (plain, await explain(plain, at: link, key, of: paths), false) }
        guard handover.outcome == .taken else {
            return (plain, Self.explain(handover.outcome, of: paths.name), false)
        }
        let needsMember = SiteView(plain, at: sources.clock.second)?.hasAllRules(for: handover.request) != true
        return (plain, compare(plain, with: handed), needsMember)
    }

    private func compare(_ plain: AnswerHead, with handed: AnswerHead?) -> Verdict {
        guard let handed, [200, 206, 302].contains(handed.status) else {
            let answer = handed.map { "the status \($0.status)" } ?? "no answer"
            return ("With the node, readers get \(answer); `\(program) status` may say why.", true)
        }
        let lost = SiteView(plain, at: sources.clock.second)?.lost(in: handed) ?? []
        guard !lost.isEmpty else { return ("The node answers, and nothing differs but the sender.", false) }
        return (
            "With the node, \(HumanReadable.names(lost)) is lost, changed or sent twice; remove the site's lines that change a proxy's headers.",
            true
        )
    }

    /// Why the site has not asked the node.
    private func explain(_ plain: AnswerHead, at link: String, _ key: String?, of paths: SourcePaths) async -> Verdict {
        var asked = SiteRequest()
        if let url = URL(string: link), let host = url.host() {
            (asked.name, asked.host) = (
                host, "\(url.scheme ?? "")://\(host):\(url.port ?? (url.scheme == "https" ? 443 : 80))"
            )
            asked.folder = String(url.path(percentEncoded: true).dropLast(key?.drop { $0 != "/" }.count ?? 0))
        }
        let site = SourceSite(asked)
        guard ![404, 410].contains(plain.status) else {
            return ("The site does not have this link; give the link of the folder that the source reads.", true)
        }
        guard await paths.hasLines(site) else {
            return (
                "The site lacks the lines of `\(program) web-server <server> --old-links`, or has outdated ones; add them, and reload it.",
                true
            )
        }
        guard plain.status < 300 else {
            if let key { await paths.check(key, at: site) }
            return ("The site answers a stranger with the status \(plain.status), so it keeps this file.", false)
        }
        return (
            "The site sends this file without asking the node. With nginx, write the line from the first comment into the file's location, after its "
                + "“if” lines and before any “rewrite … break”. With Caddy, move the lines into the file's “handle” block. The folder in the lines has to be that of this link.",
            true
        )
    }

    private static func explain(_ outcome: SiteOutcome, of source: String) -> Verdict {
        switch outcome {
        case .wrongSecret:
            ("The lines are for another node, or for an earlier key of this one; print them again.", true)
        case .missing:
            (
                "The node lacks this file, or holds it back; `\(program) source list` and `\(program) secrets` may say why.",
                true
            )
        case .unreachable: (SourcePaths.withoutLines, true)
        case .otherFile:
            (
                "The site sends another file than the source “\(source)” has, so it keeps this one; check the folder in the lines.",
                true
            )
        case .taken, .small: ("The site keeps this file, since it is small or made by a program.", false)
        case .refused: ("The site refuses this file to strangers, so it keeps it.", false)
        case .personal:
            (
                "The site keeps this file, since it comes with a cookie, as private or compressed, or differs between readers.",
                false
            )
        }
    }

    private func tryOutside(_ link: String, _ key: String?, here: AnswerHead?, of paths: SourcePaths) async -> (
        member: String, verdict: Verdict?
    )? {
        let statusHere = here?.status ?? 0
        // Without an answer here, the source tells how long the file is.
        let known = await paths.length(of: key)
        let length = here.flatMap { SiteView($0, at: sources.clock.second)?.length } ?? known
        let (answer, handover) = await watching {
            await paths.outlet.askMember(SiteCheck(of: link, length: length, mark: $0))
        }
        guard let (member, status) = answer else { return nil }
        if statusHere < 300, length != .zero, (Self.refusals + [404]).contains(status) {
            if let key { await paths.withdraw(key) }
            return (
                member,
                (
                    "The site refuses \(member), but not this machine. If the file is private, remove the rule that lets this machine in.",
                    true
                )
            )
        }
        if Self.refusals.contains(statusHere), (200..<300).contains(status) {
            return (
                member,
                (
                    "The site gives this file to \(member), but not to this machine, so it keeps it; let this machine's addresses in.",
                    true
                )
            )
        }
        guard let reader = handover?.request.reader, TrustedProxies.isLocal(reader) else { return (member, nil) }
        return (member, (ProxySetupNotice.local(reader).sentence + ".", true))
    }
}

extension SourcePaths {
    fileprivate func length(of key: String?) -> ByteCount {
        key.flatMap { paths[$0]?.version?.routing.length ?? paths[$0]?.posted?.record.length } ?? .zero
    }

    fileprivate func key(endingLike link: String) -> String? {
        paths.keys.filter { link.hasSuffix($0.drop { $0 != "/" }) }.max { $0.count < $1.count }
    }

    /// The keys of large files that differ in their folders or endings, since these may fall under different rules.
    fileprivate func samples(_ limit: Int) async -> [String] {
        var keys = paths.keys.filter { length(of: $0) >= OldLink.leastLength }.sorted()
        var (folders, left) = ([[String]()][...], 50)
        while left > 0, let folder = folders.popFirst() {
            left -= 1
            for entry in (try? await pieces.origin.list(folder, limit: 1000)) ?? [] {
                if entry.length == nil { folders.append(folder + [entry.name]) }
                if entry.length ?? .zero >= OldLink.leastLength {
                    keys.append(([name] + folder + [entry.name]).map(PercentEncoding.encode).joined(separator: "/"))
                }
            }
        }
        var kinds: Set<[Substring]> = []
        return Array(
            keys.filter { key in
                let (names, ending) = (key.split(separator: "/"), key.lowercased().split(separator: ".").last ?? "")
                return !OldLink.siteEndings.contains(String(ending))
                    && kinds.insert(names.dropLast().prefix(2) + [ending]).inserted
            }.prefix(limit))
    }
}
