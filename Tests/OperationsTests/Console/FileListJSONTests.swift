import Foundation
import Primitives
import Testing

@testable import Console
@testable import Operations

@Suite struct FileListJSONTests {
    @Test(arguments: [false, true])
    func `the list has the bytes of the general encoder, with every field and without the optional ones`(
        isIndented: Bool
    ) throws {
        let time = WallTime(milliseconds: 1_800_000_000_123)
        let plain = FileView(
            id: FileID(Bytes32(1, 2, 3, 4)), name: "a.mp3", mediaType: "audio/mpeg", length: .gigabytes(5),
            link: "http://a/f/b", publisher: NodeID(.zero),
            isOwn: false, copy: CopyView(state: .none), replicas: 0, replicasWanted: 2, postedAt: time,
            standing: .offered)
        var full = plain
        (full.name, full.publisherName, full.otherNames) = (#"Ü "1" \ 🎙.mp3"#, "anna", ["b", ""])
        (full.postedAt, full.expires, full.withdrawnAt) = (time + .seconds(1), time + .seconds(2), time + .seconds(3))
        (full.isPrivate, full.isDeniedForLegalReasons, full.replicasPossible) = (true, true, 1)
        full.copy = CopyView(state: .filling, pieces: 3, pieceCount: 9)
        #expect(!"\(full)".contains(": nil"))

        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, isIndented ? .prettyPrinted : []]
        var json = FileListJSON(isIndented: isIndented)
        let bytes = json.bytes(of: [plain, full]) + json.bytes(of: []) + json.bytes(of: [plain]) + json.end()
        #expect(
            try String(decoding: bytes, as: UTF8.self)
                == String(decoding: encoder.encode([plain, full, plain]), as: UTF8.self))
    }
}
