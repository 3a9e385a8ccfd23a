import Allowance
import Primitives
import Routing

/// Who has sent a request. It is found once, and its numbers are hashes.
struct Reader {
    struct Program {
        let key: UInt64
        let suspicion: HeavyReaders.Suspicion
    }

    let client: IPAddress
    /// Nil if a proxy does not say who its client is. Such a reader is counted as the proxy, but not limited.
    let prefix: AddressRange?
    let address: UInt64
    let block: UInt64
    /// Of the client's whole address and `User-Agent`.
    let identity: UInt64
    let program: Program
    /// Nil unless a foreign site has referred the reader.
    let site: UInt64?

    var isCrawler: Bool { program.suspicion == .crawler }
}

extension HTTPRequestHead {
    var referringHost: ArraySlice<UInt8>? { only("referer").flatMap { ReaderPattern.host(in: bytes[$0]) } }

    /// Nil for the requested host, for those above and below it, and for its siblings below a name of some length, which `co.uk` lacks.
    var foreignSite: ArraySlice<UInt8>? {
        guard let site = referringHost else { return nil }
        guard let own = only("host").flatMap({ ReaderPattern.host(in: bytes[$0]) }) else { return site }
        let dot = UInt8(ascii: ".")
        let parent = own.drop { $0 != dot }.dropFirst()
        let home = parent.count > 7 && parent.contains(dot) || parent == site ? parent : own
        return site.suffix(home.count) == home && site.dropLast(home.count).last ?? dot == dot ? nil : site
    }
}
