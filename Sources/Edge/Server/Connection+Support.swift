import Allowance
import Catalogue
import NIOCore
public import Primitives
public import Routing
import Transport

/// Whether a file can get its first useful copy at a supporter.
public enum CopyProspect: Sendable { case none, possible, coming }

/// This node's supporters, and the publishers that it supports. All but `answer` is called on the event loop.
public protocol SupportBackend: Sendable {
    func isSupporter(_ node: NodeID) -> Bool
    /// Whether this node has offered the file to this supporter.
    func mayCopy(_ file: FileID, to supporter: NodeID) -> Bool
    func prospect(ofCopying file: RoutingFile) -> CopyProspect
    /// Nil unless this node holds the file as a supporter, or did so lately.
    func supported(_ file: FileID, isSecure: Bool) -> SupportedFile?
    /// Carries out a `SupportOrder`.
    func answer(_ order: [UInt8], from publisher: NodeID) async throws(HTTPError) -> [UInt8]
}

public struct SupportedFile: Sendable {
    /// Nil if this node must not send it now.
    let file: RoutingFile?
    /// The publisher's URL.
    let home: String

    public init(_ file: RoutingFile?, home: String) { (self.file, self.home) = (file, home) }
}

extension Connection {
    /// A supporter sends only a file's bytes. For all else, the reader goes back to the publisher.
    func answer(_ supported: SupportedFile, at link: RequestedLink) {
        var link = link
        link.origin = .supported(home: supported.home)
        guard let file = supported.file, !link.name.isEmpty,
            case let resource = Resource(file, at: link, head, shared),
            resource.kind == .bytes, resource.refusal == nil, !link.namesCompanion(ofFileCalled: [file.name]),
            neighbour(of: link) == nil
        else { return sendBack(to: supported.home) }
        noteProxy()
        guard !refuseIfBlocked(by: file.publisher) else { return }
        guard !currentReader.isCrawler else { return sendBack(to: supported.home) }
        answerBytes(of: resource)
    }

    /// The query stays as it is. So the publisher finds its own token in `via`, and does not choose this node again.
    func sendBack(to home: String) {
        guard !tryRedirectOnWget() else { return }
        let target = home + head.pathText + (head.queryText.map { "?" + $0 } ?? "")
        respond(bare: .found, contentLength: 0) {
            $0.writeStaticString("Location: ")
            $0.write(url: target.utf8)
            $0.writeStaticString("\r\nCache-Control: no-store\r\nAccess-Control-Allow-Origin: *\r\n")
        }
    }

    /// Members have their copies before a crowd comes, but a supporter may get its own only then. Few programs ask again, so the
    /// first readers who would be refused wait here instead. Returns whether this one does.
    func waitForSupporter(_ request: FileRequest, for pause: Duration) -> Bool {
        guard pause <= .seconds(3), current.heldTimes == 0, head.method == .get, request.file.publisher == services.own,
            !request.file.id.isPrivate,
            services.routing.holdersOfOwnFiles.contains(where: { $1 && services.support?.isSupporter($0) == true })
        else { return false }
        current.heldTimes += 1
        ask {
            _ = try? await Task.sleep(for: pause)
        } then: { connection, _ in
            connection.answer()
        }
        return true
    }

    /// A few readers of a large file can take all that its first copy needs, and then nobody else is served. This is what the reader has
    /// to leave for that copy; nil if none is to be expected, or if there is plenty.
    func firstCopy(for request: FileRequest) -> (kept: ByteCount, prospect: CopyProspect)? {
        let file = request.file
        guard file.holders.isEmpty, file.length > .mebibytes(4), file.publisher == services.own, head.method == .get,
            request.signer == nil, ByteCount(request.bytes.count) > file.length / 2, !file.id.isPrivate,
            file.permittedServers == .network, !file.vouchesForOthers, current.mirrors?.links.isEmpty != false,
            !currentReader.isCrawler
        else { return nil }
        let (usage, cost) = (services.allowance.usage, file.length.percent(112))
        guard file.length > usage.limits.most / 50, let prospect = services.support?.prospect(ofCopying: file),
            prospect != .none,
            prospect == .coming
                || current.waitsForCopy < Self.copyWaits && (current.waitsForCopy > 0 || usage.remaining >= cost)
        else { return nil }
        // Up to a twentieth is kept for checksums.
        return (cost + usage.limits.most / 20, prospect)
    }

    /// Each takes half a second.
    private static let copyWaits: UInt8 = 20

    /// A reader who would take of that waits some seconds, and is asked to come back if the copy is still under way. Returns false
    /// if the reader may go on.
    func yieldToFirstCopy(_ request: FileRequest) -> Bool {
        let file = request.file
        guard let (kept, prospect) = firstCopy(for: request),
            services.allowance.remaining < kept + file.length.percent(112)
        else { return false }
        guard current.waitsForCopy < Self.copyWaits else {
            askToRetry(after: .unreachablePause, "This file is being copied to another node; try again in a moment.")
            return true
        }
        current.waitsForCopy += 1
        if prospect == .possible {
            services.routing.traffic.turnedAway(from: file.id)
            request.resource.path?.note(.refused)
        }
        ask {
            _ = try? await Task.sleep(for: .milliseconds(500))
        } then: { connection, _ in
            connection.answer()
        }
        return true
    }

    /// A supporter may copy what it was offered, and a publisher may measure its supporter's line.
    func answer(partner: NodeID, at link: RequestedLink) {
        let (support, isSample) = (services.support, head.queryValue("sample") != nil)
        let file =
            isSample
            ? support?.supported(link.id, isSecure: false)?.file.flatMap { $0.publisher == partner ? $0 : nil }
            : services.routing.file(link.id).flatMap { support?.mayCopy($0.id, to: partner) == true ? $0 : nil }
        guard let file, !file.id.isPrivate, file.permittedServers == .network else {
            return refuse(HTTPError(.forbidden, "This node has not offered this file to your node."), isStranger: true)
        }
        answerBytes(of: Resource(file, at: link, for: partner, head, shared))
    }
}
