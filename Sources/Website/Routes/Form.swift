import Edge
import Foundation
import Operations
import Primitives

/// The fields of a form or of a query. A missing field is empty.
struct Form: Equatable, Sendable {
    /// The longest body of a form without files: enough for the longest description in any script.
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
        guard fields.reduce(0, { $0 + $1.key.utf8.count + $1.value.utf8.count }) <= Self.byteLimit else {
            throw HTTPError(.contentTooLarge, "The fields of the form are longer than \(ByteCount(Self.byteLimit)).")
        }
    }

    subscript(name: String) -> String { fields[name] ?? "" }

    /// Text with line breaks, without other control characters and without spaces at its ends.
    func text(_ name: String, limit: Int) throws(AdminError) -> String {
        let lines = self[name].split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let text = lines.map { $0.replacing("\t", with: " ").printable }.joined(separator: "\n")
            .trimmingCharacters(in: .whitespacesAndNewlines)
        guard text.unicodeScalars.count <= limit else {
            throw AdminError(.unusable, "The \(name) can have at most \(limit) characters.")
        }
        return text
    }

    func line(_ name: String, limit: Int) throws(AdminError) -> String {
        try text(name, limit: limit).replacing("\n", with: " ")
    }

    /// Nil if the field is empty.
    func number(_ name: String, in range: ClosedRange<Int>) throws(AdminError) -> Int? {
        let text = try line(name, limit: 30)
        guard !text.isEmpty else { return nil }
        guard let number = Int(text), range.contains(number) else {
            throw AdminError(
                .unusable, "For “\(name)”, give a whole number from \(range.lowerBound) to \(range.upperBound).")
        }
        return number
    }

    /// The fields `disk` and `allowance`.
    func limits() throws(AdminError) -> AccountLimits {
        AccountLimits(
            disk: try AccountLimits.limit(in: self["disk"]), allowance: try AccountLimits.limit(in: self["allowance"]))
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
