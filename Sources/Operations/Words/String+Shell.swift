extension String {
    /// The text as one word of a shell's command, in quotes if necessary.
    public var shellQuoted: String {
        wholeMatch(of: #/[A-Za-z0-9/._-]+/#) != nil ? self : "'\(replacing("'", with: "'\\''"))'"
    }
}
