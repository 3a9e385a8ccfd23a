import Catalogue
import Foundation
import Hummingbird
import Operations
import Primitives

extension AdminRoutes {
    func post(_ request: Request, isPrivate: Bool = false) async throws -> PostedView {
        let query = try QueryParameters(request)
        guard let length = request.headers[values: .contentLength].first.flatMap({ Int64($0) }), length >= 0 else {
            throw AdminError(.unusable, "A post must state its length in advance (Content-Length).")
        }
        let reading = await node.reading()
        var question = try Self.question(
            PostBatch.Item(name: query.text("name"), type: query.optionalText("type"), length: Int(length)), query,
            reading)
        question.isPrivate = isPrivate
        return try await node.post(
            question, body: PostedFileBody(body: request.body, length: length), after: reading, accounts: accounts)
    }

    func postBatch(_ request: Request) async throws -> [PostedView] {
        guard var body = try? await request.body.collect(upTo: Int(PostBatch.bodyLimit.bytes)) else {
            throw AdminError(
                .tooLarge, "The files did not arrive completely, or are more than \(PostBatch.contentLimit).")
        }
        let malformed = AdminError(
            .unusable, "A batch is a line of JSON that lists up to \(PostBatch.fileLimit) files, and then their bytes.")
        let line = Data(body.readableBytesView.prefix { $0 != UInt8(ascii: "\n") })
        guard let items = try? JSONDecoder().decode([PostBatch.Item].self, from: line),
            items.count <= PostBatch.fileLimit,
            body.readSlice(length: line.count + 1) != nil
        else { throw malformed }
        let (query, reading) = (try QueryParameters(request), await node.reading())
        let files = try items.map { item in
            guard let content = body.readBytes(length: item.length) else { throw malformed }
            return (request: try Self.question(item, query, reading), content: content)
        }
        guard body.readableBytes == 0 else { throw malformed }
        return try await node.post(files, after: reading, accounts: accounts)
    }

    private static func question(_ file: PostBatch.Item, _ query: QueryParameters, _ reading: NodeSnapshot) throws
        -> PostRequest
    {
        let name = file.name
        try FileNameCheck.check(name)
        let mediaType = file.type ?? MediaType.of(name: name)
        guard MediaType.isWellFormed(mediaType) else {
            throw AdminError(
                .unusable, "“\(mediaType.printable)” is not a media type; give one such as video/mp4 with --type.")
        }
        let expires = try query.optionalInteger("expires", in: 0...Int(WallTime.latest.milliseconds))
            .map { WallTime(milliseconds: Int64($0)) }
        var question = PostRequest(
            name: name, mediaType: mediaType, length: ByteCount(file.length),
            replicas: try query.optionalInteger("replicas", in: 0...PostRequest.replicasLimit),
            audience: try query.optionalText("to").map { try reading.audience(named: $0) }, expires: expires,
            isReplacing: try query.optionalInteger("replace", in: 0...1) == 1)
        question.budget = try query.optionalInteger("budget", in: 0...Int.max).map { ByteCount($0) }
        return question
    }
}
