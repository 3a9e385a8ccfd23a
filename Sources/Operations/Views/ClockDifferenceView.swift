import Primitives

/// A member or partner whose clock differs from this node's by more than half a minute.
public struct ClockDifferenceView: Codable, Equatable, Sendable {
    public var node: NodeReference
    /// How far its clock is ahead; negative if it is behind.
    public var leadSeconds: Int64
    /// Whether this node's requests make up for that.
    public var isBridged: Bool
    /// Whether this machine's own clock follows NTP.
    public var isSynchronisedHere: Bool

    public init(_ node: NodeReference, lead: Duration, isBridged: Bool, isSynchronisedHere: Bool) {
        (self.node, leadSeconds) = (node, lead.components.seconds)
        (self.isBridged, self.isSynchronisedHere) = (isBridged, isSynchronisedHere)
    }

    public var sentence: String {
        let difference = Duration.seconds(leadSeconds).inWords + (leadSeconds > 0 ? " ahead of" : " behind")
        let effect =
            isBridged
            ? "which only nodes before version 0.5 cannot work with" : "so the two exchange neither files nor readers"
        return "The clock of \(node.shown) is \(difference) this machine's, \(effect); "
            + (isSynchronisedHere
                ? "ask its operator to turn on NTP." : "turn on NTP here, for example with `timedatectl set-ntp true`.")
    }
}
