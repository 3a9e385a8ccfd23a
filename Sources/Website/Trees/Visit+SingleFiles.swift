import Crypto
import Edge
import Foundation
import Library
import Operations
import Primitives
import Synchronization

// `PUT` and `DELETE` of one file, by programs with a token.
extension Visit {
    /// A name without a folder becomes a publication, as with `post --as`.
    func putFile() async throws -> WebResponse {
        let name = try requestedName()
        guard request.head.isChunked || request.head.value(of: "content-length") != nil,
            request.head.value(of: "content-range") == nil
        else {
            throw HTTPError(.lengthRequired, "Send the whole file, with a Content-Length.")
        }
        try await site.library.checkPath(of: name)
        var visit = self
        visit.request.body = try request.body.checked(against: request.head)
        let isPublic = try await meetingConditions(on: name) { [visit] _ in
            guard name.isPath else { return try await visit.publishBody(as: name.name).isListed }
            let file = try await visit.stageBody(named: request.segments[request.segments.count - 1])
            guard try await site.library.apply(TreeChange(name, leadingTo: file)).missing.isEmpty else {
                throw AdminError(.conflict, "The file was withdrawn at the same moment; send it again.")
            }
            return true
        }
        let link = try await site.node.recent().siteURL(of: name.account) + name.path
        let remark =
            isPublic ? "" : "The file is held back, so this link does not lead to it; change that on its page.\n"
        return WebResponse(
            .created, contentType: "text/plain; charset=utf-8", body: Array("\(link)\n\(remark)".utf8),
            fields: [("Location", link)] + (isPublic ? [] : [("Potluck-Held-Back", "?1")]))
    }

    func deleteFile() async throws -> WebResponse {
        let name = try requestedName()
        let staying = try await meetingConditions(on: name) { current in
            guard current != nil else { throw HTTPError(.notFound, "There is no file at this address.") }
            return try await visible(among: site.library.end(name))
        }
        // nginx takes no head of more than 4 kB.
        var room = 3000
        let links = staying.map(\.link).prefix {
            room -= $0.utf8.count + 30
            return room > 0
        }
        return WebResponse(.noContent, fields: links.map { ("Link", "<\($0)>; rel=duplicate") })
    }

    /// A post needs its length, so a body in chunks goes to the disk first.
    func stageBody(named name: String) async throws -> FileID {
        guard request.head.isChunked || form.has("upload") else {
            return try await site.library.stage(upload(named: name), for: account.name)[0]
        }
        return try await receiveBody(as: newUpload(PublishingOptions(name: name), length: 0)) { upload in
            let post = try postRequest(name, length: Int(upload.offset))
            // Its bytes must not count twice against the account's disk.
            try await site.library.change { $0.uploads[upload.id]?.length = .zero }
            let bytes = site.library.uploads.open(upload).bytes
            let file: Result<FileID, any Error>
            do { file = .success(try await site.library.stage(.one(post, bytes), for: account.name)[0]) } catch {
                file = .failure(error)
            }
            try? await site.library.uploads.discard(upload.id)
            return try file.get()
        }
    }

    private func requestedName() throws -> StableName {
        let name = try StableName(checking: request.segments.joined(separator: "/"))
        try checkOwn(name.account)
        guard !request.head.pathText.hasSuffix("/") else {
            throw AdminError(.unusable, "The address lacks the file's name.")
        }
        return name
    }

    /// Such requests for one name run one after the other, so that a condition still holds when the change is made.
    private func meetingConditions<Value: Sendable>(
        on name: StableName, _ change: @escaping @Sendable (FileID?) async throws -> Value
    ) async throws -> Value {
        try await site.nameLocks.perform(for: [name]) {
            let current = try await site.library.current(at: name)
            guard request.head.allowsChange(of: current?.file, modified: current?.modified) else {
                throw HTTPError(.preconditionFailed, "The condition of the request is not met; nothing was changed.")
            }
            return try await change(current?.file)
        }
    }
}

extension WebRequestBody {
    /// Fails in place of its last bytes, unless it has the digests that the head states (RFC 9530, 3230 and 1864).
    fileprivate func checked(against head: HTTPRequestHead) throws(HTTPError) -> WebRequestBody {
        let items = ["content-digest", "repr-digest", "digest"].compactMap(head.value).flatMap {
            $0.split(separator: ",")
        }
        let stated = (items.map(String.init) + [head.value(of: "content-md5").map { "md5=" + $0 }].compactMap(\.self))
            .compactMap {
                item -> (hasher: any HashFunction & Sendable, digest: String)? in
                let parts = item.filter { !" :".contains($0) }.split(separator: "=", maxSplits: 1)
                let hashers: [String: any HashFunction & Sendable] = [
                    "sha-256": SHA256(), "sha-512": SHA512(), "md5": Insecure.MD5(),
                ]
                return hashers[parts.first?.lowercased() ?? ""].map { ($0, String(parts.dropFirst().first ?? "")) }
            }
        guard !stated.isEmpty else { return self }
        let state = Mutex((checks: Array(stated.prefix(4)), left: head.contentLength))
        let add: @Sendable ([UInt8]?) throws(HTTPError) -> Void = { bytes throws(HTTPError) in
            let isWrong = state.withLock { state in
                for index in state.checks.indices { state.checks[index].hasher.update(data: bytes ?? []) }
                state.left = bytes.map { state.left - $0.count } ?? 0
                return state.left <= 0 && state.checks.contains { $0.hasher.base64 != $0.digest }
            }
            if isWrong {
                throw HTTPError(.badRequest, "The file does not have the stated digest; nothing was changed.")
            }
        }
        try add([])
        return WebRequestBody { () throws(HTTPError) in
            let bytes = try await next()
            try add(bytes)
            return bytes
        }
    }
}

extension HashFunction {
    fileprivate var base64: String { Data(finalize()).base64EncodedString() }
}
