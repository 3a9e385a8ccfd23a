public import Primitives

extension FileCatalogue {
    /// The constants of the catalogue. Nodes need not agree on any of these times.
    public enum Constants {
        // Announcing and looking up.

        /// How long to wait for the answer to a request before it counts as failed. Usually, the runtime reports a
        /// failure earlier, because its own time-outs are shorter. The value is a guess.
        public static let callPatience = Duration.seconds(30)
        /// How long to wait for a tracker's answer before the next tracker is asked too: about one slow round trip.
        public static let hedgeDelay = Duration.milliseconds(300)
        /// How long the result of a look-up is cached if the file has enough copies. An old result does little harm:
        /// the holders of such a file rarely change, and clients are not sent to dead ones.
        public static let settledLifetime = Duration.seconds(300)
        /// How long the result of a look-up is cached while copies are missing or still being made.
        public static let unsettledLifetime = Duration.seconds(5)
        /// If a look-up does not find a file, this node assumes for this time that the file does not exist. The time is
        /// short, so that a link works soon after the file was posted. It doubles with each further look-up that does
        /// not find the file, up to `longestNegativeLifetime`.
        public static let negativeLifetime = Duration.seconds(5)
        public static let longestNegativeLifetime = Duration.seconds(300)
        /// The rate limit for look-ups that find nothing. When the limit is reached, clients that ask for files unknown
        /// here are told to come back later. Look-ups that find something do not count. A look-up that asks three
        /// trackers sends about 3.5 kB. When less than half of the burst is left, a look-up asks only one tracker and
        /// sends 1.2 kB. So a lasting flood of look-ups costs 10 MB a day, after a burst of 0.6 MB.
        public static let failedLookUpBudget = TokenRate(burst: 256, every: .seconds(10))
        /// The part of the share that all look-ups of readers may take in a month, and about what one question to a tracker costs.
        static let lookUpPercent: Int64 = 2
        static let questionCost = ByteCount(1500 as Int64)
        /// How long clients are told to wait if too many look-ups are under way. Most look-ups end within a round trip.
        public static let lookUpPause = Duration.seconds(2)
        /// How often this node repeats the announcements of all files that it holds. If its files have sixty different
        /// trackers, this costs 1.5 MB a month. A tracker that has restarted gets the announcements at once, so the
        /// repetition only replaces those that were lost in other ways.
        public static let refresh = Duration.seconds(24 * 3600)
        /// How long a holder may take to announce its files again after an absence or a restart. After that, the
        /// trackers ask it about the files that it has not announced.
        public static let renewalPatience = Duration.seconds(30)
        /// After a tracker has died, holders repeat their announcements for `repetitions * repetitionPause`. A member
        /// may take 100 minutes (ten pulse intervals) before it checks whether the tracker is dead, so the repetitions
        /// last longer than that.
        public static let repetitions = 16
        public static let repetitionPause = Duration.seconds(600)
        /// The pause before a failed request is repeated. It doubles with each further failure, up to `longestPause`.
        public static let firstPause = Duration.milliseconds(500)
        public static let longestPause = Duration.seconds(60)
        /// The longest pause before an announcement is sent again to a tracker that did not accept it. The tracker may
        /// have used up its allowance for answering requests.
        public static let longestDelivery = Duration.seconds(600)

        /// How many look-ups in a row may end in doubt before clients are told that a file is gone. A look-up ends in
        /// doubt if one tracker remembers that the file was withdrawn and another tracker does not answer. The silent
        /// tracker may know a publisher that still offers the file. If that tracker is only restarting, it is back in
        /// time to answer one of these look-ups. The number is a guess.
        public static let inconclusiveLookUpLimit = 3
        /// The shortest pause between two messages that tell a file's holders of changes to a posting.
        public static let relayPause = Duration.seconds(10)

        // Placing replicas.

