import Allowance
import Catalogue
import Membership
@_spi(Verification) import Primitives

func ledger(_ bytes: Int) -> LedgerState {
    LedgerState(
        period: Period(starts: WallTime(milliseconds: 1000), ends: WallTime(milliseconds: 2000)),
        leased: ClassTotals(
            serving: ByteCount(bytes), replication: ByteCount(bytes + 1), overlay: ByteCount(bytes + 2),
            answers: ByteCount(bytes + 3)))
}

func holding(of bytes: [UInt8], name: String = "a file", pieces: Range<Int> = 0..<0, isOwn: Bool = false) -> Holding {
    let manifest = manifest(of: bytes, name: name)
    var field = Bitfield(count: manifest.pieces.count)
    field.insert(pieces)
    return Holding(manifest: Verified(checked: manifest), pieces: field, sha256: nil, isOwn: isOwn)
}

func node(_ number: UInt64) -> NodeID { NodeID(Bytes32(number, number, 0, 0)) }

func card(_ number: UInt64, version: UInt64 = 1) -> Verified<MemberNews> {
    Verified(
        checked: .card(
            ContactCard(
                nodeID: node(number), agreementKey: .zero, network: node(number), version: version, name: "n\(number)",
                endpoints: [Endpoint("192.0.2.1:8080")].compactMap { $0 }, url: "http://192.0.2.1:8080",
                place: nil, share: .gigabytes(8), period: .month, certificate: nil)))
}

func vote(_ subject: UInt64, by issuer: UInt64, version: UInt64) -> Verified<MemberNews> {
    Verified(checked: .vote(FailureVote(subject: node(subject).short, issuer: node(issuer).short, version: version)))
}

func departure(_ number: UInt64, version: UInt64) -> Verified<MemberNews> {
    Verified(checked: .departure(Departure(node: node(number).short, version: version)))
}
