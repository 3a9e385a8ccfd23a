import Catalogue
import Foundation
import Logging
import Membership
import Operations
import Overlay
@_spi(Verification) import Primitives
import Storage
import Testing
import Transport

@testable import NodeSettings
@testable import Runtime

/// Leaving a network, and being killed while leaving.
@Suite struct LeavingTests {
    /// A node that is not running, and that founded a network with one other member.
    private struct Founder {
        let data: DataDirectory
        let identity: Identity
        let membership: NetworkMembership

        var database: Storage.Database { get throws { try Storage.Database(at: data.databasePath) } }
        var folder: PieceFolder { get throws { try PieceFolder(at: data.filesPath) } }
        var names: [String] {
            get throws {
                try FileManager.default.contentsOfDirectory(atPath: data.path).filter { $0.hasPrefix("identity") }
                    .sorted()
            }
        }
        var oldName: String { "identity.key.old-\(identity.nodeID.short)" }
        /// The identity that a start finds.
        var found: Identity { get throws { try Identity(in: data, database) } }

        func hold(_ content: [UInt8], isOwn: Bool, expires: WallTime? = nil) throws -> FileID {
            let geometry = PieceGeometry(length: ByteCount(content.count))
            let pieces = [Bytes32(UInt64(content[0]), 1, 2, 3)]
            let posting = try #require(
                Posting(
                    file: FileID(geometry: geometry, pieces: pieces),
                    publisher: isOwn ? identity.nodeID : NodeID(.zero),
                    length: geometry.length, name: "a", mediaType: "a/b", sha256: .zero, audience: .network,
                    replicas: 1, postedAt: WallTime(milliseconds: 1), expires: expires, sequence: 1))
            let holding = Holding(
                manifest: Verified(checked: Manifest(posting: posting, pieces: pieces)),
                pieces: Bitfield(count: 1, full: true), sha256: .zero, isOwn: isOwn)
            try database.write([.holding(.holding(holding))])
            try folder.prepare(posting.file, length: geometry.length)
            return posting.file
        }
    }

    private func withFounder(_ body: (Founder) throws -> Void) throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "leaving-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let data = try DataDirectory(creating: path)
        let identity = Identity.generate()
        try data.create(IdentityKeys(identity))
        let database = try Storage.Database(at: data.databasePath)
        let membership = try NetworkMembership(of: identity, in: database)
        let founder = Founder(data: data, identity: identity, membership: membership)
        let member = Identity.generate()
        let endpoint = try #require(Endpoint("192.0.2.1:8080"))
        let certificate = identity.sign(
            MembershipCertificate(
                subject: member.nodeID, issuer: identity.nodeID, network: identity.nodeID,
                issuedAt: WallTime(milliseconds: 1)))
        let card = ContactCard(
            nodeID: member.nodeID, agreementKey: member.agreementKey, network: identity.nodeID, version: 1, name: "m",
            endpoints: [endpoint], url: "http://192.0.2.1:8080", place: nil, share: .gigabytes(8), period: .month,
            certificate: certificate.value)
        try database.write([.member(.news(member.sign(card).part { .card($0) }))])
        try body(founder)
    }

    @Test func `a founder takes a new identity and keeps the old one aside`() throws {
        try withFounder { founder in
            _ = try founder.hold([1], isOwn: false)
            #expect(try LocalNode.isFounder(in: founder.data.path))
            try LocalNode.leave(founder.data.path)
            let identity = try founder.found
            #expect(identity.nodeID != founder.identity.nodeID)
            let membership = try #require(try founder.database.membership())
            #expect(membership.founder == identity.nodeID && membership.certificate == nil)
            #expect(membership.networkKey != founder.membership.networkKey)
            #expect(try founder.names == ["identity.key", founder.oldName])
            #expect(try founder.folder.files() == [] && founder.database.load().holdings == [])
            #expect(try !LocalNode.isFounder(in: founder.data.path) && LocalNode.isAlone(in: founder.data.path))
            let again = try #require(throws: AdminError.self) { try LocalNode.leave(founder.data.path) }
            #expect(again.sentence.contains("alone in a network of its own"))
        }
    }

    /// The certificates of forgotten members would admit them to the founder's next network.
    @Test func `a founder whose members are forgotten takes a new identity all the same`() throws {
        try withFounder { founder in
            let database = try founder.database
            for news in try database.load().news {
                if case .card(let card) = news.value { try database.write([.member(.forget(card.nodeID))]) }
            }
            #expect(try database.load().news.isEmpty)
            #expect(try LocalNode.isFounder(in: founder.data.path) && !LocalNode.isAlone(in: founder.data.path))
            try LocalNode.leave(founder.data.path)
            #expect(try founder.found.nodeID != founder.identity.nodeID)
            #expect(try LocalNode.isAlone(in: founder.data.path))
        }
    }

    @Test func `a node that is stopped while it leaves knows until when and forgets that once it has left`() throws {
        try withFounder { founder in
            let deadline = WallTime(milliseconds: 1_790_000_000_123)
            try founder.database.set(LeavingGate.text(deadline), for: .leaving)
            #expect(try LeavingGate.deadline(founder.database.setting(.leaving)) == deadline)
            try LocalNode.leave(founder.data.path)
            #expect(try LeavingGate.deadline(founder.database.setting(.leaving)) == nil)
        }
        for text in [nil, "", "soon", "99999999999999999999"] { #expect(LeavingGate.deadline(text) == nil) }
    }

    @Test func `a founder keeps what it has posted, signed with its new key`() throws {
        try withFounder { founder in
            let file = try founder.hold([1], isOwn: true)
            _ = try founder.hold([2], isOwn: false)
            let before = try #require(try LocalNode.posted(in: founder.data.path).first)
            try LocalNode.leave(founder.data.path)
            let own = try founder.found.nodeID
            let after = try LocalNode.posted(in: founder.data.path)
            #expect(after.map(\.file) == [file] && after.map(\.publisher) == [own] && own != before.publisher)
            #expect(throws: Never.self) {
                try founder.database.load().holdings.map {
                    try StatementVerifier(founder: own).verify($0.manifest.value)
                }
            }
            #expect(try founder.folder.files() == [file])
            #expect(try founder.database.load().withdrawals.map { $0.statement.value.voids(before) } == [true])
            #expect(try LeftNetwork.all(in: founder.database).map(\.founder) == [founder.identity.nodeID])
        }
    }

    /// The members keep the files that were posted here. Later, the node can only name networks that it has recorded.
    @Test func `a member that leaves remembers the network where it has posted`() throws {
        try withFounder { founder in
            let database = try founder.database
            let founders = Identity.generate()
            let card = ContactCard(
                nodeID: founders.nodeID, agreementKey: founders.agreementKey, network: founders.nodeID, version: 1,
                name: "kitchen", endpoints: [try #require(Endpoint("192.0.2.1:8080"))], url: "http://192.0.2.1:8080",
                place: nil, share: .gigabytes(8), period: .month, certificate: nil)
            let certificate = founders.sign(
                MembershipCertificate(
                    subject: founder.identity.nodeID, issuer: founders.nodeID, network: founders.nodeID,
                    issuedAt: WallTime(milliseconds: 1)))
            func join() throws {
                try database.write(
                    NetworkMembership(
                        founder: founders.nodeID, networkKey: .zero, certificate: certificate.value, cardVersion: 1))
                try database.write([.member(.news(founders.sign(card).part { .card($0) }))])
            }

            try join()
            _ = try founder.hold([1], isOwn: false)
            _ = try founder.hold([2], isOwn: true, expires: WallTime(milliseconds: 2))
            try LocalNode.leave(founder.data.path)
            #expect(try LeftNetwork.all(in: database).isEmpty)

            try join()
            let file = try founder.hold([3], isOwn: true)
            #expect(try LocalNode.posted(in: founder.data.path).map(\.file) == [file])
            for _ in 0..<2 {
                try LocalNode.leave(founder.data.path)
                let left = try LeftNetwork.all(in: database)
                #expect(left.map(\.founder) == [founders.nodeID] && left.map(\.founderName) == ["kitchen"])
                try join()
            }
        }
    }

    @Test func `what has expired is not offered again by a founder's new key`() throws {
        try withFounder { founder in
            _ = try founder.hold([1], isOwn: true, expires: WallTime(milliseconds: 2))
            try LocalNode.leave(founder.data.path)
            #expect(
                try founder.found.nodeID != founder.identity.nodeID && LocalNode.posted(in: founder.data.path) == [])
        }
    }

    @Test(arguments: 0..<4)
    func `killed at any step it is wholly the old node or the new`(step: Int) throws {
        try withFounder { founder in
            let next = Identity.generate()
            let file = try founder.hold([1], isOwn: false)
            try founder.data.prepare(successor: IdentityKeys(next))
            if step > 0 {
                _ = try founder.database.leaveNetwork(
                    founding: NetworkMembership(foundedBy: next, cardVersion: 1))
            }
            if step > 1 {
                try FileManager.default.linkItem(
                    atPath: founder.data.identityPath, toPath: founder.data.path + "/" + founder.oldName)
            }
            if step > 2 { try founder.data.succeed(keepingOldAs: founder.identity.nodeID.short.description) }

            let expected = step == 0 ? founder.identity : next
            for _ in 0..<2 {
                #expect(try founder.found.nodeID == expected.nodeID)
                #expect(try founder.names == (step == 0 ? ["identity.key"] : ["identity.key", founder.oldName]))
            }
            let membership = try NetworkMembership(of: founder.found, in: founder.database)
            #expect(membership.founder == expected.nodeID)

            // Copies held for others are deleted, and not set aside for the operator to wonder about.
            let reconciliation = DiskReconciliation(
                folder: try founder.folder, database: try founder.database, logger: Logger(label: "test"))
            _ = try reconciliation.restoreFiles(of: expected.nodeID)
            #expect(try founder.folder.files() == (step == 0 ? [file] : []))
            #expect(try !FileManager.default.fileExists(atPath: founder.folder.orphansPath))
            #expect(try founder.database.leftovers() == [])
        }
    }

    @Test func `the keys of one node and the database of another are refused`() throws {
        try withFounder { founder in
            let other = Identity.generate()
            let error = try #require(throws: SettingsError.self) {
                _ = try NetworkMembership(of: other, in: founder.database)
            }
            #expect(error.description.contains(founder.identity.nodeID.short.description))
            #expect(error.description.contains(other.nodeID.short.description))
        }
    }

    // MARK: While a node is leaving

    @Test func `nothing is posted or joined while the node leaves`() throws {
        let leaving = LeavingGate()
        try leaving.enter()
        let busy = try #require(throws: AdminError.self) { try leaving.close() }
        #expect(busy.sentence.contains("is being posted"))
        try leaving.enter()
        leaving.exit()
        leaving.exit()
        try leaving.close()
        try leaving.close()
        let refused = try #require(throws: AdminError.self) { try leaving.enter() }
        #expect(refused.kind == .conflict && refused.sentence.hasPrefix("This node is leaving its network"))
        leaving.open()
        #expect(throws: AdminError.self) { try leaving.enter() }
        leaving.open()
        try leaving.enter()
    }

    @Test func `one network is joined at a time`() throws {
        let leaving = LeavingGate()
        try leaving.enterJoining()
        let second = try #require(throws: AdminError.self) { try leaving.enterJoining() }
        #expect(second.kind == .conflict && second.sentence.hasPrefix("This node is joining a network already; wait"))
        // A join that was refused does not count as begun, and does not end the first one.
        #expect(throws: AdminError.self) { try leaving.enterJoining() }
        #expect(throws: AdminError.self) { try leaving.close() }
        leaving.exitJoining()
        try leaving.enterJoining()
        leaving.exitJoining()
        try leaving.close()
        #expect(throws: AdminError.self) { try leaving.enterJoining() }
    }

    @Test func `a goodbye that takes too long goes on`() async throws {
        let leaving = LeavingGate()
        try leaving.close()
        let late = try await #require(throws: AdminError.self) {
            try await leaving.wait(atMost: .zero, shutdownDeadline: .milliseconds(10)) {}
        }
        #expect(late.sentence.contains("keeps trying until it has") && late.sentence.contains("node leave --now"))
        #expect(throws: AdminError.self) { try leaving.enter() }
        // A second request to leave waits for the same end.
        try leaving.close()
        try await leaving.wait(atMost: .seconds(10)) { leaving.finish() }
        #expect(leaving.isOver)
    }
}
