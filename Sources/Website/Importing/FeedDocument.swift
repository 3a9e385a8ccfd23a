import Foundation
import Operations
import Primitives
import XMLTree

/// The bytes of a feed, without the flaws that apps put up with.
struct FeedDocument {
    static let notAFeed = AdminError(
        .unusable,
        "This is not an RSS feed or an Atom feed; give the address that podcast apps use, and not the show's page.")

    /// The search for the document's start and end gives up after so many bytes.
    private static let junkLimit = 10_000

    private let bytes: [UInt8]
    private let isUTF8: Bool
    private let looksLikeFeed: Bool

    /// Editors change the encoding without changing its declaration, and plug-ins print their warnings around the feed.
    init(_ original: [UInt8]) throws(AdminError) {
        let wide: [(start: [UInt8], String.Encoding)] = [
            ([0xFF, 0xFE, 0, 0], .utf32), ([0, 0, 0xFE, 0xFF], .utf32), ([0xFF, 0xFE], .utf16), ([0xFE, 0xFF], .utf16),
            ([0x3C, 0], .utf16LittleEndian), ([0, 0x3C], .utf16BigEndian),
        ]
        let text = wide.first { original.starts(with: $0.start) }.flatMap {
            String(data: Data(original), encoding: $0.1)
        }
        let all = text.map { Array($0.utf8) } ?? original
        let (head, tail) = (all.prefix(Self.junkLimit), all.suffix(Self.junkLimit))
        let root = ["<rss", "<feed"].compactMap { head.firstRange(of: $0.utf8)?.lowerBound }.min()
        let starts = ["<?xml ", "<!DOCTYPE rss", "<!DOCTYPE feed", "<!--"].map {
            head.firstRange(of: $0.utf8)?.lowerBound
        }
        let start = starts.compactMap(\.self).first { $0 < root ?? 0 } ?? root ?? 0
        let end = ["</rss>", "</feed>"].compactMap { tail.ranges(of: $0.utf8).last?.upperBound }.max() ?? all.count
        looksLikeFeed = root != nil
        do { bytes = try XMLRepair.repaired(all[start..<max(start, end)]) } catch {
            throw root == nil ? Self.notAFeed : Self.refusal(error)
        }
        isUTF8 = !bytes.contains(0x1B) && String(validating: bytes, as: UTF8.self) != nil
    }

    var length: ByteCount { ByteCount(bytes.count) }

    /// Returns the root without the items.
    func read(_ takeItem: (Element) -> Void) throws(AdminError) -> Element {
        do { return try Element(xml: bytes, isUTF8: isUTF8, handingOver: ["item", "entry"], to: takeItem) } catch {
            throw looksLikeFeed ? Self.refusal(error) : Self.notAFeed
        }
    }

    private static func refusal(_ error: MalformedXML) -> AdminError {
        AdminError(
            .unusable, "The feed cannot be read: \(error); correct a saved copy, keep it in UTF-8, and import that.")
    }
}
