import Catalogue
import Foundation
import Operations
import Primitives
import Storage
import Synchronization
import Testing
import Transport
import XMLTree

@testable import Buckets

@Suite("A real bucket", .enabled(if: BucketServer.isInstalled, "Garage is not installed"))
struct BucketTests {
    @Test func `lists odd names across pages`() async throws {
        let (bucket, names) = (try BucketServer.bucket(), ["100%25", "a b", "a+b", "a&<b>?#", "é", "~*'(!)"])
        for key in names + ["sub dir/deep"] {
            try await bucket.perform(Bucket.Request(method: "PUT", key: key, body: [1]))
        }
        var found: [String] = []
        try await bucket.list("", pageSize: 2) {
            found += $0.map { $0.name + ($0.length == nil ? "/" : "") }
            return true
        }
        #expect(found.sorted() == (names + ["sub dir/"]).sorted())
    }

    @Test func `sends nothing of another version`() async throws {
        let bucket = try BucketServer.bucket()
        try await bucket.perform(Bucket.Request(method: "PUT", key: "a", body: [1]))
        let first = try #require(await bucket.object("a"))
        try await bucket.perform(Bucket.Request(method: "PUT", key: "a", body: [2]))
        let error = await #expect(throws: BucketError.self) { try await bucket.reader(of: first)(0..<1) { _ in false } }
        #expect(error?.kind == .missing && bucket.problem == nil)
    }

    @Test(arguments: [1000, 9 << 20])
    func `has tags that reveal a wrong byte`(length: Int) async throws {
        let (bucket, sample) = (try BucketServer.bucket(), try Sample(length: length))
        let store = BucketStore(bucket, name: "test")
        try await store.copy(sample.manifest, from: [sample.reader()])
        let object = try #require(await bucket.object(store.folder + "\(sample.id)"))
        for offset: Int64 in [-1, 999] {
            var check = try #require(await TagCheck(object, in: bucket))
            check.update(sample.part(sample.all, wrongAt: offset))
            #expect(try await check.isContradicted() == (offset > 0))
        }
    }

    @Test func `names wrong keys without quoting them`() async throws {
        let bucket = try BucketServer.bucket(changing: ["AWS_ACCESS_KEY_ID": "GKunknown"])
        await #expect(throws: BucketError.self) { try await bucket.object("a") }
        #expect(bucket.problem?.contains("check its keys") == true && bucket.problem?.contains("GKunknown") == false)
    }

    @Test(arguments: [400.0, -200_000])
    func `accepts a request that is signed with another time, or corrects it`(seconds: Double) async throws {
        let bucket = try BucketServer.bucket()
        bucket.skew.withLock { $0 = seconds }
        await bucket.check()
        #expect(bucket.problem == nil)
        #expect(bucket.skew.withLock { $0 } == max(0, seconds))
    }
}

@Suite("Amazon's rules")
struct BucketRuleTests {
    @Test(arguments: [ByteCount.megabytes(9), .mebibytes(80_000), .mebibytes(80_001), PieceGeometry.lengthLimit])
    func `a file has at most 10,000 parts of whole pieces`(length: ByteCount) {
        let size = BucketStore.partSize(for: length)
        #expect(
            size >= 5 << 20 && size * 10_000 >= length.bytes
                && size.isMultiple(of: PieceGeometry.pieceSize(for: length).bytes))
    }

    @Test(arguments: [ByteCount.megabytes(8450), .gigabytes(17), .gigabytes(130)])
    func `a file of up to 130 GB has at most 1,000 parts`(length: ByteCount) {
        #expect(BucketStore.partSize(for: length) * 1000 >= length.bytes)
    }

    @Test(arguments: [
        (200, "InternalError", BucketError.Kind.passing), (503, "SlowDown", .passing),
        (400, "RequestTimeout", .passing), (200, "InvalidPart", .refused), (404, "NoSuchBucket", .refused),
        (404, "NoSuchKey", .missing),
    ])
    func `the code of an error decides on another attempt`(status: Int, code: String, kind: BucketError.Kind) throws {
        let document = try Element(xml: Array("<Error><Code>\(code)</Code></Error>".utf8))
        #expect(BucketError(AnswerHead(status: status, fields: []), document: document, keys: nil)?.kind == kind)
    }

    @Test func `a bucket is in the host name unless it has a dot`() {
        let urls = ["s3://a/x", "s3://a.b"].map { Bucket.address(of: BucketSettings($0), ["AWS_REGION": "r"])?.url }
        #expect(urls == ["https://a.s3.r.amazonaws.com", "https://s3.r.amazonaws.com/a.b"])
    }

    @Test(
        arguments: [
            "\u{FEFF}export AWS_ACCESS_KEY_ID='k'\r\nAWS_SECRET_ACCESS_KEY=“s/+=” # note",
            "[default]\naws_access_key_id = k\naws_secret_access_key = s/+=\n[other]\naws_access_key_id = x",
            "[garage]\naccess_key_id = k\nsecret_access_key = s/+=",
        ], [String.Encoding.utf8, .utf16])
    func `keys are read as people save them`(text: String, encoding: String.Encoding) throws {
        let keys = BucketKeys(file: Array(try #require(text.data(using: encoding))), profile: "default")
        #expect([keys?.key, keys?.secret] == ["k", "s/+="])
    }

    @Test func `two spellings of a bucket have different folders`() {
        let folders = ["s3://a", "S3://a"].map {
            BucketStore(
                Bucket(BucketSettings($0), environment: [:]) { _, _, _, _ throws(HTTPClientError) in throw .stopped },
                name: "n"
            ).folder
        }
        #expect(folders[0] != folders[1])
    }

    @Test func `a listing does not end the refusal of an object`() {
        var health = BucketHealth()
        health.note(BucketError("refuses"), of: .read)
        health.note(nil, of: .listing)
        #expect(health.problem?.cause == "refuses")
        health.note(nil, of: .read)
        #expect(health.problem == nil)
    }
}