        /// A posting is new if it is younger than this and was posted after the tracker was started. The tracker offers
        /// a new file to other members at once.
        public static let change = Duration.seconds(60)
        /// If a new posting takes longer than this to reach a tracker, another tracker may already be offering the file
        /// to members. So the tracker first waits for `latePause`. This pause is long enough for the members chosen by
        /// the other tracker to announce themselves, even if one or two answers are lost.
        public static let lateness = Duration.seconds(3)
        public static let latePause = Duration.seconds(5)
        /// When a tracker first hears of a file that is not new, it waits this long for holders to announce themselves.
        /// After that, it offers the file to other members.
        public static let settling = Duration.seconds(10)
        /// How long a dead holder may take to return before it is replaced, if fewer than `safeCopies` complete copies
        /// remain. Also how long a tracker waits before it takes over from a higher-ranking tracker that has died.
        public static let replacementDelay = Duration.seconds(15)
        /// How long a dead holder may take to return before it is replaced, if at least `safeCopies` complete copies
        /// remain. Machines restart after updates, and a restart should not lead to another copy. HDFS and Ceph also
        /// wait for about ten minutes.
        public static let returnPatience = Duration.seconds(600)
        /// If at least this many complete copies remain, including the publisher's, a dead holder is replaced only
        /// after `returnPatience`. With many files, it always is.
        public static let safeCopies = 2
        /// How long a member that accepted an offer may take to announce that it fetches the file.
        public static let acceptancePatience = Duration.seconds(30)
        /// How long a member that did not answer an offer in time may take to announce that it fetches the file. The
        /// member may have accepted the offer, although its answer did not arrive. The announcement may have to be sent
        /// three times, each after a time-out and a pause.
        public static let lostAnswerPatience = Duration.seconds(10)
        /// An incomplete copy counts as stuck, and can be replaced, after `fillPatience + length / slowestFill`
        /// seconds.
        public static let fillPatience = Duration.seconds(600)
        public static let slowestFill = ByteCount.kibibytes(64)
        /// The pause before a file is offered again to a member that declined it.
        public static let declinedRest = Duration.seconds(600)
        /// The pause before a file is offered again to a member that did not answer.
        public static let unansweredRest = Duration.seconds(60)
        /// A member may decline a file because the publisher has used up its share of the member's disk. For this time,
        /// the member is then offered only smaller files of that publisher. If the disks of a thousand members are
        /// full, asking all of them once costs 1.2 MB. This pause limits the cost to 5 MB a day, however many files
        /// need copies.
        public static let shareDeclineRest = Duration.seconds(6 * 3600)
        /// After a publisher has refused to pay for a first copy, a member declines such offers from trackers for so long.
        public static let unpaidRest = Duration.seconds(86_400)
        /// The shortest pause after an offer that could not be sent, for example because the member has not proven its
        /// URL, or because this node has no allowance for requests. Either cause can end at any moment, so the pause is
        /// short. If offers keep failing in this way, the pause is half of the time since the first failure, but at
        /// most `declinedRest`.
        public static let untriedRest = Duration.seconds(5)
        /// The shortest pause between two attempts to place copies of a file for which there are too few members. Each
        /// attempt goes through all members, so the pause grows: it is an eighth of the time that the shortage has
        /// lasted, but at most `longestShortagePause`.
        public static let shortagePause = Duration.seconds(5)
        public static let longestShortagePause = Duration.seconds(1800)
        /// When a member gets more allowance or disk space, files that still lack copies are offered again after this
        /// pause.
        public static let roomPause = Duration.seconds(10)
        /// How long the second tracker waits if a file lacks copies and the first tracker does not act. The second
        /// tracker then sends the first one all that it knows of the file. After the same time again, the second
        /// tracker offers the file to members itself. The third tracker waits twice as long each time.
        public static let nudgeDelay = Duration.seconds(15)
        /// The pause before the second or third tracker repeats that message to the first tracker.
        public static let nudgePause = Duration.seconds(600)
        /// How long a node that is no longer a tracker of a file still remembers the file. After this time, all members
        /// should know the new trackers.
        public static let retirement = Duration.seconds(10)
        /// Copies farther apart than this are in different regions: about the width of a continent.
        public static let regionKilometres = 4000
        /// The pause before a withdrawal is sent again to holders that have not yet announced that they gave the file
        /// up.
        public static let recallPause = Duration.seconds(60)
        /// For so long after a withdrawal, its publisher tells members itself if a tracker refuses it. Older withdrawals
        /// are sent to trackers again after each restart, and have long been known.
        public static let bypassPeriod = Duration.seconds(24 * 3600)
        /// If postings of a file state different lengths, a tracker asks a holder for the piece hashes, which prove the
        /// true length. This is the pause before it asks the next holder.
        public static let proofPause = Duration.seconds(10)

        // Copies for readers.

        /// A tracker learns a holder's remaining allowance from the holder's own reports and from gossip. A report
        /// takes precedence over gossip until the report is this old.
        public static let demandFreshness = Duration.seconds(300)
        /// A file is in demand if its recently downloaded bytes (`RecentBytes`) exceed this fraction of its length. The
        /// sum halves every six hours, so a single download keeps a file in demand for five days.
        public static let coldPart = 0.000_001
        /// How often a file in demand is checked, because its holders may have spent their allowance on other files.
        public static let demandPause = Duration.seconds(600)
        /// Readers who were told to come back later are expected to do so within this time.
        public static let readersPatience = Duration.seconds(60)
        /// The holders of a file in demand should together have enough allowance for at least this many downloads.
        public static let leastDownloads = 2.0
        /// If the holders lend less than this many downloads, a member that lends twice as many gets a copy.
        public static let fewDownloads = 8.0
        /// A copy costs as much as a download. Unless readers wait, it is made only where it can serve this many.
        public static let worthwhileDownloads = 4.0
        /// The most bytes to spend on additional copies for readers, as a fraction of the bytes that they downloaded.
        public static let copyPart = 0.25
        /// The most bytes to spend on copies that only shorten the round trips, as a fraction of the bytes that readers
        /// downloaded.
        public static let nearnessPart = 0.03
        /// A copy that is made only to shorten the round trips must reduce the mean round trip of all readers by at
        /// least this many milliseconds.
        public static let leastSaving = 3.0
        /// Members that could take a copy are ranked by about `millisecondsSaved * pow(allowanceLeft, spareExponent)`.
        public static let spareExponent = 0.5
        /// A copy is idle if readers have recently downloaded less than this fraction of its length from it.
        public static let idlePart = 0.25

