import Foundation
public import Primitives

// The JSON forms of basic types: byte counts as integers, IDs and places in their usual text form, times as ISO 8601 in
// UTC.

extension ByteCount: Codable {
    public init(from decoder: any Decoder) throws {
        self.init(try decoder.singleValueContainer().decode(Int64.self))
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(bytes)
    }
}

/// A type that is encoded as its text form.
public protocol CodedAsText: LosslessStringConvertible, Codable {}

extension CodedAsText {
    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let value = Self(text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "“\(text)” is not a \(Self.self)")
        }
        self = value
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }
}

extension NodeID: CodedAsText {}
extension FileID: CodedAsText {}
extension Place: CodedAsText {}

extension WallTime: Codable {
    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let time = WallTime(iso8601: text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "“\(text)” is not a time")
        }
        self = time
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(iso8601)
    }

    private static let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)

    /// `"2026-05-01T12:00:00.000Z"`.
    public var iso8601: String {
        // The style cuts digits off, and the nearest `Double` may be just below the millisecond.
        Date(timeIntervalSince1970: (Double(milliseconds) + 0.25) / 1000).formatted(Self.style)
    }

    public init?(iso8601 text: String) {
        guard let date = try? Date(text, strategy: Self.style) else { return nil }
        self.init(milliseconds: Int64((date.timeIntervalSince1970 * 1000).rounded()))
    }
}
