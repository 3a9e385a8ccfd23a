import Catalogue
import Library
import Operations
import Primitives
import Synchronization
import Transport
import Workers

/// Offers this node's help to publishers, and asks again until their orders arrive. It also carries out what the operator
/// changes about support.
struct SupportOffers: SupportOperations {
    let desk: SupportDesk
    let sender: ApplicationSender

    /// After so long without a word from a publisher, its files are deleted.
    private static let silenceLimit = Duration.seconds(30 * 86_400)

    private static let farewellLimit = Duration.seconds(2)

    private var publishers: SupportedPublishers { desk.publishers }

    /// With the files, which would be too many for `status`.
    func view() -> SupportView {
        var view = desk.view
        let postings = desk.copies.postings.sorted { ($0.name, $0.file) < ($1.name, $1.file) }
        for (index, publisher) in view.supported.enumerated() {
            view.supported[index].links = postings.filter { $0.publisher == publisher.node.id }.map {
                publisher.url + PeerProtocol.path(of: $0.file, name: $0.name)
            }
        }
        return view
    }

    func copies(of file: FileID) -> [OutsideCopyView] { desk.roster.copies(of: file) }

    func hasMade(_ offer: SupportOffer) -> Bool {
        let inviter = (try? Invite(offer.link))?.inviter
        return publishers.all.contains { $0.node.id == inviter || (offer.link + "/").hasPrefix($0.address.url + "/") }
    }

    func offer(_ offer: SupportOffer) async throws -> SupportedView {
        let (message, invite) = try (ApplicationSender.checked(offer.message), Self.invite(in: offer.link))
        guard publishers.all.count(where: \.isPartner) < SupportedPublishers.limit else {
            throw AdminError(
                .conflict, "A node supports at most \(SupportedPublishers.limit) publishers; stop supporting one first."
            )
        }
        let support = Application.Support(
            of: invite?.account ?? ApplicationSender.scope(of: offer.link), isNamed: offer.isNamed == true)
        var application = sender.application(message, invite: invite)
        application.support = support
        let link = invite?.url ?? offer.link
        let answer = try await sender.firstAnswer(to: application, at: link)
        guard answer.decision != .declined else {
            throw AdminError(.conflict, "The operator of “\(answer.name)” has declined this node's help.")
        }
        let publisher = SupportedPublisher(
            node: NodeReference(id: answer.member, name: answer.name), address: NodeAddress(answer.url),
            account: answer.account.isEmpty ? nil : answer.account, support: support, message: message,
            state: answer.decision == .accepted ? .serving : .waiting, since: SystemClock.wallTime)
        try await keep(publisher, reachedAt: link)
        return desk.view(of: publisher)
    }

    /// Another node at the same address is the publisher's earlier identity, whose postings have ended.
    /// - Parameter link: where it has answered. The address that it names itself could be that of another publisher.
    private func keep(_ publisher: SupportedPublisher, reachedAt link: String) async throws {
        for earlier in publishers.all
        where (link + "/").hasPrefix(earlier.address.url + "/") && earlier.node.id != publisher.node.id {
            try await forget(earlier.node.id)
        }
        try await publishers.change(publisher.node.id) { $0 = publisher }
        publishers.contacts.withLock { $0[publisher.node.id]?.askedAt = .now }
    }

    private func forget(_ id: NodeID) async throws {
        try await publishers.change(id) { $0 = nil }
        await desk.copies.drop { $0.publisher == id }
    }

    func change(_ change: SupportChange) async throws -> SupportView {
        if let wantsHelp = change.wantsHelp { try await desk.roster.set(wantsHelp: wantsHelp) }
        if let text = change.remove {
            try await desk.roster.remove(
                Self.node(named: text, among: desk.roster.all.map(\.node), "is a supporter of this node"))
        }
        if let text = change.stop {
            let id = try Self.node(named: text, among: publishers.all.map(\.node), "is supported by this node")
            // If this fails, the publisher finds that its orders are refused.
            if let publisher = publishers[id], publisher.isPartner {
                _ = try? await submit(to: publisher, isWithdrawn: true)
            }
            try await forget(id)
        }
        return desk.view
    }

    // MARK: Asking again

