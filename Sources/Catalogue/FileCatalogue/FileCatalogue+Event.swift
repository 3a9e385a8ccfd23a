public import Primitives

extension FileCatalogue {
    /// An event for the catalogue.
    ///
    /// The runtime guarantees that every `call` ends in `answered` or `failed`, every `fetch` in `fetchEnded`, every
    /// `prepare` in `prepared` or `noRoom`, every `complete` in `completed`, `damaged` or `checked`, and every
    /// `discard` in `discarded`.
    public enum Event: Equatable, Sendable {
        /// Starts the catalogue. Before this event, the runtime reports the members that it already knows.
        case start(WallTime, isConfirmed: Bool = true)
        /// The time `nextDeadline` has been reached.
        case wake
        /// The node stops, and saves what can wait otherwise.
        case stop
        /// A reading of the wall clock. The clock may be ahead unless another member has confirmed it. So the catalogue
        /// deletes no file just because an unconfirmed clock says that the file has expired. `lead` is how far even a
        /// confirmed clock can be ahead of the true time.
        case wallClock(WallTime, isConfirmed: Bool = true, lead: Duration = .zero)
        /// A member is new, or its facts have changed. Also sent for this node itself.
        case member(MemberFacts)
        /// The membership protocol has forgotten a member.
        case memberGone(NodeID)
        /// All nodes that are banned from the network. Replaces the earlier list. Banned members must also be reported
        /// as not alive. `revoked` lists the banned nodes that have revoked their key and named a successor.
        case ban([NodeID], revoked: [NodeID] = [])
        /// The tree of members and their inviters. It replaces the earlier tree, and must arrive before the `member`
        /// events for new members.
        case invitations(InviteTree)
        /// In an audit, this node has received wrong bytes of the file from this holder.
        case wrongBytes(from: NodeID, FileID)
        /// The ban against this node itself was lifted.
        case readmitted
        /// How much more this node can take on: the allowance left for copying files between nodes, and the free disk
        /// space. `kept` is the allowance that is only for the files posted here, and `forCopies` is what
        /// this node can still spend on sending copies of them.
        case capacity(
            replication: ByteCount, freeDisk: ByteCount, kept: ByteCount = .zero, forCopies: CopyMeans = .unlimited,
            receivable: ByteCount = .max, monthlyShare: ByteCount = .max)
        /// It is time to look for files posted here whose copies can be paid now. Repeated every few minutes.
        case reviewCopies
        /// Readers of a file that this node tracks find the lines of all holders full. Repeated while they do.
        case linesFull(FileID)
        /// A question from another node.
        case request(Verified<CatalogueRequest>, from: NodeID, IncomingRequestID)
        case answered(CallID, Verified<CatalogueAnswer>)
        case failed(CallID, CallFailure)
        /// An announcement had to wait before it could be sent, and may be outdated. The catalogue replaces it by a new
        /// one.
        case renewAnnouncement(CallID)
        /// The result of `sign`.
        case signed(Verified<HolderAnnouncement>)
        /// The result of `signWithdrawal`.
        case withdrawalSigned(Verified<Withdrawal>)
        /// The traffic that this node sent to readers, and the allowance that is left for readers.
        case sent([ReaderTraffic], remaining: ByteCount)
        case fetchEnded(PieceFetchID, PieceFetchOutcome)
        case file(FileEvent)
        /// Whether this node has allowance left for answering other nodes.
        case canAnswer(Bool)
    }

