import Claims
import Dispatch
import Edge
import Foundation
public import Operations
import Primitives
public import Storage
import Synchronization

/// Finds the secrets that are public without anybody's choice: those in trees, and those that a source served before
/// sources held them back. Each file is read once, and the result is stored.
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
    }

    private let state: Mutex<State>
    private let disk = DispatchQueue(label: "potluck.survey", qos: .utility)

    init(reading database: Database) throws {
        let stored = try database.setting(.secretSurvey).flatMap {
            try? JSONDecoder().decode(Findings.self, from: Data($0.utf8))
        }
        state = Mutex(State(findings: stored ?? Findings(), saved: stored ?? Findings()))
    }

    /// Whether a source may go on serving a secret at a path.
    func inheritance(of source: String, at place: String) -> @Sendable (String) -> Bool {
        guard let folder = state.withLock({ $0.findings.sources[source] }), folder.place == place else {
            return { _ in false }
        }
        return { path in folder.secrets.map { $0.count > Self.pathLimit || $0.contains(path) } ?? true }
    }

    /// A source that is added again counts as new.
    func forgetSources(except settings: [String: Source]) {
        state.withLock { $0.findings.sources = $0.findings.sources.filter { settings[$0]?.folder == $1.place } }
    }

    /// The caller does not wait, since a disk may hang.
    func beginTurn(in library: Library) {
        state.withLock { state in
            guard state.turn == nil else { return }
            state.turn = Task {
                await library.background.attempt("look for secrets in its folders") { try await survey(library) }
                self.state.withLock { $0.turn = nil }
            }
        }
    }

    func stop() { state.withLock(\.turn)?.cancel() }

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
        for (name, folder) in findings.sources {
            let choices = records.choices(of: name, at: folder.place)
            let open = (folder.secrets ?? []).filter { choices.includes($0) == nil }
            guard !open.isEmpty, let origin = library.sources.folderOrigin(of: name) else { continue }
            exposed += (try? await origin.secrets(among: open)) ?? []
        }
        exposed.sort()
        try library.sources.host.report(secrets: ExposedSecrets.sentence(about: exposed))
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
        let (host, choices) = (try library.node.host, library.records.choices(of: account))
        for start in stride(from: 0, to: new.count, by: Self.filesAtOnce) {
            try Task.checkCancellation()
            let found = await disk.perform { [folder = library.sources.folder] in
                new.dropFirst(start).prefix(Self.filesAtOnce).map { ($0, Self.isSecret($0, in: folder)) }
            }
            for (file, isSecret) in found where isSecret != false && tree.secrets.count < Self.pathLimit {
                guard choices.includes("\(account)/\(file.path)") != true else { continue }
                if isSecret == nil {
                    guard let read = try? await host.open(file.file),
                        await disk.perform({ Self.isSecret(file, read) })
                    else { continue }
                }
                tree.secrets[file.path] = file.file
            }
        }
        tree.version = version
        state.withLock { [tree] in $0.findings.trees[account] = tree }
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
    /// Notes the folder sources of a node that has run with a version which served their secrets. Call it at each start,
    /// before the folder of files gets its mark.
    public func noteInheritedSources(_ sources: [String: Source]) throws {
        guard try setting(.secretSurvey) == nil else { return }
        let earlier = try setting(.folderMark) == nil ? [:] : sources.compactMapValues(\.folder)
        try set(SecretSurvey.Findings(sources: earlier.mapValues { SecretSurvey.Findings.Folder(place: $0) }))
    }

    fileprivate func set(_ findings: SecretSurvey.Findings) throws {
        try set(String(decoding: JSONEncoder().encode(findings), as: UTF8.self), for: .secretSurvey)
    }
}