        // Expiry, restarts and leaving.

        /// How long a tracker continues to report that a file has expired.
        public static let endedLifetime = Duration.seconds(3600)
        /// Timers are set only for postings and withdrawals that end within this time. Those that end later get their
        /// timers after a later reading of the wall clock.
        public static let expiryTimerReach = Duration.seconds(60)
        /// When the table of files is full, this node ranks the files that it may forget. The ranking is used
        /// for this time.
        public static let evictionRankingLifetime = Duration.seconds(1)
        /// The shortest pause between two checks for expired postings, even if postings expire more often.
        public static let expiryCheckPause = Duration.seconds(1)
        /// After a restart, this node asks trackers whether a file is still offered. This is the longest pause before a
        /// tracker that did not answer is asked again.
        public static let longestConfirmationPause = Duration.seconds(5)
        /// After a restart, this node asks the trackers whether a file is still offered. If live trackers have not
        /// answered for this time, although each was asked `confirmationTries` times, the file is served without
        /// confirmation. The time is long enough for a tracker to restart or recover. The value is a guess.
        public static let confirmationPatience = Duration.seconds(600)
        /// Like `confirmationPatience`, for a node that has kept running. It was serving the files a moment ago, and it may
        /// be the others who were away.
        public static let runningConfirmationPatience = Duration.seconds(15)
        /// A shorter pause of the process is taken for a busy machine. Members repeat their messages for longer than this.
        public static let shortestSuspension = Duration.seconds(10)
        public static let confirmationTries = 3
        /// After so many failed questions, which take about a minute, a starting node goes on without the member.
        public static let comparisonTries = 8
        /// So many answers that a member is busy, in about ten minutes, do not count as failures. When members come and
        /// go, a node needs minutes to go through 100,000 files.
        public static let busyComparisonTries = 120
        /// How long a changed `HolderList` waits for the disk. After a crash, its file is announced again.
        public static let listPause = Duration.seconds(60)
        /// The most lists that a stopping node still writes. They take about a second.
        public static let listsAtStop = 30_000
        /// How long a holder keeps its copy after the publisher has renewed its identity. Meanwhile, the holder waits
        /// for a posting that is signed with the new key. The posting usually reaches the trackers within a second.
        public static let successionPatience = Duration.seconds(60)
        /// When the trackers are asked for that posting, counted from the beginning of the wait.
        public static let successionLookUps: [Duration] = [.zero, .seconds(5), .seconds(45)]
        /// How often a leaving node checks whether other members hold its files.
        public static let leavingPause = Duration.milliseconds(200)
        /// How many files a leaving node checks each time. It does not check all at once, because the check of a single
        /// file may go through all members, up to ten thousand.
        public static let leavingLooks = 64
        /// A leaving node counts a member as a holder of its files only if the member has answered within this time.
        /// Otherwise the member may have died unnoticed.
        public static let successorTrust = Duration.seconds(2)
        /// How long a leaving node waits for the trackers to confirm its last announcements.
        public static let goodbyePatience = Duration.seconds(3)

        // Many files.

        /// The pause before waiting files get the turns that others have ended.
        public static let turnPause = Duration.milliseconds(10)
        /// How much longer than `renewalPatience` a holder of many files may take for each of them.
        public static let renewalPatiencePerFile = Duration.milliseconds(5)
        /// The time from one step of a sweep to the next.
        public static let stepPause = Duration.milliseconds(100)
        /// The pause instead if somebody waits for the sweep. It lets other events in.
        public static let urgentPause = Duration.milliseconds(1)
        /// The pause instead while a member has not taken the messages of the last steps.
        public static let backlogPause = Duration.milliseconds(500)
        /// A node that fetches more files than this at once announces those of one piece only when they are complete.
        public static let manyDownloads = 16

        // Fetching.

        /// The pause before newly verified pieces are made durable. A crash loses the pieces that arrived during the
        /// pause.
        public static let saveInterval = Duration.seconds(1)
        /// The pause before a file without a usable source is looked up again. It doubles up to `longestSearch`.
        public static let firstSearch = Duration.seconds(2)
        public static let longestSearch = Duration.seconds(900)
        /// How long this node asks for the manifest of an accepted file before it gives up.
        public static let manifestPatience = Duration.seconds(60)
        /// If no holder sent a file's manifest, offers of the file under the same posting are declined for this time.
        /// The time doubles with each failure, up to `declinedRest`.
        public static let missingManifestRest = Duration.seconds(60)
        /// How long to wait for a holder's manifest before the next holder is asked too, or the same one again. This is
        /// far longer than a round trip, but short enough for several attempts within `manifestPatience`.
        public static let manifestHedge = Duration.seconds(5)
        /// The pause before this node fetches more pieces of a file after it could not write one.
        public static let diskPause = Duration.seconds(10)
    }
}
