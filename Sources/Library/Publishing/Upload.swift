import Catalogue
public import Operations
public import Primitives

/// A file that a browser is sending. Its bytes are in the `UploadFolder`, under its ID.
public struct Upload: StoredRecord {
    public static let kind = "upload"
    /// How long an upload is kept after its last bytes arrived.
    public static let lifetime = Duration.seconds(7 * 86_400)
    /// The most unfinished uploads of an account, and the most finished ones that are remembered.
    public static let limit = 100

    public var id = Secret.make(byteCount: 10)
    public var account: String
    public var options: PublishingOptions
    public var length: ByteCount
    /// How many bytes are safely on the disk.
    public var offset: Int64 = 0
    /// Identifies the file on the sender's disk, so that the upload can continue when the same file is chosen again.
    public var fingerprint = ""
    /// The field that has the file, if it comes in a form.
    public var field: String?
    public var expires: WallTime
    /// The ID of the publication, once the file is posted. The record is kept, since the browser may have missed the
    /// last response.
    public var publication: String?

    /// About what the acknowledgements for these bytes take of the allowance.
    static func receivingCost(of size: ByteCount) -> ByteCount { size / 32 }

    /// What the upload will still take of its account's allowance: the node sends about one copy to the members.
    var remainingCost: ByteCount {
        Self.receivingCost(of: length - ByteCount(offset)) + (options.replicas == 0 ? .zero : length)
    }

    public init(account: String, options: PublishingOptions, length: ByteCount, offset: Int64 = 0, expires: WallTime) {
        (self.account, self.options, self.length, self.offset, self.expires) = (
            account, options, length, offset, expires
        )
    }

    public var key: String { id }
}

/// How an uploaded file is to be published.
public struct PublishingOptions: Codable, Equatable, Sendable {
    public var name: String
    public var title = ""
    public var summary = ""
    public var collection: String?
    public var replicas: Int?
    /// For how many days the file is offered; nil for ever.
    public var days: Int?
    public var isPrivate = false
    /// The list of the nodes that may hold the file; nil for all members.
    public var list: String?
    var isImage = false
    public var isDraft: Bool?
    public var date: WallTime?
    public var originalName: String?
    /// The ID of the publication whose file this one replaces.
    public var replaces: String?
    /// Whether the file gets the audience of these options, and not that of the publication which it replaces.
    public var changesAudience: Bool?

    /// Copies cost other members disk and allowance, so only an owner may ask for more.
    static let publisherReplicasLimit = 10

    public var role: Publication.Role { isImage ? .image : isPrivate || list != nil ? .unlisted : .listed }

    public static func replicasLimit(for account: Account) -> Int {
        account.role == .owner ? PostRequest.replicasLimit : publisherReplicasLimit
    }

    public init(
        name: String, title: String = "", summary: String = "", collection: String? = nil, replicas: Int? = nil,
        days: Int? = nil, isPrivate: Bool = false, isImage: Bool = false, date: WallTime? = nil, replaces: String? = nil
    ) {
        (self.name, self.title, self.summary, self.collection) = (name, title, summary, collection)
        (self.replicas, self.days, self.date) = (replicas, days, date)
        (self.isPrivate, self.isImage, self.replaces) = (isPrivate, isImage, replaces)
    }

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
    public mutating func add(_ upload: Upload, sent: ByteCount, _ snapshot: NodeSnapshot) throws(AdminError) {
        try checkRoom(for: upload, sent: sent, snapshot)
        uploads.save(upload)
    }

    /// About the greatest length that `checkRoom` accepts, for a file whose length is not known yet.
    public func room(of account: Account, sent: ByteCount, withCopies: Bool, _ snapshot: NodeSnapshot) -> ByteCount {
        let limits = [
            account.limits.disk.map { $0 - stored(by: account.name, snapshot) },
            account.limits.allowance.map { min($0 - sent, PieceGeometry.lengthLimit) / (withCopies ? 33 : 1) * 32 },
            snapshot.receivable, snapshot.roomForUpload(beside: promised(by: account.name)),
        ]
        return max(.zero, limits.compactMap(\.self).reduce(PieceGeometry.lengthLimit, min))
    }

    public func checkRoom(for upload: Upload, sent: ByteCount, _ snapshot: NodeSnapshot, needsDisk: Bool = true)
        throws(AdminError)
    {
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
        guard !needsDisk || length <= snapshot.roomForUpload(beside: promised(by: account.name)) else {
            throw AdminError(
                .noRoom, "The node's disk has no room for this file: an upload needs twice the file's \(length).")
        }
    }

    /// What an account's uploads will still bring. What other accounts have only announced does not count against it.
    private func promised(by account: String) -> ByteCount {
        ByteCount(unfinishedUploads(of: account).reduce(0) { $0 + $1.length.bytes - $1.offset })
    }
}
