/// Why some holders come before others, whatever their scores. They apply in this order, and none of them leaves a reader
/// without a holder.
public enum Preference: Sendable {
    /// A reader who cannot be served here goes back to the node that has sent it.
    case sender
    /// A reader who has come back from a suspected holder shows here whether it can download at all.
    case witness
    /// The reader has asked again for the same bytes, so it has apparently not reached some holders.
    case untried
    /// The reader has waited for a check of the holders.
    case answering
    /// See `Reach.unlikely`.
    case likely
    /// The reader stays with the holder of its earlier ranges, or cannot follow a redirect.
    case staying
    /// The readers who have failed at a doubtful holder need the end of a sure one's share.
    case lasting
    /// See `Reach.doubtful`.
    case sure
    /// A mirror in reserve waits for the end of the publisher's share.
    case notInReserve
    /// Mirrors cost nobody's share.
    case mirror
    /// See `WayBackOffers`.
    case unpromised

    /// Why a holder that lacks this comes later, worded to follow "because".
    public var lack: String {
        switch self {
        case .sender: "the reader goes back to the node that has sent it"
        case .witness: "the reader has come back from a holder that others miss too"
        case .untried: "the reader has come back from there"
        case .answering: "it has not answered lately"
        case .likely: "readers like this one have failed there"
        case .staying: "the reader stays with the node that it has"
        case .sure: "this reader may not reach it"
        case .lasting: "the rest of its share is for readers who reach no other holder"
        case .notInReserve: "it is a mirror in reserve"
        case .mirror: "a mirror is about as fast, and costs nobody's share"
        case .unpromised: "the rest of its share is for readers who may come back from other holders"
        }
    }
}
