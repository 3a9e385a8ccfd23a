import Claims
import Dispatch
import Edge
import Foundation
public import Operations
public import Primitives
public import Storage
import Synchronization

/// Finds the secrets that are public without anybody's choice: those in trees, publications, and those that a source
/// served before sources held them back. Each file of a tree is read once, and the result is stored.
final class SecretSurvey: Sendable {
    /// The most paths that are remembered of a tree or a source. A source with more goes on serving all of them.
    private static let pathLimit = 1000
    private static let filesAtOnce = 256

    struct Findings: Codable, Equatable {
        struct Tree: Codable, Equatable {
            /// The tree's version up to which its files have been read.
            var version = 0
            var secrets: [String: FileID] = [:]
        }

        struct Folder: Codable, Equatable {
            let place: String
            /// A file that has changed after this time was not served. In milliseconds since 1970.
            let servedUntil: Int64
            /// With the source's name; nil until the folder has been read.
            var secrets: Set<String>?
        }

        var trees: [String: Tree] = [:]
        var sources: [String: Folder] = [:]
    }

    private struct State {
        var findings: Findings
        var saved: Findings
        var turn: Task<Void, Never>?
        /// `TreeSummary.changes` when each tree was last read.
        var seen: [String: Int] = [:]
        /// Whether each file of a listed publication seems to be secret.
        var published: [FileID: Bool] = [:]
        var isRunning = false
    }

    private let state: Mutex<State>
    private let disk = DispatchQueue(label: "potluck.survey", qos: .utility)

    init(reading database: Database) throws {
        let stored = try database.setting(.secretSurvey).flatMap {
            try? JSONDecoder().decode(Findings.self, from: Data($0.utf8))
        }
        state = Mutex(State(findings: stored ?? Findings(), saved: stored ?? Findings()))
    }

    /// Whether a source may go on serving a secret at a path, given the time of the file's last change. Nil for a new source.
    func inheritance(of source: String, at place: String) -> (@Sendable (String, WallTime) -> Bool)? {
        guard let folder = state.withLock({ $0.findings.sources[source] }), folder.place == place else { return nil }
        return { path, changed in
            changed.milliseconds <= folder.servedUntil
                && folder.secrets.map { $0.count > Self.pathLimit || $0.contains(path) } ?? true
        }
    }

    /// A source that is added again counts as new.
    func forgetSources(except settings: [String: Source]) {
        state.withLock { $0.findings.sources = $0.findings.sources.filter { settings[$0]?.folder == $1.place } }
    }

    /// The caller does not wait, since a disk may hang.
    func beginTurn(in library: Library) {
        state.withLock { $0.isRunning = true }
        beginTurnIfRunning(in: library)
    }

    /// Waits for a turn that sees all changes so far.
    func catchUp(with library: Library, within limit: Duration) async {
        await Task {
            await state.withLock(\.turn)?.value
            beginTurnIfRunning(in: library)
            await state.withLock(\.turn)?.value
        }.wait(until: .now + limit)
    }

    private func beginTurnIfRunning(in library: Library) {
        state.withLock { state in
            guard state.isRunning, state.turn == nil else { return }
            state.turn = Task {
                await library.background.attempt("look for secrets in its folders") { try await survey(library) }
                self.state.withLock { $0.turn = nil }
            }
        }
    }

    func stop() {
        state.withLock { $0.isRunning = false }
        state.withLock(\.turn)?.cancel()
    }

    /// Tells `status` which of the found paths readers can still open, and returns them.
    @discardableResult
    func report(on library: Library) async throws -> [String] {
        let (findings, records) = (state.withLock(\.findings), library.records)
        var exposed: [String] = []
        for (account, tree) in findings.trees {
            let choices = records.choices(of: account)
            for (path, file) in tree.secrets where choices.includes("\(account)/\(path)") != true {
                let name = StableName(account: account, name: path)
                if try await isOpen(file, at: name, in: library) { exposed.append("\(name)") }
            }
        }
        let secrets = state.withLock(\.published).filter(\.value).keys
        for publication in secrets.flatMap({ records.index.byFile[$0] ?? [] })
        where publication.isListed && library.refusal(of: publication) == nil {
            let name = "\(publication.account)/\(publication.firstName ?? publication.name)"
            if records.choices(of: publication.account).includes(name) != true { exposed.append(name) }
        }
        for (name, folder) in findings.sources {
            let choices = records.choices(of: name, at: folder.place)
            let open = (folder.secrets ?? []).filter { choices.includes($0) == nil }
            guard !open.isEmpty, let origin = library.sources.folderOrigin(of: name) else { continue }
            exposed += (try? await origin.secrets(among: open)) ?? []
        }
        exposed = Set(exposed).sorted()
        try await library.sources.host.report(secrets: ExposedSecrets.sentence(about: exposed))
        return exposed
    }

    private func isOpen(_ file: FileID, at name: StableName, in library: Library) async throws -> Bool {
        guard let latest = try await library.trees.files(at: name).files.first else { return false }
        return latest.file == file && latest.keptUntil > library.now()
            && library.permit(for: file, at: name).access.refusal == nil
    }

