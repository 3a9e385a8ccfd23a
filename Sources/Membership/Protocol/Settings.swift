public import Primitives

extension MembershipProtocol {
    /// The settings of the membership protocol, with the reasons for their defaults.
    public struct Settings: Equatable, Sendable {
        /// The interval between pulses to each neighbour; nil if the node derives the interval from its allowance for
        /// gossip.
        public var pulse: Duration?
        /// The number of neighbours that a node chooses (Sources/Design/Gossip.md#spreading-news): a third near members, a third
        /// distant ones, a third random ones.
        public var viewLimit = 6
        /// The most members that get pulses from this node because they have chosen it as a neighbour. On average, a
        /// node is chosen by as many members as it chooses.
        public var chooserLimit = 32
        /// The number of random members that are examined to choose a neighbour, or to take a sample.
        public var sampleSize = 16
        /// How often a node looks for nearer neighbours.
        public var reviewSpacing: Duration = .seconds(3_600)
        /// The distance to a current near neighbour is multiplied by this factor, so that a slightly nearer member does
        /// not replace that neighbour.
        public var viewHysteresis = 0.8
        /// The most members in the table, without this node (Sources/Design/Gossip.md#spreading-news).
        public var memberLimit = 10_000
        /// The number of failure votes after which a member counts as dead (Sources/Design/Gossip.md#failure). If fewer
        /// members can vote, all of them must vote.
        public var quorum = 3
        /// The maximum number of votes kept against one member. It is above `quorum`, because some votes may not count:
        /// they may name a version of the member's statements that no other member knows.
        public var voteLimit = 8
        /// How long a member that is not a neighbour counts as alive after its last message, despite failure votes.
        public var nonNeighbourFreshness: Duration = .seconds(2)

        /// How often an unanswered pulse is repeated before other members (helpers) are asked to probe the receiver. At
        /// 20 % loss in each direction, all three pulses fail in 5 % of exchanges.
        public var retries = 2
        /// The number of helpers that are asked to probe a silent member. SWIM (section 4.1) uses 3, but a network of
        /// four has only two.
        public var helpers = 2
        /// The number of unanswered datagrams to a member before this node votes against it. Datagrams from helpers do
        /// not count.
        public var voteProbes = 6
        /// The time without an answer before this node votes against a member, in percent of the pulse interval. After
        /// a member dies, the next pulse to it is sent within one interval plus a short random delay. So a death is
        /// known within three intervals.
        public var votePercent = 175
        /// This node waits this many times longer before it votes against a member that it has not heard since it
        /// started. When many members join at once, their cards take that long to reach all members.
        public var strangerPatience = 4
        /// A node answers each message that suspects it of being dead. If such suspicions continue for
        /// `interval / answerDivisor`, the node also signs a new status. About four suspicions arrive in this time, and
        /// one answer usually gets through. Before a member votes against the node, that member sends about a dozen
        /// suspicions, or three if the interval is hardly longer than a round trip.
        public var answerDivisor = 2
        /// If a member sends no suspicion for this long, its next suspicion begins a new series. If two pulse intervals
        /// are longer, they are used instead.
        public var suspicionPause: Duration = .seconds(1_200)
        /// If the round trip is unknown, the wait for a reply is `interval / defaultWaitDivisor`, but at most
        /// `longestDefaultWait`.
        public var defaultWaitDivisor = 5
        public var longestDefaultWait: Duration = .seconds(1)
        /// If the round trip is known, the wait for a reply is `2 * roundTrip + grace`. This allows for a busy machine.
        public var grace: Duration = .milliseconds(50)
        /// The shortest wait for a reply, because schedulers on small machines can stall for this long.
        public var shortestWait: Duration = .milliseconds(100)
        /// If this node handles a deadline this late, it assumes that it was suspended itself.
        public var ownPause: Duration = .milliseconds(250)
        /// The shortest time between two broadcasts of urgent news, so that a burst is sent together.
        public var urgentSpacing: Duration = .milliseconds(50)

        /// The number of neighbours to which a node sends each item of news in full. The other neighbours get only the
        /// item's digest, and can ask for the item. If each node sends an item to two neighbours in full, four of five
        /// members receive it in this way, and the others ask for it.
        public var fullSends = 2
        /// The maximum number of datagrams with digests of single members that a node sends at a time, when its member
        /// table differs from another node's.
        public var rowDatagramLimit = 8

        /// News older than this is quiet: it should have reached all members, and neighbours compare their hashes of it
        /// (Sources/Design/Gossip.md#spreading-news).
        public var quietAge: Duration = .seconds(600)
        /// If two neighbours' hashes of all quiet news differ this many times in a row, the neighbours compare a hash
        /// for each bucket of members.
        public var mismatches = 3
        /// The fewest pulse intervals between two comparisons of single buckets with the same neighbour. Each
        /// comparison costs a kilobyte.
        public var bucketSpacing = 10

