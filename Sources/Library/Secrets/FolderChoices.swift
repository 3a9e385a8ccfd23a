import Dispatch
public import Operations
import Primitives
import Storage

/// Remembers which files of trees and folder sources their owners include or exclude, and carries that out.
public struct FolderChoices: Sendable {
    private static let disk = DispatchQueue(label: "potluck.choices")

    private let library: Library

    public init(of library: Library) { self.library = library }

    /// What the latest choice for a path of an account's tree says; nil if there is none.
    public func includes(_ name: StableName) -> Bool? {
        library.read { $0.choices(of: name.account) }.includes("\(name)")
    }

    /// Makes the choices that come with a folder's list, and then the change without the excluded files.
    public func apply(_ list: TreeChange) async throws -> TreeView {
        let account = list.folder.account
        let remarks = list.isDry ? [] : try await choose(list.choices, for: account, at: nil)
        let choices = library.read { $0.choices(of: account) }.adding(list.isDry ? list.choices : [])
        let excluded =
            choices.allSatisfy(\.isIncluded)
            ? [] : list.files.keys.filter { choices.includes("\(account)/\($0)") == false }
        var change = list
        for path in excluded { change.files[path] = nil }
        var view = try await library.apply(change)
        if list.isDry, list.choices.contains(where: { !$0.isIncluded }) {
            let ended = try await treePaths(of: account).filter { list.choices.includes($0) == false }
            let all = Set(ended + (view.deletedPaths ?? []))
            view.others = max(0, view.others - (all.count - view.deleted))
            (view.deleted, view.deletedPaths) = (all.count, all.sorted())
        }
        view.excluded = excluded.isEmpty ? nil : excluded.sorted().map { "\(account)/\($0)" }
        view.choices = choices.isEmpty ? nil : choices
        view.withdrawalRemarks = remarks.isEmpty ? nil : remarks
        return view
    }

    public func perform(_ request: SecretsRequest) async throws -> SecretsView {
        let sources = library.sources.settings
        var (excluded, remarks) = ([String](), [String]())
        // A user may also type a path on the disk, or the name alone of a file in a subfolder.
        for typed in request.exclude ?? [] {
            let inSources = sources.sorted { $0.key < $1.key }.compactMap { name, source in
                source.folder.flatMap { pathSegments(of: typed, in: $0) }.map { TreePath.composed([name] + $0) }
            }
            let path = typed.hasPrefix("/") ? inSources.first ?? typed : typed
            let segments = TreePath.segments(of: path)
            let owner = segments.first ?? ""
            let readings = [path] + (segments.count == 2 ? ["\(owner)/*/\(segments[1])"] : [])
            let meant = try await PathChoice.first(of: readings, matching: paths(of: owner, with: segments.dropFirst()))
            excluded += [path, meant].compactMap(\.self)
            guard meant == nil else { continue }
            remarks.append(
                "“\(typed.excerpt)” matches no file, so nothing is withdrawn for it; check the path. The choice counts for later files."
            )
        }
        let choices = try PathChoice.all(including: request.include ?? [], excluding: excluded)
        let byOwner = Dictionary(grouping: choices, by: \.owner)
        for owner in byOwner.keys
        where sources[owner].map({ $0.folder == nil }) ?? library.read({ $0.accounts[owner] == nil }) {
            throw AdminError(
                .unknown,
                "There is no account or folder source “\(owner.excerpt)”; begin each path with one, as in project/notes.txt."
            )
        }
        for (owner, choices) in byOwner.sorted(by: { $0.key < $1.key }) {
            remarks += try await choose(choices, for: owner, at: sources[owner]?.folder)
        }
        var view = try await view(withHeldBack: false)
        view.remarks = remarks
        return view
    }

    public func view(withHeldBack: Bool) async throws -> SecretsView {
        var view = SecretsView()
        await library.secrets.catchUp(with: library, within: .seconds(5))
        view.exposed = try await library.secrets.report(on: library)
        let (records, sources) = (library.records, library.sources.settings)
        view.choices = records.pathChoices.all.filter { $0.place == nil || $0.place == sources[$0.owner]?.folder }
            .sorted { $0.key < $1.key }.flatMap(\.choices)
        for name in withHeldBack ? sources.keys.sorted() : [] {
            let found = try? await library.sources.folderOrigin(of: name)?.secrets(limit: FolderOrigin.surveyLimit)
            view.heldBack += Set(found ?? []).subtracting(view.exposed).filter { view.choices.includes($0) == nil }
                .sorted()
        }
        return view
    }

