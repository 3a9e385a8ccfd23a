import Catalogue
import Foundation
import Operations
import Primitives
import XMLTree

@testable import Indexes
@testable import Library
@testable import Website

extension Subject {
    /// What members send of their indexes, and what is in these.
    static let indexes: [Subject] = [
        wire(
            "index-offer",
            all: [IndexOffer(pointer, greeting: [NodeID(.zero).short: pointer.time], blocks: [[1, 2], []])], limit: 600),
        wire(
            "index-receipt",
            all: [
                IndexReceipt.complete(taken: ["show"]), .missing([.zero]), .superseded(by: pointer), .noRoom,
                .diverged(lineage),
            ],
            limit: 600),
        wire(
            "vault-request",
            all: [
                VaultRequest.pointer(withReferrals: true), .blocks([.zero]), .names([.zero]),
                .versions(withReferrals: true, withEarlier: false),
            ], limit: 200),
        wire("vault-answer", all: [vaultAnswer], limit: 800), wire("kept-versions", all: [versions], limit: 800), block,
        pathEntry, itemEntry,
    ]

    private static let pointer = IndexPointer(
        IndexPointer.Key(.names, of: NodeID(.zero)), time: WallTime(milliseconds: 1), root: .zero, size: .zero,
        note: [1])

    private static let lineage = LineageEntry(
        Lineage(term: 7, [Lineage.Step(run: 1, number: 300), Lineage.Step(run: 2, number: 5)]), RecoveryKey(seed: .zero)
    )

    private static var versions: KeptVersions {
        let pointers = (1...2).map {
            IndexPointer(
                IndexPointer.Key(.vault, of: NodeID(.zero)), time: WallTime(milliseconds: Int64($0)),
                root: Bytes32($0, 0, 0, 0), size: .zero, note: [])
        }
        return KeptVersions(pointers[0]).adding(pointers[1], at: pointer.time) ?? KeptVersions(pointer)
    }

    private static var vaultAnswer: VaultAnswer {
        var answer = VaultAnswer(of: NodeID(.zero))
        (answer.pointer, answer.blocks) = (pointer, [[1]])
        answer.referrals = [VaultAnswer.Referral(NodeID(.zero), at: "http://a")]
        return answer
    }

    /// Each child of the block is the block itself.
    private static let block = Subject(
        name: "index-block",
        seeds: {
            var blocks: [[UInt8]] = []
            var builder = IndexBuilder { blocks.append($2) }
            for key in ["a", "b", "c"] { try? builder.add([1, 2, 3], at: Array(key.utf8)) }
            _ = try? builder.finish()
            return blocks + [IndexBlock(level: 1, children: [.zero, .zero], content: [0, 1, 7, 0, 1, 9]).wireBytes]
        },
        check: { bytes in
            let reader = IndexReader(root: .zero, readingAtMost: 100_000) { _ in bytes }
            var size = 0
            let result = Result {
                try reader.scan(from: [1]) { key, value in
                    size += value.count
                    return value.count.isMultiple(of: 2) ? .next : .skip(to: key)
                }
            }
            try claim(size <= bytes.count, "more bytes than the block has")
            // A valid branch fails the scan, because it cannot be its own child.
            return !result.isFailure || (try? IndexBlock(wireBytes: bytes)).map { $0.level > 0 } == true
        })

    private static let pathEntry = Subject(
        name: "index-path", limit: 400,
        seeds: {
            var kept = NamedContent(FileID(.zero), isBlocked: false)
            (kept.versions, kept.expires) = (1..<3, WallTime(milliseconds: 5))
            return [PathEntry([kept, NamedContent(nil, isBlocked: true)]).wireBytes, NamedEntry(kept).wireBytes]
        },
        check: { bytes in
            guard let files = (try? PathEntry(wireBytes: bytes))?.files ?? (try? [NamedEntry(wireBytes: bytes).content])
            else { return false }
            try claim(
                files.allSatisfy { $0.file?.isPrivate != true && $0.modified * 1000 <= WallTime.latest.milliseconds },
                "a private file or a wrong date")
            return true
        })

    private static let itemEntry = Subject(
        name: "index-item", shortRun: 1500,
        seeds: {
            let text = """
                {"link":{"file":"\(FileID(.zero))","name":"a.mp3","namesOwner":true},"type":"audio/mpeg","length":5,"title":"A",\
                "summary":"<p>B</p>","seconds":61,"postedAt":1,"date":2,"episode":{"kind":"full","season":1,"webPage":"https://a",\
                "extras":"<podcast:person href='a'>C</podcast:person>"}}
                """
            return [Array(text.utf8)]
        },
        words: [
            "-1", "9223372036854775807", "<script>", "</item>", "javascript:", "xmlns='http://www.w3.org/1999/xhtml'",
            "&",
        ],
        check: { bytes in
            guard
                let item = try? JSONDecoder().decode(ItemEntry.self, from: Data(bytes)).item(
                    "id", of: "paul", at: "https://a")
            else { return false }
            let channel = Channel(account: "paul", collection: nil, title: "Paul", at: "https://a")
            let listing = Listing(
                channel: channel, collections: [], site: "https://a", offersTorrents: true, items: [item, item])
            _ = English().facts(of: item.publication)
            // Control characters only keep apps from reading this member's feed.
            let xml = Feed(CheckedShelf.checked(listing)).xml.filter { $0 >= 0x20 }
            func namespaces(in element: Element) -> [String] {
                [element.namespace] + element.children.flatMap(namespaces)
            }
            let found = Set((try? Element(xml: xml)).map(namespaces) ?? ["none"])
            try claim(found.isSubset(of: Feed.namespaces.map(\.value) + [""]), "a feed with the namespaces \(found)")
            return true
        })
}
