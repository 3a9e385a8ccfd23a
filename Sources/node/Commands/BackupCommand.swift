import ArgumentParser
import Console
import Foundation
import Glibc
import Primitives
import Runtime

struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Save this node in one file, also while it runs.",
        discussion: """
            The file contains the node's settings, keys, records, certificates, and the files that were posted here. Copies \
            held for other members are left out: the node fetches them again.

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

    @Argument(help: "The file to write.", completion: .file())
    var file: String

    func run() async throws {
        let directory = try data.directory()
        guard LocalNode.exists(in: directory) else {
            throw CommandError(
                PackagedService.runs(directory) && geteuid() != 0
                    ? "Only root can read the node's secret keys; use `sudo`." : "There is no node in \(directory).")
        }
        // The file appears only when it is complete. It is opened before this process switches to the service's user,
        // because that user may lack permission to write there.
        let draft = file + ".part"
        // An existing file might be readable by others, or be a link to another file.
        unlink(draft)
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw CommandError("\(draft) cannot be written: \(String(cString: strerror(errno))).")
        }
        // With `sudo`, the file belongs to the user who typed the command, not to root.
        let environment = ProcessInfo.processInfo.environment
        if geteuid() == 0, let user = environment["SUDO_UID"].flatMap({ UInt32($0) }),
            let group = environment["SUDO_GID"].flatMap({ UInt32($0) })
        {
            _ = fchown(descriptor, user, group)
        }
        let target = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        let backup: LocalNode.Backup
        do {
            backup = try PackagedService.acting(asUserOf: directory) {
                try LocalNode.backUp(directory, to: target, withFiles: !withoutFiles)
            }
        } catch {
            unlink(draft)
            throw error
        }
        guard rename(draft, file) == 0 else {
            let reason = String(cString: strerror(errno))
            unlink(draft)
            throw CommandError("\(file) cannot be written: \(reason).")
        }
        Terminal.print(file)
        Terminal.remark(
            "This file has \(HumanReadable.count(backup.fileCount, "posted file", "posted files")) and the node's secret keys; "
                + "keep it where only you can read it.")
        let used = "\(backup.used)".replacing(" ", with: "")
        Terminal.remark(
            "If the node sends nothing more before you restore it: `\(program) restore --used \(used) <file>`.")
    }
}
