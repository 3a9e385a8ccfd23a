import Catalogue
import Edge
import Library
import Membership
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Transport
import Workers

/// Passes members' requests from the public server to the overlay, and waits for the answers.
struct PeerRequestService: EdgeBackend {
    let inbox: Inbox
    let identity: Identity
    let statementVerifier: StatementVerifier
    let currentNetwork: CurrentNetwork
    let fileStore: FileStore
    let writeQueue: DurableWriteQueue
    let archive: WithdrawalArchive
    let dialBack: DialBackService
    let reports: FileReportInbox
    let applications: ApplicationInbox
    let moves: MoveDesk
    let supporters: SupporterRoster
    let gate: CatchUpGate
    let routing: Edge.RoutingTable
    let clock: SystemClock
    let refusesPrivate: Bool
    let admitsNewcomers: Bool
    private let answers = PendingReplies<IncomingRequestID, PeerAnswer>()
    private let resolutions = PendingReplies<FileID, LookUpOutcome>()
    private let archiveSearches = PendingReplies<FileID, [RememberedWithdrawal]>()

    /// How long to wait for the overlay's answer. The overlay answers at once, unless records have to be written to
    /// disk first.
    static let answerLimit = Duration.seconds(10)
    /// The time limit for looking up a file's holders. Most people wait this long for a page before they suspect a
    /// fault.
    static let resolutionLimit = Duration.seconds(3)
    /// How much longer readers wait if the file is known. In this time, a slow holder answers its check or fails it.
    private static let slowHolderPatience = Duration.seconds(5)
    /// If a look-up takes too long, the client is told to ask again after this pause. The overlay may be busy, or the
    /// trackers (the nodes that list a file's holders) may be slow.
    static let resolutionPause = Duration.seconds(2)

    /// How long a reader waits for the withdrawals on disk before the trackers are asked instead.
    private static let archivePatience = Duration.milliseconds(200)

    /// Longer than a node remembers that a look-up has failed.
    private static let settlingLimit = Duration.seconds(15)

    func handle(_ request: Verified<PeerRequest>, from asker: NodeID) async -> PeerAnswer? {
        switch request.value {
        case .prove(let nonce, _): proof(over: nonce)
        case .callBack(let card): await reach(request.part { _ in card }, for: asker).map(PeerAnswer.dialBack)
        case .catalogue, .introduce, .rules, .audit, .batch: await machine(request, from: asker)
        }
    }

    /// Signs a proof that this node is reached at the URL on its card. The proof never names another URL, even if the
    /// request was sent to another URL.
    private func proof(over nonce: Bytes32) -> PeerAnswer? {
        guard let card = statementVerifier.card(of: identity.nodeID) else { return nil }
        return .proof(identity.sign(URLProof(node: identity.nodeID, nonce: nonce, url: card.url)).value)
    }

    /// Contacts a member at the addresses on the card in its request. If this node knows a newer card of the member,
    /// the result contains that card instead, and the member is not contacted. A card whose URL leads to somebody else
    /// is not passed on, since every member that learns it would ask there too.
    private func reach(_ card: Verified<ContactCard>, for asker: NodeID) async -> DialBackResult? {
        guard card.value.nodeID == asker else { return nil }
        if let newest = statementVerifier.card(of: asker), newest.version > card.value.version {
            return DialBackResult(
                url: .untried, endpoints: card.value.endpoints.map { DialBackResult.EndpointResult($0, .untried) },
                newer: newest)
        }
        let result = await dialBack.reach(card.value, for: asker)
        if result?.url != .someoneElse { inbox.post(.told(card)) }
        return result
    }

    private func machine(_ request: Verified<PeerRequest>, from asker: NodeID) async -> PeerAnswer? {
        // Without the archive, a withdrawn file could pass as offered. The member then turns to others.
        let archived = try? await archive.withdrawals(of: request.value.offeredFiles)
        guard let archived = archived ?? (request.value.hasWithdrawals ? [] : nil) else { return nil }
        let id = IncomingRequestID(answers.newNumber())
        let answer = await answers.value(for: id, within: Self.answerLimit) {
            inbox.post((archived.isEmpty ? [] : [.file(.archived(archived))]) + [.asked(request, from: asker, id)])
        }
        guard let answer, answer.hasManifests else { return answer }
        return await fileStore.readingManifests { answer.withPieceHashes { fileStore.manifest(of: $0)?.pieces } }
    }

    func deliver(_ answer: PeerAnswer, to request: IncomingRequestID) {
        answers.fulfil(request, with: answer)
    }

