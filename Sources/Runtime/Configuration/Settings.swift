public import Catalogue
public import Foundation
public import Logging
public import Primitives

/// The settings of a node: the command line overrides the environment, which overrides `node.yaml`, which overrides the
/// defaults. Each value has a type for its unit, such as `ByteCount`.
public struct Settings: Equatable, Sendable {
    /// The data directory, as an absolute path.
    public var data: String
    /// The name that other members' operators see; at most `nameLimit` bytes. Default: the host's name.
    public var name: String
    /// How readers can reach the operator: an e-mail address, a URL or a text; nil if it is not set. At most
    /// `readerTextLimit` bytes, like `notice`.
    public var contact: String?
    /// The operator's legal notice: a text or a URL; nil if it is not set.
    public var notice: String?
    /// The address and port for HTTP and datagrams.
    public var listen: Endpoint
    /// The URL that clients and members use, without a trailing slash. Nil if no URL is set and the node listens on
    /// every address. The URL then follows from the machine's own addresses (`AdvertisedAddresses`).
    public var url: String?
    /// The host and port at which datagrams reach this node. Default: the host of `url` and the port of `listen`, or
    /// nil if `url` is nil.
    public var advertise: HostAndPort?
    /// The host name for which the node obtains a certificate; nil to obtain one for its public address.
    public var domain: String?
    /// A host name that leads to several members, so that links keep working when one of these members fails. Nil if
    /// the network has no such name.
    public var networkName: String?
    /// The paths of a certificate that the operator provides; nil if the node is to obtain one.
    public var tls: CertificateFiles?
    /// The path of a PEM file with certificate authorities that this node trusts in addition to the system's.
    public var tlsAuthority: String?
    /// The certificate authority that is asked for certificates.
    public var acme: AuthoritySettings
    /// Whether members may have private addresses. Default: true if the node listens on loopback.
    public var isPrivate: Bool
    /// The node's place; nil if the place is to be derived from the node's address.
    public var location: Place?
    /// How much this machine may send, and in which period.
    public var quota: Quota
    /// The part of `quota` that is for the network. Default: `shareDefaultPercent` of it.
    public var share: ByteCount
    /// How much may be sent for the network in a day; nil if there is no limit.
    public var daily: ByteCount?
    /// The speed limit for everything that is sent; nil if there is none.
    public var rate: BitRate?
    /// The days of `daily` begin at midnight in this time zone.
    public var timeZone: TimeZone
    /// The disk space for copies held for others; nil if a part of the free space is to be used (see `diskBudget`).
    public var disk: ByteCount?
    /// How many other nodes should keep a copy of each file that is posted here.
    public var replicas: UInt8
    /// Whether anybody may join the network without an invite.
    public var isOpen: Bool
    /// Whether nodes may join the network through this one.
    public var admitsNewcomers: Bool
    /// Whether the bans of the founder and its deputies apply here.
    public var followsBans: Bool
    /// A fixed interval between pulses (gossip exchanges with neighbours), within `pulseBounds`; nil if the node is to
    /// choose it.
    public var pulse: Duration?
    /// A database of countries or places; nil if the node is to look for one.
    public var geo: String?
    /// The addresses of proxies that are trusted to name the client in `X-Forwarded-For` and `Forwarded`.
    public var trustedProxies: [AddressRange]
    /// Which files this node takes copies of.
    public var policy: HoldingPolicy
    /// Named lists of nodes that files can be posted for.
    public var lists: [String: [NodeID]]
    public var log: Logger.Level
    /// The path of the access log; nil for none.
    public var accessLog: String?
    /// The loopback port for Prometheus; nil for none.
    public var metrics: Endpoint?
    /// A sentence for each value in `node.yaml` that is probably a mistake. The node starts nevertheless, since it may
    /// have started with the same file before.
    public internal(set) var warnings: [String] = []
    /// The settings that do not come from `node.yaml`.
    public internal(set) var launchOptions = LaunchOptions()

    /// The settings from the command line, by the keys of `node.yaml`, and from the environment.
    public struct LaunchOptions: Equatable, Sendable {
        var overrides: [String: String] = [:]
        var environment: [String: String] = [:]
    }

    /// The paths of a certificate and its private key.
    public struct CertificateFiles: Hashable, Sendable {
        public var certificate: String
        public var key: String
    }

    /// The account with a certificate authority.
    public struct AuthoritySettings: Hashable, Sendable {
        /// The URL of its ACME directory (RFC 8555).
        public var directory = "https://acme-v02.api.letsencrypt.org/directory"
        /// The operator's e-mail address, for messages from the authority.
        public var email: String?
        /// Whether the operator agrees to the authority's terms. If not, the node never asks the authority for a
        /// certificate.
        public var isAgreed = true
    }

    /// An amount per period.
    public struct Quota: Equatable, Sendable {
        public var limit: ByteCount
        public var period: PeriodKind

        public init(limit: ByteCount, period: PeriodKind) {
            self.limit = limit
            self.period = period
        }
    }

    /// The most bytes of a name that fit on a contact card.
    public static let nameLimit = 64
    /// The most bytes of `contact` and of `notice`, which readers get with each error.
    public static let readerTextLimit = 1000
    /// The most bytes of a URL that fit on a contact card.
    public static let urlLimit = 200
    /// The most entries in a list such as `trustedProxies`. Operators who write a list by hand need fewer.
    public static let listLimit = 256
    /// A smaller allowance is refused, since its unit is probably missing.
    public static let quotaMinimum = ByteCount.megabytes(1)
    public static let shareDefaultPercent: Int64 = 80
    public static let diskDefaultPercent: Int64 = 10
    /// The shortest and the longest interval between pulses. If the node chooses the interval itself, it stays within
    /// the same bounds.
    public static let pulseBounds = Duration.seconds(1)...Duration.seconds(600)

    /// Whether a node behaves the same with these settings and with `other`. It does not matter which sources the
    /// values come from.
    public func isAlike(_ other: Settings) -> Bool {
        var other = other
        (other.launchOptions, other.warnings) = (launchOptions, warnings)
        return self == other
    }

    /// How much disk space copies held for others may occupy now.
    /// - Parameters:
    ///   - free: the free space of the file system.
    ///   - held: the space that copies held for others occupy already. This space counts as free, so that a restart
    ///     does not shrink the budget.
    public func diskBudget(free: ByteCount, held: ByteCount) -> ByteCount {
        disk ?? (free + held).percent(Self.diskDefaultPercent)
    }
}
