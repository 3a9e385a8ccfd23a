import Operations
import Primitives

/// The strangers that have asked to join through this node. See Sources/Design/Trust.md#joining.
struct ApplicationList: Codable, Equatable, Sendable {
    /// Beyond this many, the oldest one that was declined or is no longer asked is forgotten, or else the new one is refused.
    static let limit = 50
    /// The most from the addresses of one organisation. Further ones are refused.
    static let limitPerSite = 3
    static let lifetime = Duration.seconds(14 * 86_400)
    /// For so long after it has joined, a node may do so again, since the answer may have been lost.
    private static let repetitionTime = Duration.seconds(600)

    /// A node that waits asks four times as often.
    private static let silenceLimit = Duration.seconds(3600)

    private struct Entry: Codable, Equatable {
        var view: ApplicationView
        let site: String?
        var hasJoined = false
        /// Nil if the node has stopped asking.
        var heardAt: WallTime?

        func isAsking(at now: WallTime) -> Bool { heardAt.map { now - $0 < ApplicationList.silenceLimit } ?? false }
    }

    /// The founder. A request does not hold for another network.
    let network: NodeID
    private var entries: [Entry] = []

    init(in network: NodeID) { self.network = network }

    func views(at now: WallTime) -> [ApplicationView] {
        entries.filter { !$0.hasJoined && $0.view.expires > now }.map {
            var view = $0.view
            view.isAsking = $0.isAsking(at: now)
            return view
        }
    }

    func state(of node: NodeID, at now: WallTime) -> ApplicationView.State? {
        self[node, at: now]?.state
    }

    subscript(node: NodeID, at now: WallTime) -> ApplicationView? {
        entries.first { $0.view.id == node && $0.view.expires > now }?.view
    }

    mutating func remove(_ node: NodeID) { entries.removeAll { $0.view.id == node } }

    /// Returns false if there is no room.
    mutating func add(_ view: ApplicationView, from site: String?) -> Bool {
        entries.removeAll { $0.view.expires <= view.askedAt }
        guard site == nil || entries.count(where: { $0.site == site && !$0.hasJoined }) < Self.limitPerSite else {
            return false
        }
        if entries.count >= Self.limit {
            guard
                let ended = entries.firstIndex(where: {
                    $0.view.state == .declined || $0.view.state == .waiting && !$0.isAsking(at: view.askedAt)
                })
            else { return false }
            entries.remove(at: ended)
        }
        entries.append(Entry(view: view, site: site, heardAt: view.askedAt))
        return true
    }

    /// Takes a repeated request. The texts on which the operator has decided stay as they were.
    /// - Parameter time: nil if the node withdraws it.
    mutating func repeated(by node: NodeID, at time: WallTime?, _ change: (inout ApplicationView) -> Void) {
        for index in entries.indices where entries[index].view.id == node {
            entries[index].heardAt = entries[index].view.state == .declined ? nil : time
            if entries[index].view.state == .waiting { change(&entries[index].view) }
        }
    }

    /// Repetitions are not saved, so the time of silence begins anew at each start.
    mutating func noteStart(at now: WallTime) {
        for index in entries.indices where entries[index].heardAt != nil { entries[index].heardAt = now }
    }

    /// - Parameter text: see `ApplicationsChange`.
    mutating func decide(_ state: ApplicationView.State, on text: String, at now: WallTime) throws(AdminError) {
        let (views, isAll) = (views(at: now), state == .declined && text == ApplicationsChange.all)
        // A stranger may call itself by the ID of another, so a whole ID counts first.
        let meant =
            isAll
            ? views.filter { $0.state == .waiting }
            : NodeID(text).map { id in views.filter { $0.id == id } }
                ?? ItemLookup.items(named: text, in: views, name: \.name) { "\($0.id)" }
        guard isAll || !meant.isEmpty else {
            throw AdminError(
                .unknown, "No node called “\(text.excerpt)” asks to join; `\(program) requests` shows those that do.")
        }
        guard isAll || meant.count == 1 else {
            throw AdminError(
                .conflict,
                "Several requests match “\(text.excerpt)”; give the ID: \(ItemLookup.choice(of: meant.map { "\($0.id)" }))."
            )
        }
        for index in entries.indices where meant.contains(where: { $0.id == entries[index].view.id }) {
            entries[index].view.state = state
        }
    }

    mutating func noteJoined(_ node: NodeID, at now: WallTime) {
        for index in entries.indices where entries[index].view.id == node && !entries[index].hasJoined {
            (entries[index].hasJoined, entries[index].view.expires) = (true, now + Self.repetitionTime)
        }
    }
}
