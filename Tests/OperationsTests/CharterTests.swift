import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Operations

/// Who decides about the network. “kitchen” founded it, “attic” is this node.
@Suite struct CharterTests {
    /// What this node knows after the founder has signed a charter.
    private func reading(_ deputies: NodeID..., isOpen: Bool = false) throws -> NodeSnapshot {
        var overlay = try Sample.overlay()
        var actions: [OverlayNode.Action] = []
        let charter = try #require(
            Charter(issuer: Sample.founder, network: Sample.founder, version: 7, isOpen: isOpen, deputies: deputies))
        overlay.handle(.rules([Verified(checked: .charter(charter))]), at: .zero, into: &actions)
        return NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
    }

    private func sentence<Value>(_ body: () throws(AdminError) -> Value) throws -> String {
        try #require(throws: AdminError.self) { _ = try body() }.sentence
    }

    @Test func `everybody sees what the founder has signed`() throws {
        let view = try reading(Sample.other, isOpen: true).charter()
        #expect(
            view
                == CharterView(
                    founder: NodeReference(id: Sample.founder, name: "kitchen"), isOpen: true,
                    deputies: [NodeReference(id: Sample.other, name: "cellar")]))
    }

    @Test func `a deputy opens and closes the network, and others do not`() throws {
        let deputy = try reading(Sample.own)
        let charter = try deputy.charter(after: CharterRequest(isOpen: true))
        #expect(charter.issuer == Sample.own && charter.isOpen && charter.version > 7 && charter.deputies.isEmpty)
        let other = try reading(Sample.other)
        for request in [CharterRequest(isOpen: true), CharterRequest(addedDeputy: "cellar")] {
            let refusal = try sentence { () throws(AdminError) in try other.charter(after: request) }
            #expect(refusal.hasPrefix("Only the operator"))
        }
    }

    @Test func `the founder names deputies, and opens the network with its setting`() throws {
        var facts = Sample.facts
        facts.network = Sample.own
        let reading = NodeSnapshot(facts: facts, overlay: try Sample.overlay(), usage: Sample.usage)
        #expect(
            try sentence { () throws(AdminError) in try reading.charter(after: CharterRequest(isOpen: true)) }
                .contains("write “open: true” into node.yaml"))
        #expect(
            try reading.charter(after: CharterRequest(addedDeputy: "cellar")).deputies == [Sample.other])
        #expect(
            try sentence { () throws(AdminError) in try reading.charter(after: CharterRequest(removedDeputy: "cellar"))
            }
                == "“cellar” is not a deputy; `node network` shows who is.")
    }
}
