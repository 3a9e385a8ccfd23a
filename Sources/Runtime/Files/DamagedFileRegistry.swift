import Catalogue
import NodeSettings
import Operations
import Primitives
import Synchronization
import Workers

/// Records which files this disk has corrupted or lost. An alert tells the operator about them until they are complete
/// again, or no longer wanted here.
final class DamagedFileRegistry: Sendable {
    struct File: Sendable {
        let name: String
        let isOwn: Bool
        /// Whether the alert about corrupted files includes this file. True if the disk has changed the file's content,
        /// false if the file is only missing.
        var isTold: Bool
        /// The pieces that are intact.
        var sound: Bitfield
    }

    private struct State {
        var damaged: [FileID: File] = [:]
        /// Files posted here that cannot be read completely from this disk, in the order in which they were found.
        /// Other nodes may have copies of them. If no node has a copy, only the person who posted the file can restore
        /// it.
        var unreadable: [(id: FileID, name: String)] = []
    }

    /// How many unreadable files the alert names; a sentence has no room for more.
    static let namedLimit = 3

    private let alerts: ActiveAlerts
    private let state = Mutex(State())

    /// - Parameter holdings: the files in the database when the node starts. An incomplete file counts as damaged if it
    ///   was complete before, or if the database lists none of its pieces. (Every file that was posted here was once
    ///   complete.) The disk may still hold intact pieces of a damaged file, so the node looks for them before it
    ///   fetches any.
    init(_ holdings: [Holding], alerts: ActiveAlerts) {
        self.alerts = alerts
        state.withLock { state in
            for holding in holdings {
                let (file, name) = (holding.file, holding.manifest.value.posting.name)
                if holding.isOwn, !holding.isComplete { state.unreadable.append((file, name)) }
                if !holding.pieces.isFull, holding.pieces.isEmpty || holding.sha256 != nil {
                    let isTold = !holding.isOwn && holding.sha256 != nil
                    state.damaged[file] = File(
                        name: name, isOwn: holding.isOwn, isTold: isTold, sound: holding.pieces)
                }
            }
            tellUnreadable(state)
            tellDamaged(state)
        }
    }

    subscript(file: FileID) -> File? { state.withLock { $0.damaged[file] } }

    /// Marks pieces as damaged.
    /// - Returns: whether any of them counted as intact before.
    func note(_ pieces: Range<Int>, of manifest: Manifest, isOwn: Bool, isTold: Bool) -> Bool {
        state.withLock { state in
            var file =
                state.damaged[manifest.file]
                ?? File(
                    name: manifest.posting.name, isOwn: isOwn, isTold: isTold,
                    sound: Bitfield(count: manifest.pieces.count, full: true))
            let pieces = pieces.clamped(to: manifest.pieces.indices)
            let isNews = file.sound.firstPresent(in: pieces) != nil
            for piece in pieces { file.sound[piece] = false }
            file.isTold = file.isTold || isTold
            state.damaged[manifest.file] = file
            tellDamaged(state)
            return isNews
        }
    }

    /// Records that a file that was posted here cannot be read.
    func noteUnreadable(_ file: FileID, name: String) {
        state.withLock { state in
            guard !state.unreadable.contains(where: { $0.id == file }) else { return }
            state.unreadable.append((file, name))
            tellUnreadable(state)
        }
    }

    /// Marks pieces as intact: they are on disk and verified.
    func repair(_ pieces: Range<Int>, of file: FileID) {
        let isComplete = state.withLock { state in
            state.damaged[file]?.sound.insert(pieces)
            guard state.damaged[file]?.sound.isFull == true else { return false }
            state.damaged[file] = nil
            tellDamaged(state)
            return true
        }
        if isComplete { settle(file) }
    }

    /// Removes a file from the alerts, because it is complete or no longer wanted here.
    func settle(_ file: FileID) {
        state.withLock { state in
            let count = state.unreadable.count
            state.unreadable.removeAll { $0.id == file }
            if state.unreadable.count < count { tellUnreadable(state) }
            if state.damaged.removeValue(forKey: file) != nil { tellDamaged(state) }
        }
    }

    // The alerts are raised under the lock, so that they always show the latest state.

    private func tellDamaged(_ state: State) {
        let files = state.damaged.values.filter(\.isTold)
        let names = files.map(\.name).sorted()
        guard let first = names.first else { return alerts.clear(.damagedFiles) }
        let others = names.count > 1 ? " and \(names.count - 1) more" : ""
        alerts.raise(
            .damagedFiles,
            "The disk has changed parts of “\(FileNameCheck.excerpt(first))”\(others); they are not sent. Check the disk"
                + (files.contains(where: \.isOwn)
                    ? ", and post the file again, unless `\(program) show <file>` lists a copy from which the node can repair it."
                    : ". The node repairs its copy if a member has the file."))
    }

    private func tellUnreadable(_ state: State) {
        let files = state.unreadable
        guard !files.isEmpty else { return alerts.clear(.lostFiles) }
        var names = files.prefix(Self.namedLimit).map { "“\(FileNameCheck.excerpt($0.name))”" }
        if files.count > names.count { names.append("\(files.count - names.count) more") }
        alerts.raise(
            .lostFiles,
            files.count == 1
                ? "\(names.inSentence), posted here, is not complete on this disk. The node fetches it if a member has a copy, "
                    + "as soon as that answers; `\(program) list` shows how far that is. If you still have the file, you can post it again."
                : "\(names.inSentence), posted here, are not complete on this disk. The node fetches those of which a member has a copy, "
                    + "as soon as that answers; `\(program) list` shows how far that is. If you still have the files, you can post them again."
        )
    }
}
