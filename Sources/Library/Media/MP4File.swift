/// MP4, M4A and QuickTime files, which consist of nested boxes. A range stands for the content of a box.
struct MP4File {
    static let firstBoxes = ["ftyp", "moov", "mdat", "wide", "free", "skip"]
    /// Further tracks are ignored.
    private static let trackLimit = 64

    private struct Track {
        let ticksPerSecond: Double
        var ticks: Double
        var ticksPerSample = 0
    }

    let file: MediaBytes

    func seconds(from start: Int) -> Double? {
        guard start < file.length, let movie = box("moov", in: start..<file.length) else { return nil }
        guard let defaults = box("mvex", in: movie) else {
            return box("mvhd", in: movie).map(timing).map { $0.ticks / $0.ticksPerSecond }
        }
        var tracks = tracks(in: movie)
        for box in boxes("trex", in: defaults) { tracks[word(1, of: box)]?.ticksPerSample = word(3, of: box) }
        for fragment in boxes("moof", in: start..<file.length) {
            for part in boxes("traf", in: fragment) { add(part, to: &tracks) }
        }
        return tracks.values.map { $0.ticks / $0.ticksPerSecond }.filter(\.isFinite).max()
    }

    /// Whether it has both its description and all of its samples.
    func isWhole(from start: Int) -> Bool {
        let all = start..<file.length
        guard box("moov", in: all) != nil else { return false }
        return boxes("mdat", in: all).count { _ in true } >= max(1, boxes("moof", in: all).count { _ in true })
    }

    private func tracks(in movie: Range<Int>) -> [Int: Track] {
        var tracks: [Int: Track] = [:]
        for track in boxes("trak", in: movie).prefix(Self.trackLimit) {
            guard let header = box("tkhd", in: track), let media = box("mdia", in: track),
                var timing = box("mdhd", in: media).map(timing)
            else { continue }
            // Without samples before the first fragment, a duration in the header is that of the fragments.
            let samples = ["minf", "stbl", "stts"].reduce(media) { box($1, in: $0) ?? 0..<0 }
            if word(1, of: samples) == 0 { timing.ticks = 0 }
            tracks[word(file[header.lowerBound] == 1 ? 5 : 3, of: header)] = timing
        }
        return tracks
    }

    /// Reads a movie header or a media header. A duration with all bits set is unknown.
    private func timing(in header: Range<Int>) -> Track {
        let isWide = file[header.lowerBound] == 1
        let ticks = isWide ? word(6, of: header) << 32 | word(7, of: header) : word(4, of: header)
        let rate = word(isWide ? 5 : 3, of: header)
        return Track(ticksPerSecond: Double(rate), ticks: ticks < 0 || ticks == 0xFFFF_FFFF ? 0 : Double(ticks))
    }

    /// Adds the samples of a track fragment. The flags of its boxes say which fields are present.
    private func add(_ part: Range<Int>, to tracks: inout [Int: Track]) {
        guard let header = box("tfhd", in: part) else { return }
        let (flags, id) = (word(0, of: header), word(1, of: header))
        guard var track = tracks[id] else { return }
        let skipped = (flags & 1) * 2 + (flags >> 1 & 1)
        let ticksPerSample = flags & 8 == 0 ? track.ticksPerSample : word(2 + skipped, of: header)
        for run in boxes("trun", in: part) {
            let (flags, count) = (word(0, of: run), word(1, of: run))
            guard flags & 0x100 != 0 else {
                track.ticks += Double(count) * Double(ticksPerSample)
                continue
            }
            let (first, step) = (2 + (flags & 5).nonzeroBitCount, (flags & 0xF00).nonzeroBitCount)
            for index in stride(from: first, to: run.count / 4, by: step).prefix(count) {
                guard !file.isExhausted, file.error == nil else { return }
                track.ticks += Double(word(index, of: run))
            }
        }
        tracks[id] = track
    }

    private func word(_ index: Int, of box: Range<Int>) -> Int {
        index < box.count / 4 ? file.bigEndian(4, at: box.lowerBound + 4 * index) : 0
    }

    private func box(_ type: String, in parent: Range<Int>) -> Range<Int>? {
        boxes(type, in: parent).first { _ in true }
    }

    private func boxes(_ type: String, in parent: Range<Int>) -> some Sequence<Range<Int>> {
        sequence(state: parent.lowerBound) { offset -> Range<Int>? in
            while parent.upperBound - offset >= 8 {
                let (start, rest, stated) = (offset, parent.upperBound - offset, file.bigEndian(4, at: offset))
                let header = stated == 1 ? 16 : 8
                let size = stated == 0 ? rest : stated == 1 ? file.bigEndian(8, at: start + 8) : stated
                guard size >= header, size <= rest else { return nil }
                offset += size
                if file.has(type, at: start + 4) { return start + header..<offset }
            }
            return nil
        }
    }
}
