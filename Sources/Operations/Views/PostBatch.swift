public import Primitives

/// The body of `POST /v1/post-batches`: a line of JSON that lists the files, and then their bytes in the same order.
/// Either all files are posted, or none.
public enum PostBatch {
    public struct Item: Codable, Equatable, Sendable {
        public let name: String
        public let type: String?
        public let length: Int

        public init(name: String, type: String?, length: Int) {
            self.name = name
            self.type = type
            self.length = length
        }
    }

    /// Each file takes a descriptor while it is being stored.
    public static let fileLimit = 128
    /// The most bytes of all files together. They are kept in memory.
    public static let contentLimit = ByteCount.mebibytes(4)
    /// Leaves room for the longest names and types.
    public static let bodyLimit = contentLimit + .kibibytes(256)
}
