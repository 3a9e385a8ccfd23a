import Foundation
import Primitives

/// The content of a location database or of country tables.
struct LocationData: Sendable {
    /// For the log: `"the country tables /usr/share/tor/geoip and geoip6"`.
    private(set) var name = "nothing: install tor-geoipdb, or name a *.mmdb with --geo"
    /// For the log: one sentence for each file that was found but skipped, with the reason.
    private(set) var skipped: [String] = []
    /// The path of the file that was read, or of the IPv4 table if there are two; empty if no file was read.
    private(set) var path = ""
    /// The damaged files, each with a sentence for the log. These are files that were skipped, and the file at `path`
    /// if it is damaged but still used.
    private(set) var damaged: [Damaged] = []
    private var contents = Contents.nothing

    struct Damaged: Sendable {
        let path: String
        let sentence: String
    }

    private enum Contents: Sendable {
        case nothing
        case tables(GeoIPTables)
        case database(MaxMindDatabase)
    }

    var isNothing: Bool { if case .nothing = contents { true } else { false } }

    var problem: String? {
        let lack =
            "This node does not know where its readers are, and may send them to distant nodes, because it has found no "
            + "tables of countries: install Potluck's package again, or put a MaxMind file (*.mmdb) into the data directory."
        return damaged.first?.sentence ?? (isNothing ? lack : nil)
    }

    /// Tables for a trial network may give places to the ranges for documentation.
    private static let examples = ["192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32"].compactMap {
        AddressRange($0)
    }

    private static func mayHavePlace(_ address: IPAddress) -> Bool {
        !address.isPrivate || examples.contains { $0.contains(address) }
    }

    /// The place of an address; nil for private addresses, and for those that are not in the database or tables.
    func place(of address: IPAddress) -> Place? {
        guard Self.mayHavePlace(address) else { return nil }
        switch contents {
        case .nothing: return nil
        case .tables(let tables): return tables.place(of: address)
        case .database(let database): return database.place(of: address)
        }
    }

    func country(of address: IPAddress) -> String? {
        guard Self.mayHavePlace(address) else { return nil }
        switch contents {
        case .nothing: return nil
        case .tables(let tables): return tables.country(of: address)
        case .database(let database): return database.country(of: address)
        }
    }

    // MARK: Finding

    /// Uses the best database in the first folder that has one. If no folder has one, uses the first country tables, if
    /// there are any. Skips unusable files.
    init(searching folders: [String], tables: [String]) {
        for folder in folders {
            guard let database = bestDatabase(in: folder) else { continue }
            use(database)
            return
        }
        for folder in tables where FileManager.default.fileExists(atPath: folder + "/geoip") {
            do throws(GeographyError) {
                try useTables(folder + "/geoip", isNamed: false)
                return
            } catch {
                skip(folder + "/geoip", error)
            }
        }
    }

    /// Reads the file or folder that the operator named.
    init(path: String) throws(GeographyError) {
        var isFolder: ObjCBool = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) else {
            throw GeographyError(
                "There is no \(path): --geo takes a *.mmdb file, or a folder with the tables geoip and geoip6.")
        }
        if isFolder.boolValue {
            guard FileManager.default.fileExists(atPath: path + "/geoip") else {
                throw GeographyError(
                    "The folder \(path) has no table geoip: --geo takes a *.mmdb file, or a folder with the tables "
                        + "geoip and geoip6.")
            }
            try useTables(path + "/geoip")
        } else if path.hasSuffix(".mmdb") {
            let database = try MaxMindDatabase(path: path)
            guard database.precision > .none else { throw GeographyError(Self.refusal(of: database)) }
            use(database)
            if database.isDamaged { damaged = [Damaged(path: path, sentence: Self.damage(of: database))] }
        } else {
            try useTables(path)
        }
    }

    private mutating func use(_ database: MaxMindDatabase) {
        contents = .database(database)
        name = "the location database \(database.path)"
        path = database.path
    }

    /// Reads a table for IPv4, and the one for IPv6 beside it if there is one.
    /// - Parameter isNamed: whether the operator has chosen it. It is then used even if it is empty.
    private mutating func useTables(_ path: String, isNamed: Bool = true) throws(GeographyError) {
        let six = FileManager.default.fileExists(atPath: path + "6") ? path + "6" : nil
        let tables = try GeoIPTables(four: path, six: six)
        if let lack = tables.lack {
            guard isNamed else { throw GeographyError(lack) }
            damaged = [Damaged(path: path, sentence: lack)]
        }
        contents = .tables(tables)
        name = six.map { "the country tables \(path) and \($0)" } ?? "the country table \(path), IPv4 only"
        self.path = path
    }

    private mutating func skip(_ path: String, _ error: GeographyError) {
        skipped.append(error.description)
        damaged.append(Damaged(path: path, sentence: error.description))
    }

    /// The most precise database in a folder. If several are equally precise, the first one by name.
    private mutating func bestDatabase(in folder: String) -> MaxMindDatabase? {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        var best: MaxMindDatabase?
        for name in names.sorted() where name.hasSuffix(".mmdb") {
            do throws(GeographyError) {
                let database = try MaxMindDatabase(path: folder + "/" + name)
                if database.precision == .none {
                    skipped.append(Self.refusal(of: database))
                } else if database.precision > best?.precision ?? .none {
                    guard !database.isDamaged else { throw GeographyError(Self.damage(of: database)) }
                    best = database
                }
            } catch {
                skip(folder + "/" + name, error)
            }
        }
        return best
    }

    private static func damage(of database: MaxMindDatabase) -> String {
        "The location database \(database.path) is damaged, so that many addresses have no place: install it again."
    }

    private static func refusal(of database: MaxMindDatabase) -> String {
        "The database \(database.path) is a \(database.kind), which does not say where addresses are: name a "
            + "city or country database with --geo."
    }
}
