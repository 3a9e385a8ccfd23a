import Glibc

/// Finds the end of a request head. It checks each byte only once, however slowly the bytes arrive.
struct HeadScanner: Sendable {
    /// The number of bytes checked so far.
    private var scanned = 0
    /// Where the current line starts.
    private var lineStart = 0

    /// The length of the head, including its empty line; nil while it is incomplete.
    mutating func length(of bytes: UnsafeRawBufferPointer) throws(HTTPError) -> Int? {
        let limit = min(bytes.count, HTTPRequestHead.byteLimit)
        while scanned < limit {
            let lineFeed = bytes.first("\n", in: scanned..<limit)
            scanned = lineFeed.map { $0 + 1 } ?? limit
            guard lineFeed != nil else { break }
            guard scanned >= 2, bytes[scanned - 2] == UInt8(ascii: "\r") else {
                throw HTTPError(.badRequest, "A line of the request head ends without a carriage return.")
            }
            guard scanned - lineStart > 2 else { return scanned }
            lineStart = scanned
        }
        guard scanned < HTTPRequestHead.byteLimit else {
            throw lineStart == 0
                ? HTTPError(.uriTooLong, "The request line is longer than 16 KiB.")
                : HTTPError(.headTooLarge, "The request head is larger than 16 KiB.")
        }
        return nil
    }

    /// Prepares for the next head.
    mutating func reset() {
        self = HeadScanner()
    }
}

extension UnsafeRawBufferPointer {
    func first(_ character: Unicode.Scalar, in range: Range<Int>) -> Int? {
        guard let baseAddress, let found = memchr(baseAddress + range.lowerBound, CInt(character.value), range.count)
        else { return nil }
        return UnsafeRawPointer(found) - baseAddress
    }
}

/// The characters that a part of a head may have.
struct ASCIISet {
    private var bits: UInt128 = 0

    init(lettersDigitsAnd symbols: String) {
        for byte in (symbols + "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz").utf8 {
            bits |= 1 << byte
        }
    }

    subscript(byte: UInt8) -> Bool {
        byte < 128 && UInt64(truncatingIfNeeded: byte < 64 ? bits : bits >> 64) &>> UInt64(byte) & 1 != 0
    }
}
