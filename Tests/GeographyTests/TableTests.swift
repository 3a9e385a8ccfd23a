import Foundation
import Geography
import Primitives
import Testing

struct TableTests {
    private static let four = """
        # INTERVALS 1.2.3.0-1.2.3.255
        16909056,16909311,DE
        16909312,16909567,DE
        16909824,16910079,JP
        3405803776,3405804031,??
        3758096383,3758096383,US
        """
    private static let six = """
        # comment
        2001:200::,2001:200:134:ffff:ffff:ffff:ffff:ffff,JP
        2001:506:9::4,2001:506:9::5,BR
        2a00::,2a00:ffff:ffff:ffff:ffff:ffff:ffff:ffff,DE

        """

    private func locator(_ four: String = four, _ six: String? = six) throws -> AddressLocator {
        let folder = try Folder()
        try folder.write(four, to: "geoip")
        if let six { try folder.write(six, to: "geoip6") }
        return try AddressLocator(.path(folder.path))
    }

    private func countries(_ addresses: [String], in locator: AddressLocator) -> [String?] {
        addresses.map { locator.country(of: address($0)) }
    }

    @Test func `every range reaches from its first to its last address`() throws {
        let locator = try locator()
        let addresses = [
            "1.2.2.255", "1.2.3.0", "1.2.4.255", "1.2.5.0", "1.2.5.255", "1.2.6.0", "1.2.6.255", "1.2.7.0",
        ]
        #expect(countries(addresses, in: locator) == [nil, "DE", "DE", nil, nil, "JP", "JP", nil])
        #expect(countries(["203.0.114.7", "223.255.255.254", "223.255.255.255"], in: locator) == [nil, nil, "US"])
        #expect(locator.place(of: address("1.2.3.4")) == CountryPlaces.place(of: "DE"))
        #expect(locator.place(of: address("1.2.5.4")) == nil)
    }

    @Test func `ranges of IPv6 may end anywhere`() throws {
        let addresses = [
            "2001:1ff::", "2001:200::", "2001:200:134:ffff:ffff:ffff:ffff:ffff", "2001:200:135::", "2001:506:9::3",
            "2001:506:9::4", "2001:506:9::5", "2001:506:9::6", "2a00:1450::1", "2a01::",
        ]
        #expect(
            countries(addresses, in: try locator()) == [nil, "JP", "JP", nil, nil, "BR", "BR", nil, "DE", nil])
    }

    @Test func `private addresses have no place whatever a table says`() throws {
        let locator = try locator("167772160,184549375,US\n", nil)
        #expect(countries(["10.1.2.3"], in: locator) == [nil])
        #expect(locator.place(of: address("10.1.2.3")) == nil)
    }

    @Test func `the last addresses of all are a range too`() throws {
        let six = "3fff::,ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff,DE\n"
        let locator = try locator("0,4294967295,JP\n", six)
        #expect(countries(["1.0.0.0", "223.255.255.255", "3fff:ffff::1"], in: locator) == ["JP", "JP", "DE"])
        #expect(countries(["2fff::1"], in: locator) == [nil])
    }

    @Test func `lines may end as on Windows or not at all`() throws {
        let locator = try locator("# c\r\n16909056,16909311,DE\r\n\r\n16909824,16910079,JP", nil)
        #expect(countries(["1.2.3.4", "1.2.6.7"], in: locator) == ["DE", "JP"])
    }

    @Test(arguments: [
        "16909056,16909311", "16909056,16909311,DEU", "16909056,16909311,", "x,16909311,DE", "16909056,,DE",
        ",16909311,DE", "16909311,16909056,DE", "16909056,4294967296,DE", "1.2.3.0,1.2.3.255,DE", "\0\0\0",
        "16909056,16909311,DE\n16909300,16909400,JP", "16909056,16909311,DE,extra", "-5,16909311,DE",
    ])
    func `a line that does not read is named`(text: String) throws {
        let folder = try Folder()
        let path = try folder.write("# first\n" + text + "\n", to: "geoip")
        let line = text.split(separator: "\n").count + 1
        let error = #expect(throws: GeographyError.self) { try AddressLocator(.path(folder.path)) }
        #expect(
            error?.description == "Line \(line) of the country table \(path) is not of the form first,last,CC, or is "
                + "out of order: reinstall it (tor-geoipdb), or choose another with --geo.")
    }

    @Test func `a table of IPv6 that does not read is named too`() throws {
        let folder = try Folder()
        try folder.write(Self.four, to: "geoip")
        try folder.write("2001:200::,2001:xyz::,JP\n", to: "geoip6")
        let error = #expect(throws: GeographyError.self) { try AddressLocator(.path(folder.path)) }
        #expect(
            error?.description.hasPrefix("Line 1 of the country table \(folder.path)/geoip6 is not of the form") == true
        )
    }

    @Test func `empty tables place nothing`() throws {
        let locator = try locator("", "")
        #expect(countries(["1.2.3.4", "2a00::1"], in: locator) == [nil, nil])
        #expect(locator.problem?.hasSuffix("/geoip is empty: remove it, or install it again.") == true)
    }

    @Test(.enabled(if: FileManager.default.fileExists(atPath: "/usr/share/tor/geoip6"), "tor-geoipdb is not installed"))
    func `the installed tables place well known addresses`() throws {
        let locator = try AddressLocator(.path("/usr/share/tor"))
        #expect(locator.source == "the country tables /usr/share/tor/geoip and /usr/share/tor/geoip6")
        // Universities and registries that have not moved for decades.
        let addresses = ["141.20.1.1", "192.36.148.17", "130.59.31.251", "133.11.0.1", "18.9.22.69", "2001:200::1"]
        #expect(countries(addresses, in: locator) == ["DE", "SE", "CH", "JP", "US", "JP"])
        var generator = SeededGenerator(seed: 1)
        let placed = (0..<10_000).filter { _ in
            let random = IPAddress.v4(UInt32.random(in: 0x0100_0000...0xDFFF_FFFF, using: &generator))
            return locator.place(of: random) != nil
        }
        #expect(placed.count > 9_000)
    }
}
