import Foundation
import Membership
import Overlay
import Primitives
import Testing

@testable import NodeSettings
@testable import Runtime

@Suite struct ReachabilityReportTests {
    private let four = Endpoint(address: .v4(0x0909_0909), port: 8080)
    private let six = Endpoint(address: .v6(high: 0x2A00_0000_0000_0000, low: 1), port: 9000)

    private func card() -> ContactCard {
        ContactCard(
            nodeID: NodeID(.zero), agreementKey: .zero, network: NodeID(.zero), version: 1, name: "own",
            endpoints: [four, six], url: "http://9.9.9.9:8080", place: nil, share: .gigabytes(1), period: .month,
            certificate: nil)
    }

    private func advertised(
        url: String = "http://9.9.9.9:8080", interfaces: [IPAddress] = [], overrides: [String: String] = [:],
        environment: [String: String] = [:], data: String = "/data"
    ) throws -> AdvertisedAddressSnapshot {
        AdvertisedAddressSnapshot(
            url: url, endpoints: [four, six],
            settings: try Settings(overrides: overrides, environment: environment, data: data), interfaces: interfaces)
    }

    private let urlInFile =
        "set this node's public URL in /data/node.yaml, as in “url: http://potluck.example.org:8080”."

    private func report(
        _ url: DialBackResult.Outcome, _ first: DialBackResult.Outcome, _ second: DialBackResult.Outcome
    ) -> DialBackResult {
        DialBackResult(
            url: url,
            endpoints: [DialBackResult.EndpointResult(four, first), DialBackResult.EndpointResult(six, second)])
    }

