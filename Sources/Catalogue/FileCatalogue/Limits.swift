extension FileCatalogue {
    /// The limits of all tables. The text after "Beyond" says what happens to entries beyond the limit.
    public struct Limits: Equatable, Sendable {
        /// All known files: held, tracked and looked up. Beyond: looked-up files are forgotten first. Then a file of
        /// the publisher with the most tracked files is forgotten, if that publisher has at least two more than the new
        /// file's publisher. If no file can be forgotten, announcements and offers are declined as busy. This node's
        /// own postings always find room, and the runtime refuses more of them than this.
        public var files = 250_000
        /// Entries that are not packed. Beyond: all are packed.
        public var unpacked = 900
        /// The files that one event goes through. Beyond: the rest follows in steps, or a sample decides.
        public var filesPerStep = 500
        /// The files for which a tracker has copies made at once; three trackers together stay below `downloads`. Beyond:
        /// files wait, and their publishers take turns.
        public var placements = 80
        /// Files known only from a look-up. Beyond: the one that expires first is forgotten.
        public var cached = 4096
        /// Files that look-ups did not find. Beyond: the oldest is forgotten.
        public var failedLookUps = 4096
        /// Look-ups under way. Beyond: clients that ask for another file are told to come back later.
        public var lookUps = 64
        /// Postings of one file by different publishers. Beyond: a new posting replaces an expired one. If none has
        /// expired, a posting whose publisher holds the file replaces one whose publisher does not. Otherwise the new
        /// posting is ignored, unless this node posted it.
        public var postings = 8
        /// Known holders of one file. Beyond: a new holder replaces one that has given the file up or is dead. If there
        /// is none, the new holder is ignored.
        public var holders = 256
        /// Files being fetched or about to be. Beyond: offers are declined as busy.
        public var downloads = 256
        /// Unanswered requests for a file's manifest. Beyond: the next request is sent only after one has failed.
        public var manifestQuestions = 3
        /// Fetches under way, over all files. Beyond: files wait in the order they were accepted.
        public var fetches = 64
        /// The most holders to which a file's first tracker forwards announcements. Beyond: the other holders have to
        /// look the file up.
        public var relays = 32
        /// The most files that are announced in one request.
        public var announced = 64
        /// The files that are all announced again after a restart. Beyond: the node keeps their holders on disk, and
        /// compares them with the members.
        public var announcedAgain = 500
        /// Unanswered questions of comparisons. Beyond: the other members wait.
        public var comparisons = 8
        /// Withdrawals in memory. Beyond: the oldest one of the publisher with the most is archived on disk. This node's
        /// own withdrawals go last.
        public var withdrawals = 10_000
        /// Withdrawals in memory of one publisher. Beyond: its oldest is archived.
        public var withdrawalsPerPublisher = 1000
        /// Remembered withdrawals of one file. Beyond: a new withdrawal is ignored, unless it is this node's own or
        /// voids a posting known here. In these two cases, it displaces a withdrawal that voided no known posting. If
        /// there is none, it displaces the withdrawal that would be forgotten soonest. This node's own withdrawal is
        /// never displaced.
        public var withdrawalsPerFile = 16
        /// Denied files and publishers. Beyond: a new denial is ignored.
        public var denials = 10_000
        /// If the postings of a file disagree about its length or SHA-256, the file is offered to at most this many
        /// members at a time under each posting. This limits the traffic that a false posting can waste.
        public var contestedOffers = 3
        /// Remembered publishers that have used up their share of the disk. Beyond: the oldest is forgotten, and may be
        /// reported to the operator again.
        public var publishersOverShare = 256
        /// Remembered members that declined files because the publisher had used up its share of their disk. Beyond:
        /// the one that declined longest ago is forgotten.
        public var declines = 4096
        /// Remembered postings with a false SHA-256. Beyond: the oldest is forgotten.
        public var refused = 1024
        /// Remembered postings for which no holder sent a valid manifest. Beyond: the oldest is forgotten.
        public var missingManifests = 1024
        /// Remembered misbehaving members. Beyond: the one caught longest ago is forgotten. Members that sent a wrong
        /// piece are forgotten last.
        public var caught = 256
        /// How often a member must be caught misbehaving before its copies no longer count. Fewer cases prove nothing,
        /// because a disk may corrupt data now and then.
        public var misdeeds = 3
        /// A copy is given up when the whole file has been found damaged this many times.
        public var damages = 3
        /// How often damaged pieces of a file are fetched again. Beyond: the copy is given up, unless the file was
        /// posted here or fewer than `safeCopies` other nodes have all of it. In these two cases, further damaged pieces
        /// are fetched again only after `longestSearch`.
        public var repairs = 32

        public init() {}
    }
}
