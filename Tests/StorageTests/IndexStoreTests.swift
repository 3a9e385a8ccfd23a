import Foundation
import Indexes
import Primitives
import Testing

@testable import Storage

@Suite("The indexes that a node has") struct IndexStoreTests {
    private let scratch: Scratch
    private let own: IndexStore
    private let member: IndexStore
    private let key = IndexPointer.Key(.names, of: NodeID(.zero))

    init() throws {
        scratch = try Scratch()
        (own, member) = (IndexStore(at: scratch.path + "/own"), IndexStore(at: scratch.path + "/member"))
    }

    @Test func `change at one moment, and keep only the blocks of the newest version`() throws {
        let first = try publish(1)
        #expect(try copy(first) == .complete(taken: []))
        let second = try publish(2)
        #expect(try member.take(second, blocks: own.blocks([second.root], of: key)) != .complete(taken: []))
        #expect(try value() == [1])
        #expect(try copy(second) == .complete(taken: []) && value() == [2])
        #expect(
            try member.blocks([first.root], of: key) == []
                && member.contents(of: key)?.ids == own.contents(of: key)?.ids)
    }

    @Test func `are never rolled back`() throws {
        let (first, second) = (try publish(1), try publish(2))
        _ = try copy(second)
        #expect(try member.take(first) == .superseded(by: second) && value() == [2])
        #expect(try IndexStore(at: member.path).take(first) == .superseded(by: second))
    }

    @Test func `take no block that the pointer does not lead to`() throws {
        let (pointer, stray) = (try publish(1), bytes(1000))
        #expect(try member.take(pointer, blocks: [stray]) == .missing([pointer.root]))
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
        #expect(throws: StorageError.self) { try member.pointers() }
        #expect(try copy(publish(1)) == .complete(taken: []))
    }

    private func publish(_ version: UInt8) throws -> IndexPointer {
        let (root, size, _) = try own.build(key) { builder in
            for number in 0..<UInt32(20_000) {
                try builder.add(number == 777 ? [version] : bytes(40), at: number.wireBytes)
            }
        }
        let pointer = IndexPointer(key, time: WallTime(milliseconds: Int64(version)), root: root, size: size, note: [])
        #expect(try own.take(pointer) == .complete(taken: []))
        return pointer
    }

    private func copy(_ pointer: IndexPointer, room: IndexStore.Room? = nil) throws -> IndexReceipt {
        var receipt = try member.take(pointer, room: room)
        while case .missing(let ids) = receipt {
            receipt = try member.take(pointer, blocks: own.blocks(ids, of: key), room: room)
        }
        return receipt
    }

    private func value() throws -> [UInt8]? {
        try member.read(key, atMost: .max) { index, _ in try index.value(at: UInt32(777).wireBytes) } ?? nil
    }
}
