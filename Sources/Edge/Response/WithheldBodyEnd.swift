/// Withholds the end of a body until a check shows that the file is unchanged. So a client that was sent a wrong byte
/// never gets the complete length, and notices that the download has failed.
///
/// `sendfile` sends a file from the page cache without a copy, so a write to the file changes bytes that are still
/// being sent. Therefore the end of the body is copied before it is sent. The last bytes of this copy are held back
/// until the client has taken all bytes that precede the copy. Then the file is checked, and the last bytes are sent if
/// the file is unchanged.
struct WithheldBodyEnd {
    /// How many bytes at the end of the body are copied. The client takes most of the earlier bytes while the copy is
    /// still being sent, so few clients have to wait for the bytes held back. With eight thousand slow clients, the
    /// copies use at most 1 GiB.
    static let copySize: Int64 = 128 << 10
    /// How many bytes are held back. Any number above zero would have the same effect.
    static let heldSize: Int64 = 1 << 10
    /// The number of additional packets that sending the copy and the last bytes separately may take.
    static let packets: Int64 = 2

    let isGuarded: Bool
    private let body: Range<Int64>
    /// The offset at which the copy begins. If nothing is copied, this is the end of the body.
    private let copyStart: Int64
    /// Whether the last bytes may be sent, because they were released or never had to be held back.
    private(set) var isReleased: Bool
    /// Whether the last bytes are now waiting for the client to take the earlier ones.
    private(set) var isHolding = false

    /// - Parameter isGuarded: whether the end is copied and held back. Pass false if the client verifies the bytes
    ///   itself; the whole body is then sent from the page cache.
    init(of body: Range<Int64>, isGuarded: Bool) {
        self.isGuarded = isGuarded
        self.body = body
        copyStart = isGuarded ? max(body.lowerBound, body.upperBound - Self.copySize) : body.upperBound
        // A body that is copied completely cannot change while it is sent.
        isReleased = !isGuarded || copyStart == body.lowerBound
    }

    /// Divides a slice into bytes sent from the page cache, bytes that are copied, and bytes that are held back.
    func parts(of slice: Range<Int64>) -> (file: Range<Int64>, copy: Range<Int64>, held: Range<Int64>) {
        let isHolding = !isReleased && slice.upperBound == body.upperBound
        let end = isHolding ? max(slice.lowerBound, slice.upperBound - Self.heldSize) : slice.upperBound
        let now = slice.lowerBound..<end
        return (
            now.clamped(to: body.lowerBound..<copyStart), now.clamped(to: copyStart..<body.upperBound),
            end..<slice.upperBound
        )
    }

    /// The number of copied bytes that are sent before the bytes that are held back.
    func copied(before held: Range<Int64>) -> Int64 { held.lowerBound - copyStart }

    mutating func hold() { isHolding = true }

    mutating func release() { (isHolding, isReleased) = (false, true) }
}