    /// While members change networks, the reader waits until the file has a holder again.
    func resolve(_ file: FileID) async -> LookUpOutcome {
        let end = ContinuousClock.now + Self.settlingLimit
        var outcome = await lookUp(file)
        await supporters.awaitChecks()
        while moves.isSettling, lacksHolder(file), .now < end, (try? await Task.sleep(for: .milliseconds(250))) != nil {
            outcome = await lookUp(file)
        }
        return outcome
    }

    private func lacksHolder(_ file: FileID) -> Bool {
        var query = RoutingQuery(file: file, client: nil, family: [.v4, .v6], ownRemaining: .max / 2)
        query.hasWaited = true
        return switch routing.explain(query, at: clock.now).choice {
        case .here, .redirect, .gone, .nobody(.exhausted): false
        case .unknown, .nobody: true
        }
    }

    private func lookUp(_ file: FileID) async -> LookUpOutcome {
        let archived = routing.file(file) == nil ? await archivedWithdrawals(of: file) : []
        let events: [OverlayNode.Event] =
            (archived.isEmpty ? [] : [.file(.archived(archived))]) + [.file(.wanted(file))]
        return await resolutions.value(
            for: file, within: Self.resolutionLimit,
            plus: { routing.file(file) == nil ? .zero : Self.slowHolderPatience },
            start: { inbox.post(events) }) ?? .postponed(Self.resolutionPause)
    }

    private func archivedWithdrawals(of file: FileID) async -> [RememberedWithdrawal] {
        await archiveSearches.value(for: file, within: Self.archivePatience) {
            Task { archiveSearches.fulfil(file, with: (try? await archive.withdrawals(of: [file])) ?? []) }
        } ?? []
    }

    func redirecting(to holders: [NodeID], _ size: ByteCount) {
        inbox.post(.redirecting(to: holders, size))
        supporters.check(holders)
    }

    func readerWaits(at offset: Int64, of file: FileID) { inbox.post(.file(.awaited(file, offset: offset))) }

    func resolved(_ file: FileID, _ outcome: LookUpOutcome) {
        resolutions.fulfil(file, with: outcome)
    }

    func manifest(of file: FileID) async -> Manifest? {
        await fileStore.readingManifests { fileStore.manifest(of: file) }
    }

    func keep(_ report: FileReport, by member: NodeID) async -> Bool {
        guard reports.add(report, by: member, at: SystemClock.wallTime) else { return false }
        // If the reports cannot be saved, the only loss is that they are forgotten at the next start.
        try? await writeQueue.perform { [reports] in try $0.set(reports.text, for: .reports) }
        return true
    }

    func join(
        _ body: [UInt8], signedBy signer: NodeID, from address: IPAddress?
    ) async -> (status: Int, body: [UInt8]) {
        do {
            guard admitsNewcomers || statementVerifier.isAdmitted(signer) || moves.admits(signer) else {
                throw JoinRefusal.notHere
            }
            // Without a charter, `CurrentNetwork.isOpen` decides whether an invite is needed.
            let isOpen = await inbox.ask { $0.membership.rules.isOpen } ?? nil
            let request = try JoinAdmission.check(
                body, signedBy: signer, own: identity.nodeID,
                isOpen: isOpen ?? currentNetwork.isOpen || applications.isAccepted(signer) || moves.admits(signer),
                refusesPrivate: refusesPrivate, seenAs: address)
            guard statementVerifier.mayCertify(signer, by: identity.nodeID) else { throw JoinRefusal.issuerLimit }
            let now = SystemClock.wallTime
            // Newer records may have revoked the invite, or declined the request.
            if !statementVerifier.isAdmitted(signer), !moves.admits(signer) { try await gate.pass() }
            if let proof = request.proof {
                let redemption = try await OwnersChange.perform {
                    try await writeQueue.perform { try $0.redeem(proof.invite, by: request.newcomer, at: now) }
                }
                guard redemption == .redeemed else { throw JoinRefusal.inviteVoid }
            }
            let membership = currentNetwork.membership
            let answer = try JoinAdmission.answer(
                request, by: identity, network: membership.founder, networkKey: membership.networkKey,
                table: await inbox.ask { $0.membership.news } ?? [], certificates: statementVerifier.certificates,
                seenAs: address, at: now)
            await applications.noteJoined(signer)
            return (200, answer.value.wireBytes)
        } catch let refusal as JoinRefusal {
            return (refusal.status, Array("\(refusal)".utf8))
        } catch {
            // The answer does not give the reason, which concerns only this node's operator.
            return (503, Array("This node cannot admit anybody now; try again later.".utf8))
        }
    }
}
