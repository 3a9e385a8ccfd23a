import Catalogue
import Membership
import Primitives

/// Requests between members over HTTP: the catalogue's requests, exchanges of bans and charters, and introductions. In
/// an introduction, a node sends its card to a member that may not have it yet.
extension OverlayNode {
    mutating func handle(
        _ request: Verified<PeerRequest>, from asker: NodeID, _ id: IncomingRequestID, at now: Instant,
        into actions: inout [Action]
    ) {
        switch request.value {
        case .catalogue(let question):
            let part = request.part { _ in question }
            catalogue.handle(.request(part, from: asker, id), at: now, into: &catalogueActions)
        case .introduce(let news, let wantsTable):
            membership.handle(.told(request.parts { _ in news }), at: now, into: &membershipActions)
            actions.append(.answer(id, .table(wantsTable ? membership.news : [])))
        case .rules(let question):
            answer(request.part { _ in question }, from: asker, id, at: now, into: &actions)
        case .audit(let audit):
            actions.append(.answer(id, .catalogue(.noted)))
            enqueue(audit, from: asker, at: now)
        case .batch(let questions):
            answer(batch: request.parts { _ in questions }, from: asker, id, at: now, into: &actions)
        case .prove, .callBack:
            // These requests concern the machine, not the overlay's state, so the runtime answers them.
            break
        }
    }

    /// The most bytes of answers in a batch. Further requests are declined as busy, since manifests can be large.
    private static let batchAnswerLimit = 1 << 20

    private mutating func answer(
        batch: [Verified<CatalogueRequest>], from asker: NodeID, _ id: IncomingRequestID, at now: Instant,
        into actions: inout [Action]
    ) {
        var answers = [CatalogueAnswer](repeating: .declined(.busy), count: batch.count)
        var (size, awaitsDisk) = (0, false)
        for (index, question) in batch.enumerated() where size < Self.batchAnswerLimit {
            var results: [FileCatalogue.Action] = []
            catalogue.handle(.request(question, from: asker, id), at: now, into: &results)
            for result in results {
                if case .answer(_, let answer) = result {
                    answers[index] = answer
                } else if case .persist([], let then) = result, case .answer(_, let answer)? = then.first {
                    (answers[index], awaitsDisk) = (answer, true)
                } else {
                    catalogueActions.append(result)
                }
            }
            size += answers[index].wireCount
            if case .manifest(let manifest) = answers[index] {
                size += manifest.geometry.count * MemoryLayout<Bytes32>.size
            }
        }
        let answer = Action.answer(id, .batch(answers))
        actions.append(awaitsDisk ? .persist([], then: [answer]) : answer)
    }

    mutating func handle(_ answer: Verified<PeerAnswer>, to call: CallID, at now: Instant) {
        switch answer.value {
        case .catalogue(let reply):
            let part = answer.part { _ in reply }
            catalogue.handle(.answered(call, part), at: now, into: &catalogueActions)
        case .table(let news):
            guard call.isIntroduction else {
                // An answer of the wrong kind counts as a failure.
                return catalogue.handle(.failed(call, .malformed), at: now, into: &catalogueActions)
            }
            // The member table is empty if this node did not ask for it.
            guard !news.isEmpty else { return }
            membership.handle(.table(answer.parts { _ in news }), at: now, into: &membershipActions)
        case .proof, .dialBack, .rules, .batch:
            failed(call, .malformed, at: now)
        }
    }

    mutating func failed(_ call: CallID, _ failure: CallFailure, at now: Instant) {
        if failure == .refused(status: 403) { exchange?.noteRefusal(at: now) }
        guard !call.isExchange else {
            endDelegation(call, isAccepted: false, at: now)
            _ = exchange?.end(call)
            return
        }
        guard !call.isIntroduction else { return }
        catalogue.handle(.failed(call, failure), at: now, into: &catalogueActions)
    }

    /// Reports that a call, fetch, audit or sample was not tried, since the member has not proven its URL.
    mutating func fail(_ action: Action, at now: Instant) {
        switch action {
        case .call(let call, _, let member):
            // A member that is too busy to prove its URL would have refused the call as well.
            failed(call, proofs.entries[member]?.isBusy == true ? .refused(status: 503) : .untried, at: now)
        case .fetch(let fetch, _, _, _): catalogue.handle(.fetchEnded(fetch, .failed), at: now, into: &catalogueActions)
        case .audit: _ = endAudit(.inconclusive, at: now)
        case .sample: lines.endSample(SampleTiming(), roundTrip: nil, at: now)
        case .persist, .send, .answer, .prove, .sign, .learn, .ban, .prepare, .reopen, .readHolderLists, .complete,
            .discard, .proveBlock, .askVersion,
            .extend,
            .endPeriod, .beginPeriod, .changeLimits, .route, .resolved, .left, .commandEnded, .notice:
            preconditionFailure("only requests to members wait for a proof")
        }
    }
}

extension CallID {
    /// Distinguishes introductions, which are calls of the overlay itself, from the catalogue's calls.
    private static let introductionMark: UInt64 = 1 << 63

    static func introduction(_ number: UInt64) -> CallID { CallID(introductionMark | number) }

    var isIntroduction: Bool { number & Self.introductionMark != 0 }
}
