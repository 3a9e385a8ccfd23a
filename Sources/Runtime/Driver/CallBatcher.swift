import Catalogue
import Membership
import Overlay
import Primitives
import Synchronization
import Transport
import Workers

/// Sends the overlay's requests, and posts their results. A request's head and signature cost more than its content, so
/// requests to a member that gets many of them wait a moment, and travel together.
final class CallBatcher: Sendable {
    typealias Outcome = Result<Verified<PeerAnswer>, CallFailure>
    private typealias Call = (id: CallID, request: CatalogueRequest)

    private struct Line {
        var rate = TokenBucket()
        var waiting: [Call] = []
    }

    private struct Receiver: Hashable {
        let node: NodeID
        let url: String
    }

    /// Requests up to this rate are sent at once.
    private static let unhurried = TokenRate(burst: 32, every: .milliseconds(100))
    private static let gathering = Duration.milliseconds(40)
    /// Beyond this number, the lines without waiting requests are forgotten.
    private static let lineLimit = 1_024

    private let inbox: Inbox
    private let send: @Sendable (PeerRequest, ContactCard) async -> Outcome
    private let clock = SystemClock()
    private let lines = Mutex<[Receiver: Line]>([:])

    init(inbox: Inbox, send: @escaping @Sendable (PeerRequest, ContactCard) async -> Outcome) {
        self.inbox = inbox
        self.send = send
    }

    func call(_ id: CallID, _ request: PeerRequest, to card: ContactCard) {
        let receiver = Receiver(node: card.nodeID, url: card.url)
        lines.withLock { lines in
            if lines.count > Self.lineLimit { lines = lines.filter { !$0.value.waiting.isEmpty } }
            let isBusy =
                !lines[receiver, default: Line()].rate.spend(Self.unhurried, at: clock.now)
                || lines[receiver]?.waiting.isEmpty == false
            guard isBusy, case .catalogue(let question) = request, question.fitsBatch else {
                return sendAlone(id, request, to: card, isBusy: isBusy)
            }
            lines[receiver]?.waiting.append((id, question))
            if lines[receiver]?.waiting.count == 1 { Task { await sendWaiting(to: receiver, card) } }
        }
    }

    private func sendAlone(_ id: CallID, _ request: PeerRequest, to card: ContactCard, isBusy: Bool = false) {
        Task {
            let outcome = await send(request, card)
            // The catalogue gathers announcements itself, until it has the answer to the last ones.
            if isBusy, case .catalogue(.announce(let announcements, _, _)) = request,
                announcements.count < CatalogueRequest.postingLimit
            {
                try? await Task.sleep(for: Self.gathering)
            }
            end(id, with: outcome)
        }
    }

    private func sendWaiting(to receiver: Receiver, _ card: ContactCard) async {
        try? await Task.sleep(for: Self.gathering)
        var rest = lines.withLock { exchange(&$0[receiver, default: Line()].waiting, with: []) }[...]
        while !rest.isEmpty {
            var room = Int(PeerProtocol.requestLimit.bytes) / 2
            let batch = Array(
                rest.prefix(PeerRequest.batchLimit).prefix { call in
                    defer { room -= call.request.wireCount }
                    return room > 0
                })
            rest.removeFirst(batch.count)
            Task { await send(batch: batch, to: card) }
        }
    }

    private func send(batch: [Call], to card: ContactCard) async {
        switch await send(.batch(batch.map(\.request)), card) {
        case .success(let answer):
            guard case .batch(let answers) = answer.value, answers.count == batch.count else { break }
            for (call, reply) in zip(batch, answers) {
                end(call.id, with: .success(answer.part { _ in .catalogue(reply) }))
            }
            return
        // One invalid statement must not fail the other requests.
        case .failure(.refused(status: 400)), .failure(.refused(status: 403)), .failure(.malformed),
            .failure(.olderNode):
            break
        case .failure(let failure):
            for call in batch { end(call.id, with: .failure(failure)) }
            return
        }
        for call in batch { sendAlone(call.id, .catalogue(call.request), to: card) }
    }

    private func end(_ id: CallID, with outcome: Outcome) {
        switch outcome {
        case .success(let answer): inbox.post(.answered(id, answer))
        case .failure(let failure): inbox.post(.failed(id, failure))
        }
    }
}
