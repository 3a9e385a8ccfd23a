import Edge
import Foundation
import Library
import Operations
import Primitives

/// The fields of a form or of a query. A missing field is empty.
struct Form: Equatable, Sendable {
    /// For all fields together, without a description.
    static let byteLimit = 64 << 10
    static let fieldLimit = 50

    private var fields: [String: String] = [:]

    init() {}

    /// Reads `application/x-www-form-urlencoded`.
    init(encoded text: String) throws(HTTPError) {
        for pair in text.split(separator: "&", maxSplits: Self.fieldLimit) {
            let parts = pair.replacing("+", with: " ").split(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = PercentEncoding.decode(parts[0]),
                let value = parts.count == 2 ? PercentEncoding.decode(parts[1]) : ""
            else { throw Self.notUTF8 }
            try add(value, as: name)
        }
    }

    static let notUTF8 = HTTPError(.badRequest, "The form is not encoded in UTF-8.")

    mutating func add(_ value: String, as name: String) throws(HTTPError) {
        guard fields.count < Self.fieldLimit else { throw HTTPError(.badRequest, "The form has too many fields.") }
        fields[name] = value
        guard
            fields.reduce(0, { $0 + $1.key.utf8.count + ($1.key == "description" ? 0 : $1.value.utf8.count) })
                <= Self.byteLimit
        else {
            throw HTTPError(.contentTooLarge, "The fields of the form are longer than \(ByteCount(Self.byteLimit)).")
        }
    }

    subscript(name: String) -> String { fields[name] ?? "" }

    func has(_ name: String) -> Bool { fields[name] != nil }

    /// Begins the name of a hidden field that has the value with which another one was shown.
    static let shownPrefix = "was-"

    func isEdited(_ name: String) -> Bool { has(name) && fields[name] != fields[Self.shownPrefix + name] }

    var title: String { get throws(AdminError) { try PublishedText.title(self["title"]) } }
    var description: String { get throws(AdminError) { try PublishedText.description(self["description"]) } }

    /// The title and the description. Imported ones may be longer than the limits, so unchanged ones are not checked.
    func texts(after old: (title: String, description: String)) throws(AdminError) -> (String, String) {
        (
            self["title"] == old.title ? old.title : try title,
            self["description"].replacing("\r\n", with: "\n") == old.description ? old.description : try description
        )
    }

    func line(_ name: String, limit: Int) throws(AdminError) -> String {
        try PublishedText.lines(self[name], in: name, limit: limit).replacing("\n", with: " ")
    }

    /// Nil if the field is empty.
    func url(_ name: String) throws(AdminError) -> String? {
        let text = try line(name, limit: 2000)
        guard !text.isEmpty else { return nil }
        guard let url = URL(web: text.withoutOuterQuotes) else {
            throw AdminError(
                .unusable, "“\(text.excerpt)” is not an address; give one that begins with https://.", field: name)
        }
        return url.absoluteString
    }

    /// The field `date`; nil if it is empty.
    func date(in zone: TimeZone) throws(AdminError) -> WallTime? {
        let text = try line("date", limit: 60)
        guard !text.isEmpty else { return nil }
        guard let date = WallTime(written: text, zone: zone) else {
            throw AdminError(
                .unusable, "“\(text.excerpt)” is not a date from 1970 on; give one such as 2027-01-31 18:00.",
                field: "date")
        }
        return date
    }

    /// Nil if the field is empty.
    func number(_ name: String, in range: ClosedRange<Int>) throws(AdminError) -> Int? {
        let text = try line(name, limit: 30)
        guard !text.isEmpty else { return nil }
        guard let number = Int(text), range.contains(number) else {
            throw AdminError(
                .unusable, "For “\(name)”, give a whole number from \(range.lowerBound) to \(range.upperBound).",
                field: name)
        }
        return number
    }

    /// The fields `disk` and `allowance`.
    func limits() throws(AdminError) -> AccountLimits {
        func limit(_ name: String) throws(AdminError) -> ByteCount? {
            do { return try AccountLimits.limit(in: self[name]) } catch {
                throw AdminError(error.kind, error.sentence, field: name)
            }
        }
        return AccountLimits(disk: try limit("disk"), allowance: try limit("allowance"))
    }

    /// The field `collection`; nil if it is empty.
    func collection(of account: String, in records: Records) throws(AdminError) -> String? {
        let name = self["collection"]
        guard !name.isEmpty else { return nil }
        guard records.channels[Channel.key(account: account, collection: name)] != nil else {
            throw AdminError(.unusable, "There is no collection “\(name.excerpt)”; create it first.")
        }
        return name
    }
}