    private func survey(_ library: Library) async throws {
        forgetSources(except: library.sources.settings)
        for (name, folder) in state.withLock(\.findings.sources) where folder.secrets == nil {
            // `status` says already that a source cannot be read.
            guard let found = try? await library.sources.folderOrigin(of: name)?.secrets(limit: .max) else { continue }
            state.withLock { $0.findings.sources[name]?.secrets = Set(found.sorted().prefix(Self.pathLimit + 1)) }
        }
        let trees = library.read { Dictionary(uniqueKeysWithValues: $0.trees.all.map { ($0.account, $0.changes) }) }
        state.withLock { $0.findings.trees = $0.findings.trees.filter { trees[$0.key] != nil } }
        // Files on a disk that is not mounted would pass for harmless.
        let isMounted = await disk.perform { (try? library.sources.folder?.checkMounted()) != nil }
        for (account, changes) in isMounted ? trees : [:]
        where state.withLock({ $0.seen[account] != changes || $0.findings.trees[account] == nil }) {
            try await survey(treeOf: account, in: library)
            state.withLock { $0.seen[account] = changes }
        }
        if isMounted { try await surveyPublications(in: library) }
        try Task.checkCancellation()
        try await report(on: library)
        let (findings, saved) = state.withLock { ($0.findings, $0.saved) }
        guard findings != saved else { return }
        try await library.database.perform { try $0.set(findings) }
        state.withLock { $0.saved = findings }
    }

    private func survey(treeOf account: String, in library: Library) async throws {
        var tree = state.withLock { $0.findings.trees[account] } ?? Findings.Tree()
        let (new, version) = try await disk.perform { [since = tree.version] in
            try library.trees.spareReader().files(of: account, addedAfter: since)
        }
        for (path, file) in tree.secrets
        where try await library.trees.files(at: StableName(account: account, name: path)).files.first?.file != file {
            tree.secrets[path] = nil
        }
        let choices = library.records.choices(of: account)
        let unchosen = new.filter { choices.includes("\(account)/\($0.path)") != true }
        for file in try await secrets(among: unchosen, in: library) where tree.secrets.count < Self.pathLimit {
            tree.secrets[file.path] = file.file
        }
        tree.version = version
        state.withLock { [tree] in $0.findings.trees[account] = tree }
    }

    /// There are few of these, and large media are not read, so the results are only in memory.
    private func surveyPublications(in library: Library) async throws {
        let (records, known) = (library.records, state.withLock(\.published))
        var published = known.filter { records.index.byFile[$0.key] != nil }
        let new = records.publications.all.filter { $0.isListed && !$0.isWithdrawn && known[$0.file] == nil }.map {
            TreeFile(path: $0.name, file: $0.file, length: $0.length)
        }
        for file in new { published[file.file] = false }
        for file in try await secrets(among: new, in: library) { published[file.file] = true }
        state.withLock { [published] in $0.published = published }
    }

    private func secrets(among files: [TreeFile], in library: Library) async throws -> [TreeFile] {
        var secrets: [TreeFile] = []
        for start in stride(from: 0, to: files.count, by: Self.filesAtOnce) {
            try Task.checkCancellation()
            let found = await disk.perform { [folder = library.sources.folder] in
                files.dropFirst(start).prefix(Self.filesAtOnce).map { ($0, Self.isSecret($0, in: folder)) }
            }
            for (file, isSecret) in found where isSecret != false && secrets.count < Self.pathLimit {
                if isSecret == nil {
                    guard let read = try? await library.node.host.open(file.file),
                        await disk.perform({ Self.isSecret(file, read) })
                    else { continue }
                }
                secrets.append(file)
            }
        }
        return secrets
    }

    /// Nil if the file is not on the disk, and its name makes it worth the allowance to fetch it from the bucket.
    private static func isSecret(_ file: TreeFile, in folder: PieceFolder?) -> Bool? {
        if let read = try? folder?.blockingReader(of: file.file) { return isSecret(file, read) }
        return SecretName(file.name).isUsualForSecrets ? nil : false
    }

    private static func isSecret(_ file: TreeFile, _ read: BlockingReader) -> Bool {
        (try? Privacy(ofFile: file.name, length: file.length) { try read(0, $0) }) != nil
    }
}

extension TreeFile {
    fileprivate var name: String { TreePath.segments(of: path).last ?? path }
}

extension Database {
    /// Notes the folder sources of a node that has run with a version which served their secrets. Call it at each start
    /// and restore.
    /// - Parameter written: when the database was last written before; nil for a node that has never run.
    public func noteInheritedSources(_ sources: [String: Source], written: WallTime?) throws {
        guard try setting(.secretSurvey) == nil else { return }
        let folders = sources.compactMapValues { source in
            source.folder.flatMap { place in
                written.map { SecretSurvey.Findings.Folder(place: place, servedUntil: $0.milliseconds) }
            }
        }
        try set(SecretSurvey.Findings(sources: folders))
    }

    fileprivate func set(_ findings: SecretSurvey.Findings) throws {
        try set(String(decoding: JSONEncoder().encode(findings), as: UTF8.self), for: .secretSurvey)
    }
}
