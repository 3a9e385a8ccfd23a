public import Catalogue
public import Foundation
public import Logging
public import Primitives

/// The settings of a node. They come from the command line, the environment, `node.yaml` and the defaults, in this
/// order of precedence. Units are expressed by types, such as `ByteCount`.
public struct Settings: Equatable, Sendable {
    /// The data directory, as an absolute path.
    public var data: String
    /// This node's name, which other operators see; at most `nameLimit` bytes. Default: the host's name.
    public var name: String
    /// How readers can reach the operator: an e-mail address, a URL or a text; nil if it is not set. At most
    /// `readerTextLimit` bytes.
    public var contact: String?
    /// The operator's legal notice: a text or a URL; nil if it is not set. At most `readerTextLimit` bytes.
    public var notice: String?
    /// The address and port for HTTP and datagrams.
    public var listen: Endpoint
    /// The URL at which clients and members reach this node, without a trailing slash. Nil if no URL is set and the
    /// node listens on every address. `AdvertisedAddresses` then derives the URL from the machine's addresses.
    public var url: String?
    /// The host and port at which datagrams reach this node. Default: the host of `url` and the port of `listen`, or
    /// nil if `url` is nil.
    public var advertise: HostAndPort?
    /// The host name for which the node obtains a certificate; nil if the node is to obtain a certificate for the host
    /// in its URL, which may be a public IP address.
    public var domain: String?
    /// A host name that resolves to several members, so that links keep working when one of these members fails. Nil if
    /// the network has no such name.
    public var networkName: String?
    /// The paths of a certificate that the operator provides; nil if the node is to obtain one.
    public var tls: CertificateFiles?
    /// The path of a PEM file with certificate authorities that this node trusts in addition to the system's.
    public var tlsAuthority: String?
    /// The certificate authority from which the node requests certificates.
    public var acme: AuthoritySettings
    /// Whether members may have private addresses. Default: true if the node listens on loopback.
    public var isPrivate: Bool
    /// The node's geographical location; nil if the node derives it from its IP address.
    public var location: Place?
    /// How much this machine may send, and in which period.
    public var quota: Quota
    /// The part of `quota` that is for the network. Default: `shareDefaultPercent` per cent of the quota.
    public var share: ByteCount
    /// The part of the share that is only for readers of the files posted here; nil if the node decides.
    public var keep: ByteCount?
    /// How much may be sent for the network in a day; nil if there is no limit.
    public var daily: ByteCount?
    /// The speed limit for everything that is sent; nil if there is none.
    public var rate: BitRate?
    /// The time zone for the `daily` limit, which resets at midnight.
    public var timeZone: TimeZone
    /// The disk space for copies of other nodes' files; nil to use a part of the free space (see `diskBudget`).
    public var disk: ByteCount?
    /// How many other nodes should keep a copy of each file that is posted here.
    public var replicas: UInt8
    /// Whether anybody may join the network without an invite.
    public var isOpen: Bool
    /// Whether nodes may join the network through this one.
    public var admitsNewcomers: Bool
    /// Whether the bans of the founder and its deputies apply here.
    public var followsBans: Bool
    /// A fixed interval between pulses (gossip exchanges with neighbours), within `pulseBounds`; nil if the node
    /// chooses the interval itself.
    public var pulse: Duration?
    /// The path of a database that maps IP addresses to countries or places; nil if the node is to look for one.
    public var geo: String?
    /// The addresses of proxies that are trusted to name the client in `X-Forwarded-For` and `Forwarded`.
    public var trustedProxies: [AddressRange]
    /// Which files this node takes copies of.
    public var policy: HoldingPolicy
    /// Named lists of nodes. If a file is posted to a list, only the nodes on that list get copies.
    public var lists: [String: [NodeID]]
    public var log: Logger.Level
    /// The path of the access log; nil for none.
    public var accessLog: String?
    /// The loopback address and port at which the node serves metrics for Prometheus; nil for none.
    public var metrics: Endpoint?
    /// A warning for each value in `node.yaml` that is probably a mistake. The node starts despite such a value, since
    /// the node may have run with the same file before.
    public internal(set) var warnings: [String] = []
    /// The flags and environment variables that the node was started with.
    public internal(set) var launchOptions = LaunchOptions()

    /// A node's flags and environment variables. `overrides` has the flags, under their keys in `node.yaml`.
    public struct LaunchOptions: Equatable, Sendable {
        var overrides: [String: String] = [:]
        var environment: [String: String] = [:]
    }

    /// The paths of a certificate and its private key.
    public struct CertificateFiles: Hashable, Sendable {
        public var certificate: String
        public var key: String
    }

    /// The settings for this node's account with a certificate authority.
    public struct AuthoritySettings: Hashable, Sendable {
        /// The URL of the authority's ACME directory (RFC 8555).
        public var directory = "https://acme-v02.api.letsencrypt.org/directory"
        /// The operator's e-mail address, for messages from the authority.
        public var email: String?
        /// Whether the operator agrees to the authority's terms. If not, the node never asks the authority for a
        /// certificate.
        public var isAgreed = true

        /// Names the authority's terms of service, with a link.
        public var terms: String {
            URL(string: directory)?.host()?.hasSuffix(".letsencrypt.org") == true
                ? "the terms of Let's Encrypt (https://letsencrypt.org/repository/)"
                : "the terms that \(directory) names"
        }
    }

    /// The number of bytes that may be sent in each period.
    public struct Quota: Equatable, Sendable {
        public var limit: ByteCount
        public var period: PeriodKind

        public init(limit: ByteCount, period: PeriodKind) {
            self.limit = limit
            self.period = period
        }
    }

    /// The maximum length of a node's name in bytes. A longer name does not fit on a contact card.
    public static let nameLimit = 64
    /// The maximum length of `contact` and of `notice`, in bytes each. Error responses to readers contain both.
    public static let readerTextLimit = 1000
    /// The maximum length of a node's URL in bytes. A longer URL does not fit on a contact card.
    public static let urlLimit = 200
    /// The maximum number of entries in a list such as `trustedProxies`. This is enough for a list written by hand.
    public static let listLimit = 256
    /// The smallest valid allowance. If an operator writes a smaller amount, the unit is probably missing.
    public static let quotaMinimum = ByteCount.megabytes(1)
    public static let shareDefaultPercent: Int64 = 80
    public static let diskDefaultPercent: Int64 = 10
    /// The range of valid values for `pulse`. A node that chooses the interval itself uses the same range, but goes up
    /// to an hour if its gossip budget would not last otherwise.
    public static let pulseBounds = Duration.seconds(1)...Duration.seconds(600)

    /// Whether a node behaves the same with these settings and with `other`. It does not matter which sources the
    /// values come from.
    public func isAlike(_ other: Settings) -> Bool {
        var other = other
        (other.launchOptions, other.warnings) = (launchOptions, warnings)
        return self == other
    }

    /// How much disk space this node may now use for copies of other nodes' files.
    /// - Parameters:
    ///   - free: the free space of the file system.
    ///   - held: the space that such copies already occupy. This space counts as free, so that a restart does not
    ///     shrink the budget.
    public func diskBudget(free: ByteCount, held: ByteCount) -> ByteCount {
        disk ?? (free + held).percent(Self.diskDefaultPercent)
    }
}
