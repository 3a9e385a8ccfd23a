public import Primitives

/// The bytes of one file that this node has sent to readers of one region since the last report to the catalogue.
public struct ReaderTraffic: Hashable, Sendable {
    public let file: FileID
    /// `nil` if the readers' location is unknown.
    public let region: ReaderRegion?
    /// The bytes sent. Zero means that allowance was short: readers were told to come back later, or were redirected
    /// for lack of it (`ClientRoute.isShortageHidden`).
    public let size: ByteCount

    public init(file: FileID, region: ReaderRegion?, size: ByteCount) {
        self.file = file
        self.region = region
        self.size = size
    }
}
