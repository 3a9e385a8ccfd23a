import Catalogue
import Primitives
import Testing

@Suite struct BlockProofTests {
    private struct File {
        let bytes: [UInt8]
        let manifest: Manifest

        init(length: Int) throws {
            var generator = SeededGenerator(seed: UInt64(length))
            bytes = (0..<(length + 7) / 8).map { _ in generator.next() }.withUnsafeBytes { Array($0.prefix(length)) }
            var hasher = FileHasher()
            bytes.withUnsafeBytes { hasher.update($0) }
            let digests = hasher.finish()
            let posting = Posting(
                file: digests.fileID, publisher: Sample.node(1), length: digests.length, name: "a", mediaType: "a/b",
                sha256: .zero, audience: .network, replicas: 1, postedAt: Sample.wall, expires: nil, sequence: 1)
            manifest = Manifest(posting: try #require(posting), pieces: digests.pieces)
        }

        subscript(range: Range<Int64>) -> [UInt8] { Array(bytes[Int(range.lowerBound)..<Int(range.upperBound)]) }

        func proof(of block: Int, changing change: (inout [UInt8]) -> Void = { _ in }) -> BlockProof? {
            var builder = BlockProof.Builder(block: block, of: manifest)
            var piece = self[manifest.geometry.bytes(of: builder.piece)]
            change(&piece)
            piece.withUnsafeBytes { builder.update($0) }
            return builder.finish()
        }
    }

    @Test(arguments: [1, 16_384, 16_385, 50_000, 262_144, 262_145, 524_288, 800_000, 1_310_721])
    func `each block has a proof that leads to the file's ID, and accepts only its bytes`(length: Int) throws {
        let file = try File(length: length)
        let geometry = file.manifest.geometry
        for block in 0..<geometry.blockCount {
            let proof = try #require(file.proof(of: block))
            #expect(proof.belongs(to: file.manifest.file, geometry))
            #expect(try BlockProof(wireBytes: proof.wireBytes) == proof)
            var bytes = file[geometry.bytes(ofBlock: block)]
            #expect(proof.matches(bytes))
            bytes[bytes.count / 2] ^= 1
            #expect(!proof.matches(bytes))
        }
    }

    @Test func `a damaged piece gives no proof`() throws {
        let file = try File(length: 800_000)
        #expect(file.proof(of: 20) { $0[0] ^= 1 } == nil)
        #expect(file.proof(of: 20) { $0.removeAll() } == nil)
    }

    /// Otherwise a member could make others take right bytes for wrong ones.
    @Test func `a proof holds for no other hash, block or length`() throws {
        let file = try File(length: 800_000)
        let (id, geometry) = (file.manifest.file, file.manifest.geometry)
        let proof = try #require(file.proof(of: 20))
        #expect(!BlockProof(block: 20, leaf: .zero, path: proof.path).belongs(to: id, geometry))
        for block in [-1, 21, 20 + 64] {
            #expect(!BlockProof(block: block, leaf: proof.leaf, path: proof.path).belongs(to: id, geometry))
        }
        #expect(!proof.belongs(to: id, PieceGeometry(length: ByteCount(800_001))))
        #expect(!BlockProof(block: 20, leaf: proof.leaf, path: proof.path.dropLast()).belongs(to: id, geometry))
    }
}
