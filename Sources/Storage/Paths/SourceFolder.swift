import CDispatch
public import Claims
import CoreFoundation
import Foundation
import Primitives
import Synchronization

/// A folder of somebody else whose files are served where they are. Nothing in it is ever written. Calls wait for the
/// disk.
public struct SourceFolder: Sendable {
    public enum Item: Sendable {
        case file(SourceFile)
        case folder(path: String)
        case withheld(Privacy)
        case nothing
    }

    /// Says why a file is held back although its path and its rights allow it. It gets the file's names in the folder,
    /// first without symbolic links, and then as they were asked for.
    public typealias Screen = @Sendable (SourceFile, [String], [String]) throws(StorageError) -> Privacy?

    /// Whether the owner has included the hidden names on a path. The second parameter is true for a folder.
    public typealias Opening = @Sendable ([String], Bool) -> Bool

    /// A name in a mixed form is sought among this many of a folder.
    private static let searchLimit = 1000

    private let root: String
    private let forbidden: String?
    private let opens: Opening
    private let screen: Screen

    /// - Parameter data: the node's own directory, which is never served.
    public init(
        at path: String, beside data: String, opens: @escaping Opening = { _, _ in false }, screen: @escaping Screen
    ) throws(StorageError) {
        guard let root = resolvedPath(path), access(root, R_OK | X_OK) == 0 else {
            throw errno == EACCES
                ? .noPermission(path: Self.lastVisible(of: path).path) : StorageError(code: errno, path: path)
        }
        guard isDirectory(root) else { throw .notADirectory(path: path) }
        (self.root, self.opens, self.screen) = (root, opens, screen)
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
        var rules: [String: AccessRules] = [:]
        return isHidden(segments) ? .withheld(.hidden) : try item(at: path, &rules)
    }

    /// The names that lead to a folder which `item` has found.
    public func segments(of folder: String) -> [String]? { pathSegments(of: folder, in: root) }

    /// With more than `limit` names, some may be missing. Links back up are left out, since a copy would never end.
    public func entries(in folder: String, limit: Int) throws(StorageError) -> [FolderEntry] {
        var rules: [String: AccessRules] = [:]
        let above = segments(of: folder) ?? []
        return try names(in: folder, limit: 4 * limit + 1).filter { !isHidden(above + [$0]) && $0.isPrintable }
            .compactMap {
                name in
                switch try? item(at: folder + "/" + name, &rules) {
                case .file(let file):
                    FolderEntry(name: name, length: file.length, modified: file.written, tag: file.version)
                case .folder(let path):
                    pathSegments(of: folder, in: path) == nil ? FolderEntry(name: name, length: nil) : nil
                case .withheld, .nothing, nil: nil
                }
            }
    }

    /// The paths that readers do not get, among the first `limit` from the top.
    public func withheld(among limit: Int) -> [Privacy: [String]] {
        var (found, rules) = ([Privacy: [String]](), [String: AccessRules]())
        var (folders, left) = ([""][...], limit)
        while left > 0, let folder = folders.popFirst() {
            for name in (try? names(in: "\(root)/\(folder)", limit: left)) ?? [] {
                left -= 1
                let path = "\(root)/\(folder)\(name)"
                switch isHidden(pathSegments(of: path, in: root) ?? [name])
                    ? .withheld(.hidden) : try? item(at: path, &rules)
                {
                case .withheld(let reason): found[reason, default: []].append(folder + name)
                case .folder where linkTarget(path) == nil: folders.append(folder + name + "/")
                case .file, .folder, .nothing, nil: break
                }
            }
        }
        return found
    }

    /// The last folder on the way to a missing file, if that is empty and not on the device that the file was on.
    public func mountPoint(above segments: [String], of device: UInt64) -> String? {
        let folder = Self.lastVisible(of: ([root] + segments).joined(separator: "/")).path
        var facts = stat()
        return stat(folder, &facts) == 0 && UInt64(facts.st_dev) != device && (try? names(in: folder, limit: 1)) == []
            ? folder : nil
    }

    /// - Parameter rules: those of the folders that have been looked at.
    private func item(at given: String, _ rules: inout [String: AccessRules]) throws(StorageError) -> Item {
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
        guard let segments = pathSegments(of: path, in: root) else { return .withheld(.outside) }
        guard forbidden.flatMap({ pathSegments(of: path, in: $0) }) == nil, !isOnlyForOwner(segments) else {
            return .withheld(.ownersOnly)
        }
        let isFolder = facts.st_mode & S_IFMT == S_IFDIR
        let isOpened = segments.contains(where: \.isHiddenName) && opens(segments, isFolder)
        let shown = isOpened ? segments.map { $0.isHiddenName ? "_" + $0 : $0 } : segments
        if let reason = Privacy(ofPath: shown, isFolder: isFolder) { return .withheld(reason) }
        guard !isClosed(segments, isFolder: isFolder, &rules) else { return .withheld(.closed) }
        if isFolder { return .folder(path: path) }
        guard facts.st_mode & S_IFMT == S_IFREG else { return .nothing }
        guard access(path, R_OK) == 0 else { throw StorageError(code: errno, path: path) }
        let file = SourceFile(path, facts)
        let asked = given == path ? segments : pathSegments(of: given, in: root) ?? segments
        return try screen(file, segments, asked).map(Item.withheld) ?? .file(file)
    }

    /// Folders above the source count too, unless their rules cannot be read or a folder below them grants all.
    private func isClosed(_ segments: [String], isFolder: Bool, _ known: inout [String: AccessRules]) -> Bool {
        let top = pathSegments(of: root, in: "/") ?? []
        let path = top + segments
        var isGranted = false
        for depth in (0..<path.count + (isFolder ? 1 : 0)).reversed() {
            let (folder, isAbove) = ("/" + path[..<depth].joined(separator: "/"), depth < top.count)
            if isAbove, isGranted { break }
            let rules = known[folder] ?? AccessRules(in: folder, ifUnreadable: isAbove ? .open : .closed)
            known[folder] = rules
            if rules.closes(path, isFolder: isFolder) { return true }
            isGranted = isGranted || rules.grantsAll
        }
        return false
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

    private func isHidden(_ segments: [String]) -> Bool {
        segments.contains(where: \.isHiddenName) && !opens(segments, true)
    }
}

extension String {
    public var isHiddenName: Bool { utf8.first == UInt8(ascii: ".") }
}

extension AccessRules {
    private static let expressions = Mutex(Expressions())

    public func closes(_ path: [String], isFolder: Bool = false) -> Bool {
        self != .open && Self.expressions.withLock { closes(path, isFolder: isFolder, using: &$0) }
    }

    /// Those of a folder of this machine. They are asked about absolute paths.
    public init(in folder: String, ifUnreadable: AccessRules = .closed) {
        let path = folder + "/" + Self.fileName
        guard access(path, F_OK) == 0 else {
            self = .open
            return
        }
        let bytes = try? OpenFile(path, O_RDONLY | O_NONBLOCK).read(atMost: Self.lengthLimit + 1, at: 0)
        let depth = pathSegments(of: folder, in: "/")?.count ?? 0
        self =
            bytes.map {
                $0.count <= Self.lengthLimit ? AccessRules(String(decoding: $0, as: UTF8.self), depth: depth) : .closed
            } ?? ifUnreadable
    }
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
