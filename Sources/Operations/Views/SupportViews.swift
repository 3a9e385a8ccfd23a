public import Primitives

/// `GET /v1/supporters`: the nodes that serve this node's files without being members, and those that it does this for.
public struct SupportView: Codable, Equatable, Sendable {
    /// Whether strangers may offer help, and the pages ask for it.
    public var wantsHelp = false
    public var supporters: [SupporterView] = []
    public var supported: [SupportedView] = []
    /// Only in `status`, and nil if there are none.
    public var mirrors: [MirrorView]?

    public init() {}

    /// Labels and texts for `status`.
    public func facts(option: String) -> [(String, String)] {
        let serving = supporters.count { $0.state == .serving }
        let sent = supporters.reduce(ByteCount.zero) { $0 + $1.sent }
        let summary =
            "\(serving) of \(supporters.count) serving, \(sent) sent in this period; `\(program) supporters\(option)` lists them"
        let mirrored = mirrors.map { all in
            "\(all.count { $0.state == .serving && $0.problem == nil && $0.mirror.isPaused != true }) of \(all.count) in order, asked for \(all.reduce(ByteCount.zero) { $0 + $1.sent }) in this "
                + "period; `\(program) mirror list\(option)` lists them"
        }
        let own: [(String, String)] =
            (supporters.isEmpty ? [] : [("Supporters", summary)]) + (mirrored.map { [("Mirrors", $0)] } ?? [])
        return own
            + supported.filter { !$0.hasEnded }.map { ("Supports", $0.sentence(option: option)) }
    }

    func problems(option: String) -> [Problem] {
        let liars = supporters.filter { $0.state == .excluded }.map {
            Problem(
                "supporter-\($0.node.id.short)",
                "The supporter “\($0.node.shown)” has sent wrong bytes, and gets no more readers. Remove it with `\(program) "
                    + "supporters\(option) --remove \($0.node.id.short)`.",
                end: "The supporter “\($0.node.shown)” is removed.", page: .network)
        }
        let ended = supported.filter { $0.hasEnded || $0.state == .unheard }.map {
            Problem(
                "supported-\($0.node.id.short)", $0.sentence(option: option),
                end: "The support of “\($0.node.shown)” needs no more attention.", page: .network)
        }
        let faulty = (mirrors ?? []).map {
            Problem(
                "mirror-\($0.id.short)", $0.problem, end: "The mirror \($0.mirror.url) needs no more attention.",
                page: .network)
        }
        return (liars + ended + faulty).compactMap(\.self)
    }
}

/// What a supporter serves, and whether the pages may name it.
public struct SupportTerms: Codable, Equatable, Sendable {
    /// For whoever accepts or invites a supporter.
    public static let risk =
        "A supporter sees its readers’ addresses, and could send some of them wrong bytes until an audit notices; "
        + "checksums and signatures never come from it."

    /// Nil for all public files of the node.
    public var account: String?
    public var isNamed: Bool

    public init(account: String?, isNamed: Bool) { (self.account, self.isNamed) = (account, isNamed) }

    public var files: String { account.map { "the public files of \($0)" } ?? "all public files" }
}

public struct SupporterView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable {
        case serving
        /// It does not answer at its URL.
        case silent
        /// It has no allowance to lend.
        case exhausted
        /// It has sent wrong bytes.
        case excluded
    }

    public var node: NodeReference
    public var url: String
    public var terms: SupportTerms
    public var state = State.silent
    public var files = 0
    /// Whether readers who use HTTPS can be sent there.
    public var hasHTTPS = false
    /// To readers in this period, as far as it has reported.
    public var sent = ByteCount.zero

    public init(_ node: NodeReference, at url: String, _ terms: SupportTerms) {
        (self.node, self.url, self.terms) = (node, url, terms)
    }

    public var summary: String {
        let condition =
            switch state {
            case .serving: hasHTTPS ? "serving" : "serving, but not over https"
            case .silent: "does not answer"
            case .exhausted: "has no allowance left"
            case .excluded: "excluded for wrong bytes"
            }
        return
            "\(condition); holds \(HumanReadable.count(files, "file", "files"))\(terms.account.map { " of " + $0 } ?? ""), and has sent \(sent) in this period"
    }
}

/// A publisher that this node supports, or has offered to.
public struct SupportedView: Codable, Equatable, Sendable {
    public enum State: String, Codable, Sendable {
        case waiting, serving
        /// The publisher has accepted, but its orders do not arrive.
        case unheard
        /// The publisher has declined, or no longer wants this node's help.
        case declined
        case expired
    }

    public var node: NodeReference
    public var url: String
    /// Nil for all its public files.
    public var account: String?
    public var state: State
    public var files = 0
    public var stored = ByteCount.zero
    /// Of the files that are here; nil in `status`.
    public var links: [String]?
    /// To its readers in this period.
    public var given = ByteCount.zero
    /// Why the last attempt to reach it or to copy a file has failed.
    public var problem: String?

    public init(_ node: NodeReference, at url: String, account: String?, state: State) {
        (self.node, self.url, self.account, self.state) = (node, url, account, state)
    }

    public var hasEnded: Bool { state == .declined || state == .expired }

    public func sentence(option: String = "") -> String {
        let (name, reason) = (
            "“\(node.shown)” (\(url)\(account.map { "/" + $0 } ?? ""))", problem.map { " \($0)" } ?? ""
        )
        let end = " `\(program) supporters\(option) --stop \(node.id.short)` ends this message."
        return switch state {
        case .waiting:
            "This node has offered to serve the files of \(name), and begins once its operator accepts." + reason
        case .serving:
            "This node holds \(HumanReadable.count(files, "file", "files")) (\(stored)) for \(name), and has sent \(given) to its "
                + "readers in this period." + reason
        case .unheard:
            "This node supports \(name), but hears nothing from it, and so gets no readers. Check that others can reach this node "
                + "at its URL." + reason + end
        case .declined: "The operator of \(name) does not want this node's help, so it holds none of its files." + end
        case .expired: "This node's offer to support \(name) has ended without an answer." + reason + end
        }
    }
}

/// The body of `POST /v1/supporters`.
public struct SupportChange: Codable, Equatable, Sendable {
    public var wantsHelp: Bool?
    /// A supporter's name, or the beginning of its ID.
    public var remove: String?
    /// The same for a publisher that this node supports.
    public var stop: String?

    public init(wantsHelp: Bool? = nil, remove: String? = nil, stop: String? = nil) {
        (self.wantsHelp, self.remove, self.stop) = (wantsHelp, remove, stop)
    }
}

/// The body of `POST /v1/own-support`.
public struct SupportOffer: Codable, Equatable, Sendable {
    /// A link of a node, an account or a file, or an invite for supporters.
    public var link: String
    public var message: String?
    /// Whether the publisher's pages may thank this node by name.
    public var isNamed: Bool?

    public init(to link: String, message: String? = nil, isNamed: Bool? = nil) {
        (self.link, self.message, self.isNamed) = (link, message, isNamed)
    }
}