        /// A status is renewed at this age, so that an absent member's last status shows roughly when the member was
        /// present.
        public var statusAge: Duration = .seconds(7 * 86_400)
        /// A status is renewed at this age if the node's coordinate has moved far since the status was signed: by more
        /// than a fifth of the node's mean round trip. Round trips that others predict from the old status are then
        /// wrong by about as much. Without this minimum age, renewals would be frequent wherever many datagrams are
        /// lost, because coordinates keep moving there.
        public var movedAge: Duration = .seconds(3 * 3_600)
        /// Used instead of `movedAge` for the statuses of the first twenty minutes, in which the coordinate is learned.
        public var firstMovedAge: Duration = .seconds(600)
        /// The time between probes of random members that are not neighbours. Their round trips improve the coordinate,
        /// because the neighbours may all be in similar places (Sources/Design/Routing.md#distance).
        public var farSpacing: Duration = .seconds(3600)
        /// The time between attempts until `firstFarCount` probes are answered, and the pause after each of these answers.
        /// `firstFarCount` is twice the number of neighbours that `Vivaldi` keeps for the coordinate. Together, these probes
        /// cost 26 kB.
        public var firstFarSpacing: Duration = .seconds(60)
        public var firstFarPause: Duration = .seconds(15)
        public var firstFarCount = 64
        /// Whether the bans of the founder and its deputies apply here. This node's own bans always do.
        public var followsBans = true
        /// How long dead members are remembered, so that the two sides of a partition recognise each other again.
        public var deadKept: Duration = .seconds(30 * 86_400)
        /// The most members that a node keeps beyond `deadKept` while it has lost half of its network.
        public var lostLimit = 8
        /// The time between two attempts to reach one of them. Each costs up to 2 kB.
        public var lostProbeSpacing: Duration = .seconds(3_600)
        /// The number of intervals between two probes of a random dead member.
        public var deadProbeSpacing = 10
        /// If at least `1 / partitionDivisor` of the members are absent, a partition is likely, and the two sides look
        /// for each other. The time between two probes of dead members is then one interval, but at most a minute. A
        /// probe costs less than a pulse.
        public var partitionDivisor = 8

        /// The maximum number of pending probes that this node makes as a helper for other members. A new one replaces
        /// the oldest.
        public var indirectProbeLimit = 64
        /// In a network with up to this many members, all members are told of a new member at once. In a larger
        /// network, this would cost each member as much as sending its statuses for a day, and the news is not urgent.
        public var smallNetworkLimit = 100
        /// The number of members that are asked for their table after a start, one by one. If none of them has
        /// answered, more are asked.
        public var introductions = 5
        /// The wait before the next member is asked for its table.
        public var introductionWait: Duration = .seconds(3)

        // Limits on the traffic that one member can cause. Honest members need far less. Messages above a limit are not
        // answered, or not passed on at once. A comparison of quiet news finds their content later. The allowance
        // limits the gossip traffic as a whole.

        /// Limits how often this node answers a member without sending news. The burst allows answers to 1,024 pulses
        /// in a row. That many pulses can bring this node a megabyte of news that it missed.
        public func answers(_ pulse: Duration) -> TokenRate { TokenRate(burst: 1024, every: pulse / 64) }
        /// Limits the answers to probes. A member that redirects many clients here sends two probes a second, or eight
        /// if many are lost.
        public var probes = TokenRate(burst: 64, every: .milliseconds(125))
        /// Limits how often this node sends a member an answer that contains news.
        public func answersWithNews(_ pulse: Duration) -> TokenRate { TokenRate(burst: 256, every: pulse / 16) }
        /// Limits the costly events that one member causes: urgent news, new cards, restarts and new suspicions. After
        /// a burst, only one of these events is allowed in each pulse interval. News above the limit waits for the
        /// regular exchange, which comes within an interval.
        public func urgentTraffic(_ pulse: Duration) -> TokenRate { TokenRate(burst: 32, every: pulse) }
        /// Limits how fast this node stores bans by members other than the founder and its deputies. The burst equals
        /// the number of such bans that a node can keep.
        public var statementsWithoutEffect = TokenRate(burst: 256, every: .seconds(60))
        /// Limits how often this node signs a status because members suspect it or consider it dead.
        public func refutations(_ pulse: Duration) -> TokenRate { TokenRate(burst: 64, every: pulse / 8) }

        public init(pulse: Duration? = nil, followsBans: Bool = true) {
            self.pulse = pulse
            self.followsBans = followsBans
        }
    }
}