    /// Lets `status` see the files that have just come or gone.
    public func reportAgain() async { await library.secrets.catchUp(with: library, within: .seconds(1)) }

    /// What an account or a source has, with its name.
    /// - Parameter wanted: a path that is found even in a source that is too large to be listed.
    private func paths(of owner: String, with wanted: ArraySlice<String>) async throws -> [String] {
        if let origin = library.sources.folderOrigin(of: owner) {
            return (try? await origin.paths(with: Array(wanted))) ?? []
        }
        let names = library.read { $0.index.byAccount[owner] ?? [] }.filter { $0.standsAlone && !$0.isWithdrawn }
        return try await treePaths(of: owner) + names.map { "\(owner)/\($0.firstName ?? $0.name)" }
    }

    /// Also those of the replaced and deleted files that are still kept.
    private func treePaths(of account: String) async throws -> [String] {
        try await Self.disk.perform { [library] in
            try library.trees.spareReader().files(of: account, addedAfter: 0).files.map { "\(account)/\($0.path)" }
        }
    }

    /// - Parameter place: the folder of a source; nil for an account.
    /// - Returns: sentences about what is withdrawn.
    private func choose(_ new: [PathChoice], for owner: String, at place: String?) async throws -> [String] {
        guard !new.isEmpty else { return [] }
        let all = try await library.change { records in
            if place == nil { _ = try records.account(named: owner) }
            let record = ChoiceRecord(
                owner: owner, place: place, choices: records.choices(of: owner, at: place).adding(new))
            guard record.choices.count <= PathChoice.limit else {
                throw AdminError(
                    .tooLarge, "“\(owner)” can have \(PathChoice.limit) choices; name folders, or use * in a path.")
            }
            records.pathChoices.save(record)
            return record.choices
        }
        guard new.contains(where: { !$0.isIncluded }) else { return [] }
        let isEnded: @Sendable (String) -> Bool = { new.includes($0) != nil && all.includes($0) == false }
        let ended =
            place == nil
            ? try await withdraw(from: owner, named: Set(new.map(\.pattern)), where: isEnded)
            : try await library.sources.paths(of: owner).end(where: isEnded)
        // A mirror may have a source's file that no reader has asked this node for.
        CopiesAtMirrors.current?.note(
            ended: place == nil ? ended : new.filter { !$0.isIncluded }.map(\.pattern) + ended)
        let said =
            "Withdrawn: \(HumanReadable.names(ended)); any copies on other nodes are deleted, unless the same content has another name here."
        return ended.isEmpty ? [] : [said]
    }

    /// Ends paths and public publications. A pattern for a folder's files must not cost a show its episodes, so these end
    /// only if they are named exactly.
    private func withdraw(
        from account: String, named exactly: Set<String>, where isEnded: @escaping @Sendable (String) -> Bool
    ) async throws -> [String] {
        let paths = Set(try await treePaths(of: account).filter(isEnded)).sorted()
        for path in paths {
            var change = TreeChange(try TreeFolder(checking: path))
            (change.deletes, change.keeps) = (true, .zero)
            _ = try await library.apply(change)
        }
        let names = try await library.change { records in
            (records.index.byAccount[account] ?? []).compactMap { each -> String? in
                let name = "\(account)/\(each.firstName ?? each.name)"
                guard each.isListed, !each.isWithdrawn, isEnded(name), !each.isEpisode || exactly.contains(name) else {
                    return nil
                }
                records.withdraw(each.id)
                return name
            }
        }
        return Set(paths + names).sorted()
    }
}

/// The choices for an account's tree, or for one folder under a source's name.
struct ChoiceRecord: StoredRecord {
    static let kind = "path-choices"

    let owner: String
    let place: String?
    var choices: [PathChoice]

    var key: String { owner + (place ?? "") }
}

extension Records {
    func choices(of owner: String, at place: String? = nil) -> [PathChoice] {
        pathChoices[owner + (place ?? "")]?.choices ?? []
    }
}
