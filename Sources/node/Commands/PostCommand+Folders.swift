import ArgumentParser
import Foundation
import Operations
import Primitives

// Folders, and nodes elsewhere.
extension PostCommand {
    var isFolder: Bool {
        files.count == 1 && (stableName != nil || node != nil) && !files[0].isEmpty && access(files[0] + "/", F_OK) == 0
    }

    func validateFolderOptions() throws {
        if isFolder || files.count > 1 { try episode.check(for: nil) }
        guard isFolder || !delete && keep == nil && !dryRun else {
            throw ValidationError(
                "--delete, --keep and --dry-run apply to a folder with --as, and “\(files.first?.excerpt ?? "")” is none."
            )
        }
        let given = [
            ("--name", name != nil), ("--type", mediaType != nil), ("--to", to != nil), ("--private", isPrivate),
            ("--expires", expires != nil), ("--budget", budget != nil), ("--replace", replace),
            ("--wait", wait && node != nil),
        ]
        guard isFolder || node != nil, let option = given.first(where: \.1)?.0 else { return }
        throw ValidationError("\(option) cannot be used with \(node == nil ? "a folder" : "--node").")
    }

    /// The stable name for a file. A slash at the end of `--as` stands for the file's own name.
    static func stableName(_ text: String, for name: String) throws -> StableName {
        try StableName(checking: text.utf8.last == UInt8(ascii: "/") ? text + name : text)
    }

    func post(to remote: RemoteNode) async throws {
        guard !isFolder else {
            _ = try await sendFolder(as: stableName ?? remote.account, to: remote) { lengths in
                Terminal.remark(
                    "Sending \(HumanReadable.count(lengths.count, "file", "files")), \(lengths.reduce(.zero, +)).")
            }
            return
        }
        var posted: [[String: String]] = []
        defer { if json, !posted.isEmpty { try? Terminal.printJSON(posted) } }
        for source in try await chosen(among: Self.sources(files, name: nil, mediaType: nil), at: nil) {
            let name = try Self.stableName(stableName ?? remote.account + "/", for: source.name)
            try episode.check(for: name)
            let link = try await remote.put(
                source, as: name, postingOptions().merging(episode.parameters(for: source)) { $1 })
            posted.append(["name": source.name, "stableLink": link])
            if !json { Terminal.print(link) }
        }
    }

    func postFolder(as target: String, to daemon: DaemonClient) async throws {
        let spentBefore = wait ? try await ReplicationWaiter.bytesSent(daemon) : .zero
        let files = try await sendFolder(as: target, to: daemon) { lengths in
            let estimate = try await estimate(lengths: lengths, postingOptions(), daemon)
            for line in Self.lines(estimate, of: HumanReadable.count(lengths.count, "new file", "new files")) {
                Terminal.remark(line)
            }
        }
        guard !dryRun else { return }
        if let warning = await ReplicationWaiter.warning(daemon) { Terminal.remark(warning) }
        for id in files where wait {
            let detail: FileDetailView = try await daemon.ask("\(AdminAPI.Path.files)/\(id)")
            let file = detail.file
            guard
                detail.isUntold == true
                    || file.replicas < (replicas ?? min(file.replicasWanted, file.replicasPossible ?? .max))
            else {
                continue
            }
            try await ReplicationWaiter(
                file: PostedView(detail), spentBefore: spentBefore, isStrict: replicas != nil, daemon: daemon
            )
            .wait()
        }
    }

    private func sendFolder(
        as name: String, to receiver: any TreeReceiver, announce: @escaping ([ByteCount]) async throws -> Void
    ) async throws -> [FileID] {
        let target = try TreeFolder(checking: name)
        var parameters = try postingOptions()
        (parameters["folder"], parameters["delete"]) = ("\(target)", delete ? "1" : nil)
        if let keep {
            guard let seconds = keep == "0" || Duration(keep) == .zero ? 0 : InviteCommand.seconds(in: keep) else {
                throw CommandError("“\(keep.excerpt)” is not a time; give one such as 1h or 7d with --keep, or 0.")
            }
            parameters["keep"] = "\(seconds)"
        }
        let interrupt = InterruptHandler { [what = node == nil ? "files that have arrived are" : "what was sent is"] in
            "Run the command again to finish it; \(what) not sent again."
        }
        defer { withExtendedLifetime(interrupt) {} }
        let before = try? await receiver.change([], ["folder": "\(target)"])
        guard !dryRun || before == nil || before?.addedPaths != nil else {
            throw CommandError("That node is too old for --dry-run; its owner has to update it.")
        }
        parameters["dry"] = dryRun ? "1" : nil
        let (view, ids) = try await FolderSender(
            folder: files[0], target: target, parameters: parameters,
            chosen: choices.relative(to: files[0], postedAs: target, after: before?.choices ?? []), before: before,
            receiver: receiver, announce: announce
        ).send()
        if !json, let remark = view.remark { Terminal.remark(remark) }
        if json { try Terminal.printJSON(view) } else if !dryRun { Terminal.print(view.link) }
        if !json { print(changesIn: view) }
        let counts =
            "\(view.added) added, \(view.changed) changed, \(view.deleted) deleted, \(view.unchanged) unchanged."
        Terminal.remark(dryRun ? "Nothing was changed. Without --dry-run: " + counts : counts)
        if view.deleted > 0, keep == nil, !dryRun {
            Terminal.remark("Deleted files can be opened for one more hour, for readers who have an old index.")
        }
        if view.others > 0 {
            Terminal.remark(
                "\(HumanReadable.count(view.others, "file is", "files are")) no longer in the folder, but still online; --delete ends that."
            )
        }
        return ids
    }

    /// A dry run has these as its result, and names all.
    private func print(changesIn view: TreeView) {
        for (word, paths) in [
            ("added", view.addedPaths), ("changed", view.changedPaths), ("deleted", view.deletedPaths),
        ] {
            let (all, limit) = (paths ?? [], dryRun ? Int.max : 200)
            for path in all.prefix(limit) {
                dryRun ? Terminal.print("\(word): \(path)") : Terminal.remark("  \(word): \(path)")
            }
            if all.count > limit { Terminal.remark("  \(word): \(all.count - limit) more, which --json names too") }
        }
    }
}
