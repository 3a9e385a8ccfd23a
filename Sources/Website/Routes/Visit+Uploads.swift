import Catalogue
import Claims
import Edge
import Foundation
import Library
import Operations
import Primitives

// Resumable uploads (draft-ietf-httpbis-resumable-upload), and forms with files for browsers without JavaScript.
extension Visit {
    /// The length has to be known in advance, so that a file without room is refused before it is sent.
    func createUpload() async throws -> WebResponse {
        let head = request.head
        let stated =
            try number(in: "Upload-Length") ?? (try isComplete() && !head.isChunked ? Int64(head.contentLength) : nil)
        guard let length = stated else { throw HTTPError(.badRequest, "An upload needs the field Upload-Length.") }
        let snapshot = try await site.node.recent()
        var upload = newUpload(
            try PublishingOptions(
                form, name: form["name"], by: account, records, snapshot, zone: site.settings.timeZone()),
            length: length)
        upload.fingerprint = try form.line("fingerprint", limit: 400)
        try await site.library.checkPath(of: StableName(account: account.name, name: upload.options.name))
        try await site.library.uploads.begin(upload, sent: site.library.allowances.sent(by: account.name), snapshot)
        request.announceUpload("/-/uploads/\(upload.id)")
        var response = try await append(in: site.library.uploads.takeTurn(at: upload.id))
        response.status = .created
        response.fields.append(("Location", "/-/uploads/\(upload.id)"))
        return response
    }

    /// Publishes the request's body. Such an upload cannot be resumed.
    func publishBody(as name: String) async throws -> Publication {
        let snapshot = try await site.node.recent()
        var upload = newUpload(
            try PublishingOptions(form, name: name, by: account, records, snapshot, zone: site.settings.timeZone()),
            length: request.head.isChunked ? 0 : Int64(request.head.contentLength))
        let original = form.has("original") ? try form.line("original", limit: FileNameCheck.limit) : nil
        upload.options.originalName = original
        if form.has("correction") {
            let old = try records.corrected(by: StableName(account: account.name, name: name), at: site.now())
            (upload.options.replaces, upload.options.name) = (old.id, old.name(forFileCalled: original ?? name))
            if old.file.isPrivate { upload.options.isPrivate = true }
        }
        if upload.length > max(.zero, snapshot.roomForUpload()), snapshot.leastRoom(for: [upload.length]) == .zero {
            return try await site.library.publish(storedBytes: paidBody, as: upload)
        }
        return try await receiveBody(as: upload) { try await site.library.publish(upload: $0.id) }
    }

    /// Writes the request's body into an upload, which is discarded if anything fails. A body in chunks may be as long as
    /// the account has room. The parameter `upload` names one that takes the body's place.
    func receiveBody<Value>(as new: Upload, then use: (Upload) async throws -> Value) async throws -> Value {
        guard !form.has("upload") else { return try await use(completedUpload(with: new.options)) }
        let (snapshot, sent) = (try await site.node.recent(), site.library.allowances.sent(by: account.name))
        var upload = new
        if request.head.isChunked {
            upload.length = site.library.records.room(
                of: account, sent: sent, withCopies: upload.options.replicas != 0, snapshot)
        }
        upload.expires = site.now() + .seconds(3600)
        try await site.library.uploads.begin(upload, sent: sent, snapshot)
        do {
            let length = try await site.library.uploads.append(in: site.library.uploads.takeTurn(at: upload.id)) {
                try await admit(request.body.next(), of: upload)
            }
            if request.head.isChunked {
                try await site.library.change { $0.uploads[new.id]?.length = ByteCount(length) }
            }
            upload.offset = length
            return try await use(upload)
        } catch {
            try? await site.library.uploads.discard(upload.id)
            throw error
        }
    }

    func uploadOffset() async throws -> WebResponse {
        let upload = try await site.library.uploads.takeTurn(at: ownUpload().id).upload
        return progress(.noContent, of: upload, at: upload.offset, isComplete: upload.publication != nil)
    }

