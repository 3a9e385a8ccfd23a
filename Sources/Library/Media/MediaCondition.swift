/// What a file's own bytes say about whether it is whole.
public struct MediaCondition: Equatable, Sendable {
    public enum Ending: Sendable {
        case unknown
        /// It ends where a frame, a page or a box ends. A file can be cut there too.
        case clean
        /// It ends within a frame or a page. Players ignore that, and some editors leave it.
        case ragged
        /// It lacks a part without which it cannot be whole.
        case broken
    }

    public var duration: Duration?
    public var ending = Ending.unknown
    /// Whether a header promises more bytes than there are. Editors that cut a file may leave such a header.
    public var promisesMore = false

    public init(duration: Duration? = nil, ending: Ending = .unknown, promisesMore: Bool = false) {
        (self.duration, self.ending, self.promisesMore) = (duration, ending, promisesMore)
    }

    /// Takes `read` like `MediaDuration.of`.
    static func of(length: Int64, read: (_ offset: Int64, _ count: Int) throws -> [UInt8]) throws -> Self {
        var condition = Self(duration: try MediaDuration.of(length: length, read: read))
        try withoutActuallyEscaping(read) { read in
            let file = MediaBytes(length: Int(length), read: read)
            (condition.ending, condition.promisesMore) = end(of: file)
            if let error = file.error { throw error }
            if file.isExhausted { condition.ending = .unknown }
        }
        return condition
    }

    private static func end(of file: MediaBytes) -> (Ending, promisesMore: Bool) {
        let mp3 = MP3File(file: file)
        let start = mp3.endOfTags(at: 0)
        if start >= file.length { return (.broken, true) }
        if file.has("OggS", at: start) { return OggFile(file: file).end }
        if file.has("ftyp", at: start + 4) {
            return (MP4File(file: file).isWhole(from: start) ? .clean : .broken, false)
        }
        if file.has("RIFF", at: start) {
            // A recorder that does not know the length writes the greatest one.
            let stated = file.littleEndian(4, at: start + 4)
            return (.unknown, stated < 0x7FFF_0000 && start + stated > file.length)
        }
        if file.bigEndian(4, at: start) == 0x1A45_DFA3 { return (endOfMatroska(file, from: start), false) }
        if file.bigEndian(2, at: start) & 0xFFF6 == 0xFFF0 { return (endOfAAC(file, from: start), false) }
        return mp3.end(from: start)
    }

    /// A header is followed by one segment. The size of that has all bits set if it is unknown.
    private static func endOfMatroska(_ file: MediaBytes, from start: Int) -> Ending {
        var end = start
        for _ in 0..<2 {
            let width = UInt8(file[end + 4]).leadingZeroBitCount + 1
            guard width <= 8 else { return .unknown }
            let mask = 1 << (7 * width) - 1
            let size = file.bigEndian(width, at: end + 4) & mask
            guard size != mask else { return .unknown }
            end += 4 + width + size
        }
        return end > file.length ? .broken : .clean
    }

    /// Each frame of ADTS states its length.
    private static func endOfAAC(_ file: MediaBytes, from start: Int) -> Ending {
        var end = start
        while file.bigEndian(2, at: end) & 0xFFF6 == 0xFFF0 {
            end += max(7, file.bigEndian(3, at: end + 3) >> 5 & 0x1FFF)
        }
        return end == file.length ? .clean : end > file.length ? .ragged : .unknown
    }
}
