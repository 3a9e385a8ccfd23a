public import Storage
public import Transport

/// What an import needs from the running node.
public protocol OldHostAccess: Sendable {
    var folder: PieceFolder { get }
    /// The same for a feed that was entered on the website.
    var confined: any OldHostAccess { get }
    /// See `HTTPClient.download`.
    func download(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool, into sink: @escaping ByteSink
    ) async throws(HTTPClientError) -> HTTPClientResponse
}