    func continueUpload() async throws -> WebResponse {
        try await continueUpload(ownUpload().id)
    }

    func continueUpload(_ id: String) async throws -> WebResponse {
        guard request.head.value(of: "content-type") == "application/partial-upload" else {
            throw HTTPError(.unsupportedMediaType, "A part of an upload has the type application/partial-upload.")
        }
        guard let offset = try number(in: "Upload-Offset") else {
            throw HTTPError(.badRequest, "A part of an upload needs the field Upload-Offset.")
        }
        let turn = try await site.library.uploads.takeTurn(at: id)
        guard offset == turn.upload.offset else {
            return progress(.conflict, of: turn.upload, at: turn.upload.offset, isComplete: false)
        }
        return try await append(in: turn)
    }

    /// Sets the description, which may be too long for the URL that creates the upload. With `audience`, it takes over what the
    /// publisher has chosen since the upload began.
    func describeUpload() async throws -> WebResponse {
        let upload = try ownUpload()
        var options = upload.options
        if form.has("audience") {
            try options.choose(audience: form["audience"], by: account, try await site.node.recent())
            options.date = [options.date, try form.date(in: site.settings.timeZone())].compactMap(\.self).max()
            if !form["title"].isEmpty { options.title = try form.title }
        } else {
            options.summary = try form.description
        }
        try await site.library.change { [options] in
            if $0.uploads[upload.id]?.publication == nil { $0.uploads[upload.id]?.options = options }
        }
        return WebResponse(.noContent)
    }

    func discardUpload() async throws -> WebResponse {
        try await site.library.discard(upload: ownUpload().id)
        return request.head.method == .delete ? WebResponse(.noContent) : .redirect(to: "/", .removed)
    }

    private func append(in turn: UploadReceiver.Turn) async throws -> WebResponse {
        let (upload, isComplete) = (turn.upload, try isComplete())
        func checkLength(endingAt end: Int64) throws {
            guard isComplete ? end == upload.length.bytes : end <= upload.length.bytes,
                try number(in: "Upload-Length") ?? upload.length.bytes == upload.length.bytes
            else {
                throw HTTPError(.badRequest, "The parts of this upload do not add up to its Upload-Length.")
            }
        }
        if !request.head.isChunked { try checkLength(endingAt: upload.offset + Int64(request.head.contentLength)) }
        let offset = try await site.library.uploads.append(in: turn) {
            try await admit(request.body.next(), of: upload)
        }
        try checkLength(endingAt: offset)
        guard isComplete else { return progress(.noContent, of: upload, at: offset, isComplete: false) }
        if form.has("several"), upload.publication == nil, let reason = try await secret(in: upload, upload.options) {
            var response = progress(.ok, of: upload, at: offset, isComplete: false)
            response.contentType = "application/json"
            response.body = Array(try JSONEncoder().encode(["heldBack": reason.rawValue]))
            return response
        }
        let publication: Publication
        do {
            publication = try await site.library.publish(upload: upload.id)
        } catch let error as AdminError where error.kind == .conflict {
            // Only another name or audience can help, and these need a new upload.
            try? await site.library.uploads.discard(upload.id)
            throw error
        }
        let link = publication.link(in: try await site.node.recent())?.description ?? ""
        var response = progress(.ok, of: upload, at: offset, isComplete: true)
        response.contentType = "application/json"
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let answer = ["page": "/-/files/\(publication.id)", "link": link, "state": publication.state]
        response.body = Array(try encoder.encode(answer.compactMapValues(\.self)))
        return response
    }

    /// Why a file that has arrived among others is not published unasked.
    private func secret(in upload: Upload, _ options: PublishingOptions) async throws -> Privacy? {
        let name = StableName(account: account.name, name: options.name)
        guard !options.isPrivate, FolderChoices(of: site.library).includes(name) == nil,
            let whole = site.library.records.uploads[upload.id]
        else { return nil }
        let file = site.library.uploads.open(whole)
        let head = try await file.prefix(ByteCount(SecretName(name.name).headLength(ofFileWith: file.length.bytes)))
        return Privacy(ofFile: name.name, length: file.length) { _ in head }
    }

