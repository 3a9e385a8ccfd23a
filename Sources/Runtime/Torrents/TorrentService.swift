import Allowance
import Catalogue
import Edge
import Membership
import Overlay
import Primitives
import Routing
import Synchronization
import Torrent
import Transport
import Workers

/// Knows this node's torrents, and asks other holders what they do for one.
final class TorrentService: TorrentSource {
    /// How long a holder's answer is used, and how long the lack of a final one.
    private static let memory = Duration.seconds(600)
    private static let shortMemory = Duration.seconds(5)
    /// While so many answers are in use, no further questions are asked.
    private static let answerLimit = 4096
    private static let costOfQuestion = ByteCount(1500)
    /// Anybody can invent names for a file, and each causes questions.
    private static let rateForOtherNames = TokenRate(burst: 256, every: .seconds(60))

    private struct Question: Hashable {
        let torrent: TorrentName
        let node: NodeID
    }

    let isOn: Bool
    private let library: TorrentLibrary
    private let routing: Edge.RoutingTable
    private let inbox: Inbox
    private let client: PeerClient
    private let allowance: LockedAllowance
    private let card: OwnContactCard
    private let port: @Sendable () -> UInt16?
    private let clock = SystemClock()
    private let answers = Mutex<[Question: (holder: Task<TorrentHolder?, Never>, until: Instant)]>([:])
    private let otherNames = Mutex(TokenBucket())

    /// - Parameter port: this node's port, if readers reach it directly.
    init(
        isOn: Bool, library: TorrentLibrary, routing: Edge.RoutingTable, inbox: Inbox, client: PeerClient,
        allowance: LockedAllowance, card: OwnContactCard,
        port: @escaping @Sendable () -> UInt16?
    ) {
        self.isOn = isOn
        self.library = library
        self.routing = routing
        self.inbox = inbox
        self.client = client
        self.allowance = allowance
        self.card = card
        self.port = port
    }

    func info(withHash hash: [UInt8]) -> TorrentInfo? { library.info(withHash: hash) }

    func info(of torrent: TorrentName) async -> TorrentInfo? { await info(of: torrent, within: .seconds(20)) }

    func status(of torrent: TorrentName) async -> SeedingStatus {
        let info = isOn && !torrent.file.isPrivate ? await info(of: torrent, within: .seconds(3)) : nil
        return SeedingStatus(isOn: isOn, port: port(), hashes: info?.hashes)
    }

    func digest(of file: FileID) async -> Bytes32? {
        if let verified = routing.file(file)?.sha256 { return verified }
        return await inbox.ask { $0.catalogue.route(of: file)?.posting.sha256 } ?? nil
    }

    func holders(of torrent: TorrentName, among nodes: [NodeID]) async -> [TorrentHolder] {
        var holders: [TorrentHolder?] = []
        for answer in nodes.compactMap({ answer(to: Question(torrent: torrent, node: $0)) }) {
            holders.append(await answer.value)
        }
        return holders.compactMap(\.self)
    }

    private func info(of torrent: TorrentName, within patience: Duration) async -> TorrentInfo? {
        routing.file(torrent.file)?.own == .complete ? await library.info(of: torrent, within: patience) : nil
    }

    /// Readers that ask at the same time share one question.
    private func answer(to question: Question) -> Task<TorrentHolder?, Never>? {
        guard question.node != card.identity.nodeID else {
            return Task {
                await TorrentHolder(
                    node: question.node, url: card.url, addresses: card.endpoints.map(\.address),
                    status: status(of: question.torrent))
            }
        }
        let (now, isPostedName) = (clock.now, routing.file(question.torrent.file)?.name == question.torrent.name)
        return answers.withLock { answers in
            if let known = answers[question], now < known.until { return known.holder }
            if answers.count >= Self.answerLimit { answers = answers.filter { now < $0.value.until } }
            guard answers.count < Self.answerLimit,
                isPostedName || otherNames.withLock({ $0.spend(Self.rateForOtherNames, at: now) }),
                allowance.admits(Self.costOfQuestion, for: .torrentQuestions, at: now)
            else { return answers[question]?.holder }
            let task = Task {
                let holder = await ask(question)
                let isFinal =
                    holder.map { !$0.status.isOn || $0.status.hashes != nil || question.torrent.file.isPrivate }
                    ?? false
                if !isFinal { self.answers.withLock { $0[question]?.until = clock.now + Self.shortMemory } }
                return holder
            }
            answers[question] = (task, now + Self.memory)
            return task
        }
    }

    private func ask(_ question: Question) async -> TorrentHolder? {
        let proven = await inbox.ask {
            $0.routingNode(question.node)?.isProven == true ? $0.membership[question.node]?.card.value : nil
        }
        guard let card = proven ?? nil, let status = try? await client.ask(question.torrent, of: card).get() else {
            return nil
        }
        return TorrentHolder(
            node: question.node, url: card.url, addresses: card.endpoints.map(\.address), status: status)
    }
}
