import Allowance
import Catalogue
import Dispatch
import Library
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Synchronization
import Transport
import Workers

/// Runs a link to each supporter of this node. For the publishers that it supports itself, it fetches the offered files.
struct SupportService: Service {
    let desk: SupportDesk
    let offers: SupportOffers
    let context: SupporterLink.Context

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await offers.keepAsking() }
                group.addTask { await keepFetching() }
                for await id in desk.roster.additions {
                    guard desk.isSupporter(id), let worker = desk.roster.beginContact(with: id) else { continue }
                    group.addTask {
                        var link = SupporterLink(to: id, context)
                        await link.run(worker)
                        desk.roster.endContact(with: id)
                    }
                }
            }
        }
    }

    private func keepFetching() async {
        await desk.fetching.run {
            await desk.tidy()
            while let part = desk.copies.nextPart(at: desk.clock.now), !Task.isCancelled {
                var problem: String?
                do {
                    guard try await fetch(part) else { continue }
                } catch {
                    await desk.copies.drop { $0 == part.posting }
                    problem =
                        "The copy of “\(part.posting.name.printable)” has failed, and is tried again later: \(error)"
                }
                desk.publishers.contacts.withLock { $0[part.posting.publisher]?.problem = problem }
            }
            return .seconds(60)
        }
    }

    /// Returns whether the copy has ended.
    private func fetch(_ part: SupportedFills.Part) async throws -> Bool {
        let (posting, copies) = (part.posting, desk.copies)
        guard desk.mayHold(posting), let url = desk.publishers[posting.publisher]?.address.url else {
            await copies.drop { $0 == posting }
            return true
        }
        if !copies.hasBytes(of: posting.file) {
            try await copies.prepare(
                posting, with: SupportedFills.servesEarly(posting) ? manifest(of: posting, at: url) : nil)
        }
        switch await context.client.fetch(
            posting.file, bytes: part.bytes, of: posting.length, from: posting.publisher, at: url)
        {
        case .success(let bytes): guard try await copies.store(bytes, as: part) else { return false }
        case .failure(let failure):
            guard copies.isWanted(posting) else { return true }
            guard let pause = copies.fail(part) else { throw AdminError(.failed, failure.sentence) }
            try await desk.fetching.pause(for: pause)
            return false
        }
        guard let manifest = try await DispatchQueue.global().perform({ try copies.folder.examine(posting) }) else {
            throw AdminError(.failed, "The publisher has sent wrong bytes.")
        }
        try await copies.finish(manifest)
        return true
    }

    /// The hashes that the publisher gives to any reader; nil if it cannot afford that.
    private func manifest(of posting: Posting, at url: String) async -> Manifest? {
        let received = Mutex<[UInt8]>([])
        let limit = 32 * posting.geometry.count + 65_536
        var request = HTTPClientRequest(
            "GET", url + PeerProtocol.path(of: posting.file, name: posting.name + ".manifest"))
        request.timeLimit = .seconds(10)
        _ = try? await context.client.download(
            fromStranger: request, paying: .replication, accepting: { $0.status == 200 }
        ) { bytes in
            received.withLock {
                $0 += bytes
                return $0.count <= limit
            }
        }
        let pieces = (try? Manifest(wireBytes: received.withLock(\.self)))?.pieces ?? []
        let manifest = Manifest(posting: posting, pieces: pieces)
        return manifest.isConsistent ? manifest : nil
    }
}

extension FetchFailure {
    fileprivate var sentence: String {
        switch self {
        case .unavailable(let status): "The publisher cannot send it now (status \(status))."
        case .malformed, .declined: "The publisher has not sent the requested bytes."
        case .unaffordable: "This node has no allowance left for copies."
        case .failed(let error): "The publisher cannot be reached (\(error))."
        }
    }
}

/// Has to be stopped before the public server.
struct SupportFarewell: Service {
    let offers: SupportOffers

    func run() async throws {
        try await gracefulShutdown()
        await offers.sayFarewell()
    }
}
