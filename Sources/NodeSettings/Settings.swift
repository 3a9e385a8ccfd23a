public import Catalogue
import Foundation
public import Primitives

/// The settings of a node. They come from the command line, the environment, `node.yaml` and the defaults, in this
/// order of precedence. Each of the `SettingDeclarations` is a property.
@dynamicMemberLookup
public struct Settings: Equatable, Sendable {
    /// The data directory, as an absolute path.
    public var data: String
    /// The values that are not defaults, by their keys.
    var given: [String: SettingValue] = [:]
    /// A warning for each value in `node.yaml` that is probably a mistake. The node starts despite such a value, since
    /// the node may have run with the same file before.
    public internal(set) var warnings: [String] = []
    /// The flags and environment variables that the node was started with.
    public internal(set) var launchOptions = LaunchOptions()

    /// A node's flags and environment variables. `overrides` has the flags, under their keys in `node.yaml`.
    public struct LaunchOptions: Equatable, Sendable {
        public var overrides: [String: String]
        public var environment: [String: String]

        public init(overrides: [String: String] = [:], environment: [String: String] = [:]) {
            (self.overrides, self.environment) = (overrides, environment)
        }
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

    public subscript<Value>(dynamicMember name: KeyPath<SettingDeclarations, Setting<Value>>) -> Value {
        guard let value = Key[dynamicMember: name].value(self).value as? Value else {
            preconditionFailure("each key is declared once, with one type")
        }
        return value
    }

    /// The certificate that the operator provides; nil if the node is to obtain one.
    public var tls: CertificateFiles? {
        self.tlsCertificate.flatMap { certificate in
            self.tlsKey.map { CertificateFiles(certificate: certificate, key: $0) }
        }
    }

    /// Which files this node takes copies of.
    public var policy: HoldingPolicy {
        var policy = self.accept
        (policy.denied, policy.deniedMediaTypes) = (self.deny.denied, self.deny.deniedMediaTypes)
        return policy
    }

    /// Nil if the node listens on every address. `AdvertisedAddresses` then derives the URL from the machine's addresses.
    var urlDefault: String? {
        let named = self.domain.flatMap { NodeURL("http://\($0):\(self.listen.port)") }
        return ((self.listen.address.isLoopback ? nil : named) ?? NodeURL(listeningOn: self.listen))?.description
    }

    /// The most that this node can send, according to its operator.
    public var speedBound: BitRate? { [self.rate, self.uplink].compactMap { $0 }.min() }

    public var urlAuthority: HostAndPort? { self.url.flatMap { NodeURL($0)?.authority } }

    /// The settings that have another value in `new`.
    public func changes(to new: Settings) -> [Key] { Key.allCases.filter { $0.value(self) != $0.value(new) } }

    /// Copies from `new` the settings that can change while the node runs.
    public mutating func takeOver(_ new: Settings) {
        for key in Key.allCases where !key.needsRestart { given[key.rawValue] = new.given[key.rawValue] }
    }

    public static func == (one: Self, other: Self) -> Bool {
        one.isAlike(other) && one.warnings == other.warnings && one.launchOptions == other.launchOptions
    }

    /// Whether a node behaves the same with these settings and with `other`. It does not matter which sources the
    /// values come from.
    public func isAlike(_ other: Settings) -> Bool {
        data == other.data && changes(to: other).isEmpty
    }

    /// How much disk space this node may now use for copies of other nodes' files.
    /// - Parameters:
    ///   - free: the free space of the file system.
    ///   - held: the space that such copies already occupy. This space counts as free, so that a restart does not
    ///     shrink the budget.
    public func diskBudget(free: ByteCount, held: ByteCount) -> ByteCount {
        self.disk ?? (free + held).percent(Self.diskDefaultPercent)
    }
}
