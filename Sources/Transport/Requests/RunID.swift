public import Primitives

/// Identifies one run of a node, from its start to its end. For some time after the start, signed requests to the node
/// have to name this run.
///
/// A node forgets all nonces when its process ends, so requests from before a restart could be replayed. The time in a
/// request does not always reveal a replay: if the signer's clock is ahead, an old request may carry a time after the
/// restart. But a request from before the restart cannot contain the random name of the new run. If a request does not
/// name the run, its sender is told the name, and signs the request again. (Datagrams are protected from such replays
/// by the tokens of `DatagramPayload.data`.)
public struct RunID: Hashable, Sendable {
    public let name: String
    let startedAt: WallTime

    /// The length of 128 bits in base32.
    static let nameLength = 26
    /// How long after the start requests have to name the run. If the signer's clock is ahead, a request from before
    /// the start may carry a time up to a minute after the start. That request stays valid for one more minute.
    static let required = RequestSignatureFormat.window * 2

    public init(startedAt: WallTime) {
        name = Base32.encode((0..<16).map { _ in UInt8.random(in: .min ... .max) })
        self.startedAt = startedAt
    }

    /// Whether requests must name the run. Also true after the clock was set back, which makes old requests valid
    /// again.
    func isRequired(at now: WallTime) -> Bool { now - startedAt <= Self.required }

    /// Whether the text has the form of a name. This node signs the names that other nodes send, so the check keeps
    /// them from getting arbitrary text signed.
    static func isName(_ text: String) -> Bool {
        text.utf8.count == nameLength && Base32.decode(text) != nil
    }
}
