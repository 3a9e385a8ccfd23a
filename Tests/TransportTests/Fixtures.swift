import Allowance
import Membership
import Primitives
import Synchronization

@testable import Transport

/// A fixed current time for signatures and certificates.
let present = WallTime(milliseconds: 1_790_000_000_000)

/// A different identity for each number, the same in every run.
func identity(_ number: UInt64) -> Identity {
    Identity(
        signingSecret: Bytes32(number, 1, 2, 3), agreementSecret: Bytes32(number, 4, 5, 6))
}

/// A founder, and members that it or other members have admitted.
struct Club {
    let founder = identity(1)
    let networkKey = Bytes32(9, 9, 9, 9)

    func certificate(for subject: Identity, by issuer: Identity) -> MembershipCertificate {
        issuer.sign(
            MembershipCertificate(
                subject: subject.nodeID, issuer: issuer.nodeID, network: founder.nodeID, issuedAt: present)
        ).value
    }

    /// The card of a member admitted by `issuer`, or of the founder if there is none.
    func card(
        _ member: Identity, by issuer: Identity?, version: UInt64 = 1, endpoint: String = "127.0.0.1:9",
        url: String = "http://127.0.0.1:9"
    ) -> ContactCard {
        let draft = ContactCard(
            nodeID: member.nodeID, agreementKey: member.agreementKey, network: founder.nodeID, version: version,
            name: "member", endpoints: [Endpoint(endpoint) ?? Endpoint(address: .v4(0x7F00_0001), port: 9)], url: url,
            place: nil, share: .gigabytes(8), period: .month,
            certificate: issuer.map { certificate(for: member, by: $0) })
        return member.sign(draft).value
    }

    func status(_ member: Identity, version: UInt64 = 1) -> ResourceStatus {
        member.sign(
            ResourceStatus(
                node: member.nodeID.short, version: version, remaining: QuantisedByteCount(.gigabytes(1)), load: 1,
                freeDisk: QuantisedByteCount(.gigabytes(2)), coordinate: nil)
        ).value
    }

    /// A trust store that knows these cards.
    func statementVerifier(knowing cards: [ContactCard]) -> StatementVerifier {
        let statementVerifier = StatementVerifier(founder: founder.nodeID)
        for verified in statementVerifier.verifying(cards.map(MemberNews.card)) {
            if case .card(let card) = verified.value { statementVerifier.learn(verified.part { _ in card }) }
        }
        return statementVerifier
    }
}

/// An allowance whose leases are always extended at once to the whole allowance, or never.
func allowance(share: ByteCount = .gigabytes(8), leased: Bool = true) -> LockedAllowance {
    final class Holder: Sendable {
        let allowance = Mutex<LockedAllowance?>(nil)
    }
    let limits = AllowanceLimits(share: share)
    var all = ClassTotals.zero
    for kind in TrafficClass.allCases { all[kind] = limits.ceiling(kind) }
    let (holder, durable) = (Holder(), all)
    let allowance = LockedAllowance(AllowanceMeter(limits: limits, spent: .zero, durable: leased ? all : .zero)) {
        usage in
        // Bytes recorded beyond the allowance have been sent already.
        if leased { holder.allowance.withLock { $0 }?.extend(to: durable.max(usage.spent)) }
    }
    holder.allowance.withLock { $0 = allowance }
    return allowance
}

/// The same bytes with one bit flipped, once for each byte.
func tampered(_ bytes: [UInt8]) -> [[UInt8]] {
    bytes.indices.map { index in
        var copy = bytes
        copy[index] ^= 1 << UInt8(index % 8)
        return copy
    }
}

extension DatagramPayload {
    /// The bytes that a datagram with data has besides the envelope.
    static let dataOverhead = data([], token: 0).wireBytes.count
}
