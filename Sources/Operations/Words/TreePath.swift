import Foundation
import Primitives

/// The paths of files below an account or a source.
public enum TreePath {
    /// In bytes. Percent-encoded, such a path still fits into the 4 kB that web servers allow.
    public static let limit = 1024

    /// Without empty ones and `.`.
    public static func segments(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
    }

    /// The path as a tree stores it. Systems write accents in two ways, and both lead to one file.
    public static func composed(_ segments: some Sequence<String>) -> String {
        segments.map { $0.utf8.allSatisfy { $0 < 0x80 } ? $0 : $0.precomposedStringWithCanonicalMapping }.joined(
            separator: "/")
    }

    /// Like `composed`, for a new path.
    public static func checked(_ segments: some Sequence<String>) throws(AdminError) -> String {
        let path = composed(segments)
        let complaint =
            path.utf8.count > limit
            ? "a path has at most \(limit) bytes"
            : Self.segments(of: path).lazy.compactMap(FileNameCheck.complaint).first
        guard let complaint else { return path }
        throw AdminError(.unusable, "“\(path.excerpt)” cannot be a path, since \(complaint); rename it.")
    }

    /// Tells the downloads of a file by this path from those by others. Counts are stored under it, so it never changes (FNV-1a).
    /// - Parameter path: composed, with the account or the source.
    public static func mark(of path: String) -> UInt64 {
        path.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    /// The path in a link.
    public static func encoded(_ path: String) -> String {
        segments(of: path).map(PercentEncoding.encode).joined(separator: "/")
    }
}

/// An account, and a folder of its tree.
public struct TreeFolder: Equatable, Sendable, CustomStringConvertible {
    public let account: String
    /// Empty for the whole tree.
    public let path: String

    /// Reads `<account>/` or `<account>/<path>/`.
    public init(checking text: String) throws(AdminError) {
        let segments = TreePath.segments(of: text)
        account = try StableName.account(named: segments.first ?? "")
        path = try TreePath.checked(segments.dropFirst())
    }

    public var description: String { path.isEmpty ? "\(account)/" : "\(account)/\(path)/" }

    /// The path of a file in this folder, with the account.
    public func fullPath(of file: String) -> String { description + TreePath.composed([file]) }

    /// The path in the tree of a file in this folder.
    public func path(of file: String) throws(AdminError) -> String {
        let path = try TreePath.checked(TreePath.segments(of: self.path + "/" + file))
        guard !path.isEmpty, path != StableName.feed else {
            throw AdminError(
                .unusable, "“\(account)/\(path)” is the account's page or feed; rename the file, or use a folder.")
        }
        return path
    }
}
