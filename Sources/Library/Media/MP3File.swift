/// MPEG 1, 2 and 2.5 audio, layers II and III.
struct MP3File {
    /// The most ID3v2 tags in a row.
    private static let tagLimit = 64
    /// The search for a frame gives up after so many bytes.
    private static let junkLimit = 1 << 20
    /// So many frames in a row do not occur by chance.
    private static let leastFrames = 5
    /// Up to 256 MiB, every frame is counted. A longer file is estimated from evenly spread samples of that total size.
    private static let sampleCount = 2048
    private static let sampleBytes = 128 << 10

    let file: MediaBytes

    func seconds(from start: Int) -> Double? {
        let end = endOfAudio
        guard let first = nextFrame(from: start, before: end) else { return nil }
        let bytes = end - first.offset
        // Joining or cutting files leaves a stale summary.
        if let summary = summary(in: first), summary.frames > 0, abs(summary.bytes - bytes) <= first.size + 128 {
            return Double(summary.frames) * first.seconds
        }
        let count = bytes <= Self.sampleCount * Self.sampleBytes ? 1 : Self.sampleCount
        let size = count == 1 ? bytes : Self.sampleBytes
        var (seconds, audioBytes) = (0.0, 0)
        for index in 0..<count {
            let offset = first.offset + bytes / count * index
            for frame in frames(in: offset..<offset + size) {
                seconds += frame.seconds
                audioBytes += frame.size
            }
        }
        // An archive or a video may contain some frames too.
        guard audioBytes >= count * size / 2 else { return nil }
        return count == 1 ? seconds : seconds * Double(bytes) / Double(audioBytes)
    }

    func end(from start: Int) -> (MediaCondition.Ending, promisesMore: Bool) {
        let end = endOfAudio
        guard let first = nextFrame(from: start, before: min(end, start + Self.sampleBytes)) else {
            return (.unknown, false)
        }
        let promised = summary(in: first)?.bytes ?? 0
        let last = Array(frames(in: max(first.offset, end - Self.sampleBytes)..<end)).last
        // Other bytes after the last frame may be padding, or a tag of another kind.
        return (
            last?.end == end ? .clean : last?.end ?? 0 > end ? .ragged : .unknown,
            promised - promised / 100 > file.length - first.offset + first.size
        )
    }

    /// The offset after the ID3v2 tags that begin at `start`, if any.
    func endOfTags(at start: Int) -> Int {
        var offset = start
        for _ in 0..<Self.tagLimit {
            guard file.has("ID3", at: offset), (2...4).contains(file[offset + 3]) else { break }
            let footer = file[offset + 5] & 0x10 == 0 ? 0 : 10
            offset += 10 + footer + (6..<10).reduce(0) { $0 << 7 | file[offset + $1] & 0x7F }
        }
        return offset
    }

    /// Where the APE and ID3v1 tags begin.
    private var endOfAudio: Int {
        let end = file.length - (file.has("TAG", at: file.length - 128) ? 128 : 0)
        guard file.has("APETAGEX", at: end - 32) else { return end }
        let header = file[end - 9] & 0x80 == 0 ? 0 : 32
        return max(0, end - header - file.littleEndian(4, at: end - 20))
    }

    /// The counts of a Xing, Info or VBRI header.
    private func summary(in frame: Frame) -> (frames: Int, bytes: Int)? {
        let (xing, vbri) = (frame.offset + 4 + frame.sideInformationBytes, frame.offset + 36)
        if file.has("Xing", at: xing) || file.has("Info", at: xing), file[xing + 7] & 3 == 3 {
            return (file.bigEndian(4, at: xing + 8), file.bigEndian(4, at: xing + 12))
        }
        return file.has("VBRI", at: vbri) ? (file.bigEndian(4, at: vbri + 14), file.bigEndian(4, at: vbri + 10)) : nil
    }

    private func frames(in range: Range<Int>) -> some Sequence<Frame> {
        sequence(state: range.lowerBound) { offset -> Frame? in
            guard offset < range.upperBound else { return nil }
            let frame = Frame(file, at: offset) ?? nextFrame(from: offset, before: range.upperBound)
            offset = frame?.end ?? range.upperBound
            return frame
        }
    }

    private func nextFrame(from start: Int, before end: Int) -> Frame? {
        var offset = start
        for _ in 0..<Self.junkLimit {
            if file[offset] == Int(UInt8(ascii: "I")) { offset = endOfTags(at: offset) }
            guard offset < end else { break }
            if let first = Frame(file, at: offset) {
                let run = sequence(first: first) { Frame(file, at: $0.end) }.prefix(Self.leastFrames)
                if run.count(where: { $0.seconds == first.seconds }) == Self.leastFrames { return first }
            }
            offset += 1
        }
        return nil
    }

    private struct Frame {
        private static let layer2Kilobits = [32, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320, 384]
        private static let layer3Kilobits = [32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320]
        private static let mpeg2Kilobits = [8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160]
        private static let sampleRates = [44_100, 48_000, 32_000]

        let offset: Int
        let size: Int
        let seconds: Double
        let sideInformationBytes: Int

        var end: Int { offset + size }

        init?(_ file: MediaBytes, at offset: Int) {
            guard file[offset] == 0xFF else { return nil }
            let header = file.bigEndian(4, at: offset)
            let (version, layer) = (header >> 19 & 3, 4 - (header >> 17 & 3))
            let (bitRateIndex, rateIndex) = (header >> 12 & 15, header >> 10 & 3)
            guard header >> 21 == 0x7FF, version != 1, layer == 2 || layer == 3, (1...14).contains(bitRateIndex),
                rateIndex < 3
            else { return nil }
            let (isMPEG1, isMono) = (version == 3, header >> 6 & 3 == 3)
            let kilobits = !isMPEG1 ? Self.mpeg2Kilobits : layer == 2 ? Self.layer2Kilobits : Self.layer3Kilobits
            let rate = Self.sampleRates[rateIndex] / (4 - version)
            let samples = isMPEG1 || layer == 2 ? 1152 : 576
            let padding = header >> 9 & 1
            self.offset = offset
            size = samples * 125 * kilobits[bitRateIndex - 1] / rate + padding
            seconds = Double(samples) / Double(rate)
            sideInformationBytes = isMPEG1 ? (isMono ? 17 : 32) : (isMono ? 9 : 17)
        }
    }
}
