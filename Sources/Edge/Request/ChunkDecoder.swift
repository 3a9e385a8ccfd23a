import NIOCore

/// Reads a body in the chunked transfer coding (RFC 9112, section 7.1). Extensions and trailers are ignored.
struct ChunkDecoder {
    private enum Expecting: Equatable { case size, data(Int), endOfData, nothing }

    private static let lineLimit = 1024
    private static let malformed = HTTPError(.badRequest, "The chunks of the request's body cannot be read.")

    private var expecting = Expecting.size
    private var decoded: [UInt8] = []

    /// The next `length` bytes of the body, or fewer at its end. Nil if more input is needed.
    mutating func take(_ length: Int, from input: inout ByteBuffer) throws(HTTPError) -> [UInt8]? {
        while decoded.count < length, expecting != .nothing {
            guard try advance(in: &input, upTo: length) else { return nil }
        }
        defer { decoded = [] }
        return decoded
    }

    private mutating func advance(in input: inout ByteBuffer, upTo length: Int) throws(HTTPError) -> Bool {
        switch expecting {
        case .data(let left):
            let count = min(left, input.readableBytes, length - decoded.count)
            guard count > 0, let bytes = input.readBytes(length: count) else { return false }
            decoded += bytes
            expecting = count < left ? .data(left - count) : .endOfData
        case .size:
            guard let line = try Self.line(in: &input) else { return false }
            let digits = line.prefix { $0 != ";" && $0 != " " }
            guard digits.allSatisfy(\.isHexDigit), let size = Int(digits, radix: 16) else { throw Self.malformed }
            expecting = size == 0 ? .nothing : .data(size)
        case .endOfData:
            guard let line = try Self.line(in: &input) else { return false }
            guard line.isEmpty else { throw Self.malformed }
            expecting = .size
        case .nothing: break
        }
        return true
    }

    private static func line(in input: inout ByteBuffer) throws(HTTPError) -> String? {
        guard let end = input.readableBytesView.prefix(lineLimit).firstIndex(of: UInt8(ascii: "\n")) else {
            guard input.readableBytes < lineLimit else { throw malformed }
            return nil
        }
        guard let bytes = input.readBytes(length: end + 1 - input.readerIndex),
            bytes.dropLast().last == UInt8(ascii: "\r")
        else { throw malformed }
        return String(decoding: bytes.dropLast(2), as: UTF8.self)
    }
}
