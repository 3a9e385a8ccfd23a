import Foundation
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

    public static func body(of files: [(item: Item, content: [UInt8])]) throws -> [UInt8] {
        try files.reduce(into: Array(JSONEncoder().encode(files.map(\.item))) + "\n".utf8) { $0 += $1.content }
    }

    public static func files(in body: [UInt8]) throws(AdminError) -> [(item: Item, content: [UInt8])] {
        let malformed = AdminError(
            .unusable, "A batch is a line of JSON that lists up to \(fileLimit) files, and then their bytes.")
        guard let end = body.firstIndex(of: UInt8(ascii: "\n")),
            let items = try? JSONDecoder().decode([Item].self, from: Data(body[..<end])), items.count <= fileLimit
        else { throw malformed }
        var rest = body[(end + 1)...]
        let files = try items.map { item throws(AdminError) in
            guard (0...rest.count).contains(item.length) else { throw malformed }
            defer { rest = rest.dropFirst(item.length) }
            return (item: item, content: Array(rest.prefix(item.length)))
        }
        guard rest.isEmpty else { throw malformed }
        return files
    }
}
