import Operations
import Primitives
import Transport

extension HTTPClient {
    /// - Parameter complaint: explains a failure that is not the file's.
    /// - Throws: `SourceChanged` if the file changed while it was read. Its last bytes were then not sent.
    func upload(
        _ file: StableFile, as source: PostSource, _ request: HTTPClientRequest,
        progress: @escaping @Sendable (ByteCount) -> Void = { _ in }, or complaint: (HTTPClientError) -> CommandError
    ) async throws -> HTTPClientResponse {
        var request = request
        request.timeLimit = nil
        let body = UploadSource(descriptor: file.descriptor, length: file.length) { file.accept($0) }
        do {
            return try await upload(request, from: body, progress: progress)
        } catch .sourceTooShort where FileVersion(descriptor: file.descriptor) == file.version {
            throw CommandError(
                "“\(source.path.printable)” is shorter than the length that the system reports; copy it into a file on "
                    + "disk and post that.")
        } catch .declined, .sourceTooShort {
            throw SourceChanged()
        } catch .unreadable(let code) {
            throw CommandError(PostSource.reason(code, for: source.path.printable))
        } catch {
            throw complaint(error)
        }
    }
}

extension HTTPClientRequest {
    init(_ method: String, _ url: String, parameters: [String: String]) {
        let query = parameters.sorted { $0.key < $1.key }.map { "\($0.key)=\(PercentEncoding.encode($0.value))" }
        self.init(method, url + (query.isEmpty ? "" : "?" + query.joined(separator: "&")))
    }
}
