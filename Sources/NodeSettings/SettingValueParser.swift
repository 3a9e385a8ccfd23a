import Allowance
import Catalogue
import Foundation
public import Primitives

/// Parses the text that people write for a setting. Nil means that the text is invalid.
public enum SettingValueParser {
    static func name(_ text: String) -> String? { line(text, limit: Settings.nameLimit) }

    /// A text that readers see, such as the operator's contact.
    static func readerText(_ text: String) -> String? { line(text, limit: Settings.readerTextLimit) }

    /// Accepts one line of text with at least one visible character.
    private static func line(_ text: String, limit: Int) -> String? {
        let isVisible = text.unicodeScalars.contains { !$0.isInvisible && !$0.isJoining && $0 != " " }
        return (1...limit).contains(text.utf8.count) && isVisible && hidden(in: text) == nil ? text : nil
    }

    /// The first character that is not allowed in a name or a text for readers. Other nodes refuse unprintable names,
    /// and people cannot tell apart two names that differ in an invisible character. Spaces of any width count as
    /// visible. Invisible characters that join emoji or letters are allowed.
    static func hidden(in text: String) -> Unicode.Scalar? {
        text.unicodeScalars.first { scalar in
            !scalar.isPrintable
                || scalar.isInvisible && !scalar.isJoining && scalar.properties.generalCategory != .spaceSeparator
        }
    }

    /// This machine's name, cut to the length that fits on a contact card.
    static let hostName: String = {
        var buffer = [CChar](repeating: 0, count: 256)
        guard gethostname(&buffer, buffer.count - 1) == 0 else { return "node" }
        let text = String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return name(String(text.prefix(Settings.nameLimit))) ?? "node"
    }()

    static func listen(_ text: String) -> Endpoint? {
        Endpoint(text).flatMap { $0.port > 0 ? $0 : nil }
    }

