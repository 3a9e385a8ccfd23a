import Foundation
import Glibc
import Indexes
import NodeSettings
import Operations
import Primitives
import Storage

/// The files of the data directory that the vault has: the identity, the settings, and what these refer to.
struct VaultFiles {
    /// Tables of countries are larger, and can be had again.
    private static let lengthLimit = 256 << 10
    private static let settingsName = "node.yaml"

    let data: DataDirectory

    /// Where newer settings wait if the operator has changed those of a backup.
    var newerSettingsPath: String { data.configurationPath + ".newer" }

    var sentenceOnNewerSettings: String? {
        guard access(newerSettingsPath, F_OK) == 0 else { return nil }
        return
            "The node has had newer settings than its backup. They are in \(newerSettingsPath); take what you need into "
            + "node.yaml, and delete that file."
    }

    /// By their paths in the data directory.
    func read() -> [String: [UInt8]] {
        var files: [String: [UInt8]] = [:]
        for name in SettingsFiles(in: data).names + ["identity.key"] {
            let file = FileHandle(forReadingAtPath: "\(data.path)/\(name)")
            guard let bytes = try? file?.read(upToCount: Self.lengthLimit + 1), bytes.count <= Self.lengthLimit else {
                continue
            }
            files[name] = Array(bytes)
        }
        return files
    }

    /// Differs after one of these files has changed, or a certificate has been added.
    func stamp(of names: some Sequence<String>) -> Int {
        var hasher = Hasher()
        for name in Set(names).union([Self.settingsName, "certificates"]).sorted() {
            let facts = try? FileManager.default.attributesOfItem(atPath: "\(data.path)/\(name)")
            hasher.combine(facts?[.modificationDate] as? Date)
        }
        return hasher.finalize()
    }

    static func settingsDigest(in files: [String: [UInt8]]) -> String? { files[settingsName].map(VaultState.digest) }

    /// Adds the files of a newer vault that are missing here, and takes over its settings unless both have changed.
    /// - Parameters:
    ///   - known: the digest of the settings that both have begun with.
    ///   - replacesSettings: false unless the node was restored. Otherwise a thief of its key could change them.
    func catchUp(with vault: IndexReader, after known: String?, replacesSettings: Bool) throws {
        try vault.scan { key, bytes in
            guard key.first == UInt8(ascii: "f") else { return .stop }
            let name = String(decoding: key.dropFirst(), as: UTF8.self)
            guard Self.isInside(name), replacesSettings || name == Self.settingsName else { return .next }
            var path = "\(data.path)/\(name)"
            if let present = FileManager.default.contents(atPath: path) {
                guard name == Self.settingsName, !present.elementsEqual(bytes),
                    VaultState.digest(ofSettings: bytes) != known
                else { return .next }
                let isUnchanged = VaultState.digest(ofSettings: present) == known
                if !replacesSettings || !isUnchanged { path = newerSettingsPath }
                // If this fails, `status` still points to the newer settings.
                if !replacesSettings, isUnchanged { try? lowerLimits(to: String(decoding: bytes, as: UTF8.self)) }
            }
            try Self.write(bytes, to: path, mode: name == Self.settingsName ? DataDirectory.configurationMode : 0o600)
            return .next
        }
    }

    /// An allowance that was lowered after a snapshot must not wait for the owner.
    private func lowerLimits(to yaml: String) throws {
        let file = try SettingsFile(yaml: yaml, path: newerSettingsPath)
        let newer = try Settings(file, data: data.path)
        let present = try Settings(environment: [:], data: data.path)
        var lower: [Settings.Key: String] = [:]
        if newer.allowance.period == present.allowance.period, newer.share <= present.share {
            if newer.allowance.limit < present.allowance.limit {
                lower[Settings.Key.allowance] = file.text(of: Settings.Key.allowance)
            }
            if newer.share < present.share || !lower.isEmpty {
                lower[Settings.Key.share] = file.text(of: Settings.Key.share) ?? "\(newer.share.bytes)B"
            }
        }
        if newer.daily ?? .max < present.daily ?? .max { lower[Settings.Key.daily] = file.text(of: Settings.Key.daily) }
        if !lower.isEmpty { _ = try SettingsEdit(lower, in: data.path, present.launchOptions).write() }
    }

    static func isInside(_ name: String) -> Bool { name.isPrintable && !TreePath.segments(of: name).contains("..") }

    static func write(_ bytes: [UInt8], to path: String, mode: mode_t = 0o600) throws {
        let (files, draft) = (FileManager.default, path + ".new")
        try files.createDirectory(
            at: URL(filePath: path).deletingLastPathComponent(), withIntermediateDirectories: true,
            attributes: [.posixPermissions: 0o700])
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw StorageError(code: errno, path: draft) }
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        // The service's umask would keep the group out.
        fchmod(descriptor, mode)
        try file.write(contentsOf: bytes)
        try file.synchronize()
        guard rename(draft, path) == 0 else { throw StorageError(code: errno, path: path) }
    }
}
