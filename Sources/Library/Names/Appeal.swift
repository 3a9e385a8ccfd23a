import Primitives

/// What the pages for readers say about a node's supporters. Indexes of names have it as JSON.
public struct Appeal: Codable, Hashable, Sendable {
    private struct Supporter: Codable, Hashable {
        let name: String
        let account: String?
    }

    private static let limits = (supporters: 100, bytes: 300)

    /// Where to offer help; nil unless the owner wants more. It is the node's own, since a shared name may lead to another node.
    public let url: String?
    private let supporters: [Supporter]

    /// Nil if there is nothing to say.
    /// - Parameter supporters: those who have agreed to be named, each with the account that it supports.
    public init?(url: String?, thanking supporters: [(name: String, account: String?)]) {
        guard url != nil || !supporters.isEmpty else { return nil }
        (self.url, self.supporters) = (url, supporters.map { Supporter(name: $0.name, account: $0.account) })
    }

    /// - Parameter account: nil for the whole node.
    public func names(for account: String?) -> [String] {
        supporters.filter { account == nil || $0.account ?? account == account }.map(\.name)
    }

    /// The part for one account, without what no honest node would write. Readers paste the URL into a shell.
    func checked(for account: String) -> Appeal? {
        func isPlain(_ text: String) -> Bool { text.isPrintable && text.utf8.count <= Self.limits.bytes }
        return Appeal(
            url: url.flatMap { isPlain($0) && ["http://", "https://"].contains(where: $0.hasPrefix) ? $0 : nil },
            thanking: names(for: account).prefix(Self.limits.supporters).filter(isPlain).map { ($0, nil) })
    }
}
