internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
@_spi(Verification) internal import Primitives

/// HTTP requests and answers between nodes.
extension VirtualNetwork {
    mutating func call(_ request: PeerRequest, _ id: CallID, from run: Run, to receiver: NodeID) {
        checkHonest(receiver, by: run.node)
        guard knows(receiver.short, at: run.node) else {
            return schedule(.event(.failed(id, .unreachable), run))
        }
        guard ask(request, id, from: run, to: index(of: receiver)) else {
            return schedule(.event(.failed(id, .untried), run))
        }
    }

    /// Asks the member to prove that it answers at the URL on its card.
    mutating func prove(_ member: NodeID, from run: Run) {
        let index = index(of: member)
        nodes[index].askedForProof += 1
        numbers += 1
        // These IDs count down from the highest number. So they differ from the IDs of the overlay's own calls, which
        // count up.
        let id = CallID(.max - UInt64(numbers))
        guard ask(.prove(nonce: .zero, by: nodes[run.node].card.value), id, from: run, to: index) else {
            return schedule(.event(.proved(member, .untried), run))
        }
        nodes[run.node].process?.publicServer.proofs[id] = member
    }

    mutating func askVersion(of member: NodeID, from run: Run) {
        let index = index(of: member)
        let failure: CallFailure? =
            !nodes[index].isUp ? .unreachable : nodes[index].release == .outdated ? .olderNode : nil
        let roundTrip = delay(from: run.node, to: index) + delay(from: index, to: run.node)
        schedule(.event(.askedVersion(member, failure), run), after: roundTrip)
    }

    /// Returns false if the node has no allowance left for requests.
    private mutating func ask(_ request: PeerRequest, _ id: CallID, from run: Run, to index: Int) -> Bool {
        let size = ByteCount(request.wireCount + MessageOverhead.callHead)
        guard let kind = nodes[run.node].process?.publicServer.meter.trafficClass(of: request, size: size),
            reserve(size, for: kind, at: run)
        else {
            note("\(run.node) has nothing left to ask with: \(id)")
            return false
        }
        nodes[run.node].process?.publicServer.calls.insert(id)
        measures.traffic.sent(Int(size.bytes), .http, by: run.node)
        let arrival = SimulationEvent.request(request, size, from: run, id, to: index)
        pay(
            VirtualServer.UnpaidMessage(
                size: size, kind: kind, then: arrival, delay: delay(from: run.node, to: index)),
            at: run)
        return true
    }

    mutating func arrive(_ request: PeerRequest, _ size: ByteCount, from caller: Run, _ call: CallID, at index: Int) {
        guard !isLost(from: caller.node, to: index), canReach(index, from: caller.node),
            !nodes[index].troubles.isHTTPClosed
        else {
            return schedule(.callFailed(call, .timedOut, caller), after: VirtualNetworkSettings.callTimeout)
        }
        let back = delay(from: index, to: caller.node)
        guard nodes[index].isUp else { return schedule(.callFailed(call, .unreachable, caller), after: back) }
        if case .prove = request, nodes[index].honesty == .namesForeignURL {
            // The URL on the card belongs to somebody else's server, which is not a Potluck node.
            return schedule(.callFailed(call, .refused(status: 404), caller), after: back)
        }
        measures.traffic.received(Int(size.bytes), .http, by: index)
        guard let request = read(request, by: caller.node) else {
            return schedule(.callFailed(call, .olderNode, caller), after: back)
        }
        let asker = nodes[caller.node].id
        guard knows(asker.short, at: index) || request.introducesAsker, canVerify(all: request, at: index),
            request.isForBannedMembers || nodes[index].process?.banned.contains(asker) != true
        else {
            return schedule(.callFailed(call, .refused(status: 403), caller), after: back)
        }
        guard canAnswerRequests(currentRun(of: index)) || request.name == "prove" else {
            if request.isAnnouncement, request.wireCount <= PeerRequest.unansweredLimit.bytes {
                deliver(request, from: asker, Self.refusedRequest, to: currentRun(of: index))
            }
            return schedule(.callFailed(call, .refused(status: 503), caller), after: back)
        }
        if case .prove(let nonce, _) = request {
            let card = nodes[index].card.value
            let proof = PeerAnswer.proof(URLProof(node: card.nodeID, nonce: nonce, url: card.url))
            return send(proof, to: caller, call, from: currentRun(of: index))
        }
        if nodes[index].hidesFiles, let lie = request.answerThatHidesFiles {
            return send(.catalogue(lie), to: caller, call, from: currentRun(of: index))
        }
        numbers += 1
        let id = IncomingRequestID(UInt64(numbers))
        nodes[index].process?.publicServer.asked[id] = (caller, call, request)
        deliver(request, from: asker, id, to: currentRun(of: index))
    }

    private mutating func deliver(_ request: PeerRequest, from asker: NodeID, _ id: IncomingRequestID, to run: Run) {
        let archived = nodes[run.node].disk.archivedWithdrawals(for: request)
        if !archived.isEmpty { deliver(.file(.archived(archived)), to: run) }
        deliver(.asked(Verified(checked: request), from: asker, id), to: run)
    }