    /// An upload reserves no disk against other accounts, so the room is checked while its bytes arrive.
    private func admit(_ bytes: [UInt8]?, of upload: Upload) async throws -> [UInt8]? {
        try user?.checkAccess(in: site.library)
        guard let bytes else { return nil }
        guard try await site.node.recent().facts.freeDisk >= upload.length else {
            throw HTTPError(.contentTooLarge, "The node's disk has no room for this file any more; continue later.")
        }
        try site.library.payForReceiving(bytes.count, by: account)
        return bytes
    }

    private func progress(_ status: HTTPStatus, of upload: Upload, at offset: Int64, isComplete: Bool) -> WebResponse {
        WebResponse(
            status,
            fields: [
                ("Upload-Offset", "\(offset)"), ("Upload-Length", "\(upload.length.bytes)"),
                ("Upload-Complete", isComplete ? "?1" : "?0"), ("Cache-Control", "no-store"),
            ])
    }

    func newUpload(_ options: PublishingOptions, length: Int64) -> Upload {
        Upload(
            account: account.name, options: options, length: ByteCount(length), expires: site.now() + Upload.lifetime)
    }

    private func ownUpload() throws(HTTPError) -> Upload {
        guard let upload = records.uploads[parameters[0]], upload.account == account.name else { throw .notFound }
        return upload
    }

    private func isComplete() throws(HTTPError) -> Bool {
        switch request.head.value(of: "upload-complete") {
        case "?1", nil: true
        case "?0": false
        default: throw HTTPError(.badRequest, "The field Upload-Complete is neither ?0 nor ?1.")
        }
    }

    private func number(in field: String) throws(HTTPError) -> Int64? {
        guard let text = request.head.value(of: field) else { return nil }
        guard text.utf8.count <= 15, let number = Int64(text), number >= 0 else {
            throw HTTPError(.badRequest, "The field \(field) is not a number of bytes.")
        }
        return number
    }

    // MARK: Forms with files

    private static func anySize(field: String) -> ByteCount { .max }

    func uploadForm() async throws -> WebResponse {
        try await withFiles(limit: Upload.limit, each: Self.anySize) { form, files in
            guard !files.isEmpty else { throw AdminError(.unusable, "Choose at least one file.") }
            let files = files.sorted {
                $0.options.name.compare($1.options.name, options: [.numeric, .caseInsensitive]) == .orderedAscending
            }
            let snapshot = try await site.node.recent()
            let options = try files.map { file in
                let name = files.count == 1 && !form["name"].isEmpty ? form["name"] : file.options.name
                return try PublishingOptions(
                    form, name: name, by: account, records, snapshot, zone: site.settings.timeZone())
            }
            var secrets: [String] = []
            for (file, options) in zip(files, options) where files.count > 1 {
                try await site.library.checkPath(of: StableName(account: account.name, name: options.name))
                guard let reason = try await secret(in: file, options) else { continue }
                secrets.append("“\(options.name.excerpt)” (\(reason.rawValue))")
            }
            guard secrets.isEmpty else {
                throw AdminError(
                    .conflict,
                    "Nothing was published, since \(HumanReadable.list(secrets)) \(secrets.count == 1 ? "seems" : "seem") "
                        + "to be secret. Choose the other files again; to publish such a file, upload it alone.")
            }
            var published: [Publication] = []
            for (file, options) in zip(files, options) { published.append(try await publish(file, with: options)) }
            return .redirect(
                to: published.count == 1 ? "/-/files/\(published[0].id)" : "/",
                published.allSatisfy(\.isListed) ? .posted : nil
            )
        }
    }

