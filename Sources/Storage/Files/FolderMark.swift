import Glibc
public import Primitives

/// Tells the folder with a node's files from the mount point of a disk that is not mounted.
///
/// At each start, the node writes a new random text into the folder and into its database. A mark that stayed below the
/// mount point when the files were moved to another disk is therefore out of date.
public struct FolderMark: Sendable {
    /// With a file of this name, the operator says that the earlier files are gone for good.
    static let consentName = "start-empty"
    /// The mark is an empty folder whose name begins like this, so it is not counted among the files.
    private static let prefix = ".mark-"
    /// Further held files are not looked at.
    public static let sampleLimit = 16

    /// Nil if no mark has been written yet.
    let text: String?
    /// Some files that the folder should have. One of them is as good as the mark.
    let samples: [FileID]

    public init(_ text: String?, held: [FileID]) {
        self.text = text
        samples = Array(held.prefix(Self.sampleLimit))
    }

    func isFound(in folder: PieceFolder) -> Bool {
        var facts = stat()
        // A folder that was deleted is no mount point.
        guard lstat(folder.path, &facts) == 0 else { return true }
        if let text, isDirectory(folder.path + "/" + Self.prefix + text) { return true }
        let signs =
            samples.map(folder.path(of:)) + [folder.path + "/" + Self.consentName]
            + (text == nil ? [folder.incomingPath] : [])
        // Any other error than a missing file has its own explanation.
        guard signs.contains(where: { access($0, F_OK) == 0 || errno != ENOENT }) else { return false }
        try? write(into: folder.path)
        return true
    }

    func write(into path: String) throws(StorageError) {
        guard let text else { return }
        try makeDirectory(path + "/incoming")
        for name in try names(in: path) where name.hasPrefix(Self.prefix) && name != Self.prefix + text {
            rmdir(path + "/" + name)
        }
        try makeDirectory(path + "/" + Self.prefix + text)
        try synchronizeDirectory(path)
        try removeFile(path + "/" + Self.consentName)
    }
}

extension PieceFolder {
    /// Opens the folder of a node that holds these files. While their disk is not mounted, nothing is written, and
    /// attempts throw `StorageError.notMounted`.
    public init(at path: String, holding held: [FileID], _ database: Database) throws(StorageError) {
        self.init(reading: path)
        let last = FolderMark(try database.setting(.folderMark), held: held)
        guard held.isEmpty || last.isFound(in: self) else {
            mark = last
            return
        }
        self = try PieceFolder(at: path)
        let text = Base32.encode((0..<10).map { _ in UInt8.random(in: 0 ... .max) })
        let new = FolderMark(text, held: held)
        // On a full disk, the node runs without a mark.
        if (try? new.write(into: path)) != nil, (try? database.set(text, for: .folderMark)) != nil { mark = new }
    }

    public func checkMounted() throws(StorageError) {
        guard mark?.isFound(in: self) ?? true else { throw .notMounted(path: path) }
    }
}
