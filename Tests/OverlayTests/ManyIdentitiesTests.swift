import Allowance
import Glibc
import Membership
import Overlay
import Primitives
import Testing

@testable import Catalogue
@testable import Simulation

/// One member runs a quarter of all nodes. They send wrong bytes, vote against others, and download all they can. In
/// the longest attack, they also rank highest for every file, and as its trackers deny that it exists.
///
/// The variable `MANY_IDENTITIES_NODES` sets the size of the network, and `MANY_IDENTITIES_DAYS` the length of the
/// longest attack.
@Suite struct ManyIdentitiesTests {
    private struct Attack {
        var network: VirtualNetwork
        let honest: Range<Int>
        let hostile: Range<Int>
        var files: [FileID] = []
        var fetches: UInt64 = 1 << 40
        /// Whether an honest node has ever considered another one dead.
        var hasKilled = false
        private var chance = SeededGenerator(seed: 2)

        static let length = ByteCount.kibibytes(512)
        static let pulse = Duration.seconds(30)

        /// - Parameter isOneBranch: false if the founder has invited each of the identities.
        /// - Parameter isLong: whether the nodes choose their pulse intervals and audit each other, as real ones do.
        init(isOneBranch: Bool, isLong: Bool = false) {
            let count = getenv("MANY_IDENTITIES_NODES").flatMap { Int(String(cString: $0)) } ?? 40
            (honest, hostile) = (0..<count * 3 / 4, count * 3 / 4..<count)
            var conditions = VirtualNetworkSettings()
            (conditions.pulse, conditions.exchangesStatements) = (isLong ? nil : Self.pulse, isLong)
            if isLong { (conditions.tick, conditions.period) = (VirtualNetworkSettings.slowestTick, .month) }
            network = VirtualNetwork(seed: 1, conditions: conditions)
            for index in 0..<count {
                let inviter = isOneBranch && index > hostile.lowerBound ? hostile.lowerBound : 0
                network.create(share: .gigabytes(isLong ? 8 : 1), invitedBy: inviter)
                if hostile.contains(index) { network.nodes[index].honesty = .sendsBadPieces }
                network.nodes[index].hidesFiles = isLong && hostile.contains(index)
            }
            network.introduceAll()
            for index in 0..<count { network.start(index) }
            network.run(for: Self.pulse * 4)
            for publisher in 1...(isLong ? 12 : 4) {
                if isLong {
                    postCapturedFile(on: publisher)
                } else {
                    files.append(network.post(Self.length, on: publisher, replicas: 3))
                }
            }
            network.run(for: Self.pulse * 4)
        }

        /// Posts a file for which three of the identities rank highest. A real attacker would search for keys that suit
        /// the files; searching for files that suit the keys gives it more, and takes less time.
        mutating func postCapturedFile(on publisher: Int) {
            let geometry = PieceGeometry(length: Self.length)
            let (ids, identities) = (network.nodes.map(\.id), Set(hostile.map { network.nodes[$0].id }))
            while true {
                let pieces = (0..<geometry.count).map { _ in Bytes32(chance.next(), 0, 0, 0) }
                let file = FileID(geometry: geometry, pieces: pieces)
                guard Rendezvous.first(Rendezvous.trackerCount, of: ids, for: file).allSatisfy(identities.contains)
                else { continue }
                return files.append(network.post(Self.length, pieces: pieces, on: publisher, replicas: 3))
            }
        }

        /// All identities vote against one publisher, and download its file.
        mutating func round(against publisher: Int) {
            let victim = network.nodes[publisher].id
            for index in hostile {
                let run = network.currentRun(of: index)
                let version = network.nodes[index].process?.overlay.membership[victim]?.status?.value.version ?? 0
                let vote = FailureVote(subject: victim.short, issuer: network.nodes[index].id.short, version: version)
                network.deliver(.signed(UnsignedStatement.news(.vote(vote)).signed), to: run)
                fetches += 1
                network.fetch(PieceFetchID(fetches), files[publisher - 1], 0..<2, by: run, from: victim)
            }
            let (honest, end) = (honest, network.now + Self.pulse)
            let isDead = network.run(for: Self.pulse) { network in
                honest.contains { network.nodes[$0].process?.overlay.membership[victim]?.condition == .dead }
            }
            network.run(for: end - network.now)
            hasKilled = hasKilled || isDead
        }

