import Catalogue
import Edge
import Indexes
import Library
import Logging
import Membership
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Transport
import Workers

/// Passes each action of the overlay (the node's state machine) to the service that performs it. The executor makes no
/// decisions and does not wait. The results of slow work are posted to the inbox.
struct ActionExecutor: Sendable {
    let inbox: Inbox
    let identity: Identity
    let statementVerifier: StatementVerifier
    let allowance: LockedAllowance
    let datagrams: DatagramTransport
    let client: PeerClient
    let calls: CallBatcher
    let fileStore: FileStore
    let fetcher: Fetcher
    let auditor: Auditor
    let routing: RoutingTable
    let peerRequests: PeerRequestService
    let writeQueue: DurableWriteQueue
    let leaving: LeavingGate
    let memberURLs: MemberURLs
    let library: Library
    let alerts: ActiveAlerts
    let logger: Logger

    /// Safe to call from any thread: the write queue calls it for actions that waited for the disk.
    func perform(_ actions: [OverlayNode.Action]) { perform(actions, cards: [:]) }

    /// - Parameter cards: the members' contact cards, as they were when the overlay decided on the actions. Empty
    ///   unless the actions had to wait for the disk.
    private func perform(_ actions: [OverlayNode.Action], cards: [NodeID: ContactCard]) {
        for action in actions { perform(action, cards: cards) }
    }

    private func perform(_ action: OverlayNode.Action, cards: [NodeID: ContactCard]) {
        switch action {
        case .persist(let records, let then):
            persist(records, then)
        case .send(let envelope, let member):
            datagrams.send(envelope, to: member)
        case .call(let id, let request, let member):
            call(id, request, to: cards[member] ?? statementVerifier.card(of: member))
        case .answer(let id, let answer):
            peerRequests.deliver(answer, to: id)
        case .askVersion(let member):
            askVersion(of: member)
        case .prove(let member):
            prove(member)
        case .sign(let draft):
            logger.log(draft)
            inbox.post(.signed(identity.sign(draft)))
        case .learn(let card):
            statementVerifier.learn(card)
        case .ban(let nodes):
            statementVerifier.ban(nodes)
        case .prepare(let manifest):
            fileStore.prepare(manifest)
        case .reopen(let file):
            fileStore.reopen(file)
        case .readHolderLists(let last):
            readHolderLists(after: last)
        case .fetch(let id, let file, let pieces, let holder):
            fetcher.fetch(id, file, pieces: pieces, from: cards[holder] ?? statementVerifier.card(of: holder))
        case .complete(let file):
            fileStore.complete(file)
        case .discard(let file):
            fileStore.discard(file)
            // The event can be posted at once: the store's queue is serial, so the store deletes the file before it
            // reserves space for the same file again.
            inbox.post(.file(.discarded(file)))
        case .proveBlock(let block, let file):
            auditor.prove(block: block, of: file)
        case .audit(let request):
            auditor.audit(request, at: statementVerifier.card(of: request.holder))
        case .sample(let request):
            sample(request)
        case .extend(let durable):
            allowance.extend(to: durable)
        case .endPeriod:
            allowance.end()
        case .beginPeriod(let limits, let durable):
            allowance.begin(limits: limits, durable: durable)
        case .changeLimits(let limits):
            allowance.amend(limits)
        case .route(let change):
            if case .nodeGone(let member) = change { statementVerifier.noteForgotten(member) }
            if case .file(let file) = change, file.isClaimedByMember { library.noteClaimedByMember(file.id) }
            if case .file(let file) = change, let sha256 = file.sha256,
                library.deniesToo(
                    file.id, length: file.length, sha256: sha256, manifest: { fileStore.manifest(of: file.id) })
            {
                inbox.post(.file(.deny(.file(file.id), reason: .legal)))
            }
            routing.apply(change)
        case .resolved(let file, let outcome):
            peerRequests.resolved(file, outcome)
        case .left:
            leaving.finish()
        case .commandEnded(let id, let isCarriedOut):
            inbox.answers.fulfil(id.number, with: isCarriedOut)
        case .notice(let notice):
            logger.log(notice)
            guard case .endedSinceBackup(let file, let name, let isSetAside) = notice else { break }
            alerts.raiseEndedSinceBackup(name)
            if isSetAside { fileStore.setAside(file, called: name) } else { fileStore.retire(file) }
        }
    }

    private func persist(_ records: [StoredChange], _ then: [OverlayNode.Action]) {
        for case .holding(.posting(let posting, isOwn: true)) in records {
            library.noteReturnedPosting(of: posting.value.file)
        }
        guard !then.isEmpty else { return writeQueue.persist(records, then: nil) }
        let isReply = then.allSatisfy { action in
            if case .answer = action { return true }
            return false
        }
        let cards = cards(for: then)
        writeQueue.persist(records, isReply: isReply) { [self] in perform(then, cards: cards) }
    }

