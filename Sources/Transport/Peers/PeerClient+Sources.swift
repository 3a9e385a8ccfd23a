internal import Allowance
internal import Primitives

extension PeerClient {
    /// Like `HTTPClient.download`, from a web server of this node's owner. Readers cause it, so it is paid like their
    /// downloads.
    public func download(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async throws(HTTPClientError) -> HTTPClientResponse {
        guard allowance.admitReceived(0),
            let metering = await RequestMetering.paying(
                for: Self.headSize + ByteCount(request.url.utf8.count), answer: .mebibytes(1), from: .serving,
                of: allowance)
        else { throw .unaffordable }
        defer { metering.settle() }
        var request = request
        (request.metering, request.authority) = (metering, authority)
        return try await httpClient.download(request, accepting: accepting) {
            allowance.admitReceived($0.count) && sink($0)
        }
    }
}
