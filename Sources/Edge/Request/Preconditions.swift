public import Primitives

/// The entity tag of a file, which is the same on every node: its FileID in quotes.
struct EntityTag: Sendable {
    let file: FileID

    /// Whether a list (`"a", W/"b"`, or `*`) contains the tag. If `weakly` is true, a weak tag matches too.
    func isAmong(_ list: some Sequence<ArraySlice<UInt8>>, weakly: Bool) -> Bool {
        for item in list {
            if item.elementsEqual("*".utf8) { return true }
            if weakly ? Self.opaque(item).contains(where: matches(opaque:)) : matches(item) { return true }
        }
        return false
    }

    /// The texts in quotes, without the suffix that web servers such as Apache add when they compress (`"<FileID>-gzip"`). There are
    /// several if a program has saved the tags of a redirect and of the file, and sends them as one.
    private static func opaque(_ item: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        let parts = item.split(separator: UInt8(ascii: "\""), omittingEmptySubsequences: false)
        return stride(from: 1, to: parts.count - 1, by: 2).map { parts[$0].prefix { $0 != UInt8(ascii: "-") } }
    }

    func matches(_ tag: ArraySlice<UInt8>) -> Bool {
        tag.first == UInt8(ascii: "\"") && tag.last == UInt8(ascii: "\"") && matches(opaque: tag.dropFirst().dropLast())
    }

    private func matches(opaque text: ArraySlice<UInt8>) -> Bool {
        // Entity tags are compared byte by byte. This server writes FileIDs in lower case, so a tag in upper case is a
        // different tag.
        text.count == 52 && text.allSatisfy { HTTPRequestHead.lowercase($0) == $0 } && FileID(base32: text) == file
    }
}

extension HTTPRequestHead {
    /// The result of evaluating the request's preconditions for a file (RFC 9110, section 13.2.2).
    enum Precondition: Hashable {
        case met, failed, notModified
    }

    /// - Parameter modified: the second in which the file was posted; if nil, conditions on dates are ignored.
    func precondition(for file: FileID, modified: Int64? = nil) -> Precondition {
        let tag = EntityTag(file: file)
        if let tags = list("if-match")?.map({ bytes[$0] }) {
            guard tag.isAmong(tags, weakly: false) else { return .failed }
        } else if let modified, let date = date(in: "if-unmodified-since"), modified > date {
            return .failed
        }
        if let tags = list("if-none-match")?.map({ bytes[$0] }) {
            if tag.isAmong(tags, weakly: true) { return .notModified }
        } else if let modified, let date = date(in: "if-modified-since"), modified <= date,
            !mayHaveCutFile(modified: modified)
        {
            return .notModified
        }
        return .met
    }

    /// Whether the conditions of a `PUT` or `DELETE` are met.
    /// - Parameter file: what the path leads to now; nil for nothing.
    public func allowsChange(of file: FileID?, modified: Int64?) -> Bool {
        guard let file else { return list("if-match") == nil }
        let result = precondition(for: file, modified: modified)
        // `If-Modified-Since` applies only to reading.
        return result == .met || result == .notModified && list("if-none-match") == nil
    }

    /// The requested part of the file: all of it if an `If-Range` condition fails, or if the method is not GET.
    func rangeRequest(for file: FileID, length: Int64, modified: Int64? = nil) -> RangeRequest {
        rangeField(for: file, modified: modified).map { RangeRequest(bytes[$0], length: length) } ?? .whole
    }

    /// Those that the file has, of a request for several ranges. Nil if there are too many, or if they overlap: the reader
    /// then gets the whole file.
    func severalRanges(for file: FileID, length: Int64, modified: Int64?) -> [Range<Int64>]? {
        guard let field = rangeField(for: file, modified: modified) else { return nil }
        let (unit, items) = ("bytes=".utf8, bytes[field].split(separator: UInt8(ascii: ",")))
        guard (2...RangeParts.limit).contains(items.count) else { return nil }
        var ranges: [Range<Int64>] = []
        for (index, item) in items.enumerated() {
            switch RangeRequest(
                (index == 0 ? [] : Array(unit)) + item.filter { $0 != UInt8(ascii: " ") }, length: length)
            {
            case .part(let range, _): ranges.append(range)
            case .unsatisfiable: continue
            case .whole: return nil
            }
        }
        let sorted = ranges.sorted { $0.lowerBound < $1.lowerBound }
        return zip(sorted, sorted.dropFirst()).contains { $0.overlaps($1) } ? nil : ranges
    }

    private func rangeField(for file: FileID, modified: Int64?) -> Range<Int>? {
        guard method == .get, let range = only("range") else { return nil }
        for condition in values(of: "if-range") where !EntityTag(file: file).matches(bytes[condition]) {
            // `If-Range` may have a date instead of a tag. A FileID always stands for the same content, so an exactly
            // matching date is as reliable as the tag.
            guard let modified, HTTPDate.second(in: text(condition)) == modified else { return nil }
        }
        return range
    }

    /// The date in the field of this name; nil if the field is missing, occurs more than once or has no valid date.
    func date(in field: StaticString) -> Int64? {
        only(field).flatMap { HTTPDate.second(in: text($0)) }
    }
}
