import Foundation
import Primitives
import Testing

@testable import Geography

/// Location files that change while the node runs.
struct RefreshTests {
    private let folder: Folder
    private let path: String
    private let someone = address("5.6.7.8")

    init() throws {
        folder = try Folder()
        path = folder.path + "/city.mmdb"
    }

    /// Longer than a page, so that some of it is read only when an address is looked up.
    private func database(_ code: String) -> [UInt8] {
        var database = DatabaseFile(kind: "GeoLite2-City")
        for third in 0..<250 { database.add(v4: [5, 7, UInt8(third), 0], length: 24, .country("FR")) }
        database.add(v4: [5, 6, 7, 0], length: 24, .country(code))
        return database.bytes
    }

    /// Like `cp`: keeps the file, and replaces its content.
    private func overwrite(with bytes: [UInt8]) throws {
        let file = try FileHandle(forWritingTo: URL(fileURLWithPath: path))
        try file.truncate(atOffset: 0)
        try file.write(contentsOf: Data(bytes))
        try file.close()
    }

    @Test func `a file that is cut short while it is used ends nothing`() throws {
        try Data(database("DE")).write(to: URL(fileURLWithPath: path))
        let locator = try AddressLocator(.path(path))
        try overwrite(with: [])
        #expect(locator.country(of: someone) == "DE")
        #expect(locator.country(of: address("5.7.200.1")) == "FR")
    }

    @Test(arguments: [true, false])
    func `a new database is read once it rests`(isReplaced: Bool) throws {
        try Data(database("DE")).write(to: URL(fileURLWithPath: path))
        let locator = try AddressLocator(.path(path))
        #expect(!locator.refresh())
        if isReplaced {
            try Data(database("JP")).write(to: URL(fileURLWithPath: path), options: .atomic)
        } else {
            try overwrite(with: database("JP"))
        }
        #expect(!locator.refresh())
        #expect(locator.country(of: someone) == "DE")
        #expect(locator.refresh())
        #expect(locator.country(of: someone) == "JP")
        #expect(locator.problem == nil)
        #expect(!locator.refresh())
    }

    @Test func `what was read counts until the new file is whole`() throws {
        let good = database("JP")
        try Data(database("DE")).write(to: URL(fileURLWithPath: path))
        for locator in [try AddressLocator(.path(path)), AddressLocator(searching: [folder.path], tables: [])] {
            // The first half, then the whole length with zeros in place of the tree, then an empty file.
            for bad in [Array(good.prefix(good.count / 2)), Array(repeating: 0, count: 3000) + good.dropFirst(3000)] {
                try overwrite(with: bad)
                for _ in 0..<3 { #expect(!locator.refresh()) }
                #expect(locator.country(of: someone) == "DE")
                let problem = try #require(locator.problem)
                #expect(problem.hasPrefix("The location database \(path) "))
                #expect(problem.hasSuffix("; until then, the earlier data is used."))
            }
            try FileManager.default.removeItem(atPath: path)
            for _ in 0..<3 { #expect(!locator.refresh()) }
            #expect(locator.country(of: someone) == "DE")
            #expect(locator.problem?.hasPrefix("There is no \(path)") == true)
            try Data(good).write(to: URL(fileURLWithPath: path))
            for _ in 0..<2 { locator.refresh() }
            #expect(locator.country(of: someone) == "JP")
            #expect(locator.problem == nil)
            try overwrite(with: database("DE"))
        }
    }

    @Test func `a damaged database is told of from the start`() throws {
        var bytes = database("DE")
        bytes.replaceSubrange(600..<1200, with: Array(repeating: 0xFF, count: 600))
        try Data(bytes).write(to: URL(fileURLWithPath: path))
        let sentence =
            "The location database \(path) is damaged, so that many addresses have no place: install it again."
        #expect(try AddressLocator(.path(path)).problem == sentence)
        let tables = try Folder()
        try tables.write("84281088,84281343,US\n", to: "geoip")
        let locator = AddressLocator(searching: [folder.path], tables: [tables.path])
        #expect(locator.problem == sentence)
        #expect(locator.country(of: someone) == "US")
        // An intact file beside it is used, although the damaged one still exists.
        try folder.write(DatabaseFile(kind: "DBIP-City-Lite"), to: "b.mmdb")
        for _ in 0..<2 { locator.refresh() }
        #expect(locator.source == "the location database \(folder.path)/b.mmdb")
    }

    @Test func `country tables are read anew too`() throws {
        let table = try folder.write("84281088,84281343,US\n", to: "geoip")
        let locator = try AddressLocator(.path(folder.path))
        try folder.write("84281088,84281343,U", to: "geoip")
        for _ in 0..<2 { locator.refresh() }
        #expect(locator.country(of: someone) == "US")
        #expect(locator.problem?.hasPrefix("Line 1 of the country table \(table) is not of the form") == true)
        try folder.write("84281088,84281343,DE\n", to: "geoip")
        for _ in 0..<2 { locator.refresh() }
        #expect(locator.country(of: someone) == "DE")
        #expect(locator.problem == nil)
    }

    @Test func `large files are copied onto the disk and leave nothing there`() throws {
        let bytes = database("DE")
        try Data(bytes).write(to: URL(fileURLWithPath: path))
        for limit in [0, FileSnapshot.memoryLimit] {
            let name: String
            do {
                let copy = try FileSnapshot(of: path, memoryLimit: limit)
                name = copy.path
                #expect(name.hasPrefix("/proc/") == (limit > 0))
                #expect(FileManager.default.contents(atPath: name).map(Array.init) == bytes)
            }
            #expect(!FileManager.default.fileExists(atPath: name))
        }
    }
}
