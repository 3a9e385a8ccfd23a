/// The result of looking for a file that a client asked for.
public enum LookUpOutcome: Equatable, Sendable {
    /// The look-up is complete. Either the router now knows the file, or the router knows why the file is gone, or the
    /// trackers said that the file does not exist.
    case settled
    /// The trackers were not asked, or did not answer, so nothing can be said about the file yet. The client should ask
    /// again after this time.
    case postponed(Duration)
}
