import Allowance
import Catalogue
public import Foundation
import Glibc
import Operations
import Overlay
public import Primitives
import Storage

extension LocalNode {
    /// A summary of a new backup, for the operator.
    public struct Backup: Equatable, Sendable {
        /// How much of the share the node had sent in the current period.
        public internal(set) var used = ByteCount.zero
        /// The posted files that the backup has whole.
        public internal(set) var fileCount = 0
        /// A sentence for each thing that belongs in the backup, but is missing or damaged.
        public internal(set) var gaps: [String] = []
        /// A sentence for each thing that the node uses, but that no backup contains.
        public internal(set) var remarks: [String] = []
    }

    /// Writes everything that the node needs on another machine: settings, keys, records, certificates, and the files
    /// that were posted here. Copies held for others are left out, since the node fetches them again. The node may be
    /// running, and its disk may be full or read-only.
    /// - Parameter target: a file or pipe that receives the archive.
    public static func backUp(_ data: String, to target: FileHandle, withFiles: Bool = true) throws -> Backup {
        let directory = DataDirectory(named: data)
        _ = try directory.identity()
        let identity = try Data(contentsOf: URL(filePath: directory.identityPath))
        var (backup, archive) = (Backup(), ArchiveWriter(descriptor: target.fileDescriptor))
        let (database, records, stored, damage) = try snapshot(of: directory)
        backup.used = records.ledger?.leased.sum ?? .zero
        backup.gaps = damage.map { [$0] } ?? []
        backup.remarks = Dictionary(grouping: stored, by: \.store).map {
            "\(HumanReadable.count($1.count, "posted file is", "posted files are")) in the bucket \($0), so the backup needs no copy; a restored node reads from there."
        }.sorted()
        try archive.add(database, as: "potluck.sqlite")
        var checksums = [database.checksumLine(for: "potluck.sqlite"), identity.checksumLine(for: "identity.key")]
        let settings = SettingsFiles(in: directory)
        backup.gaps += settings.gaps
        backup.remarks += settings.remarks
        for name in settings.names {
            guard let content = FileManager.default.contents(atPath: "\(data)/\(name)") else {
                backup.gaps.append("\(data)/\(name) cannot be read.")
                continue
            }
            try archive.add(content, as: name)
            checksums.append(content.checksumLine(for: name))
        }
        try archive.add(Data((checksums.joined(separator: "\n") + "\n").utf8), as: Archive.checksumsName)
        var gaps: [(file: FileID, sentence: String)] = []
        for manifest in records.offered where withFiles {
            let sound = try add(manifest, from: PieceFolder(reading: directory.filesPath), to: &archive)
            if let gap = manifest.gap(sound) { gaps.append((manifest.file, gap)) } else { backup.fileCount += 1 }
        }
        if !gaps.isEmpty {
            let offered = try Set(snapshot(of: directory).1.offered.map(\.file))
            backup.gaps += gaps.filter { offered.contains($0.file) }.map(\.sentence)
            if case let ended = gaps.count(where: { !offered.contains($0.file) }), ended > 0 {
                backup.remarks.append(
                    "\(HumanReadable.count(ended, "file has", "files have")) ended while the backup was made, so it has only the records."
                )
            }
        }
        try archive.add(identity, as: "identity.key")
        try archive.finish()
        return backup
    }

    /// A damaged file is saved too, since a member may have the pieces that it lacks.
    private static func add(_ manifest: Manifest, from folder: PieceFolder, to archive: inout ArchiveWriter) throws
        -> Bitfield?
    {
        let (name, length) = (PieceFolder(reading: "files").path(of: manifest.file), manifest.posting.length.bytes)
        var hasBegun = false
        let sound = try folder.soundPieces(of: manifest) { bytes in
            if !hasBegun { try archive.begin(name, length: length) }
            hasBegun = true
            try archive.write(bytes)
        }
        if sound != nil, !hasBegun { try archive.add(Data(), as: name) }
        return sound
    }

    private typealias Snapshot = (Data, RestoredState, stored: [RemoteRecord], damage: String?)

    /// Copies the database by way of the first place that has room for it.
    private static func snapshot(of directory: DataDirectory) throws -> Snapshot {
        func copy(byWayOf place: String) throws -> Snapshot {
            try withPrivateFolder(at: "\(place)/potluck-backup-\(UUID())") { folder in
                let path = folder + "/potluck.sqlite"
                try Database.copy(directory.databasePath, to: path)
                let database = try Database(at: path)
                let damage = try database.setDamagedAside().sentence(path: directory.databasePath)
                let records = try database.loadWithoutSources()
                // While a disk is full, only the file beside the database has the latest allowance record.
                if let ledger = records.ledger { try database.write([.ledger(ledger)]) }
                try database.checkpoint()
                return (try Data(contentsOf: URL(filePath: path)), records, try database.storedFiles(), damage)
            }
        }
        for place in [NSTemporaryDirectory(), "/dev/shm", "/var/tmp"] {
            if let snapshot = try? copy(byWayOf: place) { return snapshot }
        }
        return try copy(byWayOf: directory.path)
    }
}

extension Database {
    /// Without those that the bucket has lost.
    func storedFiles() throws -> [RemoteRecord] {
        let lost = try lostObjects()
        return try remoteFiles().filter { $0.isWanted && !$0.store.isEmpty && !lost.contains($0.file) }
    }

    /// Leaves out the files of sources and of the store, which a restored node reads from there again.
    func loadWithoutSources() throws -> RestoredState {
        var records = try load()
        try recoverClaims()
        let stored = try filesOfSourcesAlone().union(storedFiles().map(\.file))
        records.holdings.removeAll { stored.contains($0.file) }
        return records
    }
}

extension RestoredState {
    /// The files that were posted here, and have neither been withdrawn nor deleted after they expired.
    var offered: [Manifest] { holdings.filter(\.isOwn).map(\.manifest.value) }
}

extension Manifest {
    /// Says what is wrong with a file of which these pieces are sound; nil if it is whole.
    func gap(_ sound: Bitfield?) -> String? {
        guard sound?.isFull != true else { return nil }
        return
            "“\(posting.name)” (\(file.description.prefix(8))) is \(sound == nil ? "missing or unreadable" : "damaged")."
    }
}
