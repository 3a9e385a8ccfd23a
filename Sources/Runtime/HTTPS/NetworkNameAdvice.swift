import Operations
import Primitives

/// Says what to change so that links with the network's name survive the loss of a node.
struct NetworkNameAdvice {
    private let report: NetworkNameView
    /// Why this node cannot open ports 80 and 443.
    private let obstacle: ExtraPorts.Obstacle?
    private let own: NodeID
    private let listen: Endpoint

    /// If no node answers at an address for this long, the operator is told. A shorter outage may be just a restart of
    /// the node.
    static let patience = Duration.seconds(60)
    /// Like `patience`, for a node that is still waiting for its certificate.
    static let certificatePatience = Duration.seconds(900)

    init(_ report: NetworkNameView, obstacle: ExtraPorts.Obstacle?, own: NodeID, listeningOn listen: Endpoint) {
        self.report = report
        self.obstacle = obstacle
        self.own = own
        self.listen = listen
    }

    private var working: [NetworkNameView.Address] { report.addresses.filter { $0.answer == .secure } }

    /// Whether the name has at least two addresses, and each leads to a node with a certificate.
    var isInOrder: Bool { working.count == report.addresses.count && working.count > 1 && report.isForeign != true }

    /// Tells the operator about a problem with the name; nil if there is none.
    func alert(at now: WallTime) -> String? {
        if let obstacle, !hasWebServer { return sentence(on: obstacle) }
        let (name, added) = (report.name, Self.list(report.candidates))
        guard !report.addresses.isEmpty else {
            let records = added.map { "add a record for \($0)" } ?? "add records for the nodes with this name"
            return "\(name) has no address in the DNS, so links name only this node; \(records)."
        }
        if report.isForeign == true,
            let list = Self.list(report.addresses.filter { $0.isStranger == true || $0.node == nil })
        {
            return
                "The DNS sends readers of \(name) to \(list), where no member of this node's network answers, so new links "
                + "name only this node. If the name belongs to another network, remove “networkName” from node.yaml, and use "
                + "`\(program) restart`; otherwise correct the DNS."
        }
        let addition = added.map { ", and add \($0)" } ?? ""
        let useless = report.addresses.filter { $0.isUseless(at: now) }
        if let list = Self.list(useless) {
            return "No node with a valid certificate answers at \(list), where the DNS sends readers of \(name); if "
                + "that lasts, remove it from the DNS\(addition)."
        }
        guard working.count == 1, report.addresses.count == 1 else { return nil }
        return "Links with \(name) depend on a single node, since the DNS has only one address for it; "
            + (added.map { "add \($0)." } ?? "write “networkName: \(name)” into the node.yaml of other members, too.")
    }

    /// Whether this node answers at one of the addresses. If the node answers although it could not open ports 80 and
    /// 443, a web server must be forwarding the requests.
    private var hasWebServer: Bool {
        (report.addresses + report.candidates).contains { $0.node?.id == own && $0.answer != .none }
    }

    private func sentence(on obstacle: ExtraPorts.Obstacle) -> String {
        switch obstacle {
        case .rights:
            "This program may not open ports 80 and 443, which links with \(report.name) need; allow it with `sudo setcap "
                + "cap_net_bind_service=+ep <program>`, and start the node again."
        case .otherPrograms:
            "Another program uses port 80 or 443, which links with \(report.name) need; let the web server there pass "
                + "requests for \(report.name) on to \(listen.onThisMachine)."
        }
    }

    /// `"192.0.2.1 (anna) and 192.0.2.2 (ben)"`; nil if there are none.
    private static func list(_ addresses: [NetworkNameView.Address]) -> String? {
        let texts = addresses.map { $0.address + ($0.node?.name.map { " (\($0.printable))" } ?? "") }
        guard let last = texts.last else { return nil }
        return texts.count == 1 ? last : texts.dropLast().joined(separator: ", ") + " and " + last
    }
}

extension NetworkNameView.Address {
    fileprivate func isUseless(at now: WallTime) -> Bool {
        switch answer {
        case .secure: false
        case .plain: now - since >= NetworkNameAdvice.certificatePatience
        case .none: now - since >= NetworkNameAdvice.patience
        }
    }
}
