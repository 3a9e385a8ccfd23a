import Primitives
public import Routing

/// Which readers this node and its members can serve.
public struct ReachView: Codable, Equatable, Sendable {
    public struct Member: Codable, Equatable, Sendable {
        public let node: NodeReference
        /// Only those readers whom this node's own links serve.
        public let cannotServe: [ReaderGap]
    }

    public var cannotServe: [ReaderGap] = []
    public var members: [Member] = []
    /// Of all members that report them.
    public var readers: SentReadersView?
    /// The members at which this node's readers fail, and those whose readers fail here.
    public var failingAt: [NodeReference] = []
    public var failingFrom: [NodeReference] = []

    /// Labels and texts for `status`.
    public func facts(option: String = "") -> [(String, String)] {
        let own = cannotServe.map { ("Cannot serve", "\($0.readers); to mend that, \($0.remedy(option: option))") }
        let others = ReaderGap.allCases.compactMap { gap -> (String, String)? in
            let names = members.filter { $0.cannotServe.contains(gap) }.map(\.node.shown)
            return names.isEmpty
                ? nil
                : (
                    "Limited help",
                    "\(HumanReadable.names(names)) cannot serve \(gap.readers); see `\(program) peers\(option)`"
                )
        }
        return own + others + (readers.map { [("Sent to members", $0.summary)] } ?? [])
    }

    func problems(option: String) -> [Problem] {
        let (there, here) = (HumanReadable.names(failingAt.map(\.shown)), HumanReadable.names(failingFrom.map(\.shown)))
        return [
            Problem(
                "readersFailAtMembers",
                failingAt.isEmpty
                    ? nil
                    : "Downloads fail at \(there), so readers go elsewhere until a later trial succeeds; trials are made only while readers come. Ask the operator to run `\(program) check`.",
                end: "Downloads work again at all members."),
            Problem(
                "readersFailHere",
                failingFrom.isEmpty
                    ? nil
                    : "Readers who come from \(here) fail at this node. Run `\(program) check\(option)`, and make sure that your firewall admits everybody.",
                end: "No member reports failing readers any more."),
        ].compactMap(\.self)
    }
}

/// The readers whom this node has sent to a member since its start, for the beginning of a file of at least 64 KiB.
public struct SentReadersView: Codable, Equatable, Sendable {
    public var sent = 0
    public var arrived = 0
    public var finished = 0

    public var summary: String {
        "\(HumanReadable.count(sent, "reader", "readers")) since this node's start; \(arrived) arrived, and \(finished) finished"
    }
}

extension ReaderGap {
    public var readers: String {
        switch self {
        case .https: "readers who use https, for lack of a certificate"
        case .standardPorts: "readers whose firewall allows only ports 80 and 443"
        case .ipv4: "readers who have only IPv4"
        case .ipv6: "readers who have only IPv6"
        }
    }

    /// What the node's operator has to do.
    public func remedy(option: String = "") -> String {
        switch self {
        case .https:
            "open port 80, remove any “agree: false” from node.yaml, and run `\(program) restart\(option)`; a new node needs a minute anyway"
        case .standardPorts:
            "open these ports in the firewall, and run `\(program) standard-ports\(option)` (version 0.5 or later)"
        case .ipv4: "set “url” to a public IPv4 address, or to a name that has one"
        case .ipv6:
            "give the machine a public IPv6 address with open ports, and its name an AAAA record; without a name, its next certificate has that address"
        }
    }
}

/// What members have found at this node's URLs.
public struct LinkCheckView: Codable, Equatable, Sendable {
    public enum Result: String, Codable, Sendable {
        case works, silent, otherServer, breaksOff
        /// The member lacks this address family, or the node was too busy.
        case untried
    }

    public struct Trial: Codable, Equatable, Sendable {
        public let url: String
        public let isIPv6: Bool
        public let result: Result
        public let member: NodeReference

        public init(at url: String, isIPv6: Bool, _ result: Result, by member: NodeReference) {
            (self.url, self.isIPv6, self.result, self.member) = (url, isIPv6, result, member)
        }

        public var hasFailed: Bool { ![.works, .untried].contains(result) }

        public var sentence: String {
            let finding =
                switch result {
                case .works: "works"
                case .silent:
                    "does not answer; open its port for TCP in your firewall and router"
                        + (url.hasPrefix("https:") ? ", and see that its certificate is valid" : "")
                case .otherServer: "leads to another server; correct your DNS, router or web server"
                case .breaksOff:
                    "answers, but downloads fail; look at your web server's log, and at the MTU of your line"
                case .untried: "cannot be tried"
                }
            return "From \(member.shown) over \(isIPv6 ? "IPv6" : "IPv4"), \(url) \(finding)."
        }
    }

    public var trials: [Trial] = []
    /// Whether a part of a file was downloaded too.
    public var hasDownloaded = false
    public var cannotServe: [ReaderGap] = []

    public var wasTried: Bool { trials.contains { $0.result != .untried } }

    public init() {}
}
