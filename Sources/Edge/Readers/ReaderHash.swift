import Primitives

/// Turns addresses and names into numbers that are the same after a restart, and that mean nothing without the node's key. A client
/// cannot aim at another one's number, since it never sees any.
struct ReaderHash: Sendable {
    let key: Bytes32

    func callAsFunction(_ word: UInt64, after earlier: UInt64 = 0) -> UInt64 {
        let (first, second, third, _) = key.words
        return SeededGenerator.mix(SeededGenerator.mix(earlier ^ word ^ first) &+ second) ^ third
    }

    func callAsFunction(_ address: IPAddress, after earlier: UInt64 = 0) -> UInt64 {
        switch address {
        case .v4(let word): self(UInt64(word), after: earlier)
        case .v6(let high, let low): self(low, after: self(high, after: earlier))
        }
    }

    /// Ignores the case of letters.
    func callAsFunction(_ text: ArraySlice<UInt8>) -> UInt64 {
        text.withUnsafeBytes { bytes in
            var (hash, offset, last) = (key.words.3, 0, UInt64(0))
            while offset + 8 <= bytes.count {
                hash = self(
                    bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self) | 0x2020_2020_2020_2020, after: hash)
                offset += 8
            }
            for index in offset..<bytes.count { last = last << 8 | UInt64(bytes[index] | 0x20) }
            return self(last, after: hash)
        }
    }
}
