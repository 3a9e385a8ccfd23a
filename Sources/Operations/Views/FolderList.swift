public import Primitives

/// All files in a folder of a tree or a source, and below it: `<folder>/?format=json`.
public struct FolderList: Codable, Equatable, Sendable {
    public struct File: Codable, Equatable, Sendable {
        /// Within the folder.
        public var path: String
        public var size: Int64
        /// In seconds since 1970.
        public var modified: Int64?
        /// In hexadecimal. These two may be unknown for a source.
        public var sha256: String?
        public var id: FileID?

        public init(path: String, size: Int64, modified: Int64?, sha256: String?, id: FileID?) {
            (self.path, self.size, self.modified, self.sha256, self.id) = (path, size, modified, sha256, id)
        }
    }

    public var files: [File]

    public init(_ files: [File]) { self.files = files }
}
