import Primitives

/// Estimates when one reader's download would end at each holder. See Sources/Design/Routing.md#lines.
///
/// Sizes are bytes, rates are bytes a second, and times are seconds.
struct DownloadEstimate {
    let size: Double
    /// A holder that can send faster than this gains the reader nothing.
    let readerRate: Double
    /// The round trips that TCP needs to reach its full speed.
    private let startRounds: Double
    /// The same at this node, whose connection may have carried files already.
    private let startRoundsHere: Double
    /// A player that seeks has just given up a download, which still counts at its holder.
    private let abandoned: Double
    /// About the size of the file's pieces.
    private let piece: Double

    /// A fast home connection: 200 Mbit/s.
    private static let fastReader = 25e6
    /// A player needs a file only as fast as it plays. It is assumed to play at 8 Mbit/s, or the whole file in a minute
    /// if that is faster.
    private static let slowestPlayer = 1e6
    private static let shortestFilm = 60.0
    /// The most that Linux keeps in flight on a connection by default.
    private static let window = 4_194_304.0
    /// A new connection, its TLS handshake, and the request.
    private static let redirectRounds = 3.0
    private static let usualRoundTrip = 0.03
    /// A download that breaks off counts as one that takes this many times as long (a guess).
    private static let breakWeight = 100.0
    /// How long a holder whose copy is filling takes to learn that another one has a piece.
    private static let pollTime = 0.25

    init(_ query: RoutingQuery, size: ByteCount, length: ByteCount) {
        self.size = Double(size.bytes)
        let playing = max(Self.slowestPlayer, Double(length.bytes) / Self.shortestFilm)
        readerRate = query.isPlayer ? min(playing, Self.fastReader) : Self.fastReader
        func rounds(_ size: ByteCount) -> Double {
            Double(min(6, Int64.bitWidth - (size.bytes >> 14).leadingZeroBitCount))
        }
        startRounds = rounds(size)
        startRoundsHere = query.losesConnection ? 0 : max(0, startRounds - rounds(query.carried))
        abandoned = query.isPlayer && size < length ? 1 : 0
        piece = min(Double(length.bytes), max(262_144, Double(length.bytes) / 1024))
    }

    /// The longest time that is about as short as `seconds`. Estimates are no more exact than that.
    static func about(_ seconds: Double) -> Double { seconds * 1.15 + 0.05 }

    /// The parts of the time until the last byte.
    struct Time: Equatable {
        var start: Double
        /// With the downloads that are running, and on an idle line.
        var sending: Double
        var sendingIfIdle: Double
        let outagesPerDay: Double

        private var risk: Double { 1 + breakWeight * min(1, sending * outagesPerDay / 86_400) }
        var now: Double { start + sending * risk }
        var idle: Double { start + sendingIfIdle * risk }

        mutating func send(forAtLeast seconds: Double) {
            (sending, sendingIfIdle) = (max(sending, seconds), max(sendingIfIdle, seconds))
        }
    }

    /// What a client loses that has to connect to this node again after a redirect.
    func reconnecting(roundTrip: Double) -> Double { max(roundTrip, Self.usualRoundTrip) * Self.redirectRounds }

    /// A holder whose copy is filling passes on only whole pieces, and no faster than it gets them.
    /// - Parameter rate: that of its source.
    func delay(_ time: inout Time, forFillingAt rate: Double) {
        // Its readers all want each piece when it arrives, so their number counts even while the source is the limit.
        time.start += Self.pollTime + 2 * piece / rate + min(time.sending - time.sendingIfIdle, size / rate) / 2
        time.send(forAtLeast: size / rate)
    }

    /// The source's line has to carry the rest of the copy too, which is half of the file on average. And a download there delays
    /// all who wait for the copy.
    func delay(_ time: inout Time, forSendingCopyAt rate: Double, awaitedBy readers: Double) {
        time.send(forAtLeast: (1.5 + readers / 2) * size / rate)
    }

    /// - Parameter isConnected: whether the client has a connection to another node that is up to speed.
    @inline(__always)
    func time(
        at holder: borrowing NodeEntry, beside load: LineModel.Load, roundTrip: Double, isHere: Bool, isConnected: Bool
    ) -> Time {
        let line = holder.line.speed
        let single = min(line, holder.node.line.sampled?.bytesPerSecond ?? line)
        let idle = max(size / min(readerRate, single), size * roundTrip / Self.window)
        var sending = idle
        if load.backlog > 0 {
            // On a shared line, each other download gets as many bytes as this one, unless it ends before.
            let rivals = max(0, load.downloads.rounded(.up) - abandoned)
            let shared = (size + min(load.backlog, rivals * size)) / line
            sending = max(idle, load.rate < line ? min(shared, size / (line - load.rate)) : shared)
        }
        let rounds = isHere ? startRoundsHere : isConnected ? 1 : startRounds + Self.redirectRounds
        return Time(
            start: roundTrip * rounds, sending: sending, sendingIfIdle: idle,
            outagesPerDay: holder.node.line.outagesPerDay)
    }
}
