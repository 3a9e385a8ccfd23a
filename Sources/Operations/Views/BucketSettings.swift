import Foundation
public import Primitives

/// A folder of an S3 bucket, and how to reach it. It never has the keys themselves.
public struct BucketSettings: Codable, Equatable, Sendable {
    /// `s3://<bucket>/<folder>/`
    public let url: String
    public var endpoint: String?
    public var region: String?
    /// The path of the file with the keys.
    public var keys: String?
    public var cache = Source.usualCache
    public var isFree = false
    /// For how many seconds a store keeps an object that is no longer needed; nil for `usualKeep`.
    public var keep: Int64?

    public static let usualKeep: Int64 = 30 * 86_400

    public init(_ url: String) { self.url = url.utf8.last == UInt8(ascii: "/") ? url : url + "/" }

    public var bucket: String {
        String(decoding: url.utf8.dropFirst(5).prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
    }
    /// Empty, or with a slash at its end.
    public var folder: String { String(decoding: url.utf8.dropFirst(6 + bucket.utf8.count), as: UTF8.self) }

    /// The end of a sentence. It quotes no value, since people put keys into any of them.
    public var complaint: String? {
        guard url.lowercased().hasPrefix("s3://"), bucket.wholeMatch(of: #/[A-Za-z0-9._-]{1,255}/#) != nil,
            url.isPrintable, url.utf8.count <= 800,
            !["//", "/./", "/../"].contains(where: ("/" + folder).contains)
        else { return "“s3” is not a bucket with a folder; write for example s3://radio/episodes/" }
        guard endpoint.map(Self.isEndpoint) ?? true else {
            return "“endpoint” is not the URL of a server; write for example https://s3.example, without keys"
        }
        guard region.map(Self.isRegion) ?? true else {
            return "“region” is not the name of a region; write for example eu-central-1"
        }
        guard keys.map({ $0.hasPrefix("/") && $0.isPrintable }) ?? true else {
            return "“keys” is not the full path of a file; write for example /var/lib/potluck/s3.keys"
        }
        return cache >= .megabytes(1) ? nil : "a cache needs at least 1MB; write for example 2GB"
    }

    public static func isEndpoint(_ text: String) -> Bool {
        text.wholeMatch(of: #/(?i)https?://(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(:[0-9]{1,5})?(/[a-z0-9._~-]+)*/?/#) != nil
    }
    public static func isRegion(_ text: String) -> Bool { text.wholeMatch(of: #/[A-Za-z0-9._-]{1,64}/#) != nil }
}

/// Where the files that were posted here are.
public struct StoreView: Codable, Equatable, Sendable {
    /// Nil while the files come back to the disk.
    public var bucket: String?
    /// How many are in a bucket.
    public var files = 0
    public var filesToMove = 0
    public var bytesToMove = ByteCount.zero
    public var cached = ByteCount.zero

    public init() {}

    public var summary: String {
        let moving =
            "; \(HumanReadable.count(filesToMove, "file", "files")) (\(bytesToMove)) still to move \(bucket == nil ? "back to the disk" : "there")"
        return "\(HumanReadable.count(files, "file", "files")) in \(bucket ?? "a bucket"), \(cached) cached"
            + (filesToMove > 0 ? moving : "")
    }
}
