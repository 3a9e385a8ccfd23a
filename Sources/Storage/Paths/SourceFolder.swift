import CDispatch
import CoreFoundation
import Foundation
import Primitives

/// A folder of somebody else whose files are served where they are. Nothing in it is ever written. Calls wait for the
/// disk.
public struct SourceFolder: Sendable {
    public enum Item: Sendable {
        case file(SourceFile)
        case folder(path: String)
        /// It is missing, or not for the public.
        case nothing
    }

    /// A web server runs such files, and their text often has passwords.
    private static let programEndings: Set<Substring> = ["php", "phtml", "cgi"]

    /// A name in a mixed form is sought among this many of a folder.
    private static let searchLimit = 1000

    private let root: String
    private let forbidden: String?

    /// - Parameter data: the node's own directory, which is never served.
    public init(at path: String, beside data: String) throws(StorageError) {
        guard let root = resolvedPath(path), access(root, R_OK | X_OK) == 0 else {
            throw errno == EACCES
                ? .noPermission(path: Self.lastVisible(of: path).path) : StorageError(code: errno, path: path)
        }
        guard isDirectory(root) else { throw .notADirectory(path: path) }
        self.root = root
        // A source may be a folder of its own in the data directory.
        forbidden = resolvedPath(data).flatMap { pathSegments(of: root, in: $0)?.isEmpty == false ? nil : $0 }
    }

    /// Follows symbolic links that stay in the folder. Finds a name in either Unicode form.
    public func item(at segments: [String]) throws(StorageError) -> Item {
        var path = root
        for name in segments {
            let forms =
                name.utf8.allSatisfy { $0 < 0x80 }
                ? [] : [name, name.precomposedStringWithCanonicalMapping, name.decomposedStringWithCanonicalMapping]
            // Strings are equal in all forms, also in mixed ones.
            let found =
                forms.first { access(path + "/" + $0, F_OK) == 0 }
                ?? (forms.isEmpty ? nil : try? names(in: path, limit: Self.searchLimit))?.first { $0 == name }
            path += "/" + (found ?? name)
        }
        return segments.contains(where: isHidden) ? .nothing : try item(at: path)
    }

    /// Nil if the folder has more names than the limit.
    public func entries(in folder: String, limit: Int) throws(StorageError) -> [FolderEntry]? {
        let names = try names(in: folder, limit: limit + 1)
        guard names.count <= limit else { return nil }
        return names.filter { !isHidden($0) && $0.isPrintable }.compactMap { name in
            switch try? item(at: folder + "/" + name) {
            case .file(let file): FolderEntry(name: name, length: file.length)
            case .folder: FolderEntry(name: name, length: nil)
            case .nothing, nil: nil
            }
        }
    }

    private func item(at given: String) throws(StorageError) -> Item {
        var facts = stat()
        guard let path = resolvedPath(given), stat(path, &facts) == 0 else {
            let code = errno
            guard [ENOENT, ENOTDIR, ELOOP, ENAMETOOLONG, EACCES].contains(code) else {
                throw StorageError(code: code, path: given)
            }
            // A folder that its group may read is probably meant for the web server's readers.
            if code == EACCES, case let last = Self.lastVisible(of: given), last.mode & S_IXGRP != 0,
                access(last.path, X_OK) != 0
            {
                throw .noPermission(path: last.path)
            }
            return .nothing
        }
        guard let segments = pathSegments(of: path, in: root), !segments.contains(where: isHidden),
            !isOnlyForOwner(segments),
            forbidden.flatMap({ pathSegments(of: path, in: $0) }) == nil
        else { return .nothing }
        if facts.st_mode & S_IFMT == S_IFDIR { return .folder(path: path) }
        let endings = (segments.last ?? "").lowercased().split { ".~#".contains($0) }.dropFirst()
        guard facts.st_mode & S_IFMT == S_IFREG,
            Self.programEndings.isDisjoint(with: endings)
        else { return .nothing }
        guard access(path, R_OK) == 0 else { throw StorageError(code: errno, path: path) }
        return .file(SourceFile(path, facts))
    }

    /// The path itself, or the first folder on its way that cannot be entered.
    private static func lastVisible(of path: String) -> (path: String, mode: mode_t) {
        var (bytes, facts) = (path.utf8[...], stat())
        while stat(String(decoding: bytes, as: UTF8.self), &facts) != 0,
            let slash = bytes.lastIndex(of: UInt8(ascii: "/"))
        { bytes = bytes[..<slash] }
        return (String(decoding: bytes, as: UTF8.self), facts.st_mode)
    }

    private func isOnlyForOwner(_ segments: [String]) -> Bool {
        var (path, facts) = (root, stat())
        return segments.contains { name in
            path += "/" + name
            guard stat(path, &facts) == 0 else { return true }
            return facts.st_mode & (facts.st_mode & S_IFMT == S_IFDIR ? S_IXGRP | S_IXOTH : S_IRGRP | S_IROTH) == 0
        }
    }

    private func isHidden(_ name: String) -> Bool { name.utf8.first == UInt8(ascii: ".") }
}

/// The absolute path without symbolic links; nil if there is an error in `errno`.
public func resolvedPath(_ path: String) -> String? {
    guard let resolved = realpath(path, nil) else { return nil }
    defer { free(resolved) }
    return String(cString: resolved)
}

/// The names that lead from a folder to a path; nil if that is outside. Both are results of `resolvedPath`.
public func pathSegments(of path: String, in folder: String) -> [String]? {
    let (all, first) = (path.utf8.split(separator: UInt8(ascii: "/")), folder.utf8.split(separator: UInt8(ascii: "/")))
    guard all.starts(with: first, by: { $0.elementsEqual($1) }) else { return nil }
    return all.dropFirst(first.count).map { String(decoding: $0, as: UTF8.self) }
}