    /// The current cards of the members that these actions contact. The members have proved that they own the URLs on
    /// these cards. The actions keep these cards while they wait for the disk. Otherwise a member could meanwhile send
    /// a card with another host's URL, and that host would get the requests.
    private func cards(for actions: [OverlayNode.Action]) -> [NodeID: ContactCard] {
        var cards: [NodeID: ContactCard] = [:]
        for action in actions {
            switch action {
            case .call(_, _, let member), .fetch(_, _, _, let member):
                cards[member] = statementVerifier.card(of: member)
            default: break
            }
        }
        return cards
    }

    private func readHolderLists(after last: FileID?) {
        Task { [inbox, writeQueue, logger] in
            var lists: [Verified<HolderList>] = []
            do {
                lists = try await writeQueue.perform { try $0.holderLists(after: last) }
            } catch {
                logger.warning(
                    "The stored holders of files cannot be read, so the members are asked for them: \(error)")
            }
            inbox.post(.file(.holderLists(lists)))
        }
    }

    private func prove(_ member: NodeID) {
        guard let card = statementVerifier.card(of: member) else { return inbox.post(.proved(member, .untried)) }
        Task { [client, inbox, memberURLs] in
            let proof = await client.proveWithURLs(card) { inbox.post(.connected(member)) }
            guard proof.outcome == .answered else { return inbox.post(.proved(member, proof.outcome)) }
            inbox.post(proof.statesVersion ? .proved(member, .answered) : .provedWithoutVersion(member))
            await memberURLs.follow(secure: proof.secure, further: proof.further, of: card)
        }
    }

    /// The request changes nothing, and is answered even without allowance for messages. Readers may be waiting for it.
    private func askVersion(of member: NodeID) {
        guard let card = statementVerifier.card(of: member) else { return inbox.post(.askedVersion(member, .untried)) }
        Task { [client, inbox] in
            let request = VaultRequest.versions(withReferrals: false, withEarlier: false)
            switch await client.ask(request, of: member, at: card.url, within: .seconds(2), isEssential: true) {
            case .success: inbox.post(.askedVersion(member, nil))
            case .failure(let failure): inbox.post(.askedVersion(member, failure))
            }
        }
    }

    private func sample(_ request: SampleRequest) {
        guard let card = statementVerifier.card(of: request.holder) else {
            return inbox.post(.line(.sampled(SampleTiming())))
        }
        Task { [client, inbox] in inbox.post(.line(.sampled(await client.sample(request, at: card.url)))) }
        // Readers may use other ports and address families than the sample.
        if routing.withRouter({ $0.missesReaders(at: request.holder) }) {
            Task { [memberURLs] in await memberURLs.doubt(card) }
        }
    }

    private func call(_ id: CallID, _ request: PeerRequest, to card: ContactCard?) {
        guard let card else { return inbox.post(.failed(id, .unreachable)) }
        calls.call(id, request, to: card)
    }
}

extension Logger {
    /// Logs the statement if it is a failure vote. All other statements are about this node and its files, and are not
    /// logged.
    fileprivate func log(_ draft: UnsignedStatement) {
        guard case .news(.vote(let vote)) = draft else { return }
        debug("A node does not answer this one; the other members are told.", metadata: ["node": "\(vote.subject)"])
    }

    fileprivate func log(_ notice: Notice) {
        switch notice {
        case .memberJoined(let id, let name): log(.info, "A node joined the network.", id, name)
        case .memberReturned(let id, let name): log(.info, "A node is back.", id, name)
        case .memberDied(let id, let name): log(.notice, "A node no longer answers.", id, name)
        case .memberLeft(let id, let name): log(.info, "A node left the network.", id, name)
        case .memberBanned(let id, let name): log(.notice, "A node is banned from the network.", id, name)
        case .memberLied(let id, let name, let misdeed, let file, let times):
            log(.warning, misdeed.sentence, id, name, ["file": "\(file)", "times": "\(times)"])
        case .memberInvitedLiars(let id, let name):
            log(
                .warning,
                "A member and all its invitees get no more readers, because several of them sent wrong bytes.", id,
                name)
        case .shareTaken(let id, let name, let size):
            log(
                .info,
                "A file was declined: its publisher's share of this disk is used up; see publisherShare in node.yaml.",
                id, name, ["held": "\(size)"])
        case .endedSinceBackup(let file, let name, let isSetAside):
            warning(
                isSetAside
                    ? "A file of the restored backup is set aside, because its terms were changed after the backup."
                    : "A file of the restored backup is deleted, because it was withdrawn after the backup.",
                metadata: ["file": "\(file)", "name": "\(FileNameCheck.printable(name))"])
        }
    }

    private func log(_ level: Level, _ message: Message, _ node: NodeID, _ name: String, _ more: Metadata = [:]) {
        let metadata: Metadata = ["node": "\(node)", "name": "\(FileNameCheck.printable(name))"]
        log(level: level, message, metadata: metadata.merging(more) { $1 })
    }
}

extension Misbehaviour {
    fileprivate var sentence: Logger.Message {
        switch self {
        case .wrongPiece: "A node sent a piece that does not match the file; no readers are sent to it for now."
        case .falseDigest: "A node posted a file with a digest that does not match its content; the posting is refused."
        case .falseLength: "A node posted a file with a length that does not match its content; the posting is refused."
        }
    }
}