    /// Posts a received file as an image of this account. Only PNG and JPEG are accepted, as by podcast directories.
    /// - Returns: the ID of its publication.
    func publish(image file: Upload, isPrivate: Bool, isDraft: Bool) async throws -> String {
        let ending = try await ending(ofImage: file)
        var options = PublishingOptions(name: "image.\(ending)", isPrivate: isPrivate, isImage: true)
        options.isDraft = isDraft ? true : nil
        return try await publish(file, with: options).id
    }

    func ending(ofImage file: Upload) async throws -> String {
        let start = try await site.library.uploads.open(file).prefix(ByteCount(4))
        let signatures: [(ending: String, start: [UInt8])] = [
            ("png", [0x89, 0x50, 0x4E, 0x47]), ("jpg", [0xFF, 0xD8, 0xFF]),
        ]
        guard let ending = signatures.first(where: { start.starts(with: $0.start) })?.ending else {
            throw AdminError(.unusable, "“\(file.options.name.excerpt)” is not a PNG or JPEG image.", field: "image")
        }
        return ending
    }

    func publish(_ file: Upload, with options: PublishingOptions) async throws -> Publication {
        try await site.library.change { $0.uploads[file.id]?.options = options }
        return try await site.library.publish(upload: file.id)
    }

    /// Receives a form with files, and passes its fields and files on. The files are then removed, unless they were
    /// posted.
    func withFiles(
        limit: Int, each sizeLimit: (_ field: String) -> ByteCount, _ body: (Form, [Upload]) async throws -> WebResponse
    ) async throws -> WebResponse {
        var files: [Upload] = []
        let result: Result<WebResponse, any Error>
        do {
            let form = try await receive(into: &files, limit: limit, each: sizeLimit)
            result = .success(try await body(form, files))
        } catch {
            result = .failure(error)
        }
        for file in files { try? await site.library.uploads.discard(file.id) }
        return try result.get()
    }

    private func receive(into files: inout [Upload], limit: Int, each sizeLimit: (_ field: String) -> ByteCount)
        async throws -> Form
    {
        guard var parts else { preconditionFailure("the route reads a form with files") }
        var form = Form()
        for _ in 0...Form.fieldLimit + limit {
            guard let part = try await parts.nextPart() else { return form }
            guard let name = part.fileName else {
                try form.add(
                    await parts.text(limit: part.name == "description" ? PublishedText.byteLimit : Form.byteLimit),
                    as: part.name)
                continue
            }
            // Browsers send a file without a name if none was chosen.
            guard !name.isEmpty else { continue }
            guard files.count < limit else { break }
            // The file's length is known only at its end. Until then, the rest of the request counts as its length.
            var upload = newUpload(
                PublishingOptions(name: name), length: min(Int64(parts.remaining), sizeLimit(part.name).bytes))
            upload.field = part.name
            upload.expires = site.now() + .seconds(3600)
            try await site.library.uploads.begin(
                upload, sent: site.library.allowances.sent(by: account.name), site.node.recent())
            files.append(upload)
            let turn = try await site.library.uploads.takeTurn(at: upload.id)
            let length = try await site.library.uploads.append(in: turn) {
                try await admit(parts.nextBytes(), of: upload)
            }
            try await site.library.change { [id = upload.id] in $0.uploads[id]?.length = ByteCount(length) }
            files[files.count - 1].offset = length
        }
        throw AdminError(.tooLarge, "The form has too many files or fields.")
    }
}

extension WebResponse {
    /// The answer to `OPTIONS`. For uploads, it tells programs that they can resume them.
    static func options(of routes: [Route]) -> WebResponse {
        var fields = methodNotAllowed(allowing: routes.map(\.method) + ["OPTIONS"]).fields
        if routes.contains(where: { $0.body == .bytes && $0.access != .program }) {
            fields += [
                ("Accept-Patch", "application/partial-upload"),
                ("Upload-Limit", "max-size=\(PieceGeometry.lengthLimit.bytes)"),
            ]
        }
        return WebResponse(.noContent, fields: fields)
    }
}
