import Primitives
import Synchronization
import Transport

/// Limits how much of a node's monthly allowance one reader gets. It counts the bytes recently sent to each address and
/// to each prefix (Sources/README.md, *Fairness*).
///
/// - One address may get a part of the node's remaining allowance. An address that downloads only one file may get that
///   file twice, even if this exceeds its part. The address may download the file again after one day, three days,
///   seven days and so on, as long as the allowance is enough for many more downloads.
/// - Thousands of readers share a prefix: a mobile carrier, a university, an office. So a prefix is limited only while
///   the allowance is scarce. This limit never applies to an address's first download of a file.
///
/// Only bytes that were really sent in this period count. Each client has a byte count for each file, and a sum over
/// all files. Only the sum is halved each day. The sums are kept in a count-min sketch, a table of fixed size in which
/// clients share counters. So a sum can be too high, but never too low. With 8 GB served in a day, a sum is half a
/// megabyte too high on average.
final class ClientQuotas: Sendable {
    static let columns = 32_768
    /// An address that gets no other files may get a file this many times, even if that is more than its part of the
    /// allowance.
    static let copies: Int64 = 2
    /// An address may get `remaining / part` bytes of all files together.
    static let part: Int64 = 4
    /// However large the allowance is, an address that has got this many times the length of a file, and at least
    /// `ampleBytes`, gets each file only `copies` times. A quarter of a rented server's allowance would be terabytes.
    static let mostCopies: Int64 = 32
    static let ampleBytes: Int64 = 10_000_000_000
    /// While the allowance is scarce, an address may get any file any number of times, up to `remaining / scarcePart`
    /// bytes. Beyond that, `copies` limits each file, and `part` limits all files together.
    static let scarcePart: Int64 = 50
    /// While the period's remaining allowance is enough for this many downloads of a file, an address may download the
    /// file more than `copies` times. The pause before each further download doubles. So an address gets a file at most
    /// six times in a month. These downloads take at most a third of the bytes that the node can send.
    static let spareCopies: Int64 = 12
    /// While the allowance is scarce, a prefix may get `max(prefixCopies * length, remaining / prefixPart)` bytes of
    /// all files together, where `length` is that of the requested file. This limit does not apply to an address's
    /// first download of a file.
    static let prefixCopies: Int64 = 10
    static let prefixPart: Int64 = 5
    /// A reader who resumes a download or watches a film in parts receives some bytes twice. So a download may take
    /// `length / repeatedPart` extra bytes.
    private static let repeatedPart: Int64 = 8

    /// The client that a request is counted for.
    struct Client: Hashable {
        /// One IPv4 address, or the /64 of one household with IPv6.
        var address: AddressRange
        /// The /24 or /48 that contains `address`.
        var prefix: AddressRange
    }

    /// The state of this node's allowance.
    struct AllowanceState {
        var remaining: ByteCount
        /// The bytes that would remain without a daily limit.
        var ofPeriod: ByteCount
        /// Seconds for which the allowance stays scarce if nothing is sent; nil if it is not scarce.
        var scarceFor: Int64?
        var time: WallTime
        /// Seconds until the period ends.
        var untilPeriodEnds: Int64
        /// The next increase of `remaining` before the period ends; nil if there is none. Without a daily limit, this
        /// is always nil.
        var renewal: Renewal?

        /// The state after `pause` more seconds of the same period, if nothing is sent until then.
        func later(by pause: Int64) -> AllowanceState {
            var later = self
            later.time = time + .seconds(pause)
            if let renewal, renewal.pause <= pause {
                later.remaining = renewal.remaining
                later.scarceFor = renewal.isScarce ? .max : nil
            } else if let scarceFor, scarceFor <= pause {
                later.scarceFor = nil
            }
            return later
        }
    }

    /// The allowance that will remain after `pause` seconds if nothing is sent until then.
    struct Renewal {
        var pause: Int64
        var remaining: ByteCount
        var isScarce: Bool
    }

    /// The bytes that a response has reserved and not yet sent.
    struct Reservation: Sendable {
        fileprivate let client: Client
        fileprivate let file: FileID
        fileprivate let length: Int64
        /// Bytes of the response that are counted as sent.
        fileprivate(set) var sent: Int64 = 0
        fileprivate(set) var held: Int64 = 0
    }

