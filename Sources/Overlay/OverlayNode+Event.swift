public import Allowance
public import Catalogue
public import Membership
public import Primitives
public import Routing

extension OverlayNode {
    /// Something that the runtime reports to this node.
    public enum Event: Equatable, Sendable {
        /// The node has started: its data is restored, and all ports are open.
        case start(WallTime, isConfirmed: Bool = true)
        /// `nextDeadline` has come.
        case wake
        /// The runtime has read the wall clock, which it does at least once a minute. While `isConfirmed` is false, the
        /// clock may be ahead of the true time, so nothing is deleted as expired.
        /// `lead` is how far even a confirmed clock can be ahead of the true time.
        case wallClock(WallTime, isConfirmed: Bool = true, lead: Duration = .zero)
        /// The current period of the allowance, according to this node's calendar. The runtime must report it at start,
        /// and when a period ends.
        case period(Period)
        /// See `MembershipProtocol.Event.timeWanted`.
        case timeWanted
        /// See `Ledger.Event.overlap`.
        case overlap(AllowanceSnapshot?)
        /// See `Ledger.Event.periodMoved`.
        case periodMoved(ends: WallTime)
        /// The current day, which may have its own limit, and the usage when the day began. Reported after `.period`.
        case day(Period, AllowanceSnapshot)
        /// The operator has changed how much this node may send. Bytes that were already sent still count.
        case limitsChanged(AllowanceLimits)
        /// Nearly all bytes of the current lease have been sent. A lease records bytes on disk as spent before the node
        /// sends them. The usage is the result of `AllowanceMeter.takeRenewal`.
        case leaseLow(AllowanceSnapshot)
        /// The bytes left for new responses to clients. Reported now and then, because the number can also rise: a
        /// response that ends early gives back its reserved bytes.
        case remaining(ByteCount)
        /// Whether this node has allowance left for answering other nodes. Reported now and then.
        case canAnswer(Bool)
        /// The public server is about to stop: the other members should send no clients here from now on.
        case stopping
        /// The node sends nothing any more. This is the last event, with the result of `AllowanceMeter.close`.
        case stop(AllowanceSnapshot)
        /// The state of this machine, reported at start and after each noticeable change.
        case measured(freeDisk: ByteCount)
        case line(LineEvent)

        /// The result of `Router.takeBorrowed`, reported now and then.
        case borrowed([BorrowedTraffic])
        /// Holders that this node sent many clients to, from `Router.takeBusy`. Reported every second if there are any.
        case redirected([RedirectTraffic])
        /// A client that wants this many bytes is about to be sent to one of these members. None of them has answered
        /// recently, so this node checks whether they still answer. Also reported when a client was sent to these
        /// members and came back.
        case redirecting(to: [NodeID], ByteCount)

        /// A decrypted datagram: `from` is the node whose key encrypted it.
        case datagram(Verified<Envelope>, from: NodeID)
        /// A member has sent a request over HTTP, and waits for the action `.answer`.
        case asked(Verified<PeerRequest>, from: NodeID, IncomingRequestID)
        case answered(CallID, Verified<PeerAnswer>)
        case failed(CallID, CallFailure)
        /// The member's server has accepted the connection for the action `.prove`.
        case connected(NodeID)
        /// The result of the action `.prove`.
        case proved(NodeID, DialBackResult.Outcome)
        /// The result of the action `.prove` if the member has answered, but has not stated its version of Potluck.
        case provedWithoutVersion(NodeID)
        /// The result of the action `.askVersion`; nil if the member has answered.
        case askedVersion(NodeID, CallFailure?)
        /// The statement that the action `.sign` asked for, now signed.
        case signed(Verified<UnsignedStatement>)
        /// This node was admitted to a network. The values are the node's new card, the members' news, and the
        /// certificates of members.
        case admitted(
            Verified<ContactCard>, [Verified<MemberNews>], certificates: [Verified<MembershipCertificate>] = [])
        /// This node has signed these statements about the network.
        case rules([Verified<NetworkStatement>])
        /// The answer is `.commandEnded`.
        indirect case command(OperatorCommand, IncomingRequestID)
        /// A contact card that came with a request or an answer. It is the card of another member, or one of this
        /// node's own cards.
        case told(Verified<ContactCard>)
        /// This node signed a new card for itself. The card is already on disk.
        case renewed(Verified<ContactCard>)

        /// An event that only the catalogue handles. It is about files that are posted or held here, or that clients
        /// ask for.
        case file(FileCatalogue.FileEvent)
        /// The traffic that this node sent to readers, and the bytes left for new responses. Reported every second in
        /// which something was sent.
        case sent([ReaderTraffic], remaining: ByteCount)
        /// This fetch delivers no more pieces.
        case fetchEnded(PieceFetchID, PieceFetchOutcome)
        /// The result of the action `.proveBlock`; nil if the block could not be read, or is damaged.
        case blockProved(BlockProof?)
        /// The result of the action `.audit`.
        case audited(AuditOutcome)
    }
}
