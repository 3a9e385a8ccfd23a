public import Catalogue
internal import Crypto
public import Membership
public import Overlay
internal import Primitives
internal import Synchronization

extension PeerClient {
    /// The time limit for an audit. Other audits wait meanwhile.
    private static let auditLimit = Duration.seconds(15)
    /// The header fields that a browser sends when it requests a range. Without them, a holder could recognise an audit
    /// at a glance.
    private static let browserFields = [
        HeaderField(
            name: "User-Agent", value: "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"),
        HeaderField(name: "Accept", value: "*/*"),
        HeaderField(name: "Accept-Language", value: "en-US,en;q=0.5"),
        HeaderField(name: "Accept-Encoding", value: "identity"),
    ]

    /// Whether an audit could make this request for a range. A browser could make it too.
    public static func isLikeAudit(_ bytes: Range<Int64>, userAgent: String) -> Bool {
        ByteCount(bytes.count) <= .kibibytes(16) + AuditRequest.margin * 2 && userAgent == browserFields[0].value
    }

    /// Downloads a block from a holder, and verifies the block. The request is unsigned and uses the file's link. Sends
    /// nothing if the block's Merkle proof is invalid.
    /// - Parameter via: the value of the link's `via` parameter.
    public func audit(_ audit: AuditRequest, at card: ContactCard, via: String) async -> AuditOutcome {
        await self.audit(audit.proof, of: audit.posting, at: card.url, via: via)
    }

    /// Downloads a whole file as a browser would, unless that takes more than a fiftieth of this node's remaining allowance.
    public func audit(wholeOf posting: Posting, at url: String, via: String) async -> AuditOutcome {
        guard allowance.cost(ofFetching: posting.length.bytes) <= allowance.remaining.bytes / 50 else {
            return .inconclusive
        }
        let hash = Mutex(SHA256())
        let (result, _) = await download(
            PeerProtocol.path(of: posting.file, name: posting.name) + "?via=" + via,
            RangeExpectation(bytes: 0..<posting.length.bytes, length: posting.length, isRange: false), at: url,
            fields: Self.browserFields
        ) { bytes in
            hash.withLock { $0.update(bufferPointer: bytes) }
            return true
        }
        guard case .success = result else { return .inconclusive }
        return hash.withLock { Array($0.finalize()) } == posting.sha256.array ? .passed : .wrongBytes
    }

    /// Audits a holder that is no member for one block.
    public func audit(_ proof: BlockProof, of posting: Posting, at url: String, via: String) async -> AuditOutcome {
        guard proof.belongs(to: posting.file, posting.geometry) else { return .inconclusive }
        let block = posting.geometry.bytes(ofBlock: proof.block)
        let margin = 0...AuditRequest.margin.bytes
        let range = (block.lowerBound - .random(in: margin)..<block.upperBound + .random(in: margin))
            .clamped(to: 0..<posting.length.bytes)
        let received = Mutex<[UInt8]>([])
        let (result, _) = await download(
            PeerProtocol.path(of: posting.file, name: posting.name) + "?via=" + via,
            RangeExpectation(bytes: range, length: posting.length), at: url, fields: Self.browserFields,
            within: Self.auditLimit
        ) { bytes in
            received.withLock { $0 += bytes }
            return true
        }
        guard case .success = result else { return .inconclusive }
        let bytes = received.withLock { $0.dropFirst(Int(block.lowerBound - range.lowerBound)).prefix(block.count) }
        return proof.matches(bytes) ? .passed : .wrongBytes
    }
}
