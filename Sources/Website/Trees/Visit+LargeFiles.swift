import Catalogue
import Edge
import Library
import Operations
import Primitives

// A program with a token sends a large file into an upload, which it can resume, and then names that in place of a body.
extension Visit {
    /// The upload is known by the file's `id`. Its `place` is the sender's name for it, so that another version replaces it.
    func continueFile() async throws -> WebResponse {
        guard let id = FileID(form["id"]), let length = try form.number("length", in: 0...Int.max),
            request.head.value(of: "upload-complete") == "?0"
        else {
            throw HTTPError(
                .badRequest, "A part of a file needs the parameters id and length, and “Upload-Complete: ?0”.")
        }
        try FileNameCheck.check(form["name"])
        let place = " " + (try form.line("place", limit: 100))
        let own = records.uploads.all.filter { $0.account == account.name && $0.publication == nil }
        var upload = newUpload(PublishingOptions(name: form["name"], replicas: 0), length: Int64(length))
        upload.fingerprint = "\(id)" + place
        if let known = own.first(where: { $0.fingerprint.hasPrefix("\(id) ") && $0.length == upload.length }) {
            upload = known
        } else {
            for old in own where form.has("place") && old.fingerprint.hasSuffix(place) {
                try await site.library.uploads.discard(old.id)
            }
            try await site.library.uploads.begin(
                upload, sent: site.library.allowances.sent(by: account.name), site.node.recent())
        }
        var response = try await continueUpload(upload.id)
        response.fields.append(("Potluck-Upload", upload.id))
        return response
    }

    /// Its parts may come from several readings of a file that has changed in between, so they are checked against its ID.
    func completedUpload(with options: PublishingOptions) async throws -> Upload {
        guard var upload = records.uploads[form["upload"]], upload.account == account.name, upload.publication == nil,
            upload.offset == upload.length.bytes
        else { throw AdminError(.conflict, "The node does not have all of this file; send it again.") }
        var hasher = FileHasher()
        for try await bytes in site.library.uploads.open(upload).bytes { bytes.withUnsafeBytes { hasher.update($0) } }
        guard upload.fingerprint.hasPrefix("\(hasher.finish().fileID) ") else {
            try await site.library.uploads.discard(upload.id)
            throw AdminError(.conflict, "The file has changed while it was sent; send it again.")
        }
        var (others, asked) = (site.library.records, upload)
        (others.uploads[upload.id], asked.options) = (nil, options)
        try await others.checkRoom(
            for: asked, sent: site.library.allowances.sent(by: account.name), site.node.recent(), needsDisk: false)
        upload.options = options
        try await site.library.change { [id = upload.id] in $0.uploads[id]?.options = options }
        return upload
    }
}
