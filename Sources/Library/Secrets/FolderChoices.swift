import Claims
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
        let remarks = try await choose(list.choices, for: account, at: nil)
        let choices = library.read { $0.choices(of: account) }
        let excluded =
            choices.allSatisfy(\.isIncluded)
            ? [] : list.files.keys.filter { choices.includes("\(account)/\($0)") == false }
        var change = list
        for path in excluded { change.files[path] = nil }
        var view = try await library.apply(change)
        view.excluded = excluded.isEmpty ? nil : excluded.sorted().map { "\(account)/\($0)" }
        view.choices = choices.isEmpty ? nil : choices
        view.withdrawalRemarks = remarks.isEmpty ? nil : remarks
        return view
    }

    public func perform(_ request: SecretsRequest) async throws -> SecretsView {
        let choices = try PathChoice.all(including: request.include ?? [], excluding: request.exclude ?? [])
        let (byOwner, sources) = (Dictionary(grouping: choices, by: \.owner), library.sources.settings)
        for owner in byOwner.keys
        where sources[owner].map({ $0.folder == nil }) ?? library.read({ $0.accounts[owner] == nil }) {
            throw AdminError(
                .unknown,
                "There is no account or folder source “\(owner.excerpt)”; begin each path with one, as in project/notes.txt."
            )
        }
        var remarks: [String] = []
        for (owner, choices) in byOwner.sorted(by: { $0.key < $1.key }) {
            remarks += try await choose(choices, for: owner, at: sources[owner]?.folder)
        }
        var view = try await view(withHeldBack: false)
        view.remarks = remarks
        return view
    }

    public func view(withHeldBack: Bool) async throws -> SecretsView {
        var view = SecretsView()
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

    /// Lets `status` see that a named file is gone. It waits only briefly, since a disk may hang.
    public func reportAgain() async {
        await Task { try? await library.secrets.report(on: library) }.wait(until: .now + .seconds(1))
    }

    /// - Parameter place: the folder of a source; nil for an account.
    /// - Returns: sentences about what is withdrawn.
    private func choose(_ new: [PathChoice], for owner: String, at place: String?) async throws -> [String] {
        guard !new.isEmpty else { return [] }
        let all = try await library.change { records in
            if place == nil { _ = try records.account(named: owner) }
            var record = ChoiceRecord(owner: owner, place: place, choices: records.choices(of: owner, at: place))
            for choice in new { record.choices = record.choices.filter { $0.pattern != choice.pattern } + [choice] }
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
            ? try await withdraw(from: owner, where: isEnded)
            : try await library.sources.paths(of: owner).end(where: isEnded)
        // A mirror may have a source's file that no reader has asked this node for.
        CopiesAtMirrors.current?.note(
            ended: place == nil ? ended : new.filter { !$0.isIncluded }.map(\.pattern) + ended)
        let said =
            "Withdrawn: \(HumanReadable.names(ended)); any copies on other nodes are deleted, unless the same content has another name here."
        return ended.isEmpty ? [] : [said]
    }

    /// Also ends the replaced and deleted files that are still kept for these paths.
    private func withdraw(from account: String, where isEnded: @escaping @Sendable (String) -> Bool) async throws
        -> [String]
    {
        let paths = try await Self.disk.perform { [library] in
            let files = try library.trees.spareReader().files(of: account, addedAfter: 0).files
            return Set(files.lazy.map { "\(account)/\($0.path)" }.filter(isEnded)).sorted()
        }
        for path in paths {
            var change = TreeChange(try TreeFolder(checking: path))
            (change.deletes, change.keeps) = (true, .zero)
            _ = try await library.apply(change)
        }
        return paths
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
