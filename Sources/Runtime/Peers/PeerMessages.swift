public import Allowance
public import Edge
public import Indexes
public import Torrent
public import Transport
public import Website

extension BlockList: PeerMessage { public static let requestKind = PeerRequestKind.blocks }
extension BudgetCount: PeerMessage { public static let requestKind = PeerRequestKind.fileBudget }
extension DownloadReport: PeerMessage { public static let requestKind = PeerRequestKind.downloadCounts }

extension TorrentName: PeerMessage {
    public typealias Answer = SeedingStatus
    public static let requestKind = PeerRequestKind.torrent
}

extension IndexOffer: PeerMessage {
    public typealias Answer = IndexReceipt
    public static let requestKind = PeerRequestKind.index
}

extension VaultRequest: PeerMessage {
    public typealias Answer = VaultAnswer
    public static let requestKind = PeerRequestKind.vault
}
