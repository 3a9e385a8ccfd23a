import Catalogue
import Primitives

/// A line of the access log in the combined log format, which Apache and nginx write too.
struct AccessLogLine {
    private(set) var bytes: [UInt8]

    /// - Parameters:
    ///   - client: only its network is written (/24 or /48), not the address.
    ///   - date: the text of the response's `Date` field.
    ///   - body: how many bytes of the response's body were sent.
    init(_ head: HTTPRequestHead, from client: IPAddress, date: [UInt8], _ status: HTTPStatus, body: Int64) {
        // "Tue, 14 Nov 2023 22:13:20 GMT"
        let time = String(decoding: date, as: UTF8.self).split(separator: " ")
        precondition(time.count == 6, "HTTP dates have six parts")
        bytes = Array("\(client.sitePrefix.first) - - [\(time[1])/\(time[2])/\(time[3]):\(time[4]) +0000]".utf8)
        add(quoted: head.firstLine)
        bytes += " \(status.rawValue) \(body)".utf8
        for name in ["referer", "user-agent"] as [StaticString] {
            add(quoted: head.values(of: name).first { _ in true }.map { head.bytes[$0] } ?? [])
        }
        bytes.append(UInt8(ascii: "\n"))
    }

    /// Adds a text from the client, escaped as nginx does it, so that no client can insert a line break or a closing
    /// quote.
    private mutating func add(quoted text: ArraySlice<UInt8>) {
        bytes += " \"".utf8
        if text.isEmpty { bytes.append(UInt8(ascii: "-")) }
        for byte in Self.hidingKeys(in: text) {
            if (0x20...0x7E).contains(byte), byte != UInt8(ascii: "\""), byte != UInt8(ascii: "\\") {
                bytes.append(byte)
            } else {
                bytes += "\\x".utf8
                bytes += [Self.digits[Int(byte >> 4)], Self.digits[Int(byte & 15)]]
            }
        }
        bytes.append(UInt8(ascii: "\""))
    }

    /// Hides the key in each link to a private file, by writing the word “key” instead. Members that hold a copy also
    /// write a log, and reading a log must not give access to the file.
    private static func hidingKeys(in text: ArraySlice<UInt8>) -> [UInt8] {
        let slash = UInt8(ascii: "/")
        var parts = text.split(separator: slash, omittingEmptySubsequences: false).map { Array($0) }
        for index in parts.indices where PrivateLink(segment: parts[index].prefix(PrivateLink.textLength)) != nil {
            let end = PrivateLink.textLength
            parts[index].replaceSubrange(end - LinkKey.textLength..<end, with: "key".utf8)
        }
        // On the pages of accounts, links for passwords are secret, and queries have the titles of private files.

        let text = Array(parts.joined(separator: [slash]))
        guard parts.contains([UInt8(ascii: "-")]),
            let start = (text.firstRange(of: "/welcome/".utf8) ?? text.firstRange(of: "?".utf8))?.upperBound
        else { return text }
        return text[..<start] + Array("hidden".utf8) + text[start...].drop { $0 != UInt8(ascii: " ") }
    }

    private static let digits = Array("0123456789ABCDEF".utf8)
}