    @Test func `one that comes through outweighs the others`() throws {
        let reachability = ReachabilityReport(
            [report(.silent, .answered, .silent), report(.answered, .silent, .untried)], about: card())
        #expect(reachability.url == .answered)
        #expect(
            reachability.endpoints == [
                DialBackResult.EndpointResult(four, .answered), DialBackResult.EndpointResult(six, .silent),
            ])
        #expect(reachability.isBlocked && reachability.closed == six)
        #expect(try reachability.complaint(about: advertised(), seenAs: nil) == nil)
        #expect(
            try reachability.complaintAboutDatagrams(to: advertised(), seenAs: nil)
                == "UDP port 9000 cannot be reached from outside (nobody answers at [2a00::1]:9000); open it in your "
                + "firewall or router and forward it to port 8080 of this machine, or set this node's public address "
                + "for datagrams in /data/node.yaml, as in “advertise: potluck.example.org:8080”."
        )
    }

    @Test func `what nobody tried says nothing`() {
        let reachability = ReachabilityReport([report(.untried, .untried, .untried)], about: card())
        #expect(reachability.url == nil && reachability.endpoints == [] && !reachability.isBlocked)
        let strange = DialBackResult(
            url: .untried, endpoints: [DialBackResult.EndpointResult(Endpoint(address: .v4(1), port: 1), .silent)])
        #expect(!ReachabilityReport([strange], about: card()).isBlocked)
    }

    @Test func `what is in the way of the URL is named with its port`() throws {
        let silent = ReachabilityReport([report(.silent, .answered, .answered)], about: card())
        let seen = IPAddress("8.8.8.8")
        #expect(
            try silent.complaint(about: advertised(), seenAs: seen)
                == "TCP port 8080 cannot be reached from outside (nobody answers at http://9.9.9.9:8080, and this node was seen "
                + "at 8.8.8.8); open it in your firewall or router, or \(urlInFile)")
        #expect(
            try silent.complaint(about: advertised(url: "http://pot.example"), seenAs: seen)
                == "TCP port 80 cannot be reached from outside (nobody answers at http://pot.example); start the web "
                + "server that has this port, or open it in your firewall or router and forward it to port 8080 of this "
                + "machine, or \(urlInFile)"
        )
        #expect(
            try silent.complaint(about: advertised(url: "https://pot.example"), seenAs: seen)
                == "TCP port 443 cannot be reached from outside, or the certificate there is not trusted or has expired "
                + "(nobody answers at https://pot.example); renew the certificate, start the web server that has this port, "
                + "or open it in your firewall or router and forward it to port 8080 of this machine, or \(urlInFile)")
        #expect(
            try ReachabilityReport([report(.someoneElse, .answered, .answered)], about: card())
                .complaint(about: advertised(url: "https://pot.example"), seenAs: seen)
                == "TCP port 443 leads to another server than this node (at https://pot.example); forward it to this "
                + "node in your router or web server, or \(urlInFile)")
    }

    @Test func `a setting is to be changed where it counts`() throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "potluck-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let data = directory.path(percentEncoded: false)
        func write(_ yaml: String) throws {
            try Data(yaml.utf8).write(to: directory.appending(path: "node.yaml"))
        }
        let seen = IPAddress("8.8.8.8")
        func end(_ overrides: [String: String] = [:], _ environment: [String: String] = [:]) throws -> String? {
            try advertised(overrides: overrides, environment: environment, data: data).advice(on: seen)?
                .components(separatedBy: "if that is wrong, ").last
        }
        let (url, new) = ("http://9.9.9.9:8080", "http://8.8.8.8:8080")
        try write("name: attic")
        let settings = try Settings(environment: [:], data: data)
        let inFile = "write “url: \(new)” into \(settings.file), and start the node again."
        #expect(try end() == inFile)
        #expect(try end([:], ["NODE_URL": url]) == "start the node with NODE_URL=\(new).")
        #expect(try end(["url": url]) == "start the node with --url \(new).")
        // A node that joined has saved its flags in the file.
        try write("url: \(url)")
        #expect(try end(["url": url]) == inFile)
    }

    @Test func `when a port is checked again is told`() {
        #expect(
            ReachabilityCheck.sentence("Open it.", next: ReachabilityCheck.shortPause)
                == "Open it. This is checked again within 15 seconds.")
        #expect(
            ReachabilityCheck.sentence("Open it.", next: ReachabilityCheck.blockedPause)
                == "Open it. This is checked again within 5 minutes, or sooner if you run `node status`.")
    }

    @Test func `where others see the node is told when it says another address`() throws {
        let own = try advertised()
        #expect(
            own.advice(on: IPAddress("8.8.8.8"))
                == "Others see this node at 8.8.8.8, but it tells them to use 9.9.9.9; if that is wrong, write “url: "
                + "http://8.8.8.8:8080” into /data/node.yaml, and start the node again.")
        for same in ["9.9.9.9", "192.168.1.1", "2a00::1"] { #expect(own.advice(on: IPAddress(same)) == nil) }
        #expect(own.advice(on: nil) == nil)
        // Another address of the same machine, and one of a family that the node does not advertise.
        #expect(try advertised(interfaces: [.v4(0x0808_0808)]).advice(on: IPAddress("8.8.8.8")) == nil)
        let onlyFour = AdvertisedAddressSnapshot(
            url: "http://pot.example:8080", endpoints: [four], settings: own.settings, interfaces: [])
        #expect(onlyFour.advice(on: IPAddress("2a00::5")) == nil)
        #expect(onlyFour.unusable == nil && onlyFour.addresses == [four])
    }

    @Test func `a private address is no use unless the settings allow it`() throws {
        let inside = Endpoint(address: .v4(0xC0A8_0105), port: 8080)
        let settings = try [false, true].map { isPrivate in
            try Settings(overrides: ["private": "\(isPrivate)"], environment: [:], data: "/data")
        }
        func own(_ isPrivate: Bool) -> AdvertisedAddressSnapshot {
            AdvertisedAddressSnapshot(
                url: "http://192.168.1.5:80", endpoints: [inside], settings: settings[isPrivate ? 1 : 0], interfaces: []
            )
        }
        #expect(own(false).unusable == inside.address && own(true).unusable == nil)
        #expect(own(true).addresses == [inside, Endpoint(address: inside.address, port: 80)])
        #expect(own(true).advice(on: IPAddress("192.168.1.9")) != nil)
        // Addresses that a member behind a proxy may have seen, and that others cannot use.
        for useless in ["127.0.0.1", "169.254.1.1", "0.0.0.0"] {
            #expect(own(true).advice(on: IPAddress(useless)) == nil)
        }
        #expect(own(false).advice(on: IPAddress("192.168.1.9")) == nil)
    }
}
