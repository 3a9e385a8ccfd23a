internal import Primitives

/// How many further copies the readers of a file need and have paid for, at members or at supporters. Sizes are in bytes.
public struct CopyNeed: Sendable {
    private typealias Constants = FileCatalogue.Constants

    public enum Reason: Sendable {
        /// The holders cannot send what readers are expected to take.
        case shortage
        /// The publisher would soon have to spend what it keeps, which a node with plenty can prevent.
        case early
        /// The copy would only shorten round trips.
        case nearness
    }

    /// A node gets a copy for speed only if it lends this many downloads. Where allowance is scarce, it is better spent on
    /// readers.
    public static let downloadsForSpeed: Int64 = 32
    /// How long a report of full lines counts.
    public static let fullLinesMemory = Duration.seconds(5)
    /// The most copies for speed that are made at once.
    private static let copiesAtOnce = 3

    /// What readers have downloaded lately, and what further copies have cost.
    public var (taken, copied) = (0.0, 0.0)
    /// What all holders can still send, and how much of that they lend.
    public var (supply, lent) = (0.0, 0.0)
    /// The holders with the whole file, and those that are getting it.
    public var (whole, coming) = (0, 0)
    public var areReadersWaiting = false
    private let length: Double

    public init(of posting: Posting) { length = Double(max(posting.length.bytes, 1)) }

    var expected: Double { max(taken, length * Constants.leastDownloads) }

    /// Nil if none is needed. A new holder has to lend `leastRemaining`.
    public var forReaders: (count: Int, reason: Reason, leastRemaining: Double)? {
        guard whole > 0, coming <= max(2, whole) else { return nil }
        let (downloads, copies) = (taken / length, copied / length)
        let least = length * (areReadersWaiting ? 1 : Constants.worthwhileDownloads)
        if expected > supply {
            // If no holder can serve the next reader, one more copy is worth its cost. If readers are already waiting,
            // the copy is made even if many copies were made lately.
            var affordable = downloads * Constants.copyPart + (supply < length ? 1 : 0) - copies
            if areReadersWaiting, supply < length { affordable = max(1, affordable) }
            // Holders can claim any number of bytes. The value is limited first, because a number too large for an
            // integer would stop the program.
            let count = Int(min(affordable, Double(max(1, whole + 1 - coming))))
            return count > 0 ? (count, .shortage, least) : nil
        }
        guard coming == 0 else { return nil }
        if lent < length * Constants.fewDownloads {
            return downloads * Constants.copyPart >= copies ? (1, .early, length * 2 * Constants.fewDownloads) : nil
        }
        return downloads * Constants.nearnessPart - copies >= 1 ? (1, .nearness, least) : nil
    }

    /// The number of copies to make while the lines of all holders are full.
    public var forSpeed: Int {
        // Anybody can make lines look full with requests alone, so copies follow the bytes that were really sent. Full
        // lines send few, and the first copies cannot wait for many.
        let downloads = taken / length
        let earned = min(downloads * 4, Double(Self.copiesAtOnce * 2)) + downloads * Constants.copyPart
        return Int(max(0, min(Double(Self.copiesAtOnce - coming), earned - copied / length)))
    }
}
