import Allowance
import Primitives
import Serving

/// Who has sent a request. It is found once, and its numbers are hashes.
struct Reader {
    struct Program {
        let key: UInt64
        let suspicion: HeavyReaders.Suspicion
        let traits: ClientTraits
    }

    let client: IPAddress
    /// Nil if a proxy does not say who its client is. Such a reader is counted as the proxy, but not limited.
    let prefix: AddressRange?
    /// The owner is never advised to block such an address.
    let mayBeProxy: Bool
    /// Whether the owner has lifted the limits for this address.
    let isExempt: Bool
    let address: UInt64
    let block: UInt64
    /// Of the client's whole address and `User-Agent`.
    let identity: UInt64
    let program: Program
    /// Nil unless a foreign site has referred the reader.
    let site: UInt64?
    /// Such readers are a block of their own, since they cannot go elsewhere as their neighbours can.
    var needsSureHolder = false

    var isCrawler: Bool { program.suspicion == .crawler }
}

extension HTTPRequestHead {
    /// Names such as `co.uk` have no single owner.
    private static let publicLabels = ["co.", "com.", "org.", "net.", "ac.", "edu.", "gov.", "or.", "ne."]

    var referringHost: ArraySlice<UInt8>? { only("referer").flatMap { ReaderPattern.host(in: bytes[$0]) } }

    /// Nil for the requested host, and for those above, below and beside it.
    var foreignSite: ArraySlice<UInt8>? {
        guard let site = referringHost else { return nil }
        // An existing site asks the node by its address, and may not say its own name.
        let host = only("x-forwarded-host") ?? (has("potluck-site") ? nil : only("host"))
        guard let own = host.flatMap({ ReaderPattern.host(in: bytes[$0]) }) else { return nil }
        let dot = UInt8(ascii: ".")
        let parent = own.drop { $0 != dot }.dropFirst()
        let home = parent.contains(dot) && !Self.publicLabels.contains { parent.starts(with: $0.utf8) } ? parent : own
        return site.suffix(home.count) == home && site.dropLast(home.count).last ?? dot == dot ? nil : site
    }
}
