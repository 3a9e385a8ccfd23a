public import Storage
public import Transport

/// What an import needs from the running node.
public protocol OldHostAccess: Sendable {
    var folder: PieceFolder { get }
    /// See `HTTPClient.download`.
    func download(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool, into sink: @escaping ByteSink
    ) async throws(HTTPClientError) -> HTTPClientResponse
}