    enum Outcome {
        case taken(Reservation)
        /// Other responses have reserved all bytes that the client may still get. They might not send all these bytes,
        /// so an early retry can succeed.
        case held
        /// The client has reached its limit, and may get the file after `pause` seconds.
        case served(pause: Int64)
    }

    fileprivate struct State {
        var day = Int64.min
        var periodEnds: WallTime?
        var served = CountMinSketch<AddressRange, Int64>(columns: columns)
        var files = DownloadHistory()
        /// Bytes reserved for responses in progress, by the client's address and by its prefix.
        var held: [AddressRange: Int64] = [:]
    }

    private let state: Mutex<State>

    init() {
        state = Mutex(State())
    }

    /// How many addresses and prefixes have a reservation.
    var holding: Int { state.withLock(\.held.count) }

    /// Reserves `size` bytes of a file for a client, if its limits permit.
    func take(
        _ size: Int64, of file: FileID, _ length: ByteCount, for client: Client, _ allowance: AllowanceState
    ) -> Outcome {
        state.withLock { state in
            state.begin(allowance)
            var reservation = Reservation(client: client, file: file, length: length.bytes)
            guard size <= state.room(for: reservation, allowance, isShared: false) else {
                return .served(pause: state.pause(until: size, for: reservation, allowance))
            }
            guard size <= state.room(for: reservation, allowance, isShared: true) else { return .held }
            state.hold(size, for: &reservation)
            return .taken(reservation)
        }
    }

    /// Seconds until a client may get `size` bytes of a file; nil if it may get them now. Reserves nothing.
    func pause(
        for size: Int64, of file: FileID, _ length: ByteCount, for client: Client, _ allowance: AllowanceState
    ) -> Int64? {
        state.withLock { state in
            state.begin(allowance)
            let reservation = Reservation(client: client, file: file, length: length.bytes)
            guard size > state.room(for: reservation, allowance, isShared: false) else { return nil }
            return state.pause(until: size, for: reservation, allowance)
        }
    }

    /// Counts the bytes that a response has sent so far, and extends its reservation to `ahead` bytes. If the client's
    /// limits do not permit that, extends the reservation only to `next` bytes, which are enough for the next write.
    /// Returns false if the limits permit neither.
    func slide(_ reservation: inout Reservation, sent: Int64, next: Int64, ahead: Int64, _ allowance: AllowanceState)
        -> Bool
    {
        state.withLock { state in
            state.begin(allowance)
            state.count(sent, of: &reservation)
            guard reservation.held < ahead else { return true }
            let room = state.room(for: reservation, allowance, isShared: true)
            if let wanted = [ahead, next].first(where: { $0 - reservation.held <= room }), wanted > reservation.held {
                state.hold(wanted - reservation.held, for: &reservation)
            }
            return reservation.held >= next
        }
    }

    /// The response has ended: counts what it sent and releases the rest of its reservation.
    func settle(_ reservation: Reservation, sent: Int64, at time: WallTime) {
        var reservation = reservation
        state.withLock { state in
            state.begin(time)
            state.count(sent, of: &reservation)
            state.hold(-reservation.held, for: &reservation)
        }
    }

    fileprivate static let daySeconds: Int64 = 86_400

    /// Seconds until midnight (UTC), when the counts are halved.
    static func untilTomorrow(from time: WallTime) -> Int64 {
        max(1, (day(time) + 1) * daySeconds - time.milliseconds / 1000)
    }

    /// How many further downloads of a file an address may make, `days` days after its first download began. The number
    /// grows by one after one, three, seven and fifteen days.
    fileprivate static func furtherCopies(after days: Int64) -> Int64 {
        Int64(Int64.bitWidth - 1 - (max(0, days) + 1).leadingZeroBitCount)
    }

    /// The number of the day, in UTC.
    fileprivate static func day(_ time: WallTime) -> Int64 { max(0, time.milliseconds) / (daySeconds * 1000) }
}

