public import Foundation
import Primitives

/// The file is not text, or has an encoding other than UTF-8, UTF-16 and UTF-32.
public struct UnknownEncoding: Error, Equatable {
    /// The first line that is not UTF-8.
    public let line: Int
}

/// Reads text files that people saved, in whichever encoding the editor chose.
public enum TextFileReader {
    /// How many bytes are examined to find the encoding.
    private static let sampleLength = 4096

    /// Reads UTF-8, UTF-16 and UTF-32, with or without a byte order mark. Other encodings cannot be told apart, so they
    /// are refused. The error names the first line that is not UTF-8.
    public static func read(_ bytes: Data) throws(UnknownEncoding) -> String {
        let text: String? =
            switch encoding(of: bytes) {
            case .utf8: String(validating: bytes, as: UTF8.self)
            case .utf16(let isBig): String(validating: units(of: bytes, isBig) as [UInt16], as: UTF16.self)
            case .utf32(let isBig): String(validating: units(of: bytes, isBig) as [UInt32], as: UTF32.self)
            }
        guard let text else { throw UnknownEncoding(line: lineOfFailure(in: bytes)) }
        return text.unicodeScalars.first == "\u{FEFF}" ? String(text.unicodeScalars.dropFirst()) : text
    }

    private enum Encoding {
        case utf8
        case utf16(isBig: Bool)
        case utf32(isBig: Bool)
    }

    /// Finds the encoding by the byte order mark or the positions of zero bytes. Text in UTF-8 has no zero bytes. In
    /// UTF-16 and UTF-32, spaces, line ends and digits have a zero byte in each code unit, whatever the language.
    private static func encoding(of bytes: Data) -> Encoding {
        if bytes.starts(with: [0xFF, 0xFE, 0, 0]) { return .utf32(isBig: false) }
        if bytes.starts(with: [0, 0, 0xFE, 0xFF]) { return .utf32(isBig: true) }
        if bytes.starts(with: [0xFF, 0xFE]) { return .utf16(isBig: false) }
        if bytes.starts(with: [0xFE, 0xFF]) { return .utf16(isBig: true) }
        var zeros = [0, 0, 0, 0]
        let sample = bytes.prefix(sampleLength)
        for (index, byte) in sample.enumerated() where byte == 0 { zeros[index % 4] += 1 }
        let quarter = sample.count / 4
        guard zeros.contains(where: { $0 > 0 }) else { return .utf8 }
        // In UTF-32, the highest byte of a code unit is always zero. The second highest byte is zero too, except in
        // emoji and rare characters.
        if quarter > 0, zeros[3] >= quarter, zeros[2] * 2 > quarter { return .utf32(isBig: false) }
        if quarter > 0, zeros[0] >= quarter, zeros[1] * 2 > quarter { return .utf32(isBig: true) }
        return .utf16(isBig: zeros[0] + zeros[2] > zeros[1] + zeros[3])
    }

    /// The complete code units. Left-over bytes at the end are ignored, since they are not text.
    private static func units<Unit: FixedWidthInteger>(of bytes: Data, _ isBig: Bool) -> [Unit] {
        let size = MemoryLayout<Unit>.size
        return bytes.withUnsafeBytes { buffer in
            (0..<buffer.count / size).map { index in
                let unit = buffer.loadUnaligned(fromByteOffset: index * size, as: Unit.self)
                return isBig ? Unit(bigEndian: unit) : Unit(littleEndian: unit)
            }
        }
    }

    private static func lineOfFailure(in bytes: Data) -> Int {
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        return 1 + (lines.firstIndex { String(validating: $0, as: UTF8.self) == nil } ?? 0)
    }
}

extension TextFileReader {
    /// Corrects no-break spaces, invisible marks and full-width colons around keys and values, since YAML does not read
    /// these characters as syntax. The values themselves stay as they are.
    public static func yaml(_ text: String) -> String {
        guard !text.utf8.allSatisfy({ $0 < 0x80 }) else { return text }
        var structure = YAMLStructure()
        for scalar in text.unicodeScalars { structure.read(scalar) }
        return structure.finish()
    }

    /// The first character that YAML does not allow, with its line.
    public static func unusable(in yaml: String) -> (character: Unicode.Scalar, line: Int)? {
        var line = 1
        for scalar in yaml.unicodeScalars {
            switch scalar.value {
            case 0x0A: line += 1
            case 0x09, 0x0D, 0x85: break
            case 0..<0x20, 0x7F..<0xA0, 0xFEFF, 0xFFFE, 0xFFFF: return (scalar, line)
            default: break
            }
        }
        return nil
    }
}

/// Rewrites a YAML document, character by character, for `TextFileReader.yaml`.
private struct YAMLStructure {
    private var written = String.UnicodeScalarView()
    /// Spaces and invisible marks that are held back until the next character shows whether they are part of a value.
    private var blanks: [Unicode.Scalar] = []
    private var last: Unicode.Scalar = "\n"
    /// Whether the line contains only letters and spaces so far, so that a colon here would end a key.
    private var isKey = true

    private static let before: Set<Unicode.Scalar> = ["\n", "\r", ":", "-", ",", "[", "{", "?"]
    private static let after: Set<Unicode.Scalar> = ["\n", "\r", ":", ",", "]", "}", "#"]

    mutating func read(_ scalar: Unicode.Scalar) {
        // A byte order mark is left out. There may be one in the middle of the text if several files were joined.
        if scalar == "\u{FEFF}" { return }
        if Self.isBlank(scalar) { return blanks.append(scalar) }
        if scalar == "\u{FF1A}", isKey, last != "\n", last != "\r" {
            write(":")
            return blanks.append(" ")
        }
        write(scalar)
    }

    mutating func finish() -> String {
        write("\n")
        written.removeLast()
        return String(written)
    }

    private mutating func write(_ scalar: Unicode.Scalar) {
        for blank in blanks {
            if blank.isASCII || !(Self.before.contains(last) || Self.after.contains(scalar)) {
                written.append(blank)
            } else if blank.properties.generalCategory == .spaceSeparator {
                written.append(" ")
            }
        }
        blanks = []
        written.append(scalar)
        last = scalar
        if scalar == "\n" || scalar == "\r" {
            isKey = true
        } else if isKey, !scalar.properties.isAlphabetic {
            isKey = false
        }
    }

    private static func isBlank(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .spaceSeparator: true
        case .format: !scalar.isJoining
        default: scalar == "\t"
        }
    }
}
