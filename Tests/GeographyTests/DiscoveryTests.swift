import Primitives
import Testing

@testable import Geography

/// What `auto` finds in folders of the test.
struct DiscoveryTests {
    private let data: Folder
    private let system: Folder
    private let tables: Folder

    init() throws {
        data = try Folder()
        system = try Folder()
        tables = try Folder()
    }

    private var locator: AddressLocator { AddressLocator(searching: [data.path, system.path], tables: [tables.path]) }

    private func database(_ kind: String, _ code: String) -> DatabaseFile {
        var database = DatabaseFile(kind: kind)
        database.add(v4: [5, 6, 7, 0], length: 24, .country(code))
        return database
    }

    @Test func `a database in the data directory comes first`() throws {
        try data.write(database("GeoLite2-Country", "DE"), to: "mine.mmdb")
        try system.write(database("GeoLite2-City", "JP"), to: "city.mmdb")
        try tables.write("84281088,84281343,US\n", to: "geoip")
        #expect(locator.source == "the location database \(data.path)/mine.mmdb")
        #expect(locator.country(of: address("5.6.7.8")) == "DE")
    }

    @Test func `a database in the system's folder comes before tables`() throws {
        try system.write(database("GeoLite2-City", "JP"), to: "city.mmdb")
        try tables.write("84281088,84281343,US\n", to: "geoip")
        #expect(locator.source == "the location database \(system.path)/city.mmdb")
    }

    @Test func `cities come before countries and networks are no places`() throws {
        try data.write(database("GeoLite2-ASN", "FR"), to: "a.mmdb")
        try data.write(database("DBIP-Country-Lite", "DE"), to: "b.mmdb")
        try data.write(database("DBIP-City-Lite", "JP"), to: "c.mmdb")
        try data.write(database("GeoLite2-City", "US"), to: "d.mmdb")
        #expect(locator.source == "the location database \(data.path)/c.mmdb")
        #expect(
            locator.skipped == [
                "The database \(data.path)/a.mmdb is a GeoLite2-ASN, which does not say where addresses are: name a "
                    + "city or country database with --geo."
            ])
    }

    @Test func `tables come last`() throws {
        try tables.write("84281088,84281343,US\n", to: "geoip")
        #expect(locator.source == "the country table \(tables.path)/geoip, IPv4 only")
        #expect(locator.country(of: address("5.6.7.8")) == "US")
    }

    @Test func `what is broken is passed over and told`() throws {
        try data.write("broken", to: "x.mmdb")
        try tables.write("broken\n", to: "geoip")
        #expect(locator.source == "nothing: install tor-geoipdb, or name a *.mmdb with --geo")
        #expect(locator.skipped.count == 2)
        #expect(locator.skipped.first?.hasPrefix("The location database \(data.path)/x.mmdb cannot be opened") == true)
        #expect(locator.skipped.last?.hasPrefix("Line 1 of the country table \(tables.path)/geoip") == true)
        #expect(locator.place(of: address("5.6.7.8")) == nil)
    }

    @Test func `nothing is found where nothing is`() {
        #expect(locator.source == "nothing: install tor-geoipdb, or name a *.mmdb with --geo")
        #expect(locator.skipped == [])
        #expect(locator.problem?.hasPrefix("This node does not know where its readers are") == true)
    }

    @Test(
        .enabled(
            if: AddressLocator(searching: AddressLocator.systemFolders, tables: []).source.hasPrefix("nothing"),
            "this machine has a location database, which comes before all tables"))
    func `tables in the data directory come before those of the system`() throws {
        try data.write("84281088,84281343,JP\n", to: "geoip")
        let locator = try AddressLocator(.auto(dataDirectory: data.path))
        #expect(locator.country(of: address("5.6.7.8")) == "JP")
        #expect(locator.problem == nil)
    }

    @Test(arguments: ["geoip", "geoip6"], ["", "# nothing\n"])
    func `an empty table hides no other, and is a problem`(name: String, text: String) throws {
        try tables.write("84281088,84281343,US\n", to: "geoip")
        try data.write("84281088,84281343,JP\n", to: "geoip")
        let path = try data.write(text, to: name)
        let locator = AddressLocator(searching: [], tables: [data.path, tables.path])
        #expect(locator.country(of: address("5.6.7.8")) == "US")
        #expect(locator.problem == "The country table \(path) is empty: remove it, or install it again.")
    }

    @Test func `a table file may be named itself`() throws {
        let path = try tables.write("84281088,84281343,US\n", to: "geoip")
        try tables.write("2a00::,2a00::ffff,DE\n", to: "geoip6")
        let locator = try AddressLocator(.path(path))
        #expect(locator.source == "the country tables \(path) and \(path)6")
        #expect(locator.country(of: address("2a00::1")) == "DE")
    }
}
