import Claims
public import Operations
import Primitives
import Storage

/// Keeps a name of an account from becoming a file and a folder at once: the file would hide the folder, and no mirror
/// could store both. A name that is both already can go on being used. Every way in asks this, so it also refuses the
/// paths that are excluded.
struct PathCheck {
    private let account: String
    private let records: Records
    private let database: Database
    private let now: WallTime
    /// Also those that are not listed, since they can be later.
    private let publications: Set<String>

    init(of account: String, _ records: Records, in database: Database, at now: WallTime) {
        (self.account, self.records, self.database, self.now) = (account, records, database, now)
        publications = Set(
            (records.index.byAccount[account] ?? []).lazy
                .filter { $0.standsAlone && $0.hasLostName != true && !$0.hasEnded(at: now) }
                .map { $0.firstName ?? $0.name })
    }

    func check(adding path: String) throws {
        try check(adding: [path], keeping: database.treeFiles(of: account, in: path), ending: [])
    }

    /// - Parameter kept: the present files that stay, at least those below the new paths.
    func check(adding paths: Set<String>, keeping kept: [TreeFile], ending ended: Set<String>) throws {
        guard !paths.isEmpty else { return }
        let choices = records.choices(of: account)
        if let path = paths.lazy.map({ [account] in "\(account)/\($0)" }).first(where: { choices.includes($0) == false }
        ) {
            throw AdminError(
                .conflict,
                "“\(path.excerpt)” is excluded, so no file can have that name; choose another, or let the node's owner "
                    + "run `\(program) secrets \(PathChoice.options([path], isIncluded: true))`.")
        }
        let keptFolders = Set(kept.lazy.flatMap { Self.folders(above: $0.path) })
        for path in paths.filter({ keptFolders.contains($0) || isCollection($0) }).sorted()
        where try isFolder(path) && !isFile(path) {
            throw AdminError(
                .conflict,
                "“\(account)/\(path.excerpt)” is a folder, so no file can have that name; to put a file into it, add a "
                    + "slash and the file's name.")
        }
        for folder in Set(paths.lazy.flatMap(Self.folders)).sorted() {
            let staysFile = try publications.contains(folder) || !ended.contains(folder) && isFile(folder)
            guard staysFile || paths.contains(folder), try !isFile(folder) || !isFolder(folder) else { continue }
            throw AdminError(
                .conflict,
                "“\(account)/\(folder.excerpt)” is a file, so no folder can have that name; withdraw the file, or "
                    + "choose another name.")
        }
    }

    private func isFile(_ path: String) throws -> Bool {
        try path == StableName.feed || publications.contains(path)
            || database.treeFile(of: account, at: path).map(isLive) == true
    }

    private func isFolder(_ path: String) throws -> Bool {
        try isCollection(path)
            || database.treeFiles(of: account, in: path).contains { try $0.path != path && isLive($0) }
    }

    private func isCollection(_ path: String) -> Bool {
        records.channels[Channel.key(account: account, collection: path)] != nil
    }

    private func isLive(_ file: TreeFile) throws -> Bool {
        try database.claim(on: file.file, by: .account(account), .path, key: file.path)?.isLive(at: now) == true
    }

    private static func folders(above path: String) -> [String] {
        let segments = TreePath.segments(of: path)
        return segments.indices.dropFirst().map { segments[..<$0].joined(separator: "/") }
    }
}

extension Library {
    /// Refuses the name of a folder, one below a file, or an excluded one, before any bytes are kept for it.
    public func checkPath(of name: StableName) async throws {
        try await database.perform { [self] in
            try PathCheck(of: name.account, records, in: $0, at: now()).check(adding: name.name)
        }
    }
}
