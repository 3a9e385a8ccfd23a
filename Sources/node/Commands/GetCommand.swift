import ArgumentParser
import CDispatch
import Catalogue
import CoreFoundation
import Foundation
import Glibc
import Operations
import Primitives
import Transport

struct GetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get",
        abstract: "Download a file or a folder from several nodes at once, and verify every piece.",
        discussion: """
            You do not need a node of your own. The link is enough to verify the file, and a node that sends wrong data is \
            not asked again. If the download is interrupted, run the same command again, and it continues where it stopped. \
            Until it is complete, the file is called <name>.part.

            With the link of a folder, it copies all files in it and below it. Later runs fetch only what has changed, and \
            delete the files that they have fetched and that are gone. Files that you have changed or added stay.

            Examples:
              \(program) get http://192.0.2.1:8080/f/…/holiday.mp4
              \(program) get http://192.0.2.1:8080/f/…/holiday.mp4 -o /tmp/
              \(program) get https://potluck.example.org/conference/2027/ -o talks
              \(program) get holiday.mp4              a file that your running node knows
            """)

    @OptionGroup var file: PostedFileArgument

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "The file or directory to write to. Default: the file's own name, in this directory.", valueName: "path"))
    var output: String?

    @Option(
        help: ArgumentHelp(
            "The certificate of an authority to trust as well, in a PEM file. Default: the file in NODE_TLS_AUTHORITY.",
            valueName: "file"))
    var tlsAuthority: String?

    @Flag(help: "Replace an existing file that differs.")
    var force = false

    @OptionGroup var data: DataOption

    func run() async throws {
        var settings = HTTPClient.Settings()
        settings.authority = tlsAuthority ?? ProcessInfo.processInfo.environment["NODE_TLS_AUTHORITY"]
        if let authority = settings.authority, access(authority, R_OK) != 0 {
            throw CommandError("The authority's certificate \(authority.printable) cannot be read; check the path.")
        }
        let httpClient = try HTTPClient(settings: settings)
        // A file and a folder may have one name. A slash at the end then means the folder.
        let folder = FolderDownload(file.text, into: output, force: force, trusting: tlsAuthority, httpClient)
        let isFolderFirst = file.text.hasSuffix("/")
        if isFolderFirst, try await folder?.run() == true { return }
        let link: FileLink
        do { link = try await file.link(at: data, trusting: tlsAuthority) } catch {
            guard !isFolderFirst, let folder, await folder.exists(), try await folder.run() else { throw error }
            return
        }
        let manifest = try await FileMetadataClient(link, httpClient).manifest()
        // The same content may have been posted under several names. The link contains the name to use.
        let name = link.name.isEmpty ? manifest.posting.name : link.name
        let destination = try Destination(output: output, name: name)
        if try destination.holds(manifest) {
            Terminal.remark("“\(destination.shown)” already exists, and is this file.")
            return
        }
        guard force || !destination.exists else {
            throw CommandError(
                "“\(destination.shown)” already exists and differs from this file; choose another name with -o, or replace "
                    + "it with --force.")
        }
        try await fetch(manifest, link, destination, httpClient)
        Terminal.print(destination.path)
    }

    private func fetch(
        _ manifest: Manifest, _ link: FileLink, _ destination: Destination, _ httpClient: HTTPClient
    ) async throws {
        let length = manifest.posting.length
        let part = try PartFile(path: destination.path + ".part", length: length)
        let display = ProgressDisplay("Checking", total: length)
        defer { display.end() }
        let present = try part.verifiedPieces(of: manifest) { display.update($0) }
        display.rename(manifest.posting.name.printable)
        let download = Download(
            manifest, link: link, into: part, present: present, httpClient: httpClient,
            progress: { display.update($0) }, remark: { display.remark($0) })
        try await download.run()

        display.rename("Checking the whole file")
        guard try part.digests(length: length, progress: { display.update($0) }).fileID == manifest.file else {
            throw CommandError(
                "The data in “\(destination.shown).part” differs from what was downloaded; check the disk, and run the same "
                    + "command again.")
        }
        guard force || !destination.exists else {
            throw CommandError(
                "“\(destination.shown)” was created in the meantime; the complete download is in “\(destination.shown).part”."
            )
        }
        try part.become(destination.path)
    }
}

/// The file that a download is written to.
struct Destination: Equatable {
    let path: String

    /// - Throws: `CommandError` if the name cannot be used here.
    init(output: String?, name: String) throws {
        let files = FileManager.default
        var isDirectory = ObjCBool(false)
        guard output != "-" else {
            throw CommandError(
                "This command cannot write to a pipe, because pieces do not arrive in order; use `curl -L <link>`.")
        }
        if let output {
            let exists = files.fileExists(atPath: output, isDirectory: &isDirectory)
            guard output.hasSuffix("/") || (exists && isDirectory.boolValue) else {
                path = output
                return
            }
            guard exists, isDirectory.boolValue else {
                throw CommandError("There is no directory “\(output.printable)”; create it, or choose another with -o.")
            }
        }
        // The name comes from other people, so it is not trusted. It must not hide the file, lead to another directory,
        // or look like another name on the terminal.
        let printable = name.printable
        guard printable == name, !name.hasPrefix("."), (try? FileNameCheck.check(name)) != nil else {
            throw CommandError("The file's name, “\(printable)”, cannot be used here; choose another with -o.")
        }
        let directory = output.map { $0.hasSuffix("/") ? $0 : $0 + "/" } ?? ""
        path = directory + LocalFileName.fitting(name, in: directory)
        if files.fileExists(atPath: path, isDirectory: &isDirectory), isDirectory.boolValue {
            throw CommandError("“\(path.printable)” is a directory; choose another name with -o.")
        }
    }

    var shown: String { path.printable }
    var exists: Bool { FileManager.default.fileExists(atPath: path) }

    /// Whether the existing file has the content that the manifest describes.
    func holds(_ manifest: Manifest) throws -> Bool {
        var status = stat()
        guard stat(path, &status) == 0, Int64(status.st_size) == manifest.posting.length.bytes else { return false }
        guard let handle = FileHandle(forReadingAtPath: path) else { return false }
        defer { try? handle.close() }
        let display = ProgressDisplay("Comparing", total: manifest.posting.length)
        defer { display.end() }
        var hasher = FileHasher()
        var done = ByteCount.zero
        while let chunk = try handle.read(upToCount: 1 << 20), !chunk.isEmpty {
            chunk.withUnsafeBytes { hasher.update($0) }
            done += ByteCount(chunk.count)
            guard done <= manifest.posting.length else { return false }
            display.update(done)
        }
        return hasher.finish().fileID == manifest.file
    }
}
