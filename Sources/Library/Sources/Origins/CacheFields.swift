import Claims
import Edge
import Operations
import Primitives
import Transport

/// What the head of an origin's response means for a shared cache (RFC 9111).
struct CacheFields: Sendable {
    /// Readers get these as the origin has sent them.
    private static let passedOn = PathFile.travellingFields.map(\.name)
    /// Such dates are in the first days of 1970 or 1980.
    private static let lastFixedDate: Int64 = 315_619_200

    /// Whether a redirect can take all these fields along.
    static func canTravel(_ fields: [String: String]) -> Bool {
        fields.allSatisfy { passedOn.contains($0) && $1.utf8.count <= PathFile.fieldLimit }
    }

    let head: AnswerHead
    /// When it arrived, in seconds since 1970.
    let received: Int64
    var streamPart: StreamPart?

    // MARK: The file

    var entityTag: String? { short("etag") }
    var modified: Int64? { second("last-modified") }
    /// Servers make validators from the second of the last change, so those of the current second may outlast a change.
    /// A live stream cannot wait for the next one. Its segments do not change, and its playlists are compared by their bytes.
    var isFromThisSecond: Bool { streamPart == nil && modified != nil && modified == second("date") }
    var validator: String? {
        streamPart == .playlist ? nil : entityTag ?? (isFromThisSecond ? nil : short("last-modified"))
    }
    /// Reproducible builds give all versions the same date, from which servers also make their tags.
    var hasStrongValidator: Bool { validator?.hasPrefix("W/") == false && modified ?? .max > Self.lastFixedDate }
    var hasRanges: Bool { head.status == 206 || items("accept-ranges").contains("bytes") }
    /// Whether the ranges of several responses fit together.
    var hasSafeRanges: Bool { hasRanges && hasStrongValidator }
    var isChunked: Bool { items("transfer-encoding").contains("chunked") }
    var coding: String? { short("content-encoding").flatMap { ["", "identity"].contains($0.lowercased()) ? nil : $0 } }

    /// Nil if it says no more than that these are bytes.
    var mediaType: String? {
        short("content-type").flatMap { MediaType.isWellFormed($0) && !$0.hasSuffix("/octet-stream") ? $0 : nil }
    }

    var isPage: Bool { mediaType?.lowercased().hasPrefix("text/html") == true }

    /// The offset of the body's first byte, and the length of the whole file if that is stated.
    var extent: (start: Int64, length: Int64?)? {
        guard head.status == 206 else { return (0, isChunked ? nil : count(short("content-length"))) }
        let numbers = short("content-range")?.dropFirst("bytes ".count).split { "-/".contains($0) } ?? []
        guard numbers.count == 3, let start = count(numbers[0]) else { return nil }
        return (start, count(numbers[2]))
    }

    // MARK: Sharing and keeping

    var isPrivate: Bool {
        // The second field is for CDNs (RFC 9213), and may write a directive as `no-store=?1`.
        let directives =
            items("cache-control")
            + items("cdn-cache-control").map { $0.prefix { $0 != ";" }.replacing("=?1", with: "") }.map(String.init)
        return directives.contains("private") || directives.contains("no-store") && streamPart != .playlist
            || items("vary").contains("*")
    }

    /// A cookie may come with a file that is made for one reader, unless the origin says that it is for all.
    var hasOwnCookie: Bool { short("set-cookie", limit: .max) != nil && !has("public") && seconds("s-maxage") == nil }

    var terms: PathPhase.Terms {
        let stated = has("no-cache") ? 0 : seconds("s-maxage") ?? statedLifetime
        var terms = PathPhase.Terms(lifetime: stated.map { .seconds(max(0, $0 - age)) })
        (terms.isAlwaysChecked, terms.hasValidator) = (stated == 0, validator != nil)
        terms.allowsStale = !["no-cache", "must-revalidate", "proxy-revalidate"].contains(where: has)
        terms.unchangedFor = modified.map { .seconds(max(0, (second("date") ?? received) - $0)) }
        return terms
    }

    var presentation: Presentation {
        var fields = Self.passedOn.reduce(into: [String: String]()) { fields, name in
            // A line that begins with a robot's name would claim those after it.
            let lines = head.fields.values(of: name).filter(\.isPrintable).sorted {
                !$0.contains(":") && $1.contains(":")
            }
            for line in lines where (fields[name]?.utf8.count ?? 0) + line.utf8.count <= 1000 {
                fields[name] = fields[name].map { "\($0), \(line)" } ?? line
            }
        }
        if let disposition = short("content-disposition", limit: 600), disposition.lowercased().hasPrefix("attachment")
        {
            fields["Content-Disposition"] = disposition
        }
        return Presentation(
            lifetime: has("no-cache") ? nil : statedLifetime, made: received - age,
            fields: fields.isEmpty ? nil : fields)
    }

    /// What `Retry-After` asks for.
    var pause: Duration? {
        (count(short("retry-after")) ?? second("retry-after").map { $0 - received }).map {
            .seconds(min(max(0, $0), 86_400))
        }
    }

    private var statedLifetime: Int64? {
        seconds("max-age")
            ?? short("expires").map { _ in max(0, (second("expires") ?? 0) - (second("date") ?? received)) }
    }

    private var age: Int64 {
        max(min(count(short("age")) ?? 0, Int64(Int32.max)), received - (second("date") ?? received))
    }

    private func has(_ directive: String) -> Bool { items("cache-control").contains(directive) }

    private func seconds(_ directive: String) -> Int64? {
        items("cache-control").first { $0.hasPrefix(directive + "=") }.map {
            let digits = $0.dropFirst(directive.count + 1)
            // RFC 9111, section 1.2.2.
            return !digits.isEmpty && digits.allSatisfy(\.isNumber) ? Int64(Int32(digits) ?? .max) : 0
        }
    }

    private func count(_ text: (some StringProtocol)?) -> Int64? {
        text.flatMap { Int64($0) }.flatMap { $0 < 0 ? nil : $0 }
    }

    private func short(_ name: String, limit: Int = 200) -> String? {
        head.fields.values(of: name).first.flatMap { $0.utf8.count <= limit && $0.isPrintable ? $0 : nil }
    }

    private func items(_ name: String) -> [String] {
        head.fields.values(of: name).flatMap { $0.lowercased().filter { !" \t\"".contains($0) }.split(separator: ",") }
            .map(String.init)
    }

    private func second(_ name: String) -> Int64? { short(name).flatMap(HTTPDate.second) }
}

/// What readers are told with a file, besides its type and date.
struct Presentation: Codable, Equatable, Sendable {
    /// For how many seconds browsers may keep it, from the second `made` on.
    var lifetime: Int64?
    var made: Int64 = 0
    var fields: [String: String]?
}
