/// Ogg files with Vorbis, Opus or FLAC audio. A video lasts as long as its sound.
struct OggFile {
    /// So much of the end is searched for the last page of audio.
    private static let tailBytes = 128 << 10
    /// The most streams that are examined for audio at the beginning.
    private static let streamLimit = 32

    private struct Page {
        let isFirst: Bool
        let isLast: Bool
        /// The samples up to the end of the page, or -1 if no packet ends on it.
        let position: Int
        let serial: Int
        let body: Range<Int>
    }

    private struct Audio {
        let serial: Int
        let rate: Int
        var skippedSamples = 0

        func seconds(upTo page: Page) -> Double? {
            page.serial == serial && page.position > 0 ? Double(page.position - skippedSamples) / Double(rate) : nil
        }
    }

    let file: MediaBytes

    func seconds(from start: Int) -> Double? {
        guard let audio = pages(from: start).prefix(Self.streamLimit).compactMap(audio).first else { return nil }
        let offsets = stride(from: max(start, file.length - Self.tailBytes), to: file.length, by: 1)
        let tail = offsets.first { page(at: $0) != nil }.map { Array(pages(from: $0)) } ?? []
        if !tail.contains(where: \.isFirst), let seconds = tail.compactMap(audio.seconds).last { return seconds }
        return secondsOfChain(from: start)
    }

    var end: (MediaCondition.Ending, promisesMore: Bool) {
        let offsets = stride(from: max(0, file.length - Self.tailBytes), to: file.length, by: 1)
        guard let last = offsets.first(where: { page(at: $0) != nil }).flatMap({ Array(pages(from: $0)).last }) else {
            return (.unknown, false)
        }
        return last.isLast ? (.clean, false) : (last.body.upperBound == file.length ? .clean : .ragged, true)
    }

    /// Visits every page, because streams may follow one another, each with its own count of samples.
    private func secondsOfChain(from start: Int) -> Double {
        var (earlier, seconds) = (0.0, 0.0)
        var current: Audio?
        for page in pages(from: start) {
            if let next = audio(beginningOn: page) { (current, earlier, seconds) = (next, earlier + seconds, 0) }
            seconds = current?.seconds(upTo: page) ?? seconds
        }
        return earlier + seconds
    }

    private func audio(beginningOn page: Page) -> Audio? {
        guard page.isFirst else { return nil }
        let (serial, body) = (page.serial, page.body.lowerBound)
        if file.has("\u{1}vorbis", at: body) { return Audio(serial: serial, rate: file.littleEndian(4, at: body + 12)) }
        if file.has("\u{7F}FLAC", at: body) {
            return Audio(serial: serial, rate: file.bigEndian(3, at: body + 27) >> 4)
        }
        guard file.has("OpusHead", at: body) else { return nil }
        return Audio(serial: serial, rate: 48_000, skippedSamples: file.littleEndian(2, at: body + 10))
    }

    private func pages(from start: Int) -> some Sequence<Page> {
        sequence(state: start) { offset -> Page? in
            guard let page = page(at: offset) else { return nil }
            offset = page.body.upperBound
            return page
        }
    }

    private func page(at offset: Int) -> Page? {
        guard file.has("OggS\0", at: offset) else { return nil }
        let body = offset + 27 + file[offset + 26]
        let end = (offset + 27..<body).reduce(body) { $0 + file[$1] }
        guard end <= file.length else { return nil }
        return Page(
            isFirst: file[offset + 5] & 2 != 0, isLast: file[offset + 5] & 4 != 0,
            position: file.littleEndian(8, at: offset + 6),
            serial: file.littleEndian(4, at: offset + 14), body: body..<end)
    }
}
