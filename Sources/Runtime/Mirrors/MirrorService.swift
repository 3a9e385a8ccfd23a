import Allowance
import Catalogue
import Dispatch
import Geography
import Library
import Operations
import Overlay
import Primitives
import Routing
import ServiceLifecycle
import Storage
import Transport
import Workers

/// Carries out the requests of the mirrors' state machines.
struct MirrorService: Service {
    let desk: MirrorDesk
    let client: PeerClient
    let card: OwnContactCard
    let allowance: LockedAllowance
    let auditor: Auditor
    let locator: AddressLocator

    /// If receiving is billed, a check takes so many blocks besides the first and the last.
    private static let sampledBlocks = 6
    private static let savePause = Duration.seconds(300)

    private var roster: MirrorRoster { desk.roster }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await keepSaving() }
                var pause = Duration.zero
                while await roster.worker.rest(for: pause) != nil {
                    for id in roster.state.withLock({ exchange(&$0.unplaced, with: []) }) {
                        group.addTask { await place(id) }
                    }
                    for (id, mirror, request) in nextRequests() {
                        group.addTask {
                            let answer =
                                await roster.secureAmount(of: id) ? perform(request, at: mirror, id) : .inconclusive
                            var isCurrent = true
                            if case .fault = answer { isCurrent = await desk.isCurrent(request.copy, at: mirror) }
                            roster.change(id) { [isCurrent] in
                                $0.note(request.copy, isCurrent: isCurrent)
                                $0.handle(.answered(request, answer), at: roster.now)
                            }
                        }
                    }
                    pause = .seconds(roster.hasOwn ? 1 : 60)
                }
            }
        }
        await save(isFinal: true)
    }

    /// Waits for the name server.
    func addresses(of mirror: MirrorSettings) async -> [IPAddress] {
        await DispatchQueue.global().perform { AdvertisedAddresses.all(of: mirror.host) ?? [] }
    }

    func place(of mirror: MirrorSettings, among addresses: [IPAddress]) -> Place? {
        mirror.place ?? addresses.lazy.compactMap { locator.place(of: $0) }.first
    }

    /// - Parameter isProbe: these are a part of redirects, and so go on when nothing is left for copies.
    func client(of mirror: MirrorSettings, isProbe: Bool, fields: [HeaderField]? = nil) -> MirrorClient {
        let client = mirror.isFromWebsite == true ? client.confined(at: card) : client
        return MirrorClient(of: mirror, fields: fields, now: { SystemClock.wallTime }) {
            request, accepting, sink throws(HTTPClientError) in
            let isSpent = isProbe && allowance.usage.remaining(for: .serving) < .mebibytes(2)
            return try await client.download(
                fromStranger: request, paying: isSpent ? .answers : isProbe ? .serving : .replication,
                accepting: accepting, into: sink)
        }
    }

    private func nextRequests() -> [(NodeID, MirrorSettings, MirrorRequest)] {
        roster.state.withLock { state in
            var requests: [(NodeID, MirrorSettings, MirrorRequest)] = []
            for index in state.machines.all.indices {
                let id = state.machines.all[index].holder.id
                while !state.machines.all[index].isPaused, let mirror = state.settings[id],
                    case .request(let request) = state.machines.all[index].holder.next(at: roster.now)
                {
                    requests.append((id, mirror, request))
                }
            }
            return requests
        }
    }

    private func perform(_ request: MirrorRequest, at mirror: MirrorSettings, _ id: NodeID) async -> MirrorAnswer {
        let (copy, cost) = (request.copy, ByteCount(allowance.cost(ofFetching: request.size.bytes) + 1000))
        guard
            ![.sample, .blockAudit].contains(request.kind)
                || allowance.admits(cost, for: .mirrorSamples, at: roster.now)
        else { return .inconclusive }
        let web = client(
            of: mirror, isProbe: request.kind == .probe,
            fields: request.kind == .blockAudit ? PeerClient.browserFields : nil)
        guard let seen = request.seen else { return request.kind == .probe ? await web.probe(copy) : .inconclusive }
        let blocks = 0..<PieceGeometry(length: copy.length).blockCount
        switch request.kind {
        case .probe: return await web.probe(copy, after: seen)
        case .sample: return await web.sample(copy).map { .found(seen, speed: $0) } ?? .inconclusive
        case .blockAudit:
            return await web.check(auditor.proofs(of: [.random(in: blocks)], in: copy.file), of: copy, as: seen)
        case .wholeAudit:
            var audit = WholeAudit(of: copy.file, copy.length, at: mirror.url(of: copy.path), followsRedirects: true)
            audit.isOpenRange = seen.hasRanges && .random()
            let outcome = await auditor.whole.perform(audit, isFromWebsite: mirror.isFromWebsite == true) {
                guard roster.change(id, { $0.mirror?.amount.take(copy.length) == true }) == true else { return false }
                return await roster.secureAmount(of: id)
            }
            return outcome == .wrongBytes ? .fault(.different(mark: seen.mark)) : .inconclusive
        case .check, .wholeCheck:
            if request.kind == .check, allowance.paysForReceiving, seen.hasRanges, blocks.count > 2 * Self.sampledBlocks
            {
                let chosen = [0, blocks.count - 1] + (0..<Self.sampledBlocks).map { _ in Int.random(in: blocks) }
                let proofs = await auditor.proofs(of: chosen, in: copy.file)
                if !proofs.isEmpty {
                    return canAfford(.kibibytes(160))
                        ? await web.check(proofs, of: copy, as: seen) : .fault(.unaffordable)
                }
            }
            return canAfford(copy.length) ? await web.check(copy, hasRanges: seen.hasRanges) : .fault(.unaffordable)
        }
    }

    /// Anybody can cause checks, so they and the copies for others take at most half of the share.
    private func canAfford(_ size: ByteCount) -> Bool {
        let usage = allowance.usage
        return ByteCount(allowance.cost(ofFetching: size.bytes))
            <= min(usage.remaining(for: .replication), usage.limits.share / 2 - usage.spent[.replication])
    }

    private func place(_ id: NodeID) async {
        guard let mirror = roster.state.withLock({ $0.settings[id] }), case let addresses = await addresses(of: mirror),
            !addresses.isEmpty
        else { return }
        let place = place(of: mirror, among: addresses)
        roster.state.withLock { $0.addresses[id] = addresses }
        roster.change(id) { holder in
            holder.mirror?.place = place
            holder.mirror?.families = addresses.reduce(into: []) { $0.formUnion(AddressFamilies($1)) }
        }
    }

    private func keepSaving() async {
        await Worker().run(after: Self.savePause) {
            roster.forgetUnusedOfMembers()
            await save()
            // The name server may have been away, or the location data new.
            roster.state.withLock {
                $0.unplaced = $0.machines.all.filter { $0.holder.mirror?.place == nil }.map(\.holder.id)
            }
            return Self.savePause
        }
    }

    /// A failure loses nothing that matters: limits are stored ahead, and files can be checked again.
    private func save(isFinal: Bool = false) async {
        await roster.followPeriod()
        guard roster.hasOwn else { return }
        try? await roster.saveAmounts(isFinal: isFinal)
        try? await roster.saveChecks()
    }
}
