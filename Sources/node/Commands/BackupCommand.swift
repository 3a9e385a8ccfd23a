import ArgumentParser
import Foundation
import Glibc
import Operations
import Primitives
import Runtime

struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Save this node in one file, also while it runs.",
        discussion: """
            The file contains the node's settings, keys, records, certificates, and the files that were posted here. Copies \
            held for other members are left out: the node fetches them again.

            Each posted file is verified. If something is missing or damaged, the command names it, saves the rest, and \
            fails. It then keeps an earlier file of the same name, and adds “.incomplete” to the name of the new one.

            Whoever has the file can act as this node. Keep it where only you can read it. `\(program) restore` makes a node \
            of it, on this machine or another.

            Example:
              \(program) backup /media/usb/attic.tar
            """)

    @OptionGroup var data: DataOption

    @Flag(
        help:
            "Leave out the files that were posted here. The node can fetch them from other members, if these have copies."
    )
    var withoutFiles = false

    @Argument(
        help: "The file to write, or - for standard output. An ending such as .gz compresses it.", completion: .file())
    var file: String

    func run() async throws {
        let directory = try data.directory()
        guard access(directory + "/identity.key", R_OK) == 0 else {
            throw CommandError(
                PackagedService.runs(directory) && geteuid() != 0
                    ? "Only root can read the node's secret keys; use `sudo`." : "There is no node in \(directory).")
        }
        // The target is opened before this process switches to the service's user, who may not write there.
        let target = try BackupTarget(file)
        _ = InterruptHandler {
            target.discard()
            return "No backup was made; an earlier one is unchanged."
        }
        let earlier = target.earlierLength
        let (backup, path) = try write(directory, to: target)
        if let path { Terminal.print(path) }
        for sentence in backup.remarks + backup.gaps { Terminal.remark(sentence) }
        guard backup.gaps.isEmpty else {
            throw CommandError(
                "The backup lacks what is named above, and has the rest; correct that, and make another one."
                    + (earlier == nil ? "" : " The earlier \(file) is unchanged."))
        }
        if let earlier, let length = target.earlierLength, length < earlier.percent(withoutFiles ? 99 : 50) {
            Terminal.remark("This backup has \(length), and replaces a larger one of \(earlier).")
        }
        Terminal.remark(
            "This file has \(HumanReadable.count(backup.fileCount, "posted file", "posted files")) and the node's secret keys; "
                + "keep it where only you can read it.")
        let used = "\(backup.used)".replacing(" ", with: "")
        Terminal.remark(
            "If the node sends nothing more before you restore it: `\(program) restore --used \(used) <file>`.")
    }

    private func write(_ directory: String, to target: BackupTarget) throws -> (LocalNode.Backup, path: String?) {
        func backUp(to handle: FileHandle) throws -> LocalNode.Backup {
            try PackagedService.acting(asUserOf: directory) {
                try LocalNode.backUp(directory, to: handle, withFiles: !withoutFiles)
            }
        }
        do {
            let backup = try Compression(name: file)?.write(to: target.handle, backUp) ?? backUp(to: target.handle)
            return (backup, try target.finish(isWhole: backup.gaps.isEmpty))
        } catch {
            target.discard()
            throw error
        }
    }
}
