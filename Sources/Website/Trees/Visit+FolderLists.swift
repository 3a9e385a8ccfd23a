import Edge
import Foundation
import Library
import Operations
import Primitives
import Storage

// All files of a folder and below it, as JSON and as a list of checksums.
extension Visit {
    /// How long one request waits for the checksums of a folder source. Web servers wait a minute.
    private static let hashingTime = Duration.seconds(20)
    private static let listTooLong = HTTPError(
        .forbidden,
        "This folder has more than \(TreeChange.fileLimit) names in all, too many for a list; take its subfolders.")

    private struct Unhashed: Error { let paths: [[String]] }

    func folderList() async throws -> WebResponse {
        guard ["json", "sha256"].contains(form["format"]) else {
            throw HTTPError(.badRequest, "A folder's list has the format json or sha256.")
        }
        let (segments, source) = (request.segments, site.library.sources.settings[request.segments[0]])
        guard source?.s3 == nil || form["format"] == "json" else {
            throw HTTPError(.notFound, "A bucket has no list of checksums; add .sha256 to the address of each file.")
        }
        do {
            let key = "\(shelf.cacheKey) \(form["format"]) \(segments.map(PercentEncoding.encode))"
            return try await site.cache.response(for: key, version: shelf.version) {
                let files = try await allFiles()
                let unhashed = files.filter { $0.sha256 == nil }.map {
                    segments.dropFirst() + TreePath.segments(of: $0.path)
                }
                guard unhashed.isEmpty || source?.folder == nil else { throw Unhashed(paths: unhashed.map(Array.init)) }
                return try response(listing: files)
            }
        } catch let unhashed as Unhashed {
            try await site.library.hash(unhashed.paths, in: segments[0], within: Self.hashingTime)
            return try await response(listing: allFiles())
        }
    }

    /// Those of a tree are all from one of its versions.
    private func allFiles() async throws -> [FolderList.File] {
        for _ in 0..<3 {
            let before = site.library.read { $0.trees[request.segments[0]]?.changes }
            let files = try await walk()
            if before == site.library.read({ $0.trees[request.segments[0]]?.changes }) { return files }
        }
        throw HTTPError(.unavailable, "This folder keeps changing; try again.", pause: .seconds(5))
    }

    private func walk() async throws -> [FolderList.File] {
        var (files, folders, count) = ([FolderList.File](), [[String]()], 0)
        let shelf = shelf
        while let folder = folders.popLast() {
            var entries = try await shelf.entries(in: request.segments + folder, limit: TreeChange.fileLimit)
            if request.segments.count == 1, folder.isEmpty, let own = shelf as? OwnShelf, own.hasPublications {
                let snapshot = try await site.node.current()
                entries += own.stableNames().subtracting(entries.map(\.name)).compactMap {
                    own.entry(ofPublication: $0, snapshot)
                }
            }
            let own = entries.filter { $0.length != nil }
            count += entries.count - own.count
            guard max(count, files.count + own.count) <= TreeChange.fileLimit else { throw Self.listTooLong }
            folders += entries.filter { $0.length == nil }.map { folder + [$0.name] }
            files += try await zip(own, shelf.checksums(of: own, in: request.segments + folder)).map {
                FolderList.File(
                    path: (folder + [$0.name]).joined(separator: "/"), size: $0.length?.bytes ?? 0,
                    modified: $0.modified,
                    sha256: $1?.hexadecimal, id: $0.file)
            }
        }
        return files.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
    }

    private func response(listing files: [FolderList.File]) throws -> WebResponse {
        let fields = [("Cache-Control", "no-cache"), ("Access-Control-Allow-Origin", "*"), ("X-Robots-Tag", "noindex")]
        guard form["format"] == "sha256" else {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return WebResponse(
                .ok, contentType: "application/json", body: Array(try encoder.encode(FolderList(files))), fields: fields
            )
        }
        let lines = try files.map { file in
            guard let digest = file.sha256 else {
                throw HTTPError(
                    .unavailable, "The checksum of “\(file.path.excerpt)” is not known yet; try again.",
                    pause: .seconds(5))
            }
            // `sha256sum` would read its standard input.
            return "\(digest)  \(file.path == "-" ? "./-" : file.path)\n"
        }
        return WebResponse(
            .ok, contentType: "text/plain; charset=utf-8", body: Array(lines.joined().utf8),
            fields: fields + [("Content-Disposition", #"attachment; filename="SHA256SUMS""#)])
    }
}
