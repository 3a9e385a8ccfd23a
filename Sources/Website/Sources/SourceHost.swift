public import Catalogue
public import Operations
public import Primitives
public import Routing
public import Storage
public import Transport

/// What sources need from the running node.
public protocol SourceHost: Sendable {
    var folder: PieceFolder { get }
    var dataDirectory: String { get }

    /// Changes `node.yaml`, and applies it.
    func save(_ request: SourceRequest) async throws
    /// Shows a problem in `status`; nil if there is none.
    func report(_ problem: String?)
    /// Says why a folder cannot be read, and what to do.
    func advice(on error: StorageError, in folder: String) -> String
    /// Whether this node has all of a posted file, or knows that it must not be sent.
    func answers(for file: FileID) async -> Bool
    /// Posts a file without copies, unless it is posted already. Nil if it is denied for legal reasons.
    func post(_ file: IngestedFile, as described: RoutingFile) async throws -> Posting?
    func askForCopies(of file: FileID) async throws
    /// How many other nodes have all of the file.
    func copies(of file: FileID) -> Int
    /// See `PieceFolder.link`.
    func link(_ file: FileID, to target: String) async throws
    /// See `HTTPClient.download`.
    func download(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async throws(HTTPClientError) -> HTTPClientResponse
}
