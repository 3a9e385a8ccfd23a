import Certificates
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// The host name that several members share (`Settings.networkName`). Also records which members answer at the name's
/// addresses.
final class NetworkName: Sendable {
    let host: String
    private let isDoubtful: Atomic<Bool>
    private let writeQueue: DurableWriteQueue
    private let certificates: CertificatesInUse
    private let client: PeerClient
    private let inbox: Inbox
    private let last = Mutex<NetworkNameView?>(nil)
    private let led = Mutex(Led())

    private struct Led {
        /// The own host names of the nodes at `addresses`, as far as they have any.
        var hosts: [String] = []
        /// The addresses that this node's name server gives for the name. Readers get them if the name's DNS zone is
        /// delegated to this node.
        var addresses: [IPAddress] = []
        /// The nodes that were alive at the last call of `refresh`.
        var present: Set<NodeID> = []
    }

    init(
        _ host: String, _ certificates: CertificatesInUse, client: PeerClient, inbox: Inbox,
        _ writeQueue: DurableWriteQueue, isDoubtful: Bool
    ) {
        self.host = host
        self.isDoubtful = Atomic(isDoubtful)
        self.writeQueue = writeQueue
        self.certificates = certificates
        self.client = client
        self.inbox = inbox
    }

    func isFor(_ subject: CertificateSubject) -> Bool { subject == .name(host) }

    /// The result of the last check by `NetworkNameService`. Nil if there was no check since the start or the latest
    /// new certificate.
    var report: NetworkNameView? {
        get { last.withLock(\.self) }
        set { last.withLock { $0 = newValue } }
    }

    /// Takes the result of a check, and returns it as it is shown.
    func note(_ check: NetworkNameView) async -> NetworkNameView {
        var check = check
        let before = isDoubtful.load(ordering: .relaxed)
        let after = check.addresses.contains { $0.isStranger == true || before && $0.node == nil }
        isDoubtful.store(after, ordering: .relaxed)
        check.isForeign = after ? true : nil
        report = check
        if after != before {
            try? await writeQueue.perform { try $0.set(after ? "yes" : nil, for: .doubtfulNetworkName) }
        }
        return check
    }

    /// The base URL of new links, with the network's name; nil if no node would answer there over HTTPS, or if readers
    /// might come to another network.
    var url: String? { isDoubtful.load(ordering: .relaxed) ? nil : answeredURL }

    var answeredURL: String? {
        let isAnswered =
            report.map { $0.addresses.contains { $0.answer == .secure } }
            ?? certificates[.networkName].map { SystemClock.wallTime < $0.notAfter } ?? false
        return isAnswered ? "https://\(host)" : nil
    }

    /// The name's addresses in the DNS; nil if no name server answers.
    func addresses() async -> [IPAddress]? {
        await AdvertisedAddresses.onOtherThread(within: 10) { [host] in AdvertisedAddresses.all(of: host) } ?? nil
    }

    // MARK: Answering for the name

    /// The addresses of the nodes that answered at the last check and are still alive.
    var live: [IPAddress] { led.withLock(\.addresses) }
    var liveHosts: [String] { led.withLock(\.hosts) }

    /// Updates `live`, so that it has only the addresses of nodes that are alive. Returns false if the addresses have
    /// to be checked again at once. Such a check is needed after an address was removed. It is also needed if another
    /// node has come online while fewer than `NetworkNameService.wanted` nodes answer over HTTPS.
    func refresh() async -> Bool {
        let present = await inbox.ask { overlay in
            Set(([overlay.membership.own] + overlay.membership.members).filter { $0.condition == .alive }.map(\.id))
        }
        guard let present else { return true }
        // Without a report, the last addresses stay in use until the next check.
        guard let report else { return true }
        let known = report.addresses + report.candidates
        let answering = known.filter { $0.answer != .none && $0.node.map { present.contains($0.id) } ?? false }
        // If no node has a certificate, the addresses of nodes without one are used: a node can obtain a certificate
        // only if the name resolves to that node.
        let secure = answering.filter { $0.answer == .secure }
        let addresses = (secure.isEmpty ? answering : secure).compactMap { IPAddress($0.address) }
        let urls = await inbox.ask { [ids = answering.compactMap(\.node?.id)] overlay in
            ids.compactMap {
                ($0 == overlay.membership.own.id ? overlay.membership.own : overlay.membership[$0])?.card.value.url
            }
        }
        let hosts = Set((urls ?? []).compactMap { NodeURL($0)?.authority }.filter { $0.address == nil }.map(\.host))
        return led.withLock { led in
            defer { led = Led(hosts: hosts.sorted(), addresses: addresses, present: present) }
            let isLacking = secure.count < NetworkNameService.wanted || report.isForeign == true
            return Set(led.addresses).isSubset(of: addresses) && !(isLacking && !present.isSubset(of: led.present))
        }
    }

    // MARK: Checks by a certificate authority

    /// Sends this node's challenge answer to the members at the name's addresses, since the authority may contact any
    /// of them. Returns when all members that can be reached have the answer.
    func share(_ text: String, to token: String) async {
        guard let answer = ACMEChallengeResponse(host: host, token: token, text: text) else { return }
        let addresses = (await addresses() ?? []) + live
        let members = await inbox.ask { overlay in
            overlay.membership.members.filter { $0.isPresent && $0.isAt(any: addresses) }.map(\.card.value)
        }
        _ = await members?.mapConcurrently { [client] in await client.ask(answer, of: $0) }
    }
}

extension Member {
    func isAt(any addresses: [IPAddress]) -> Bool { card.value.addresses.contains(where: addresses.contains) }
}

extension ContactCard {
    /// The IP addresses on the card.
    var addresses: [IPAddress] {
        endpoints.map(\.address) + (NodeURL(url)?.authority.address.map { [$0] } ?? [])
    }
}
