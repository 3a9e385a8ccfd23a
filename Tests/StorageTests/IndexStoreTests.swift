import Foundation
import Indexes
import Primitives
import Testing

@testable import Storage

@Suite("The indexes that a node has") struct IndexStoreTests {
    private let scratch: Scratch
    private let own: IndexStore
    private let member: IndexStore
    private let now = WallTime(milliseconds: 0)
    private let key = IndexPointer.Key(.names, of: NodeID(.zero))

    init() throws {
        scratch = try Scratch()
        (own, member) = (IndexStore(at: scratch.path + "/own"), IndexStore(at: scratch.path + "/member"))
    }

    @Test func `change at one moment, and keep only the blocks of the newest version`() throws {
        let first = try publish(1)
        #expect(try copy(first) == .complete(taken: []))
        let second = try publish(2)
        #expect(try member.take(second, blocks: own.blocks([second.root], of: key), at: now) != .complete(taken: []))
        #expect(try value() == [1])
        #expect(try copy(second) == .complete(taken: []) && value() == [2])
        #expect(
            try member.blocks([first.root], of: key) == []
                && member.contents(of: key)?.ids == own.contents(of: key)?.ids)
    }

    @Test func `are never rolled back`() throws {
        let (first, second) = (try publish(1), try publish(2))
        _ = try copy(second)
        #expect(try member.take(first, at: now) == .superseded(by: second) && value() == [2])
        #expect(try IndexStore(at: member.path).take(first, at: now) == .superseded(by: second))
    }

    @Test func `take no block that the pointer does not lead to`() throws {
        let (pointer, stray) = (try publish(1), bytes(1000))
        #expect(try member.take(pointer, blocks: [stray], at: now) == .missing([pointer.root]))
        #expect(try member.blocks([IndexBlock.id(of: stray)], of: key) == [])
    }

    @Test func `stay within their room, whatever the pointer says`() throws {
        let honest = try publish(1)
        let modest = IndexPointer(key, time: honest.time, root: honest.root, size: ByteCount(1), note: [])
        for pointer in [honest, modest] {
            #expect(try copy(pointer, room: (.gigabytes(1), ByteCount(100_000))) == .noRoom)
        }
        #expect(try value() == nil)
    }

    @Test func `are made anew after damage`() throws {
        try write(bytes(10_000), to: member.path)
        #expect(throws: StorageError.self) { try member.allVersions() }
        #expect(try copy(publish(1)) == .complete(taken: []))
    }

    @Test func `take only names that descend from theirs`() throws {
        func entry(_ runs: UInt32...) -> LineageEntry {
            LineageEntry(Lineage(runs.map { Lineage.Step(run: $0, number: UInt64($0)) }), RecoveryKey(seed: .zero))
        }
        let first = try publish(1, entry(1, 2))
        _ = try copy(first)
        #expect(try copy(publish(2, entry(1, 3))) == .diverged(entry(1, 2)) && value() == [1])
        #expect(try copy(publish(3)) == .superseded(by: first) && value() == [1])
        #expect(try copy(publish(4, entry(1, 2, 3, 4))) == .complete(taken: []) && value() == [4])
    }

    @Test func `keep earlier vaults only while there is room`() throws {
        let key = IndexPointer.Key(.vault, of: NodeID(.zero))
        var counts: [Int?] = []
        for number in 1...UInt8(5) {
            let (root, size, new, _) = try own.build(key) {
                try $0.add(Array(repeating: number, count: 10_000), at: [1])
            }
            let pointer = IndexPointer(
                key, time: WallTime(milliseconds: Int64(number)), root: root, size: size, note: [])
            let receipt = try member.take(
                pointer, blocks: own.blocks(new, of: key), room: (.max, ByteCount(25_000)), at: now)
            #expect(receipt == .complete(taken: []))
            counts.append(try member.versions(of: key).map { try member.blocks($0.all.map(\.root), of: key).count })
        }
        #expect(counts == [1, 2, 3, 3, 3])
    }

    @Test func `keep earlier vaults only while they add little`() throws {
        let key = IndexPointer.Key(.vault, of: NodeID(.zero))
        var counts: [Int?] = []
        for number in 1...UInt8(5) {
            let (root, size, _, _) = try own.build(key) { builder in
                for row in 0..<UInt32(1500) {
                    try builder.add(Array(repeating: number, count: 1000), at: row.wireBytes)
                }
            }
            let pointer = IndexPointer(
                key, time: WallTime(milliseconds: Int64(number)), root: root, size: size, note: [])
            var receipt = try member.take(pointer, at: now)
            while case .missing(let ids) = receipt {
                receipt = try member.take(pointer, blocks: own.blocks(ids, of: key), at: now)
            }
            counts.append(try member.versions(of: key)?.all.count)
        }
        #expect(counts == [1, 2, 3, 3, 3])
    }

    @Test func `keep no earlier vault that is much larger`() {
        func version(_ number: Int64, megabytes: Int64) -> IndexPointer {
            IndexPointer(
                IndexPointer.Key(.vault, of: NodeID(.zero)), time: WallTime(milliseconds: number),
                root: Bytes32(UInt64(number), 0, 0, 0), size: .megabytes(megabytes), note: [])
        }
        let kept = KeptVersions(version(1, megabytes: 8)).adding(version(2, megabytes: 40), at: now)?
            .adding(version(3, megabytes: 36), at: now)
        #expect(kept?.adding(version(4, megabytes: .max / 1_000_000), at: now)?.all.count == 4)
        #expect(kept?.all.map(\.size) == [36, 40, 8].map(ByteCount.megabytes))
        #expect(kept?.adding(version(4, megabytes: 5), at: now)?.all.map(\.size) == [5, 8].map(ByteCount.megabytes))
    }

    private func publish(_ version: UInt8, _ lineage: LineageEntry? = nil) throws -> IndexPointer {
        let (root, size, _, _) = try own.build(key) { builder in
            for number in 0..<UInt32(20_000) {
                try builder.add(number == 777 ? [version] : bytes(40), at: number.wireBytes)
            }
            if let lineage { try builder.add(lineage.wireBytes, at: LineageEntry.key) }
        }
        let pointer = IndexPointer(key, time: WallTime(milliseconds: Int64(version)), root: root, size: size, note: [])
        #expect(try own.adopt(pointer) == [])
        return pointer
    }

    private func copy(_ pointer: IndexPointer, room: IndexStore.Room = (.max, .max)) throws -> IndexReceipt {
        var receipt = try member.take(pointer, room: room, at: now)
        while case .missing(let ids) = receipt {
            receipt = try member.take(pointer, blocks: own.blocks(ids, of: key), room: room, at: now)
        }
        return receipt
    }

    private func value() throws -> [UInt8]? {
        try member.read(key, atMost: .max) { index, _ in try index.value(at: UInt32(777).wireBytes) } ?? nil
    }
}
