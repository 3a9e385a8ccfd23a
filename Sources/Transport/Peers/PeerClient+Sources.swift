public import Allowance
internal import Primitives

extension PeerClient {
    /// Like `HTTPClient.download`, from a web server of this node's owner.
    /// - Parameter traffic: nil if the provider does not bill it.
    public func download(
        _ request: HTTPClientRequest, paying traffic: TrafficClass? = .serving,
        accepting: @escaping @Sendable (AnswerHead) -> Bool,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async throws(HTTPClientError) -> HTTPClientResponse {
        var request = request
        request.authority = authority
        guard let traffic else { return try await httpClient.download(request, accepting: accepting, into: sink) }
        guard allowance.admitReceived(0),
            let metering = await RequestMetering.paying(
                for: Self.headSize + ByteCount(request.url.utf8.count + (request.body?.count ?? 0)),
                answer: .mebibytes(1), from: traffic,
                of: allowance)
        else { throw .unaffordable }
        defer { metering.settle() }
        request.metering = metering
        return try await httpClient.download(request, accepting: accepting) {
            allowance.admitReceived($0.count) && sink($0)
        }
    }
}
