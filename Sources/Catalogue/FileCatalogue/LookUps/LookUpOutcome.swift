/// The result of looking for a file that a client asked for.
public enum LookUpOutcome: Equatable, Sendable {
    /// The look-up is complete. There are three possible results: routing knows the file, routing knows why the file is
    /// gone, or the trackers said that it does not exist.
    case settled
    /// The trackers were not asked, or did not answer, so nothing can be said about the file yet. The client should ask
    /// again after this time.
    case postponed(Duration)
}
