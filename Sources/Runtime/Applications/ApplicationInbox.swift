import Edge
import Foundation
import Geography
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// Keeps the requests of strangers to join, and tells them what the operator has decided.
final class ApplicationInbox: ApplicationBackend {

    private let inbox: Inbox
    private let card: OwnContactCard
    private let currentNetwork: CurrentNetwork
    private let writeQueue: DurableWriteQueue
    private let locator: AddressLocator
    private let settings: Settings
    private let supporters: SupporterAdmission
    private let state: Mutex<(isOn: Bool, list: ApplicationList)>

    init(
        _ node: NodeContext, _ database: Database, _ settings: Settings, card: OwnContactCard,
        currentNetwork: CurrentNetwork, locator: AddressLocator, supporters: SupporterAdmission
    ) throws {
        (inbox, writeQueue, self.settings, self.card) = (node.inbox, node.writeQueue, settings, card)
        (self.currentNetwork, self.locator, self.supporters) = (currentNetwork, locator, supporters)
        var saved: ApplicationList? = try database.setting(decoding: .requests)
        saved?.noteStart(at: SystemClock.wallTime)
        let isOn = try database.setting(.takesRequests) != nil && settings.admitsNewcomers
        state = Mutex((isOn, saved ?? ApplicationList(in: currentNetwork.membership.founder)))
    }

    // MARK: For the operator

    var view: ApplicationsView {
        ApplicationsView(isOn: state.withLock(\.isOn), requests: withList { $0.views(at: SystemClock.wallTime) })
    }

    func change(_ change: ApplicationsChange) async throws -> ApplicationsView {
        let takesMembers = change.isOn == true || change.accept != nil && view.requests.allSatisfy { $0.support == nil }
        guard settings.admitsNewcomers || !takesMembers else {
            throw AdminError(
                .conflict,
                "This node admits no newcomers; remove “admitNewcomers” from its settings, and use `\(program) restart`."
            )
        }
        try withList { list in
            if let text = change.accept { try list.decide(.accepted, on: text, at: SystemClock.wallTime) }
            if let text = change.decline { try list.decide(.declined, on: text, at: SystemClock.wallTime) }
        }
        for request in view.requests where request.state == .accepted {
            guard let terms = request.support else { continue }
            withList { $0.remove(request.id) }
            try await supporters.roster.add(
                Supporter(NodeReference(id: request.id, name: request.name), at: request.url, terms))
        }
        do {
            if let isOn = change.isOn {
                try await writeQueue.perform { try $0.set(isOn ? "yes" : nil, for: .takesRequests) }
                state.withLock { $0.isOn = isOn }
            }
            try await save()
        } catch {
            throw AdminError(.failed, "The change could not be saved: \(error)")
        }
        return view
    }

    // MARK: For strangers

    /// Whether the node may become a member.
    func isAccepted(_ node: NodeID) -> Bool {
        withList { $0[node, at: SystemClock.wallTime] }.map { $0.state == .accepted && $0.support == nil } ?? false
    }

    func noteJoined(_ node: NodeID) async {
        guard withList({ $0.state(of: node, at: SystemClock.wallTime) }) != nil else { return }
        withList { $0.noteJoined(node, at: SystemClock.wallTime) }
        try? await save()
    }

    func answer(_ body: [UInt8], signedBy signer: NodeID, from origin: (address: IPAddress, site: AddressRange)?)
        async throws(HTTPError) -> (answer: ApplicationAnswer, isAccepted: Bool)
    {
        let application = try checked(body, signedBy: signer, from: origin?.address)
        // A supporter learns from its first order that it is accepted.
        let isSupporter = supporters.roster[signer] != nil
        var (decided, terms): (ApplicationView.State?, SupportTerms?)
        if let support = application.support {
            (decided, terms) = try await supporters.decide(on: application, support)
            if decided == nil { decided = try await keep(application, as: terms, from: origin) }
        } else {
            let isOpen = await inbox.ask { $0.membership.rules.isOpen } ?? nil
            decided = (isOpen ?? currentNetwork.isOpen) ? nil : try await keep(application, as: nil, from: origin)
        }
        let decision: ApplicationAnswer.Decision =
            switch decided {
            case .waiting: .waiting
            case .accepted, nil: .accepted
            case .declined: .declined
            }
        var answer = ApplicationAnswer(decision, by: card.identity.nodeID, name: settings.name, url: card.url)
        answer.account = terms?.account ?? ""
        return (answer, decided == .accepted && !isSupporter)
    }

