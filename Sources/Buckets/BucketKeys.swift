import Foundation
import Primitives

/// The keys of a bucket, found as Amazon's tools find them.
struct BucketKeys: Equatable, Sendable {
    private static let fileLimit = 1 << 20

    let key: String
    let secret: String
    let token: String?

    /// Nil if there are none, as for a public bucket.
    static func find(in path: String?, _ environment: [String: String]) throws(BucketError) -> BucketKeys? {
        if path == nil, let keys = BucketKeys(environment) { return keys }
        let named = path ?? environment["AWS_SHARED_CREDENTIALS_FILE"]
        guard let file = named ?? environment["HOME"].map({ $0 + "/.aws/credentials" }) else { return nil }
        let descriptor = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else {
            guard named != nil else { return nil }
            throw BucketError(
                "has its keys in \(file.printable), which the node cannot read (\(String(cString: strerror(errno)))); check its path and owner"
            )
        }
        let data =
            (try? FileHandle(fileDescriptor: descriptor, closeOnDealloc: true).read(upToCount: fileLimit)) ?? Data()
        let keys = BucketKeys(file: Array(data), profile: environment["AWS_PROFILE"] ?? "default")
        guard keys == nil, named != nil else { return keys }
        throw BucketError(
            "has no keys in \(file.printable); write the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=… into it")
    }

    /// Reads variables, or the sections of a credentials file. A single section counts whatever its name is.
    init?(file bytes: [UInt8], profile: String) {
        // Keys are ASCII, so this reads every encoding, and drops invisible characters.
        let isWide = bytes.contains(0)
        let text =
            (isWide && bytes.first ?? 0 >= 0xFE ? String(data: Data(bytes), encoding: .utf16) : nil)
            ?? String(decoding: bytes, as: UTF8.self)
        var (sections, name) = ([String: [String: String]](), profile)
        for line in String(text.unicodeScalars.filter { $0.isASCII && $0 != "\0" }).split(whereSeparator: \.isNewline) {
            if let section = line.wholeMatch(of: #/\s*\[\s*(?:profile\s+)?(.+?)\s*\]\s*/#) {
                name = String(section.1)
            } else if let pair = line.prefixMatch(of: #/(?i)\s*(?:export\s+)?(?:aws_)?(\w+)\s*[=:]\s*["']?([^\s"']+)/#)
            {
                sections[name, default: [:]]["AWS_" + pair.1.uppercased()] = String(pair.2)
            }
        }
        self.init(sections[profile] ?? (sections.count == 1 ? sections.values.first : nil) ?? [:])
    }

    private init?(_ values: [String: String]) {
        guard let key = values["AWS_ACCESS_KEY_ID"], let secret = values["AWS_SECRET_ACCESS_KEY"] else { return nil }
        (self.key, self.secret, token) = (key, secret, values["AWS_SESSION_TOKEN"])
    }

    /// Servers quote keys in their errors.
    func redacting(_ text: String) -> String {
        [secret, token, key].compactMap(\.self).reduce(text) { $0.replacing($1, with: "…") }
    }
}
