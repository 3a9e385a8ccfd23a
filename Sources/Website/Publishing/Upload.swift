import Catalogue
import Foundation
import Operations
import Primitives

/// A file that a browser is sending. Its bytes are in the `UploadFolder`, under its ID.
struct Upload: StoredRecord {
    static let kind = "upload"
    /// How long an upload is kept after its last bytes arrived.
    static let lifetime = Duration.seconds(7 * 86_400)
    /// The most unfinished uploads of an account, and the most finished ones that are remembered.
    static let limit = 100

    var id = Secret.make(byteCount: 10)
    var account: String
    var options: PublishingOptions
    var length: ByteCount
    /// How many bytes are safely on the disk.
    var offset: Int64 = 0
    /// Identifies the file on the browser's disk, so that the upload can continue when the same file is chosen again.
    var fingerprint = ""
    /// The field that has the file, if it comes in a form.
    var field: String?
    var expires: WallTime
    /// When the node first began to post the file. After a crash, this shows that the posting belongs to this upload.
    var postingBegan: WallTime?
    /// The ID of the publication, once the file is posted. The record is kept, since the browser may have missed the
    /// last response.
    var publication: String?

    /// About what the acknowledgements for these bytes take of the allowance.
    static func receivingCost(of size: ByteCount) -> ByteCount { size / 32 }

    /// What the upload will still take of its account's allowance: the node sends about one copy to the members.
    var remainingCost: ByteCount {
        Self.receivingCost(of: length - ByteCount(offset)) + (options.replicas == 0 ? .zero : length)
    }

    var key: String { id }
}

/// How an uploaded file is to be published.
struct PublishingOptions: Codable, Equatable, Sendable {
    var name: String
    var title = ""
    var summary = ""
    var collection: String?
    var replicas: Int?
    /// For how many days the file is offered; nil for ever.
    var days: Int?
    var isPrivate = false
    /// The list of the nodes that may hold the file; nil for all members.
    var list: String?
    var isImage = false
    var isDraft: Bool?
    var date: WallTime?
    var originalName: String?
    /// The ID of the publication whose file this one replaces.
    var replaces: String?
    /// Whether the file gets the audience of these options, and not that of the publication which it replaces.
    var changesAudience: Bool?

    /// Copies cost other members disk and allowance, so only an owner may ask for more.
    static let publisherReplicasLimit = 10

    var role: Publication.Role { isImage ? .image : isPrivate || list != nil ? .unlisted : .listed }

    static func replicasLimit(for account: Account) -> Int {
        account.role == .owner ? PostRequest.replicasLimit : publisherReplicasLimit
    }
}

extension PublishingOptions {
    /// Reads the fields of the upload form.
    init(_ form: Form, name: String, by account: Account, _ records: Records, _ snapshot: NodeSnapshot, zone: TimeZone)
        throws
    {
        guard (try? FileNameCheck.check(name)) != nil, name != StableName.feed else {
            throw AdminError(
                .unusable,
                "A file cannot be called “\(name.excerpt)”: a name has 1 to \(FileNameCheck.limit) bytes, no slashes "
                    + "and no control characters, and is not \(StableName.feed).")
        }
        self.init(
            name: name, title: try form.title,
            summary: try form.description,
            collection: try form.collection(of: account.name, in: records),
            replicas: try form.number("copies", in: 0...Self.replicasLimit(for: account)),
            days: try form.number("days", in: 1...36_500))
        date = try form.date(in: zone)
        try choose(audience: form["audience"], by: account, snapshot)
    }

    /// The options for a file that takes the place of a publication's.
    init(replacing old: Publication, withFileCalled name: String) {
        self.init(
            name: old.name(forFileCalled: name), replicas: old.copies, isPrivate: old.file.isPrivate,
            isImage: old.role == .image, replaces: old.id)
    }

    mutating func choose(audience: String, by account: Account, _ snapshot: NodeSnapshot) throws {
        (isPrivate, list, isDraft) = (false, nil, nil)
        switch audience {
        case "draft": isDraft = true
        case "", "everybody": break
        case "private": isPrivate = true
        case let choice where choice.hasPrefix(Self.listPrefix) && account.role == .owner:
            list = String(choice.dropFirst(Self.listPrefix.count))
            _ = try snapshot.audience(named: list)
        case let choice:
            throw AdminError(
                .unusable, "“\(choice.excerpt)” is not an audience that you can choose.", field: "audience")
        }
    }

    static let listPrefix = "list:"
}

extension Records {
    mutating func finish(_ upload: Upload, as publication: Publication) {
        let finished = uploads.all.filter { $0.account == upload.account && $0.publication != nil }
        for old in finished.sorted(by: { $0.expires > $1.expires }).dropFirst(Upload.limit - 1) {
            uploads[old.id] = nil
        }
        uploads[upload.id]?.publication = publication.id
        uploads[upload.id]?.options.summary = ""
    }

    /// Adds an upload, if the account and the disk have room for it.
    /// - Parameter sent: how much of its allowance the account has used.
    mutating func add(_ upload: Upload, sent: ByteCount, _ snapshot: NodeSnapshot) throws(AdminError) {
        try checkRoom(for: upload, sent: sent, snapshot)
        uploads.save(upload)
    }

    func checkRoom(for upload: Upload, sent: ByteCount, _ snapshot: NodeSnapshot) throws(AdminError) {
        let (account, length) = (try account(named: upload.account), upload.length)
        try checkRoomForPublication(by: account.name)
        guard unfinishedUploads(of: account.name).count < Upload.limit else {
            throw AdminError(.conflict, "You have \(Upload.limit) unfinished uploads; finish or discard some first.")
        }
        guard length <= PieceGeometry.lengthLimit else {
            throw AdminError(.tooLarge, "A file can have at most \(PieceGeometry.lengthLimit).")
        }
        if let limit = account.limits.disk, case let left = limit - stored(by: account.name, snapshot), length > left {
            throw AdminError(
                .tooLarge,
                "This file has \(length), and only \(max(.zero, left)) of your \(limit) are free; withdraw other "
                    + "files, or ask the node's owner for more.")
        }
        let unfinished = unfinishedUploads(of: account.name)
        if let left = account.limits.allowance.map({ unfinished.reduce($0 - sent) { $0 - $1.remainingCost } }),
            upload.remainingCost > left
        {
            throw AdminError(
                .tooLarge,
                "Receiving and copying this file takes \(upload.remainingCost), and only \(max(.zero, left)) of your "
                    + "allowance are left in this period; wait for the next one, or ask the node's owner for more.")
        }
        if let left = snapshot.receivable, length > left {
            throw AdminError(
                .tooLarge,
                "The node's provider bills uploads, and the node can afford only \(left) now; "
                    + "try again later, or ask its owner."
            )
        }
        // While a file is being posted, it is on the disk twice.
        // What other accounts have only announced does not count.
        let promised = unfinished.reduce(0) { $0 + $1.length.bytes - $1.offset }
        guard length * 2 + ByteCount(promised) <= snapshot.facts.freeDisk else {
            throw AdminError(
                .noRoom, "The node's disk has no room for this file: an upload needs twice the file's \(length).")
        }

    }
}
