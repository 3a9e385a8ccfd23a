internal import Primitives

/// An estimate of how reliably messages to and from this node arrive. The less reliably they arrive, the longer this
/// node waits before it votes against a silent member.
///
/// The score is Lifeguard's local health multiplier (Dadgar, Phillips and Currey, DSN 2018, section IV.A), from 0
/// (healthy) to 8. The score rises when this node handles one of its own deadlines late, and when a member suspects
/// this node or considers it dead. The score also rises when this node asks other members (helpers) to reach a silent
/// member, and the helpers do not reply either. The score falls with every pulse that is answered at once.
struct LocalHealth: Equatable, Sendable {
    /// The highest score, as in the paper.
    static let worst = 8

    private(set) var score = 0

    /// Helpers that do not reply can raise the score only up to this value. The limit is low because this node may be
    /// healthy: helpers are also silent when most of the network has died at once.
    static let worstByHelpers = 4

    mutating func worsen() { score = min(score + 1, Self.worst) }

    /// Takes into account that `count` helpers did not reply.
    mutating func worsen(unheard count: Int) { score = max(score, min(score + count, Self.worstByHelpers)) }

    mutating func improve() { score = max(score - 1, 0) }

    /// How long to wait for an answer, if `wait` is enough for a healthy node (LHA-Probe in the paper). The result is
    /// at most a quarter of the pulse interval, unless `wait` is longer.
    func scaled(_ wait: Duration, interval: Duration) -> Duration {
        max(wait, min(wait * (score + 1), interval / 4))
    }

    /// How long a member must be silent before this node votes against it: the given time if this node is healthy, and
    /// up to twice as long if not. Three votes make a member dead. The wait at most doubles, so the network still
    /// detects a failure soon, even if all nodes have the worst score.
    func patience(_ time: Duration) -> Duration { time * (score + Self.worst) / Self.worst }
}

extension MembershipProtocol {
    /// Reports each unanswered indirect probe to the member that asked for the probe. Without the report, the asking
    /// member could not tell which node is cut off: the probed member, the helper, or the asking member itself (section
    /// IV.A.2).
    mutating func reportFailedProbes(at now: Instant, _ effects: inout Effects) {
        for place in requests.indices {
            guard let due = requests[place].due, due <= now else { continue }
            requests[place].due = nil
            let request = requests[place]
            guard table.index(of: request.asker).map({ table.members.isPresent($0) }) ?? false else { continue }
            effects.append(.send(Envelope(.indirectFailure(number: request.askedNumber)), to: request.asker))
        }
    }

    /// When the next indirect probe counts as unanswered.
    var indirectProbeDue: Instant? { requests.lazy.compactMap(\.due).min() }

    /// Called when a helper reports that it could not reach the member either. The report shows that this node receives
    /// datagrams.
    mutating func indirectFailureArrived(_ number: UInt32) {
        for id in view.members {
            guard let index = table.index(of: id), case .waiting(var silence) = table.phase(index),
                silence.stage != .direct, silence.helpersUnheard > 0, silence.sentDatagrams.time(of: number) != nil
            else { continue }
            silence.helpersUnheard -= 1
            // If the reply is late, the score was already worsened for the missing reply. This undoes that.
            if silence.stage != .indirect { health.improve() }
            table[link: index].phase = .waiting(silence)
            return
        }
    }
}