    /// Events about files on this machine, requests by clients, and commands by the operator.
    public enum FileEvent: Equatable, Sendable {
        /// A file was posted here. It is complete and durable on this disk, its manifest is consistent, and it is not
        /// yet in the catalogue.
        case posted(Verified<Manifest>, sha256: Bytes32)
        /// The owner wants copies of these files now, even if nobody reads them.
        case copiesWanted([FileID])
        /// A new member has the bytes of these files already, from its time as a supporter.
        case broughtAlong([FileID], by: NodeID)
        /// The operator withdraws a file that was posted here. Has no effect on other files.
        case withdraw(FileID)
        /// The operator does not want to hold or serve this file, or the files of this publisher. Files posted here
        /// stay. If the file or publisher is denied already, `reason` replaces the earlier reason.
        case deny(DenyRule, reason: DenialReason = .unwanted)
        /// The operator lifts a denial.
        case allow(DenyRule)
        /// This node will leave the network for good. By the deadline, other members should hold its files. The
        /// catalogue returns `left` when the node can leave.
        case leave(by: Instant)
        /// A client asks this node for a file that is not in the routing table. The catalogue returns `resolved` when
        /// it has looked for the file.
        case wanted(FileID)
        /// A reader waits for the byte at this offset of a copy that is filling.
        case awaited(FileID, offset: Int64)
        /// This node has not run for a while, as in a suspended machine, and may have missed withdrawals.
        case wasSuspended
        /// The networks with which this node has merged into others. Must come before `start`, and before each merge.
        case circles([Circle])
        /// These nodes are moving into this network together.
        case arriving([NodeID])
        /// This node has moved, and its new trackers now know the publishers of its copies.
        case moved
        /// The result of `readHolderLists`. It is empty at the end, or if the disk fails.
        case holderLists([Verified<HolderList>])
        /// The withdrawals on disk for the `offeredFiles` of the request that comes next. The runtime need not look for them
        /// while none is archived.
        case archived([RememberedWithdrawal])
        /// Disk space for the file has been reserved.
        case prepared(FileID)
        /// There is not enough disk space for the file.
        case noRoom(FileID)
        /// Pieces were verified and written.
        case stored(PieceFetchID, Range<Int>)
        /// All pieces are durable. Carries the SHA-256 of the whole file.
        case completed(FileID, sha256: Bytes32)
        /// The content of the file on disk is wrong.
        case damaged(FileID)
        /// Pieces on disk were checked. If `isSound` is false, they are damaged. If it is true, they are intact,
        /// although they counted as damaged or missing.
        case checked(FileID, Range<Int>, isSound: Bool)
        /// The result of `discard`. The file's data is deleted, so a new download of the file can begin.
        case discarded(FileID)
    }

    /// An action for the runtime. Actions are executed in the order given.
    public enum Action: Equatable, Sendable {
        case call(CallID, CatalogueRequest, to: NodeID)
        /// Check whether this member answers over HTTP. Skip the check if it has answered since the given time. The
        /// result is reported by the event `member`.
        case check(NodeID, unlessHeardSince: Instant)
        /// Send the answer `withPieceHashes` from the disk.
        case answer(IncomingRequestID, CatalogueAnswer)
        case sign(HolderAnnouncement)
        case signWithdrawal(Withdrawal)
        /// Reserve disk space for the file.
        case prepare(Manifest)
        /// Like `prepare`, with the manifest that is stored already.
        case reopen(FileID)
        /// Read the next page of lists, in ascending order of their files.
        case readHolderLists(after: FileID?)
        /// Fetch these pieces, verify and write each, and report them by `stored` as they arrive.
        case fetch(PieceFetchID, FileID, pieces: Range<Int>, from: NodeID)
        /// Make the file durable and compute the SHA-256 of the whole file.
        case complete(FileID)
        /// Delete all data of the file.
        case discard(FileID)
        /// Write these records in one transaction. The actions in `then` wait until the transaction is durable.
        indirect case persist([StoredCatalogueChange], then: [Action])
        case route(FileRoute)
        /// The file is no longer offered, and clients that ask for it are told why.
        case routeEnding(FileID, DelistingReason)
        case unroute(FileID)
        /// The result of `wanted`.
        case resolved(FileID, LookUpOutcome)
        /// For the operator: a member was caught misbehaving. `times` is how often the member has been caught at this
        /// kind of misbehaviour.
        case caught(NodeID, Misbehaviour, FileID, times: Int)
        /// For the operator: this member and the nodes that it invited are excluded, since several of them sent wrong
        /// bytes.
        case invitedLiars(NodeID)
        /// For the operator: a file was declined because its publisher has used up its share of the disk. Includes the
        /// size of that publisher's files. Reported once, and again only after a file of this publisher was accepted.
        case shareTaken(NodeID, ByteCount)
        /// A file that was posted here ends, because a member has returned a withdrawal that this node signed after its
        /// backup was made. If the file may only have got a narrower list or an earlier expiry, its bytes are to be set aside
        /// before they are discarded.
        case endedSinceBackup(FileID, name: String, isSetAside: Bool)
        /// This node can leave the network. Either the deadline has passed, or other members hold this node's files and
        /// know that this node no longer holds them.
        case left
    }
}
