import Operations
import Primitives

/// A node that takes folders: the one on this machine, or one elsewhere.
protocol TreeReceiver: Sendable {
    /// See `TreeChange`.
    func change(_ list: [UInt8], _ parameters: [String: String]) async throws -> TreeView
    func stage(batch: [UInt8], _ parameters: [String: String]) async throws -> [FileID]
    func stage(_ file: StableFile, as source: PostSource, _ parameters: [String: String]) async throws -> [FileID]
}

/// Sends what has changed in a folder, and then lets all of it appear at once.
struct FolderSender {
    let folder: String
    let target: TreeFolder
    let parameters: [String: String]
    /// The paths in the folder that the command includes and excludes.
    let chosen: (include: [String], exclude: [String])
    /// The node's answer to an empty list; nil if it lacks the account.
    let before: TreeView?
    let receiver: any TreeReceiver
    /// Called before files are sent, with their lengths.
    let announce: ([ByteCount]) async throws -> Void

    /// The folder is looked at again after each step that takes time, so that the tree is one state of it.
    func send() async throws -> (view: TreeView, files: [FileID]) {
        let given = try PathChoice.all(including: chosen.include, excluding: chosen.exclude, in: "\(target)")
        var unsaid = ["include": chosen.include, "exclude": chosen.exclude].filter { !$1.isEmpty }.mapValues {
            $0.joined(separator: "\n")
        }
        func look() throws -> FolderScan {
            try FolderScan(folder, for: target, choices: given, after: before?.choices ?? [])
        }
        var (hashes, scan) = (FileHashes(of: folder), try look())
        scan.remarks.forEach { Terminal.remark($0) }
        defer { hashes.save(scan.files) }
        for _ in 0...StableFile.attempts {
            guard !scan.files.isEmpty else {
                throw CommandError(
                    "“\(folder.printable)” has no files to post; `\(program) unpost \(target)` removes a folder.")
            }
            var ids: [FileID] = []
            for file in scan.files { if let id = try await hashes.id(of: file) { ids.append(id) } }
            let files = exchange(&scan, with: try look()).files
            guard ids.count == files.count,
                files.elementsEqual(scan.files, by: { $0.path == $1.path && $0.version == $1.version })
            else { continue }
            let view = try await receiver.change(
                list(of: ids, in: scan),
                parameters.merging(exchange(&unsaid, with: [:])) { $1 })
            view.withdrawalRemarks?.forEach { Terminal.remark($0) }
            let choices = view.choices ?? given
            let wanted = zip(ids, files).filter {
                choices.isEmpty || choices.includes(target.fullPath(of: $1.path)) != false
            }
            var unsent = Set(view.missing)
            try checkForSecrets(wanted.filter { unsent.contains($0.0) }.map(\.1), choices)
            guard !view.missing.isEmpty, parameters["dry"] == nil else {
                if let paths = view.excluded?.map({ String($0.trimmingPrefix("\(target)")) }) {
                    Terminal.remark(FolderScan.remark(leavingOut: paths, as: .excluded))
                }
                if let remark = scan.privateRemark(after: choices) { Terminal.remark(remark) }
                return (view, wanted.map(\.0))
            }
            let missing = wanted.filter { id, _ in unsent.remove(id) != nil }
            let sent = try await stage(missing.map(\.1))
            for (id, file) in missing where !sent.contains(id) { hashes.forget(file) }
        }
        throw CommandError(
            "“\(folder.printable)” keeps changing, so readers still get its earlier state; post it when it is complete."
        )
    }

    private func list(of ids: [FileID], in scan: FolderScan) -> [UInt8] {
        // A node of version 0.5 takes only IDs and paths.
        guard before == nil || before?.addedPaths != nil else {
            return zip(ids, scan.files).flatMap { "\($0) \($1.path)\n".utf8 }
        }
        return zip(ids, scan.files).flatMap { "\($0)@\($1.version.modified / 1_000_000_000) \($1.path)\n".utf8 }
            + scan.kept.prefix(max(0, parameters["delete"] == nil ? TreeChange.fileLimit - ids.count : .max)).flatMap {
                "- \($0)\n".utf8
            }
    }

    /// Only new content is read, since the account has published the rest already.
    private func checkForSecrets(_ files: [FolderScan.File], _ choices: [PathChoice]) throws {
        var check = SecretCheck()
        for file in files where choices.includes(target.fullPath(of: file.path)) == nil {
            check.add(
                try SecretCheck.secret(at: file.realPath, called: file.path, length: file.version.length), at: file.path
            )
        }
        try check.stopIfFound(isRemembered: true)
    }

    private func stage(_ files: [FolderScan.File]) async throws -> Set<FileID> {
        let total = files.reduce(ByteCount.zero) { $0 + $1.version.length }
        try await announce(files.map(\.version.length))
        var rest = try files.map {
            try PostSource(path: $0.realPath, name: TreePath.segments(of: $0.path).last, mediaType: nil)
        }[...]
        var (sent, done) = (Set<FileID>(), ByteCount.zero)
        let display = ProgressDisplay("\(target)", total: total)
        defer { display.end() }
        while let first = rest.first {
            let batch = await FileSender.read(batchFrom: rest)
            do {
                sent.formUnion(
                    batch.isEmpty
                        ? try await receiver.stage(
                            StableFile.open(first), as: first, parameters.merging(["name": first.name]) { $1 })
                        : try await receiver.stage(batch: FileSender.body(of: batch), parameters))
            } catch is SourceChanged {
                break
            }
            done = rest.prefix(max(1, batch.count)).reduce(done) { $0 + $1.length }
            rest = rest.dropFirst(max(1, batch.count))
            display.update(done)
        }
        return sent
    }
}
