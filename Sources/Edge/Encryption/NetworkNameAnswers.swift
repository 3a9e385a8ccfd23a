public import Primitives
internal import Synchronization
internal import Transport

/// The members' answers to certificate authorities that check the network's name. This host name leads to several
/// nodes, and an authority may contact any of them, so members pass their answers on to each other (see
/// `ACMEChallengeResponse`).
///
/// This node sends these answers only in response to requests for the network's name. Otherwise, a member could obtain
/// certificates for other names of this machine.
public final class NetworkNameAnswers: Sendable {
    /// A challenge token that each node answers with its own ID. Members request this token to find out which node is
    /// at an address of the network's name, and whether a certificate authority would reach the node there.
    public static let nodeToken = "potluck-node"
    /// How long an answer is kept. Authorities check a host within minutes.
    static let lifetime = Duration.seconds(3_600)
    /// The most answers that are kept for one member. A member needs only one at a time.
    static let memberLimit = 4
    static let limit = 1_000

    private struct Answer {
        let text: String
        let member: NodeID
        let at: WallTime
    }

    private let name: String
    private let own: NodeID
    private let answers = Mutex<[String: Answer]>([:])

    /// - Parameter name: the network's name, in lower case.
    public init(name: String, own: NodeID) {
        self.name = name
        self.own = own
    }

    /// Keeps a member's answer. Returns false if it is for another name, or if there are too many answers.
    func accept(_ answer: ACMEChallengeResponse, from member: NodeID, at now: WallTime) -> Bool {
        guard answer.host == name, answer.token != Self.nodeToken else { return false }
        return answers.withLock { answers in
            answers = answers.filter { $0.value.at <= now && now - $0.value.at < Self.lifetime }
            let earlier = answers.filter { $0.value.member == member }
            if earlier.count >= Self.memberLimit, let oldest = earlier.min(by: { $0.value.at < $1.value.at }) {
                answers[oldest.key] = nil
            }
            // Another member's answer must not be replaced.
            guard answers.count < Self.limit, answers[answer.token].map({ $0.member == member }) ?? true else {
                return false
            }
            answers[answer.token] = Answer(text: answer.text, member: member, at: now)
            return true
        }
    }

    /// - Parameter host: the `Host` field of the request, perhaps with a port.
    func answer(to token: String, at host: String) -> String? {
        let named = host.lowercased()
        guard named == name || named.hasPrefix(name + ":") else { return nil }
        return token == Self.nodeToken ? "\(own)" : answers.withLock { $0[token]?.text }
    }
}
