import Operations
import Primitives
import Testing

@testable import Runtime

@Suite struct NetworkNameAdviceTests {
    private static let now = WallTime(milliseconds: 1_700_000_000_000)
    private static let names = ["", "anna", "ben", "clara", "dora"]

    private func address(
        _ number: Int, _ answer: NetworkNameView.Address.Answer, since: Duration = .seconds(3600)
    ) -> NetworkNameView.Address {
        NetworkNameView.Address(
            address: "192.0.2.\(number)", node: NodeReference(id: id(number), name: Self.names[number]), answer: answer,
            since: Self.now + (.zero - since))
    }

    private func id(_ number: Int) -> NodeID { NodeID(Bytes32(0, 0, 0, UInt64(number))) }

    private func alert(
        _ addresses: [NetworkNameView.Address], adding candidates: [NetworkNameView.Address] = [],
        _ obstacle: ExtraPorts.Obstacle? = nil
    ) -> String? {
        let report = NetworkNameView(name: "cdn.friends.example", addresses: addresses, candidates: candidates)
        return NetworkNameAdvice(
            report, obstacle: obstacle, own: id(1), listeningOn: Endpoint(address: .v4(0), port: 8080)
        ).alert(at: Self.now)
    }

    @Test func `is to add the members that answer, if there is no record`() {
        #expect(
            alert([], adding: [address(1, .plain), address(2, .plain), address(3, .secure)])
                == "cdn.friends.example has no address in the DNS, so links name only this node; add a record for "
                + "192.0.2.1 (anna), 192.0.2.2 (ben) and 192.0.2.3 (clara).")
        #expect(alert([])?.hasSuffix("add records for the nodes with this name.") == true)
    }

    @Test func `is to replace an address where no node answers, but not while one restarts`() {
        let working = [address(1, .secure), address(2, .secure)]
        #expect(
            alert(working + [address(3, .none)], adding: [address(4, .secure)])
                == "No node with a valid certificate answers at 192.0.2.3 (clara), where the DNS sends readers of "
                + "cdn.friends.example; if that lasts, remove it from the DNS, and add 192.0.2.4 (dora).")
        #expect(alert(working + [address(3, .none, since: .seconds(20))]) == nil)
        #expect(alert(working + [address(3, .plain, since: .seconds(300))]) == nil)
        #expect(alert(working + [address(3, .plain)]) != nil)
        #expect(alert(working, adding: [address(4, .secure)]) == nil)
    }

    @Test func `is to add a second node`() {
        #expect(
            alert([address(1, .secure)], adding: [address(2, .plain)])
                == "Links with cdn.friends.example depend on a single node, since the DNS has only one address for it; "
                + "add 192.0.2.2 (ben).")
        #expect(alert([address(1, .secure)])?.contains("“networkName: cdn.friends.example”") == true)
    }

    @Test func `is to free the ports, unless a web server passes requests on`() {
        let others = [address(2, .secure), address(3, .secure)]
        #expect(
            alert(others, .otherPrograms)
                == "Another program uses port 80 or 443, which links with cdn.friends.example need; let the web server "
                + "there pass requests for cdn.friends.example on to 127.0.0.1:8080.")
        #expect(alert(others, .rights)?.contains("setcap") == true)
        #expect(alert(others + [address(1, .secure)], .otherPrograms) == nil)
    }
}
