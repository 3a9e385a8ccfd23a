import Foundation
import Glibc

/// The invites and links that `run --create` has used, one in each line of a file. They stay in a container's variables,
/// and must not undo a later `leave` or `supporters --stop`.
struct JoinRecord {
    private let path: String

    init(in data: String) { path = data + "/node.joined" }

    private var text: String? { try? String(contentsOfFile: path, encoding: .utf8) }

    /// Whether the node was created in order to join, and has not done so yet.
    var awaitsFirstJoin: Bool { text == "" }

    func contains(_ peer: String) -> Bool { text?.split(separator: "\n").contains(peer[...]) == true }

    func expectFirstJoin() { store("", flag: O_TRUNC) }

    func add(_ peer: String) { store(peer + "\n", flag: O_APPEND) }

    func remove() { unlink(path) }

    private func store(_ text: String, flag: Int32) {
        let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flag, 0o600)
        defer { if file >= 0 { close(file) } }
        if file < 0 || write(file, text, text.utf8.count) != text.utf8.count || fsync(file) != 0 {
            Terminal.remark("\(path) cannot be written, so the node will join again at its next start; check the disk.")
        }
    }
}