    static func flag(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "true", "yes": true
        case "false", "no": false
        default: nil
        }
    }

    /// When a pause ends: nil for `on`, and `WallTime.latest` for `off`.
    static func pause(_ text: String) -> WallTime?? {
        if let isOn = flag(text) ?? ["on": true, "off": false][text.lowercased()] {
            return .some(isOn ? nil : .latest)
        }
        return (try? Date(text.replacing(" ", with: "T"), strategy: .iso8601)).map { WallTime($0) }
    }

    /// An amount for each day: `"500MB"`, or `"500MB/day"`.
    static func dailyAmount(_ text: String) -> ByteCount? {
        let parts = text.split(separator: "/", maxSplits: 1).map { trimmed(String($0)) }
        guard parts.count < 2 || parts[1].lowercased() == "day" else { return nil }
        return parts.first.flatMap(amount)
    }

    static func location(_ text: String) -> Place? { CountryPlaces.place(of: text.uppercased()) ?? Place(text) }

    static func quota(_ text: String) -> Settings.Quota? {

        let text = text.replacing(" per ", with: "/")
        let parts = (text.contains("/") ? text : text + "/month").split(
            separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let limit = limit(trimmed(String(parts[0]))),
            let period = PeriodKind(rawValue: trimmed(String(parts[1])).lowercased())
        else { return nil }
        return Settings.Quota(limit: limit, period: period)
    }

    static func limit(_ text: String) -> ByteCount? {
        text.lowercased() == "unlimited" ? BillingTerms.unlimited : amount(text)
    }

    static func directions(_ text: String) -> BilledDirections? {
        BilledDirections(rawValue: text.lowercased().filter { $0 != " " })
    }

    /// `auto`, or a name that Linux accepts.
    static func interface(_ text: String) -> String? {
        guard text.lowercased() != "auto" else { return "auto" }
        let names = text.split { ",[]".contains($0) || $0.isWhitespace }
        let areValid = names.allSatisfy {
            $0.wholeMatch(of: #/[A-Za-z0-9_.+-]{1,15}/#) != nil && !["auto", "none"].contains($0.lowercased())
        }
        return areValid && (1...16).contains(names.count) ? names.joined(separator: ",") : nil
    }

    /// An amount above zero.
    static func amount(_ text: String) -> ByteCount? {
        ByteCount(text).flatMap { $0 > .zero ? $0 : nil }
    }

    static func timeZone(_ text: String) -> TimeZone? {
        if ["utc", "gmt"].contains(text.lowercased()) { return .gmt }
        return TimeZone.knownTimeZoneIdentifiers.first { $0.lowercased() == text.lowercased() }
            .flatMap { TimeZone(identifier: $0) } ?? linkedTimeZone(text)
    }

    /// Foundation lists only one name for each zone, but knows the others too, such as Asia/Kolkata and Etc/UTC.
    /// Abbreviations such as IST are ambiguous, and count only if the system has a zone of that name.
    private static func linkedTimeZone(_ text: String) -> TimeZone? {
        let names = (try? FileManager.default.subpathsOfDirectory(atPath: "/usr/share/zoneinfo")) ?? []
        let name = names.first { $0.lowercased() == text.lowercased() } ?? (text.contains("/") ? text : nil)
        return name.flatMap { TimeZone(identifier: $0) }
    }

    /// A host name with at least one dot, in lower case. A name in another script has to have the form that the DNS
    /// uses (`xn--…`).
    static func domain(_ text: String) -> String? {
        let name = text.lowercased().hasSuffix(".") ? String(text.lowercased().dropLast()) : text.lowercased()
        return HostAndPort.labels(of: name)?.count ?? 0 > 1 && IPAddress(name) == nil ? name : nil
    }

    /// A whole percentage from 1 to 100: `"10 %"`, `"10%"`.
    static func percentage(_ text: String) -> Int64? {
        guard text.hasSuffix("%"), let count = Int64(trimmed(String(text.dropLast()))),
            HoldingPolicy.publisherPercents.contains(count)
        else { return nil }
        return count
    }

    static func pulse(_ text: String) -> Duration? {
        Duration(text).flatMap { Settings.pulseBounds.contains($0) ? $0 : nil }
    }

    /// A media type or a prefix of media types, in lower case: `"video/"`, `"application/pdf"`.
    static func mediaType(_ text: String) -> String? {
        let text = text.lowercased()
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        let isToken = { (part: Substring) in
            part.utf8.allSatisfy { byte in
                (97...122).contains(byte) || (48...57).contains(byte) || "!#$&^_.+-".utf8.contains(byte)
            }
        }
        return parts.count == 2 && !parts[0].isEmpty && parts.allSatisfy(isToken) ? text : nil
    }

    /// An absolute path, with `~`, `.` and `..` resolved.
    static func absolute(_ path: String, in directory: String, home: String?) -> String {
        if let home, path == "~" || path.hasPrefix("~/") { return home + path.dropFirst() }
        let whole = path.hasPrefix("/") ? path : directory + "/" + path
        return URL(filePath: whole).standardizedFileURL.path(percentEncoded: false).droppingTrailingSlash
    }

    /// Normalises an amount, an address or a keyword: replaces look-alike characters with their ASCII equivalents.
    public static func typed(_ text: String) -> String { trimmed(text.withoutOuterQuotes.asciiFolded) }

    static func trimmed(_ text: String) -> String {
        text.trimmingCharacters(in: .whitespaces)
    }
}

/// The URL of a node as a browser shows it: `http` or `https`, a host and perhaps a port; no path.
public struct NodeURL: CustomStringConvertible {
    public let description: String
    public let authority: HostAndPort

    public init?(_ text: String) {
        let text = text.droppingTrailingSlash
        let schemes: [(prefix: String, port: UInt16)] = [("http://", 80), ("https://", 443)]
        guard let scheme = schemes.first(where: { text.lowercased().hasPrefix($0.prefix) }),
            let authority = HostAndPort(text.dropFirst(scheme.prefix.count), defaultPort: scheme.port)
        else { return nil }
        self.authority = authority
        let written = authority.description
        description =
            scheme.prefix
            + (authority.port == scheme.port ? String(written.dropLast("\(authority.port)".count + 1)) : written)
        guard description.utf8.count <= Settings.urlLimit else { return nil }
    }

    /// Nil if the endpoint has a wildcard address (0.0.0.0 or [::]), since others cannot connect to such an address.
    public init?(listeningOn endpoint: Endpoint) {
        guard endpoint.address != .v4(0), endpoint.address != .v6(high: 0, low: 0) else { return nil }
        authority = HostAndPort(endpoint)
        description = "http://\(endpoint)"
    }
}

extension String {
    fileprivate var droppingTrailingSlash: String {
        count > 1 && hasSuffix("/") ? String(dropLast()) : self
    }
}
