/// Lines that wait to be written to a log. Lines beyond the limit are dropped and counted.
struct PendingLines {
    /// The buffer's size in bytes. The buffer fills again while its previous contents are being written, so up to twice
    /// as much memory can be in use.
    static let limit = 1 << 20

    private var text: [UInt8] = []
    private var lines = 0
    /// How many dropped lines have not been reported yet.
    var dropped = 0
    private(set) var isWriting = false

    /// Adds a line. Returns whether the caller has to start writing the lines to the log.
    mutating func append(_ line: some Collection<UInt8>) -> Bool {
        guard text.count + line.count <= Self.limit else {
            dropped += 1
            return false
        }
        text += line
        lines += 1
        defer { isWriting = true }
        return !isWriting
    }

    /// Removes and returns all lines. If there are none, returns nil and records that writing has ended.
    mutating func take() -> (text: [UInt8], lines: Int)? {
        guard !text.isEmpty else {
            isWriting = false
            return nil
        }
        defer { (text, lines) = ([], 0) }
        return (text, lines)
    }
}