    /// Refuses at once what would be refused after the operator has accepted it.
    private func checked(_ body: [UInt8], signedBy signer: NodeID, from address: IPAddress?) throws(HTTPError)
        -> Application
    {
        do {
            let application: Application
            do throws(WireError) { application = try Application(wireBytes: body) } catch {
                throw JoinRefusal.malformed(error)
            }
            guard settings.admitsNewcomers || application.support != nil else { throw JoinRefusal.notHere }
            _ = try JoinAdmission.check(
                application.request.wireBytes, signedBy: signer, own: card.identity.nodeID, isOpen: true,
                refusesPrivate: !settings.isPrivate, seenAs: address)
            return application
        } catch {
            throw HTTPError(.forbidden, "\(error)")
        }
    }

    /// - Parameter terms: nil for a node that wants to become a member.
    private func keep(
        _ application: Application, as terms: SupportTerms?, from origin: (address: IPAddress, site: AddressRange)?
    )
        async throws(HTTPError) -> ApplicationView.State
    {
        let (node, now) = (application.request.newcomer, SystemClock.wallTime)
        func describe(_ view: inout ApplicationView) {
            (view.name, view.url, view.message) = (application.name, application.url, application.message)
            (view.monthlyShare, view.place) = (application.monthlyShare, application.place)
        }
        var new = ApplicationView(of: node, askedAt: now, expires: now + ApplicationList.lifetime)
        describe(&new)
        (new.address, new.country) = (origin?.address.description, origin.flatMap { locator.country(of: $0.address) })
        new.support = terms
        // An operator who is about to accept a supporter must not admit a member by that.
        let earlier = withList { $0[node, at: now] }
        guard earlier?.support == nil || terms != nil else {
            throw HTTPError(
                .conflict, "Your node has offered to be a supporter; to become a member, ask for an invite.")
        }
        let isOn = (terms == nil ? state.withLock(\.isOn) : supporters.roster.wantsHelp) && !application.isWithdrawn
        if let earlier, earlier.support == nil, terms != nil { withList { $0.remove(node) } }
        let (known, isAdded) = withList { list -> (ApplicationView.State?, Bool) in
            guard let known = list.state(of: node, at: now) else {
                return (nil, isOn && list.add(new, from: origin.map { "\($0.site)" }))
            }
            // It is saved with the next change, so that a stranger cannot keep the disk busy.
            list.repeated(by: node, at: application.isWithdrawn ? nil : now, describe)
            return (known, false)
        }
        if let known { return known }
        guard isOn else {
            let what = terms == nil ? "requests to join" : "offers of help"
            throw HTTPError(.forbidden, "This node takes no \(what); ask its operator for an invite.")
        }
        guard isAdded else {
            throw HTTPError(.tooManyRequests, "This node has too many requests to join; ask again in a few days.")
        }
        // The stranger repeats its request, so nothing is lost if this fails.
        try? await save()
        return .waiting
    }

    // MARK: -

    private func withList<Value>(_ body: (inout ApplicationList) throws -> Value) rethrows -> Value {
        let network = currentNetwork.membership.founder
        return try state.withLock { state in
            if state.list.network != network { state.list = ApplicationList(in: network) }
            return try body(&state.list)
        }
    }

    private func save() async throws {
        try await writeQueue.perform { [self] in
            try $0.set(String(decoding: JSONEncoder().encode(withList { $0 }), as: UTF8.self), for: .requests)
        }
    }
}
