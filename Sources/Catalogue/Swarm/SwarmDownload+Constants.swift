internal import Primitives

extension SwarmDownload {
    /// The limits and pauses for fetching a file from many holders. A *whole* holder has the complete file, and a
    /// *peer* is still fetching it. With these numbers, one whole holder can saturate a link of 1 Gbit/s. Eight fetches
    /// of 2 MiB at a time are enough for a round trip of 130 ms, and eight of 4 MiB for 260 ms. Several sources
    /// together can saturate a faster link.
    enum Constants {
        /// The most pieces in a *run*: consecutive pieces that are fetched together.
        static let longestRun = 8
        /// The approximate size of a run, unless that would be more than `longestRun` pieces. A run has at least one
        /// piece.
        static let runSize = ByteCount.mebibytes(4)
        /// The most fetches at a time from one peer.
        static let fetchesPerPeer = 6
        /// The most fetches at a time from one whole holder. If many members fetch the file together, each uses fewer.
        static let fetchesPerWhole = 8
        static let fetchesPerFile = 32
        /// The shortest pause between two requests for a peer's bitfield, which shows the pieces that the peer has.
        /// This node estimates how long the peer needs to fetch another full run, and pauses that long. The pause grows
        /// by half each time the peer has nothing new, up to `longestPoll`.
        static let shortestPoll = Duration.milliseconds(100)
        static let longestPoll = Duration.seconds(1)
        /// If a peer has had nothing new for longer than `patience`, the pause between two requests to the peer may
        /// grow beyond `longestPoll`. The longest pause is then
        /// `min((idleTime - patience) * peerCount / idlePolls, longestIdlePoll)`. The pauses are long, because a
        /// request with its answer costs more than a kilobyte.
        static let idlePolls = 24
        static let longestIdlePoll = Duration.seconds(1800)
        /// How long a peer may take to send its first bitfield. After that, other members take over the runs that the
        /// peer was to fetch from a whole holder.
        static let joinPatience = Duration.seconds(3)
        /// How long a peer may go without new pieces before other members take over its runs. The time grows to
        /// `min(patienceFactor * longestWait, longestPatience)`, where `longestWait` is this node's own longest gap
        /// between two pieces. So peers that wait for a slow publisher do not count as dead.
        static let patience = Duration.seconds(5)
        static let patienceFactor: Int64 = 3
        static let longestPatience = Duration.seconds(120)
        /// The pause after a source failed. It doubles with each further failure, up to `longestRest`. The pause ends
        /// early if the source comes back or has more allowance to send. `longestRest` is long, because a request costs
        /// more than a kilobyte and an allowance may be used up for weeks.
        static let firstRest = Duration.milliseconds(250)
        static let longestRest = Duration.seconds(900)
        /// A whole holder is slow if it has less than this part of the speed of one that lends `plentifulCopies`.
        static let slowPart = 0.3
        static let plentifulCopies: Int64 = 32
        /// A source is poor if it lends less than one of so many parts of what such a holder lends.
        static let poorParts: Int64 = 4
        /// The most sources known for one file. Further ones are ignored.
        static let sources = 64
    }
}