    /// The ID for refused requests that the overlay still handles, because they are announcements.
    private static let refusedRequest = IncomingRequestID(0)

    mutating func answer(_ id: IncomingRequestID, _ answer: PeerAnswer, from run: Run) {
        guard id != Self.refusedRequest else { return }
        guard let (caller, call, request) = nodes[run.node].process?.publicServer.asked.removeValue(forKey: id)
        else {
            return judge(.unsolicitedAnswer, at: run.node, "sends an answer without a request")
        }
        send(answer, to: caller, call, from: run, answering: request)
    }

    private mutating func send(
        _ answer: PeerAnswer, to caller: Run, _ call: CallID, from run: Run, answering request: PeerRequest? = nil
    ) {
        let size = ByteCount(answer.wireCount + MessageOverhead.callHead)
        guard let answer = read(answer, by: run.node) else { return schedule(.callFailed(call, .malformed, caller)) }
        let isReplication =
            request?.isAboutCopies == true
            && nodes[run.node].process?.publicServer.meter.admitAsReplication(size) == true
        var kind: TrafficClass = isReplication ? .replication : request?.isLookUp == true ? .answers : .overlay
        if case .proof = answer, !canAnswerRequests(run) { kind = .answers }
        guard !isLost(from: run.node, to: caller.node), reserve(size, for: kind, at: run) else {
            return schedule(.callFailed(call, .timedOut, caller), after: VirtualNetworkSettings.callTimeout)
        }
        measures.traffic.sent(Int(size.bytes), .http, by: run.node)
        let arrival = SimulationEvent.answer(answer, size, to: caller, call)
        let back = delay(from: run.node, to: caller.node)
        pay(VirtualServer.UnpaidMessage(size: size, kind: kind, then: arrival, delay: back), at: run)
    }

    mutating func arrive(_ answer: PeerAnswer, _ size: ByteCount, at caller: Run, _ call: CallID) {
        guard isRunning(caller), nodes[caller.node].process?.publicServer.calls.remove(call) != nil else { return }
        measures.traffic.received(Int(size.bytes), .http, by: caller.node)
        guard canVerify(answer, at: caller.node) else { return fail(call, .malformed, of: caller) }
        if let member = nodes[caller.node].process?.publicServer.proofs.removeValue(forKey: call) {
            _ = nodes[caller.node].process?.proven.insert(index(of: member))
            let statesVersion = nodes[index(of: member)].release == .current
            deliver(statesVersion ? .proved(member, .answered) : .provedWithoutVersion(member), to: caller)
        } else {
            deliver(.answered(call, Verified(checked: answer)), to: caller)
        }
    }

    /// A request has timed out, or the caller knows that no answer will come.
    mutating func failed(_ call: CallID, _ failure: CallFailure, of caller: Run) {
        guard isRunning(caller), nodes[caller.node].process?.publicServer.calls.remove(call) != nil else { return }
        fail(call, failure, of: caller)
    }

    private mutating func fail(_ call: CallID, _ failure: CallFailure, of caller: Run) {
        if let member = nodes[caller.node].process?.publicServer.proofs.removeValue(forKey: call) {
            deliver(.proved(member, DialBackResult.Outcome(failure)), to: caller)
        } else {
            deliver(.failed(call, failure), to: caller)
        }
    }

    /// Decodes a message as the receiver does. If that fails, records that the sender has broken the protocol, and
    /// returns nil.
    private mutating func read<Message: WireCodable>(_ message: Message, by writer: Int) -> Message? {
        let read = try? Message(wireBytes: message.wireBytes)
        if read == nil { judge(.unsolicitedAnswer, at: writer, "sends a message that cannot be decoded") }
        return read
    }
}

extension PeerRequest {
    /// Whether the request contains the caller's card. Such a request is answered even if the receiver did not know the
    /// card yet.
    fileprivate var introducesAsker: Bool {
        switch self {
        case .introduce, .prove: true
        case .catalogue, .callBack, .rules, .audit, .batch: false
        }
    }

    /// Whether a node answers the request even if it has banned the caller.
    fileprivate var isForBannedMembers: Bool {
        switch self {
        case .prove, .rules: true
        case .introduce, .catalogue, .callBack, .audit, .batch: false
        }
    }

    fileprivate var answerThatHidesFiles: CatalogueAnswer? {
        guard case .catalogue(let request) = self else { return nil }
        return switch request {
        case .lookUp: .unknown
        case .announce, .demand: .noted
        case .offer, .firstCopy, .manifest, .pieces, .confirm, .compare: nil
        }
    }
}

extension DialBackResult.Outcome {
    /// Interprets the failure of a request that asks a member to prove its URL. `PeerClient` interprets failures in the
    /// same way.
    fileprivate init(_ failure: CallFailure) {
        self =
            switch failure {
            case .refused(status: 429), .refused(status: 503): .busy
            case .olderNode, .refused, .malformed: .someoneElse
            case .unreachable, .timedOut: .silent
            case .untried: .untried
            }
    }
}
