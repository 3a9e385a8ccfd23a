import Primitives
import Synchronization

/// The hashes with which the pieces of files without an ID have first arrived. A piece that is fetched again has to be the
/// same, so one check of the whole file holds for all its readers.
final class FirstHashes: Sendable {
    /// Beyond this many pieces, the files that came first are forgotten.
    private static let limit = 100_000

    private let state = Mutex<(files: [FileID: [Int: Bytes32]], order: [FileID], count: Int)>(([:], [], 0))

    func admit(_ hash: Bytes32, of piece: Int, in file: FileID) -> Bool {
        state.withLock { state in
            if let first = state.files[file]?[piece] { return first == hash }
            while state.count >= Self.limit || state.order.count >= Self.limit / 10 {
                state.count -= state.files.removeValue(forKey: state.order.removeFirst())?.count ?? 0
            }
            if state.files[file] == nil { state.order.append(file) }
            state.files[file, default: [:]][piece] = hash
            state.count += 1
            return true
        }
    }

    func has(_ piece: Int, of file: FileID) -> Bool { state.withLock { $0.files[file]?[piece] != nil } }

    func forget(_ file: FileID) { state.withLock { $0.count -= $0.files.removeValue(forKey: file)?.count ?? 0 } }
}
