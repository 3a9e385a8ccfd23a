import Primitives

/// What a connection knows of the request that it is answering. Each request begins with a new value.
struct CurrentRequest {
    /// Nil until the head has been read.
    var client: IPAddress?
    /// See `Connection.currentReader`.
    var reader: Reader?
    /// Whether the reader is refused for being blocked, or for having had its part.
    var isUnwanted = false
    /// Set once a response with several ranges has begun.
    var ranges: RangeParts?
    var waitedForCopy = Duration.zero
    /// How often a request for a web seed has been made to wait.
    var heldTimes = 0
    /// The member that has sent the reader here, and is told what becomes of it.
    var sender: ShortID?
    /// The holder from which the reader has come back, if this download is to show that it is no crawler.
    var witnessAgainst: ShortID?
    /// Nil unless they have been looked for.
    var mirrors: RequestMirrors?
    /// How often the reader has waited for a holder.
    var waits = 0
    /// Whether the node has decided to answer in an existing site's place.
    var isTakenFromSite = false
    /// Whether the response costs nothing.
    var isUnpaid = false
}
