import Catalogue
import Foundation
import Operations
import Primitives
import Storage
import Synchronization
import Transport

@testable import Library
@testable import Website

/// A website in a temporary folder.
final class Site: Sendable {
    static let password = "correct horse battery"
    /// Hashing takes long, so all accounts share one hash.
    private static let hash = Task { try await PasswordHasher().hash(new: password) }

    let website: Website
    let library: Library
    /// What `status` says of the work in the background.
    let trouble = Trouble()
    let database: Database
    let node: NodeInMemory
    let clock = Clock()
    private let path = NSTemporaryDirectory() + "potluck-\(UUID())"

    final class Clock: Sendable {
        let now = Mutex(NodeInMemory.now)
    }

    final class Trouble: Sendable {
        let sentence = Mutex<String?>(nil)
    }

    private actor Access: DatabaseAccess {
        private let database: Database

        init(_ database: Database) { self.database = database }

        func perform<Value: Sendable>(_ work: @escaping @Sendable (Database) throws -> Value) throws -> Value {
            try work(database)
        }
    }

    /// - Parameter earlier: a site whose node and database this one starts with, as after a crash.
    init(after earlier: Site? = nil, seed: UInt64 = 1, mirrors: [String: [String]] = [:]) async throws {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        node = try earlier?.node ?? NodeInMemory(folder: PieceFolder(at: path + "/files"), seed: seed)
        database = try earlier?.database ?? Database(at: path + "/potluck.sqlite")
        library = try Library(
            of: node.identity.nodeID, reading: database, through: Access(database), denials: [:],
            uploads: UploadFolder(at: path + "/uploads"), now: { [clock] in clock.now.withLock { $0 } },
            report: { [trouble] new in trouble.sentence.withLock { $0 = new } })
        var settings = Website.Settings(node: node.identity.nodeID, name: "attic")
        settings.mirrorHosts = { mirrors[$0] ?? [] }
        website = Website(settings, library: library)
        library.node.attach(node.operations(with: library), node)
        await website.start()
    }

    /// Posts a file as the operator.
    @discardableResult
    func post(_ text: String, as name: String = "a.txt", expires: WallTime? = nil) async throws -> FileID {
        let request = PostRequest(
            name: name, mediaType: "text/plain", length: ByteCount(text.utf8.count), expires: expires)
        return try await library.post([(request, Array(text.utf8))])[0].posting.file
    }

    deinit {
        library.node.detach()
        try? FileManager.default.removeItem(atPath: path)
    }

    var visitor: Visitor { Visitor(site: self) }

    /// Somebody with a new session. The account is created if there is none; olga is the owner.
    func person(_ name: String, _ limits: AccountLimits = AccountLimits()) async throws -> Visitor {
        let hash = try await Self.hash.value
        let secret = try await library.change { records in
            if records.accounts[name] == nil {
                let account = Account(name: name, role: name == "olga" ? .owner : .publisher, limits: limits)
                try records.add(account, at: "http://192.0.2.1")
                records.accounts[name]?.password = hash
            }
            return records.addSession(of: name, at: NodeInMemory.now)
        }
        let cookie = "__Host-potluck-\(node.identity.nodeID.description.prefix(8))=\(secret)"
        return Visitor(
            site: self, fields: ["Cookie": cookie],
            token: library.records.sessions[Secret.hash(secret)]?.token ?? "")
    }
}
