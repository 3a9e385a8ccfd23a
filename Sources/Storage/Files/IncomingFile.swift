import Catalogue
import Glibc
import Primitives
import Synchronization

/// A file that is being received, under a temporary name. The file is removed when the last reference to this object is
/// gone, unless it was moved to its final place.
final class IncomingFile: Sendable {

    let file: OpenFile
    let folder: PieceFolder
    private let path: String
    private let isPlaced = Mutex(false)

    init(in folder: PieceFolder) throws(StorageError) {
        try folder.checkMounted()
        self.folder = folder
        // A disk that was mounted late may have files of earlier runs.
        let number = UInt64.random(in: 0 ... .max)
        path = folder.incomingPath + "/\(number)"
        file = try OpenFile(path, O_RDWR | O_CREAT | O_EXCL)
    }

    deinit {
        if !isPlaced.withLock({ $0 }) { unlink(path) }
    }

    /// Moves the file to its final place. The move is not durable yet. The file's content must be on the disk
    /// already. An existing file of the same name is replaced, since it can only hold all or part of the same content.
    func move(to id: FileID) throws(StorageError) {
        try isPlaced.withLock { isPlaced throws(StorageError) in
            guard !isPlaced else { return }
            try folder.makeFolder(of: id)
            let destination = folder.path(of: id)
            guard rename(path, destination) == 0 else { throw StorageError(code: errno, path: destination) }
            isPlaced = true
        }
    }
}