extension ClientQuotas.State {
    mutating func begin(_ allowance: ClientQuotas.AllowanceState) {
        let ends = allowance.time + .seconds(allowance.untilPeriodEnds)
        // A new period has begun if the stored end has been reached and `ends` is later. If the end changes before it
        // is reached, the operator has changed the period, and the counts stay. The tolerance is needed because
        // `untilPeriodEnds` is rounded up to whole seconds and is never less than one.
        let tolerance = Duration.seconds(2)
        if let last = periodEnds, ends - last > tolerance, last - allowance.time < tolerance {
            served = CountMinSketch(columns: ClientQuotas.columns)
            files = DownloadHistory()
        }
        periodEnds = ends
        begin(allowance.time)
    }

    mutating func begin(_ time: WallTime) {
        let today = ClientQuotas.day(time)
        guard day != today else { return }
        // If the clock goes back, the counts stay.
        if day != .min, today > day { served.halve(times: Int(clamping: today - day)) }
        day = today
    }

    /// How many more bytes of a file a client may get at the time in `allowance`, which is now or later in this period.
    /// - Parameter isShared: whether the reservations of responses in progress count, too.
    func room(for reservation: ClientQuotas.Reservation, _ allowance: ClientQuotas.AllowanceState, isShared: Bool)
        -> Int64
    {
        let (client, length, remaining) = (reservation.client, reservation.length, allowance.remaining.bytes)
        let today = ClientQuotas.day(allowance.time)
        func used(_ key: AddressRange) -> Int64 {
            served[key] >> max(0, today - day) + (isShared ? held[key, default: 0] : 0)
        }
        let had = files[reservation.file, client.address]
        let byAddress = used(client.address)
        let isSpare = allowance.ofPeriod.bytes >= length.times(ClientQuotas.spareCopies)
        let copies = ClientQuotas.copies + (isSpare ? ClientQuotas.furtherCopies(after: today - had.since) : 0)
        let isScarce = allowance.scarceFor != nil
        let part = isScarce ? ClientQuotas.scarcePart : ClientQuotas.part
        let whole = length + length / ClientQuotas.repeatedPart
        let again = min(
            length.times(copies) - had.sent - (isShared ? held[client.address, default: 0] : 0),
            max(whole.times(ClientQuotas.copies), remaining / ClientQuotas.part) - byAddress)
        let ample = max(length.times(ClientQuotas.mostCopies), ClientQuotas.ampleBytes)
        let ofAddress = max(min(remaining / part - byAddress, ample - max(byAddress, had.sent)), again)
        guard isScarce else { return ofAddress }
        let ofPrefix =
            max(length.times(ClientQuotas.prefixCopies), remaining / ClientQuotas.prefixPart) - used(client.prefix)
        return min(ofAddress, max(whole - had.sent, ofPrefix))
    }

    /// Seconds until a client may get `size` bytes of a file. The wait ends when enough of the client's earlier
    /// downloads no longer count, or when the node has more allowance.
    func pause(until size: Int64, for reservation: ClientQuotas.Reservation, _ allowance: ClientQuotas.AllowanceState)
        -> Int64
    {
        let end = allowance.untilPeriodEnds
        let midnights = stride(
            from: ClientQuotas.untilTomorrow(from: allowance.time), to: end, by: Int(ClientQuotas.daySeconds))
        let changes = [allowance.renewal?.pause, allowance.scarceFor].compactMap(\.self).filter { $0 < end }
        return (midnights + changes).sorted().first { pause in
            room(for: reservation, allowance.later(by: pause), isShared: false) >= size
        } ?? end
    }

    mutating func hold(_ size: Int64, for reservation: inout ClientQuotas.Reservation) {
        reservation.held += size
        for key in [reservation.client.address, reservation.client.prefix] {
            let sum = held[key, default: 0] &+ size
            held[key] = sum == 0 ? nil : sum
        }
    }

    mutating func count(_ sent: Int64, of reservation: inout ClientQuotas.Reservation) {
        let more = min(max(0, sent - reservation.sent), reservation.held)
        guard more > 0 else { return }
        reservation.sent += more
        hold(-more, for: &reservation)
        served.add(more, for: reservation.client.address)
        served.add(more, for: reservation.client.prefix)
        files.add(more, of: reservation.file, for: reservation.client.address, on: day)
    }
}

extension Int64 {
    /// The product, or the largest number if that overflows.
    fileprivate func times(_ factor: Int64) -> Int64 {
        let (product, overflow) = multipliedReportingOverflow(by: factor)
        return overflow ? .max : product
    }
}
