import Foundation
import Overlay
import Primitives
import Storage
import Synchronization
import Testing

@testable import Buckets

@Suite("Where bytes are kept")
struct ByteStoreTests {
    enum Place {
        case disk, bucket

        /// `BucketTests` reports the skip.
        static let all: [Place] = BucketServer.isInstalled ? [.disk, .bucket] : [.disk]

        func store(_ sample: Sample) throws -> any ByteStore {
            self == .disk ? sample.folder : BucketStore(try BucketServer.bucket(), name: "test")
        }
    }

    @Test(arguments: Place.all, [1, 8 << 20, 8 << 20 + 1])
    func `a file is there, whole and in ranges, until it is removed`(place: Place, length: Int) async throws {
        let sample = try Sample(length: length)
        let (store, end) = (try place.store(sample), sample.all.suffix(100))
        let received = Mutex<[UInt8]>([])
        try await store.copy(sample.manifest, from: [sample.reader()])
        try await store.read(sample.id, end) { bytes in
            received.withLock { $0 += bytes }
            return true
        }
        #expect(received.withLock { $0 } == sample.part(end))
        for _ in 0..<2 { try await store.remove(sample.id) }
        await #expect(throws: StorageError.noSuchFile(sample.id)) { try await store.read(sample.id, end) { _ in true } }
    }

    @Test(arguments: Place.all)
    func `a write that fails leaves nothing`(place: Place) async throws {
        let sample = try Sample(length: 9 << 20)
        let store = try place.store(sample)
        await #expect(throws: DamagedPiece.self) {
            try await store.copy(sample.manifest, from: [sample.reader(wrongAt: 8 << 20)])
        }
        await #expect(throws: StorageError.noSuchFile(sample.id)) {
            try await store.read(sample.id, 0..<1) { _ in true }
        }
        #expect(try await (store as? BucketStore)?.unfinishedUploads().isEmpty != false)
    }

    @Test(arguments: Place.all, [true, false])
    func `a wrong or short file is replaced from a reader that has it right`(place: Place, isShort: Bool) async throws {
        let sample = try Sample(length: 600_000)
        let store = try place.store(sample)
        try await store.write(sample.id, length: isShort ? ByteCount(1000) : sample.length) {
            sample.part($0, wrongAt: 599_999)
        }
        #expect(try await !store.holds(sample.manifest))
        try await store.copy(sample.manifest, from: [sample.reader(wrongAt: 0), sample.reader()])
        #expect(try await store.holds(sample.manifest))
    }
}
