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
        try await download(
            request, with: httpClient, expecting: .mebibytes(1), paying: traffic, accepting: accepting, into: sink)
    }

    /// The same from a mirror or a supporter, which must not lead this node into its private network.
    public func download(
        fromStranger request: HTTPClientRequest, paying traffic: TrafficClass,
        accepting: @escaping @Sendable (AnswerHead) -> Bool,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async throws(HTTPClientError) -> HTTPClientResponse {
        var request = request
        request.refusesPrivate = refusesPrivate
        let size = request.method == "HEAD" ? .zero : request.range.map { ByteCount($0.count) } ?? .mebibytes(1)
        return try await download(
            request, with: size < .mebibytes(1) ? httpClient : fileClient ?? httpClient,
            expecting: size + .kibibytes(32), paying: traffic,
            accepting: accepting, into: sink)
    }

    private func download(
        _ request: HTTPClientRequest, with httpClient: HTTPClient, expecting size: ByteCount,
        paying traffic: TrafficClass?,
        accepting: @escaping @Sendable (AnswerHead) -> Bool,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async throws(HTTPClientError) -> HTTPClientResponse {
        var request = request
        (request.authority, request.confinement) = (authority, confinement)
        guard let traffic else { return try await httpClient.download(request, accepting: accepting, into: sink) }
        guard allowance.admitReceived(0),
            let metering = await RequestMetering.paying(
                for: Self.headSize + ByteCount(request.url.utf8.count + (request.body?.count ?? 0)),
                answer: size, from: traffic,
                of: allowance)
        else { throw .unaffordable }
        defer { metering.settle() }
        request.metering = metering
        return try await httpClient.download(request, accepting: accepting) {
            allowance.admitReceived($0.count) && sink($0)
        }
    }
}
