public import Primitives

/// Keeps a file findable while its trackers are exhausted, that is, have no allowance left for answers.
///
/// If a tracker refuses an announcement, the announcement goes to the next tracker. If all trackers refuse, the next
/// member in the file's ranking of members becomes their substitute. The substitute tracks the file until a regular
/// tracker accepts the file's records. Dynamo calls this hinted handoff (DeCandia et al., 2007, section 4.6).
extension FileCatalogue {
    /// Whether the member had no allowance for its last answer.
    public func isExhausted(_ member: NodeID) -> Bool { members.exhausted.contains(member) }

    /// Records whether a node (a member or this node) has run out of allowance for answers.
    mutating func noteExhaustion(of member: NodeID, _ isExhausted: Bool) {
        guard members.noteExhaustion(of: member, isExhausted) else { return }
        if member == own, isExhausted { return handOffTrackedFiles() }
        if !isExhausted { sweep(.substitutes) }
    }

    /// If this node is exhausted, sends the records of each tracked file to a tracker that still answers.
    /// - Parameter member: if it is alive, only the files that it might track are handed off.
    mutating func handOffTrackedFiles(concerning member: NodeID? = nil) {
        if members.exhausted.contains(own) { sweep(.handOff(concerning: member)) }
    }

    mutating func handOff(_ file: FileID, concerning member: NodeID?) {
        guard members.exhausted.contains(own) else { return }
        if let member, members.isAlive(member), !isNearTracker(member, of: file) { return }
        if let next = firstAnsweringTracker(of: file) { send(file, to: next, everything: true) }
    }

    /// Passes announcements on to the next tracker, after an exhausted tracker has refused them.
    mutating func handOff(_ items: [Outbox.Item], refusedBy tracker: NodeID) {
        for item in items where trackers(of: item.file).contains(tracker) {
            guard let next = firstAnsweringTracker(of: item.file) else { continue }
            if next == own {
                track(item.file)
                updateCopies(of: item.file)
            } else {
                send(item.file, to: next, item.part)
            }
        }
    }

    /// Called when another node has chosen this one as a tracker. If this node ranks just behind the file's regular
    /// trackers, it sends the file's records to them. Their answers show whether a substitute is needed, and for how
    /// long.
    mutating func passOnAsSubstitute(_ file: FileID) {
        guard !isRegularTracker(own, of: file), isNearTracker(own, of: file) else { return }
        for tracker in trackers(of: file).prefix(while: { $0 != own }) {
            send(file, to: tracker, everything: true)
            if !members.exhausted.contains(tracker) { break }
        }
    }

    func isSubstitute(_ member: NodeID, of file: FileID) -> Bool {
        members.isSubstitute(member, of: file, among: audience(of: file))
    }

    func isRegularTracker(_ member: NodeID, of file: FileID) -> Bool {
        members.regularTrackers(of: file, among: audience(of: file)).contains(member)
    }

    private func firstAnsweringTracker(of file: FileID) -> NodeID? {
        trackers(of: file).first { !members.exhausted.contains($0) }
    }
}
