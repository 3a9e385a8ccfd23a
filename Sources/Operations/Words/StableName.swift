import Primitives

/// A name that always leads to the latest file that an account has posted under it: `podcast/latest.mp3`.
public struct StableName: Hashable, Sendable, CustomStringConvertible {
    public let account: String
    /// It may be a path.
    public let name: String

    /// The name of the feeds, which no file can have.
    public static let feed = "feed.xml"

    public init(account: String, name: String) {
        self.account = account
        self.name = name
    }

    /// Reads `<account>/<name>` or `<account>/<path>`, with or without a slash at the beginning.
    public init(checking text: String) throws(AdminError) {
        let parts = TreePath.segments(of: text)
        guard parts.count >= 2 else {
            throw AdminError(
                .unusable, "“\(text.excerpt)” is not an account and a name; give both, as in podcast/latest.mp3.")
        }
        self.init(
            account: try Self.account(named: parts[0]),
            name: parts.count == 2 ? parts[1] : try TreePath.checked(parts.dropFirst()))
        if !isPath { try FileNameCheck.check(name) }
        guard name != Self.feed else {
            throw AdminError(.unusable, "“\(Self.feed)” is the name of the account's feed; choose another name.")
        }
    }

    /// Reads a stable link, `https://host/<account>/<name>`. Ignores a query and a fragment.
    public init?(link: String) {
        let parts = link.prefix { $0 != "?" && $0 != "#" }.split(separator: "/")
        guard parts.count >= 4, ["http:", "https:"].contains(parts[0].lowercased()),
            let name = PercentEncoding.decode(parts[3...].joined(separator: "/")),
            let checked = try? Self(checking: "\(parts[2])/\(name)")
        else { return nil }
        self = checked
    }

    public var description: String { "\(account)/\(name)" }

    /// The path of the stable link.
    public var path: String { "/\(account)/\(TreePath.encoded(name))" }

    public var nothingToCorrect: AdminError {
        AdminError(
            .unknown, "No file is published as “\(description.excerpt)”, so none can be corrected; check the name.")
    }

    /// Whether the name lies in a folder.
    public var isPath: Bool { name.utf8.contains(UInt8(ascii: "/")) }

    /// The name of an account as it is stored: in lower case, and without spaces around it. Names have at least two
    /// characters, since `/f/` and `/-/` are the paths of files and of the website.
    public static func account(named text: String) throws(AdminError) -> String {
        let name = text.split(whereSeparator: \.isWhitespace).joined(separator: " ").lowercased()
        let isPlain = name.utf8.allSatisfy { "abcdefghijklmnopqrstuvwxyz0123456789-".utf8.contains($0) }
        guard isPlain, (2...32).contains(name.utf8.count), !name.hasPrefix("-") else {
            throw AdminError(
                .unusable,
                "An account cannot be called “\(text.excerpt)”; use 2 to 32 letters from a to z, digits and hyphens.")
        }
        guard name != "peer" else {
            throw AdminError(.unusable, "The name “peer” is reserved for requests between nodes; choose another.")
        }
        return name
    }
}
