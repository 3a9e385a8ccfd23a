/// Base32 of RFC 4648, section 6, in lower case and without padding.
public enum Base32 {
    private static let alphabet: [UInt8] = Array("abcdefghijklmnopqrstuvwxyz234567".utf8)

    /// Encodes five bits in each character; the last character is padded with zero bits.
    public static func encode(_ bytes: some Collection<UInt8>) -> String {
        let alphabet = alphabet
        return String(unsafeUninitializedCapacity: (bytes.count * 8 + 4) / 5) { text in
            var (pending, bits, count) = (0, 0, 0)
            for byte in bytes {
                pending = pending &<< 8 | Int(byte)
                bits += 8
                while bits >= 5 {
                    bits -= 5
                    text[count] = alphabet[pending &>> bits & 31]
                    count += 1
                }
            }
            guard bits > 0 else { return count }
            text[count] = alphabet[pending &<< (5 - bits) & 31]
            return count + 1
        }
    }

    /// Returns nil if the text is not base32, has a superfluous character, or has unused bits at the end that are not
    /// zero. So each value has only one lower-case encoding, and links can be compared as text. Upper case is accepted
    /// as well, because people type it.
    public static func decode(_ text: some StringProtocol) -> [UInt8]? {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.utf8.count * 5 / 8)
        var pending: UInt32 = 0
        var bits = 0
        for character in text.utf8 {
            guard let value = value(of: character) else { return nil }
            pending = pending << 5 | value
            bits += 5
            if bits >= 8 {
                bits -= 8
                bytes.append(UInt8(truncatingIfNeeded: pending >> UInt32(bits)))
                pending &= (1 << UInt32(bits)) - 1
            }
        }
        guard bits < 5, pending == 0 else { return nil }
        return bytes
    }

    private static func value(of character: UInt8) -> UInt32? {
        switch character {
        case UInt8(ascii: "a")...UInt8(ascii: "z"): UInt32(character - UInt8(ascii: "a"))
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): UInt32(character - UInt8(ascii: "A"))
        case UInt8(ascii: "2")...UInt8(ascii: "7"): UInt32(character - UInt8(ascii: "2")) + 26
        default: nil
        }
    }
}
