import Catalogue
import Claims
import Edge
import Foundation
public import Operations
public import Primitives
import Storage
import Synchronization

// Which files mirrors may send, and where they have them.
extension Library {
    public typealias MirroredFile = (path: String, length: ByteCount, file: FileID?)

    /// The most folders that are listed to find examples, and the most names in each.
    private static let exampleLimits = (folders: 24, names: 100)

    public var mirrors: [MirrorSettings] { ownMirrors.withLock { $0 } }

    public func set(mirrors: [MirrorSettings]) { ownMirrors.withLock { $0 = mirrors } }

    public func isMirrored(_ path: String) -> Bool { ownMirrors.withLock { $0.contains { $0.covers(path) } } }

    /// The hosts that a folder's page thanks. Those with an amount or in reserve may cost the owner money, and are not advertised.
    public func mirrorHosts(of folder: String) -> [String] {
        let open = mirrors.filter { $0.amount == nil && $0.isReserve != true && $0.isPaused != true }
        return Set(open.filter { $0.covers(folder) || $0.folder.hasPrefix(folder) }.map(\.host)).sorted()
    }

    /// Whether a file of this node may come from a stranger. Even a request for it would tell the mirror its name.
    public func mayMirror(_ file: FileID, of length: ByteCount, at path: String) -> Bool {
        let owner = String(path.prefix { $0 != "/" })
        return !file.isPrivate && !vouchesForOthers(file, length: length)
            && maySupport(file, for: sources.settings[owner] == nil ? owner : nil)
    }

    /// See `Mirrors.Read.doubtedBefore`. A posted folder's files are older than their paths, so their dates say nothing.
    public func doubtedDate(at path: String, length: ByteCount, since: Int64) -> Int64 {
        let name = StableName(
            account: String(path.prefix { $0 != "/" }), name: String(path.drop { $0 != "/" }.dropFirst()))
        guard let tree = read({ $0.index.byName[name] == nil ? $0.trees[name.account] : nil }) else { return since }
        return tree.mayHaveEnded(length) ? .max : 0
    }

    /// Whether an account or a source has this name.
    public func isOwner(_ name: String) -> Bool { hasPaths(below: name) || read { $0.accounts[name] != nil } }

    /// Whether a file with such a name is ever asked of a mirror.
    public static func suitsMirrors(_ path: String, length: ByteCount) -> Bool {
        let name = String(path.split(separator: "/").last ?? "")
        return length > .zero && !PathFile.isBound(name) && !Vouching.applies(toName: name, length: length)
    }

    /// The public paths and stable names of a file that lie in mirrored folders.
    public func mirroredPaths(of file: FileID) async throws -> [String] {
        let now = now()
        return try await database.perform { try $0.claims(on: file) }.compactMap { claim -> String? in
            claim.isLive(at: now) && !claim.isUnreleased && claim.terms.list == nil ? claim.pathAtMirrors : nil
        }.filter(isMirrored).sorted()
    }

    /// Whether a path still leads to this file.
    public func isCurrent(_ file: FileID, at path: String) async throws -> Bool {
        guard try await mirroredPaths(of: file).contains(path) else { return false }
        guard let name = try? StableName(checking: path), sources.settings[name.account] == nil else { return true }
        return try await current(at: name)?.file ?? file == file
    }

    /// The command with which a mirror's operator copies its folder.
    public func copyingCommand(for mirror: MirrorSettings) async throws -> String {
        let link = try await node.current().siteURL(of: mirror.owner) + "/" + TreePath.encoded(mirror.folder) + "/"
        return
            "rclone sync --max-delete 20 --exclude /feed.xml --header '\(MirrorSettings.keyField): \(mirror.key ?? "")' "
            + "--http-url \(link.shellQuoted) :http: FOLDER"
    }

    /// The mirrors of a member's account or source, if the member is away. While it answers, it alone decides on them.
    public func mirrors(of name: String, whileAway publisher: NodeID) async -> [MirrorSettings] {
        guard let shelf = names.shelf(named: name, in: self), shelf.publisher == publisher,
            case let mirrors = await shelf.mirrors(),
            !mirrors.isEmpty, await shelf.node.url(ofAnswering: publisher) == nil
        else { return [] }
        return mirrors
    }

    /// Some public files from different parts of a folder.
    /// - Complexity: does not grow with the folder.
    public func examples(in folder: String, count: Int) async throws -> [MirroredFile] {
        let top = TreePath.segments(of: folder)
        guard isOwner(top[0]) else {
            let names = (sources.settings.keys + read { $0.trees.all.map(\.account) }).sorted()
            throw AdminError(
                .unusable,
                "This node has no posted folder or source called “\(top[0].excerpt)”; "
                    + (names.isEmpty ? "post a folder or add a source first." : "it has \(HumanReadable.names(names)).")
            )
        }
        var (open, groups) = ([top], [try await unlistedFiles(of: top[0]).filter { $0.path.hasPrefix(folder) }])
        while groups.count <= Self.exampleLimits.folders, let next = open.popLast() {
            let entries = try await entries(at: next)
            open += entries.filter { $0.length == nil }.suffix(4).map { next + [$0.name] }
            groups.append(
                entries.compactMap { entry in
                    entry.length.map { (TreePath.composed(next + [entry.name]), $0, entry.file) }
                })
        }
        let ranked = groups.flatMap { files in
            files.filter { path, length, file in
                Self.suitsMirrors(path, length: length) && file.map { mayMirror($0, of: length, at: path) } != false
            }.sorted { $0.length > $1.length }.enumerated()
        }
        return ranked.sorted { $0.offset < $1.offset }.prefix(count).map(\.element)
    }

    private func entries(at segments: [String]) async throws -> [FolderEntry] {
        let (limit, now) = (Self.exampleLimits.names, now())
        guard sources.settings[segments[0]] == nil else {
            return (try? await entries(ofSourceAt: segments, limit: limit)) ?? []
        }
        return try await trees.read {
            try $0.entries(in: TreePath.composed(segments.dropFirst()), of: segments[0], limit: limit, at: now)
        }
    }

    /// An account's publications, or what has been read of a source without index pages.
    private func unlistedFiles(of name: String) async throws -> [MirroredFile] {
        guard let source = sources.settings[name] else {
            return read { $0.index.byAccount[name] ?? [] }.filter(\.isListed).map {
                (name + "/" + $0.name, $0.length, $0.file)
            }
        }
        guard source.url != nil || source.index == false else { return [] }
        return try await sources.paths(of: name).records.map {
            (name + "/" + TreePath.composed(SourcePaths.segments(of: $0)), $1.length, $1.file)
        }
    }
}

extension MemberShelf {
    public func mirrors() async -> [MirrorSettings] {
        guard let bytes = try? await library.names.entry(.mirrors, "", in: self).value,
            let listed = try? JSONDecoder().decode([MirrorSettings].self, from: Data(bytes))
        else { return [] }
        return listed.prefix(MirrorSettings.limit).compactMap { try? $0.checked() }.filter { $0.owner == name }
    }
}
