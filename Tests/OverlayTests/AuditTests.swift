import Allowance
import Catalogue
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Simulation

@Suite struct AuditTests {
    private struct Scene {
        var network: VirtualNetwork
        let file: FileID
        /// A holder of the file other than its publisher, node 0.
        let holder: Int
        var others: [Int] { network.nodes.indices.filter { $0 != holder } }

        init(count: Int = 12, seed: UInt64 = 1, isRestricted: Bool = false) throws {
            var conditions = VirtualNetworkSettings()
            (conditions.pulse, conditions.tick) = (.seconds(120), VirtualNetworkSettings.slowestTick)
            (conditions.period, conditions.exchangesStatements) = (.month, true)
            network = VirtualNetwork(seed: seed, conditions: conditions)
            for _ in 0..<count { network.create(share: .gigabytes(8)) }
            network.introduceAll()
            for index in 0..<count { network.start(index) }
            network.run(for: .seconds(480))
            let friends = PermittedHolders.named(network.nodes.dropFirst().prefix(2).map(\.id).sorted())
            file = network.post(.mebibytes(1), on: 0, audience: isRestricted ? friends : .network)
            network.run(for: .seconds(30))
            holder = try #require(network.holders(of: file).last { $0 > 0 })
        }

        var excluding: [Int] {
            others.filter { network.nodes[$0].process?.overlay.catalogue.isExcluded(network.nodes[holder].id) == true }
        }

        var servedByHolder: ByteCount { network.nodes[holder].sentBytes.sent(in: network.period(of: holder))[.serving] }

        mutating func lie() { network.nodes[holder].honesty = .sendsBadPieces }
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `a new holder that sends wrong bytes is excluded everywhere within minutes, and replaced`(seed: UInt64) throws
    {
        var scene = try Scene(seed: seed)
        scene.lie()
        scene.network.run(for: .seconds(300))
        #expect(scene.excluding == scene.others)
        #expect(scene.network.holders(of: scene.file).count { $0 != scene.holder } == 3)
        let outcomes = scene.network.askEverywhere(for: scene.file)
        #expect(scene.others.allSatisfy { outcomes[$0].isServed }, "\(outcomes)")
        #expect(scene.network.violations.isEmpty, "\(scene.network.violations)")
    }

    @Test func `a holder that begins to lie later is excluded within a day, and stays excluded while it lies`() throws {
        var scene = try Scene(count: 6)
        scene.network.run(for: .seconds(3_600))
        #expect(scene.servedByHolder > .zero && scene.excluding.isEmpty)
        scene.lie()
        for _ in 1...9 {
            scene.network.run(for: .seconds(86_400))
            #expect(scene.excluding == scene.others)
        }
    }

    @Test func `audits cost an honest holder less than a thousandth of its share`() throws {
        var scene = try Scene(count: 6)
        scene.network.run(for: .seconds(3 * 86_400))
        #expect(scene.excluding.isEmpty)
        #expect(scene.servedByHolder > .zero && scene.servedByHolder * 10 < .megabytes(8))
    }

    @Test func `a small member is seldom asked for audits and comparisons`() {
        var conditions = VirtualNetworkSettings()
        (conditions.pulse, conditions.tick, conditions.period) = (nil, VirtualNetworkSettings.slowestTick, .month)
        conditions.exchangesStatements = true
        var network = VirtualNetwork(seed: 1, conditions: conditions)
        for index in 0..<6 { network.create(share: index == 5 ? .megabytes(100) : .gigabytes(8)) }
        network.introduceAll()
        for index in 0..<6 { network.start(index) }
        network.run(for: .seconds(600))
        _ = network.post(.mebibytes(1), on: 0, replicas: 4)
        network.run(for: .seconds(27 * 86_400))
        #expect(network.canAnswerRequests(network.currentRun(of: 5)))
    }

    @Test func `a node audits a holder itself if no third member can`() throws {
        var scene = try Scene(count: 2)
        scene.lie()
        scene.network.run(for: .seconds(300))
        #expect(scene.excluding == [0])
    }

    @Test func `no member is asked to audit a file that is not for all`() throws {
        var scene = try Scene(count: 6, isRestricted: true)
        scene.network.run(for: .seconds(3_600))
        #expect(scene.servedByHolder == .zero)
    }

    @Test func `false accusations exclude no member, and cost it one block for each node`() throws {
        var scene = try Scene()
        let catalogue = try #require(scene.network.nodes[0].process?.overlay.catalogue)
        let id = scene.network.nodes[scene.holder].id
        let copy = try #require(catalogue.auditableCopies.first { $0.announcement.holder == id })
        let accuser = try #require(scene.others.last)
        for block in 0..<64 {
            let proof = BlockProof(block: block, leaf: .zero, path: Array(repeating: .zero, count: 6))
            let accusation = try #require(
                AuditRequest(posting: copy.posting, announcement: copy.announcement, proof: proof, isAccusation: true))
            for receiver in scene.others where receiver != accuser {
                scene.network.arrive(
                    .audit(accusation), .zero, from: scene.network.currentRun(of: accuser), CallID(0), at: receiver)
            }
        }
        scene.network.run(for: .seconds(60))
        #expect(scene.excluding.isEmpty)
        let blocks = scene.servedByHolder.bytes / (PieceGeometry.blockSize + AuditRequest.margin).bytes
        #expect(blocks == 10)
    }
}
