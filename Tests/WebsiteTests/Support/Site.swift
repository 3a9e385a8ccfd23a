import Foundation
import Operations
import Primitives
import Storage
import Synchronization
import Transport

@testable import Website

/// A website in a temporary folder.
final class Site: Sendable {
    static let password = "correct horse battery"
    /// Hashing takes long, so all accounts share one hash.
    private static let hash = Task { try await PasswordHasher().hash(new: password) }

    let website: Website
    let node: NodeInMemory
    let clock = Clock()
    private let path = NSTemporaryDirectory() + "potluck-\(UUID())"

    final class Clock: Sendable {
        let now = Mutex(NodeInMemory.now)
    }

    private actor Access: DatabaseAccess {
        private let database: Database

        init(at path: String) throws { database = try Database(at: path) }

        func perform<Value: Sendable>(_ work: @escaping @Sendable (Database) throws -> Value) throws -> Value {
            try work(database)
        }
    }

    init() async throws {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        node = NodeInMemory(folder: try PieceFolder(at: path + "/files"))
        website = Website(
            Website.Settings(node: node.identity.nodeID, name: "attic"), stored: [],
            database: try Access(at: path + "/potluck.sqlite"), uploads: UploadFolder(at: path + "/uploads"),
            now: { [clock] in clock.now.withLock { $0 } })
        await website.attach(node.operations)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    var visitor: Visitor { Visitor(site: self) }

    /// Somebody with a new session. The account is created if there is none; olga is the owner.
    func person(_ name: String, _ limits: AccountLimits = AccountLimits()) async throws -> Visitor {
        let hash = try await Self.hash.value
        let secret = try await website.store.change { records in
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
            token: website.store.current.sessions[Secret.hash(secret)]?.token ?? "")
    }
}
