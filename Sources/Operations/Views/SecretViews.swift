import Primitives

/// The owner's word on whether some files of a tree or of a folder source are public.
public struct PathChoice: Codable, Equatable, Sendable {
    /// The most choices for one account or source.
    public static let limit = 500

    /// A path that begins with the account or the source. It also stands for all paths below it, and `*` for any text.
    public let pattern: String
    public let isIncluded: Bool

    /// The more exact of two patterns comes later, and so counts.
    /// - Parameter folder: what the patterns are relative to.
    public static func all(including: [String], excluding: [String], in folder: String = "") throws(AdminError)
        -> [PathChoice]
    {
        var all: [PathChoice] = []
        for (text, isIncluded) in including.map({ ($0, true) }) + excluding.map({ ($0, false) }) {
            guard !TreePath.segments(of: text).isEmpty else {
                throw AdminError(.unusable, "“\(text.excerpt)” names no file; give a path, or '*' for all files.")
            }
            let pattern = try TreePath.checked(TreePath.segments(of: folder + "/" + text))
            all.append(PathChoice(pattern: pattern, isIncluded: isIncluded))
        }
        return all.sorted { $0.exactness < $1.exactness }
    }

    /// Of several readings of what a user has typed, the first that stands for one of these paths.
    public static func first(of readings: [String], matching paths: [String]) -> String? {
        readings.first { text in
            (try? all(including: [text], excluding: []))?.contains { paths.contains(where: $0.matches) } == true
        }
    }

    /// The account or the source.
    public var owner: String { TreePath.segments(of: pattern).first ?? "" }

    private var exactness: Int { pattern.utf8.count { $0 != UInt8(ascii: "*") } }

    public func matches(_ path: String) -> Bool {
        var (wanted, rest) = (pattern.utf8[...], path.utf8[...])
        // Where to go on if the last star has to take one more byte.
        var star: (wanted: Substring.UTF8View, rest: Substring.UTF8View)?
        while !wanted.isEmpty || rest.first ?? UInt8(ascii: "/") != UInt8(ascii: "/") {
            if wanted.first == UInt8(ascii: "*") {
                wanted = wanted.dropFirst()
                star = (wanted, rest)
            } else if !wanted.isEmpty, wanted.first == rest.first {
                (wanted, rest) = (wanted.dropFirst(), rest.dropFirst())
            } else if let last = star, !last.rest.isEmpty {
                (wanted, rest) = (last.wanted, last.rest.dropFirst())
                star = (wanted, rest)
            } else {
                return false
            }
        }
        return true
    }

    /// The options of a command that make this choice for each path.
    public static func options(_ paths: some Sequence<String>, isIncluded: Bool) -> String {
        paths.map { "--\(isIncluded ? "include" : "exclude") " + ($0.hasPrefix("-") ? "./" + $0 : $0).shellQuoted }
            .joined(separator: " ")
    }
}

extension [PathChoice] {
    /// What the latest choice for a path says; nil if there is none.
    public func includes(_ path: String) -> Bool? { last { $0.matches(path) }?.isIncluded }

    /// A script repeats its options, and must not publish by a pattern what has been excluded since. So such an inclusion keeps
    /// its place.
    public func adding(_ new: [PathChoice]) -> [PathChoice] {
        new.reduce(self) { all, choice in
            let isOverruled = all.drop { $0 != choice }.contains { !$0.isIncluded && choice.matches($0.pattern) }
            return choice.isIncluded && isOverruled ? all : all.filter { $0.pattern != choice.pattern } + [choice]
        }
    }

    /// Whether the hidden names on a path are included. As in a shell, a pattern has to spell their dots, so neither `*` nor a
    /// folder above stands for them.
    /// - Parameters:
    ///   - folder: the account or source, and what else comes before `names`.
    ///   - isFolder: whether it is enough that something below the path may be included.
    public func opens(_ names: [String], in folder: String, isFolder: Bool) -> Bool {
        func path(_ names: some Sequence<String>) -> String { TreePath.composed(TreePath.segments(of: folder) + names) }
        let hidden = names.indices.filter { names[$0].utf8.first == UInt8(ascii: ".") }
        guard !names.contains(".."), isFolder || includes(path(names)) == true else { return false }
        return contains { choice in
            let parts = TreePath.segments(of: choice.pattern)
            return choice.isIncluded && (isFolder || choice.matches(path(names)))
                && hidden.allSatisfy { place in
                    parts.indices.contains { index in
                        let own = String(parts[index].drop { $0 == "*" })
                        return own.utf8.first == UInt8(ascii: ".")
                            && PathChoice(pattern: own, isIncluded: true).matches(TreePath.composed([names[place]]))
                            && PathChoice(pattern: parts[...index].joined(separator: "/"), isIncluded: true)
                                .matches(path(names[...place]))
                    }
                }
        }
    }

    /// Whether a path is included by its own name, and not only with all else or with a folder above.
    public func names(_ path: String) -> Bool {
        guard let choice = last(where: { $0.matches(path) }), choice.isIncluded,
            let part = TreePath.segments(of: choice.pattern).last, part.contains(where: { $0 != "*" })
        else { return false }
        return PathChoice(pattern: part, isIncluded: true).matches(TreePath.segments(of: path).last ?? "")
    }
}

/// The body of `POST /v1/secrets`. See `PathChoice.pattern`.
public struct SecretsRequest: Codable, Equatable, Sendable {
    public var include: [String]?
    public var exclude: [String]?

    public init(include: [String], exclude: [String]) { (self.include, self.exclude) = (include, exclude) }
}

/// `GET /v1/secrets`: the files of trees and folder sources that seem to be secret.
public struct SecretsView: Codable, Equatable, Sendable {
    /// Everybody can open these paths, although nobody has chosen that.
    public var exposed: [String] = []
    /// Sources do not serve these, until they are included. Only `GET` looks for them.
    public var heldBack: [String] = []
    /// For each account and source, the earliest first.
    public var choices: [PathChoice] = []
    /// What a `POST` has withdrawn, and which copies are beyond the node's reach.
    public var remarks: [String] = []

    public init() {}
}
