import Edge
import Geography
public import Library
import Membership
import NodeSettings
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Transport
import Website
import Workers

/// Runs the periodic work of the website and the library.
struct WebsiteService: Service {
    /// How often download counts are saved, and the shortest pause between two reports to a publisher.
    static let usualInterval = Duration.seconds(10)

    let website: Website
    let folder: PieceFolder
    let inbox: Inbox
    var client: PeerClient
    let card: OwnContactCard
    let supported: SupportedPublishers
    let interval: Duration

    func run() async throws {
        await website.start(importingThrough: self)
        await cancelWhenGracefulShutdown {
            await website.maintain(every: interval) { report, publisher in
                let memberURL = await inbox.ask { $0.membership[publisher]?.card.value.url } ?? nil
                guard let url = memberURL ?? supported[publisher].flatMap({ $0.isPartner ? $0.address.url : nil })
                else { return false }
                return (try? await client.ask(report, of: publisher, at: url).get()) != nil
            }
        }
        await website.stop()
    }
}

extension WebsiteService: OldHostAccess {
    var confined: any OldHostAccess {
        var access = self
        access.client = client.confined(at: card)
        return access
    }

    func download(
        _ request: HTTPClientRequest, accepting: @escaping @Sendable (AnswerHead) -> Bool, into sink: @escaping ByteSink
    )
        async throws(HTTPClientError) -> HTTPClientResponse
    {
        try await client.download(request, accepting: accepting, into: sink)
    }
}

extension DurableWriteQueue: DatabaseAccess {}

extension Settings {
    var operatorDetails: OperatorDetails { OperatorDetails(contact: self.contact, notice: self.notice) }
}

extension Website.Settings {
    init(_ settings: Settings, node: NodeID, _ locator: AddressLocator, live: SendingLimits) {
        self.init(node: node, name: settings.name)
        details = { live.current.operatorDetails }
        networkName = settings.networkName
        timeZone = { live.current.timeZone }
        country = { locator.country(of: $0) }
    }
}
