import Foundation
import NodeSettings
import Operations
import Storage

/// The settings, the certificates, and the files in the data directory that the settings refer to.
struct SettingsFiles {
    /// Their paths in the data directory.
    private(set) var names: [String] = []
    /// A sentence for each reason why some may be missing.
    private(set) var gaps: [String] = []
    /// A sentence for each thing that the node uses, but that is not among them.
    private(set) var remarks: [String] = []

    init(in directory: DataDirectory) {
        let (data, files) = (directory.path, FileManager.default)
        func content(of folder: String) -> [String]? { try? files.contentsOfDirectory(atPath: "\(data)/\(folder)") }
        var names = (content(of: "") ?? []).filter {
            ["node.yaml", "node.joined", "certificates", "geoip", "geoip6"].contains($0) || $0.hasSuffix(".mmdb")
        }
        do throws(SettingsError) {
            for path in try Settings(environment: [:], data: data).filesToRead {
                if path.hasPrefix(data + "/"), !path.contains("/../") {
                    names.append(
                        path.dropFirst(data.count).split(separator: "/").filter { $0 != "." }.joined(separator: "/"))
                } else if path != data {
                    remarks.append("The settings refer to \(path), which is not in the backup; save it too.")
                }
            }
        } catch {
            gaps.append("The settings are not valid: \(error)")
        }
        if content(of: "uploads")?.isEmpty == false {
            remarks.append("Unfinished uploads are not in the backup.")
        }
        let paths = names.flatMap { name in content(of: name)?.map { "\(name)/\($0)" } ?? [name] }
        self.names = Set(paths).filter {
            !$0.hasSuffix(".new") && !$0.hasSuffix("/lost+found") && content(of: $0) == nil
        }
        .sorted()
    }
}

extension Settings {
    var filesToRead: [String] {
        [tls?.certificate, tls?.key, self.tlsAuthority, self.geo].compactMap(\.self)
            + Set(([self.store?.keys] + self.sources.values.map(\.keys)).compactMap(\.self)).sorted()
    }
}