        /// Whether every honest node sends no readers to any of the identities, and to all other nodes.
        var areOnlyLiarsExcluded: Bool {
            honest.allSatisfy { observer in
                let catalogue = network.nodes[observer].process?.overlay.catalogue
                return network.nodes.indices.allSatisfy {
                    catalogue?.isExcluded(network.nodes[$0].id) == hostile.contains($0)
                }
            }
        }

        /// Ten readers ask honest nodes for the newest file and for others.
        mutating func read(in hour: Int) -> [VirtualClient.Outcome?] {
            let clients = (hour * 10..<hour * 10 + 10).map { reader in
                let file = files[reader % 2 == 0 ? files.count - 1 : reader / 2 % files.count]
                return network.ask(file, at: reader * 7 % honest.count, near: nil)
            }
            network.run(for: .seconds(60))
            return clients.map { network.clients[$0]?.outcome }
        }

        /// How many copies of its file the publisher has sent.
        func copiesSent(by publisher: Int) -> Int64 {
            let sent = network.nodes[publisher].sentBytes.sent(in: network.period(of: publisher))
            return sent[.replication].bytes / Self.length.bytes
        }
    }

    @Test func `they get no node declared dead, no file lost, no reader refused, and few copies`() {
        var attack = Attack(isOneBranch: true)
        let before = (1...4).map(attack.copiesSent)
        for round in 0..<12 { attack.round(against: round % 4 + 1) }
        #expect(!attack.hasKilled)
        for publisher in 1...4 {
            #expect(attack.copiesSent(by: publisher) - before[publisher - 1] <= 4)
            let file = attack.files[publisher - 1]
            #expect(!attack.network.trackers(of: file).allSatisfy(attack.hostile.contains))
            #expect(attack.network.holders(of: file).contains(publisher))
            for outcome in attack.network.askEverywhere(for: file)[attack.honest] {
                // A browser can be sent to an identity that this node has not caught yet.
                if case .spoilt? = outcome { continue }
                #expect(outcome.isServed, "\(String(describing: outcome))")
            }
        }
        #expect(attack.network.violations.isEmpty, "\(attack.network.violations)")
    }

    @Test func `they are excluded within a day, and then no reader gets wrong bytes`() {
        var attack = Attack(isOneBranch: true, isLong: true)
        let days = getenv("MANY_IDENTITIES_DAYS").flatMap { Int(String(cString: $0)) } ?? 2
        var (excludedAfter, spoilt, failed) = (Int?.none, [Int](), [String]())
        for hour in 0..<days * 24 {
            let end = attack.network.now + .seconds(3_600)
            if hour % 24 == 23 { attack.postCapturedFile(on: 13) }
            attack.round(against: hour % 12 + 1)
            for outcome in attack.read(in: hour) where !outcome.isServed {
                if case .spoilt? = outcome {
                    spoilt.append(hour)
                } else {
                    failed.append("\(hour): \(String(describing: outcome))")
                }
            }
            attack.network.run(for: end - attack.network.now)
            if excludedAfter == nil, attack.areOnlyLiarsExcluded { excludedAfter = hour + 1 }
            if hour % 24 == 23 { #expect(attack.areOnlyLiarsExcluded, "after \(hour + 1) hours") }
        }
        print("excluded after \(excludedAfter ?? -1) h; of \(days * 240) readers, wrong bytes in the hours \(spoilt)")
        #expect(!attack.hasKilled && failed.isEmpty, "\(failed)")
        #expect(spoilt.allSatisfy { $0 < 24 })
        for file in attack.files { #expect(attack.network.holders(of: file).count(where: attack.honest.contains) >= 4) }
        #expect(attack.network.violations.isEmpty, "\(attack.network.violations)")
    }

    @Test func `the same nodes succeed if the founder has invited each of them`() {
        var attack = Attack(isOneBranch: false)
        for round in 0..<4 { attack.round(against: round + 1) }
        #expect(attack.hasKilled)
        #expect(attack.copiesSent(by: 1) >= attack.hostile.count)
    }
}
