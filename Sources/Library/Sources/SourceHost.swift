public import Buckets
public import Operations
public import Primitives
public import Storage
public import Transport

/// What sources need of their node in order to read their origins. It is there before the public server starts.
public protocol OriginHost: Sendable {
    var sources: [String: Source] { get }
    var folder: PieceFolder { get }
    var dataDirectory: String { get }
    /// See `SourceView.siteSecret`.
    var siteSecret: String { get }
    /// One of this machine's addresses with IPv4, and a public one if it has any.
    var ownAddress: IPAddress? { get }

    func bucket(_ settings: BucketSettings) -> Bucket
    /// See `HTTPClient.download`.
    func download(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool, into sink: @escaping ByteSink
    ) async throws(HTTPClientError) -> HTTPClientResponse
    /// Says why a folder cannot be read, and what to do.
    func advice(on error: StorageError, in folder: String) -> String

    /// The names of the members that have the same bucket as a source.
    func siblings(of source: String) -> [String]
    /// Calls `take` with a reader for each sibling, until one has succeeded.
    func fetchFromSiblings(_ object: SourceObject, _ take: (ByteReader) async throws -> Void) async -> Bool

    /// The posted file whose bytes are those of this version.
    func postedFile(withVersion version: FileID) -> FileID?
    /// The hashes of a posted file's pieces. The result may wait for the disk.
    func hashes(of file: FileID) -> @Sendable () throws -> [Bytes32]
    /// Ends a file whose bytes its origin no longer has.
    func lose(_ file: FileID) async
}

/// What sources need of the running node in order to post their files.
public protocol SourceHost: Sendable {
    /// Changes `node.yaml`, and applies it.
    func save(_ request: SourceRequest) async throws
    /// Shows a problem in `status`; nil if there is none.
    func report(_ problem: String?)
    /// The same for secrets that are public, in sources and in trees.
    func report(secrets problem: String?)
    /// Whether this node has all of a posted file, or knows that it must not be sent.
    func answers(for file: FileID) async -> Bool
    /// Decides where the bytes of a file stay, and lets `commit` post it.
    /// - Parameter object: nil for a file in a folder.
    func keep(
        _ file: FileID, in object: SourceObject?, commit: @escaping @Sendable (_ storesBytes: Bool) async throws -> Void
    )
        async throws
    /// Lets a posted file be read from this place, if its own has other bytes now. Several paths may have one content.
    func tie(_ file: FileID, to place: SourceFile) async throws
    func tie(_ file: FileID, to object: SourceObject) async throws
    /// Nil if no member has made the request.
    func askMember(_ check: SiteCheck) async -> (member: String, status: Int)?
    /// See `Router.helpers`.
    func helpers(with file: FileID) -> Int?
    /// See `Router.needsHelp`.
    func needsHelp(withFileOf length: ByteCount) -> Bool
}

/// One version of a file on a source's website or in its bucket.
public struct SourceObject: Codable, Equatable, Sendable {
    public let source: String
    public let object: OriginFile

    public init(_ object: OriginFile, of source: String) { (self.object, self.source) = (object, source) }
}