    func keepAsking() async {
        await desk.asking.run(
            "record whom it supports", in: desk.library.background, after: .seconds(1), retryingWithin: .seconds(5)
        ) {
            for publisher in publishers.all where publisher.isPartner && !desk.card.isProvisional {
                let contact = publishers.contact(with: publisher.node.id)
                let pause = Applicant.pause(afterWaiting: .now - contact.waitsSince)
                // An order that is overdue may have gone to an address that this node no longer has.
                let isOverdue = contact.orderedAt.map { .now - $0 > SupportedPublishers.lease / 2 } ?? true
                if await desk.hasNews(for: contact) {
                    publishers.contacts.withLock { $0[publisher.node.id]?.reported = nil }
                } else if !isOverdue || contact.askedAt.map({ .now - $0 < pause }) == true {
                    continue
                }
                publishers.contacts.withLock { $0[publisher.node.id]?.askedAt = .now }
                try await ask(publisher)
            }
            return .seconds(publishers.all.isEmpty ? 5 : 1)
        }
    }

    /// Makes the publishers ask for a report, which says that this node lends nothing. They then send it no more readers.
    func sayFarewell() async {
        publishers.isStopping.store(true, ordering: .relaxed)
        let served = publishers.all.filter { $0.state == .serving }
        let tasks = served.map { publisher in Task { _ = try? await submit(to: publisher, isWithdrawn: false) } }
        defer { for task in tasks { task.cancel() } }
        await publishers.contacts.wait(atMost: Self.farewellLimit) { contacts in
            served.allSatisfy { contacts[$0.node.id]?.reported?.lendable ?? .zero == .zero }
        }
        // Readers may be on their way.
        if !served.isEmpty { try? await desk.asking.pause(for: .milliseconds(300)) }
    }

    private func ask(_ publisher: SupportedPublisher) async throws {
        let (id, now) = (publisher.node.id, desk.library.checkedTimes().known)
        var problem: String?
        defer { publishers.contacts.withLock { $0[id]?.problem = problem } }
        do throws(JoinFailure) {
            let decision = try await submit(to: publisher, isWithdrawn: false).decision
            if decision == .declined { try? await desk.end(id, as: .declined) }
            if decision == .accepted {
                try? await publishers.change(id) { if $0?.state == .waiting { $0?.state = .serving } }
            }
            guard decision == .waiting else { return }
        } catch .refused(status: 421, _) where publisher.state == .serving {
            // The publisher may have a new identity. Then it still knows this node, and this node knows it by its address, as at first.
            if let answer = try? await submit(to: publisher, isWithdrawn: false, isKnown: false),
                answer.decision == .accepted
            {
                var successor = publisher
                successor.node = NodeReference(id: answer.member, name: answer.name)
                return try await keep(successor, reachedAt: publisher.address.url)
            }
            problem = "Another node answers at its address."
        } catch {
            problem = "At the last attempt, \(error)."
        }
        let patience = publisher.state == .waiting ? ApplicationList.lifetime : Self.silenceLimit
        if now - publisher.since > patience, !Task.isCancelled { try await desk.end(id, as: .expired) }
    }

    private func submit(to publisher: SupportedPublisher, isWithdrawn: Bool, isKnown: Bool = true)
        async throws(JoinFailure)
        -> ApplicationAnswer
    {
        var application = sender.application(publisher.message)
        (application.support, application.isWithdrawn) = (publisher.support, isWithdrawn)
        application.support?.isReturning = publisher.state == .serving
        application.pass = publisher.pass.flatMap(Base32.decode).flatMap { try? SupportPass(wireBytes: $0) }
        return try await sender.joiner.client.submit(
            application, to: isKnown ? publisher.node.id : nil, at: publisher.address.url)
    }

    // MARK: -

    /// Nil for a link.
    private static func invite(in text: String) throws(AdminError) -> Invite? {
        guard text.lowercased().hasPrefix("potluck1"), !text.contains(".") else { return nil }
        let invite: Invite
        do { invite = try Invite(text) } catch {
            throw AdminError(.unusable, "This node could not offer its help: \(error).")
        }
        guard invite.purpose == .supporter else {
            throw AdminError(
                .unusable,
                "This invite makes a node a member; leave out --support, or ask for an invite for supporters.")
        }
        return invite
    }

    private static func node(named text: String, among nodes: [NodeReference], _ role: String) throws(AdminError)
        -> NodeID
    {
        // A stranger may call itself by the ID of another, so a whole ID counts first.
        let meant =
            NodeID(text).map { id in nodes.filter { $0.id == id } }
            ?? ItemLookup.items(named: text, in: nodes, name: \.name) { "\($0.id)" }
        guard let node = meant.first else {
            throw AdminError(.unknown, "No node called “\(text.excerpt)” \(role); `\(program) supporters` lists all.")
        }
        guard meant.count == 1 else {
            throw AdminError(
                .conflict,
                "Several nodes match “\(text.excerpt)”; give the ID: \(ItemLookup.choice(of: meant.map { "\($0.id)" }))."
            )
        }
        return node.id
    }
}
