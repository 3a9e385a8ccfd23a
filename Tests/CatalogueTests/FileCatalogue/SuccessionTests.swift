import Catalogue
import Primitives
import Testing

@Suite("A holder that hears of the end of a publisher's key before it hears of the successor's posting")
struct SuccessionTests {
    enum End: CaseIterable {
        case revocation
        case withdrawal
    }

    let old = Sample.node(2)
    let successor = Sample.node(3)
    let manifest = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(2))

    private func holder(after end: End) -> (bench: CatalogueHarness, actions: [FileCatalogue.Action]) {
        var bench = CatalogueHarness(own: Sample.node(1), members: [], holdings: [manifest.holding()])
        bench.tell(.member(Sample.facts(successor)))
        let withdrawal = Withdrawal(forGood: manifest.posting, at: Sample.wall)
        let actions =
            switch end {
            case .revocation: bench.tell(.ban([old], revoked: [old]))
            case .withdrawal: bench.ask(.announce([], [], [withdrawal]), from: successor)
            }
        return (bench, actions)
    }

    @Test(arguments: End.allCases)
    func `keeps its copy, and serves it again when a tracker knows the new posting`(end: End) throws {
        var (bench, actions) = holder(after: end)
        #expect(bench.catalogue.route(of: manifest.file) == nil && bench.catalogue.ending(of: manifest.file) == nil)
        let first = try #require(actions.calls.first { $0.request == .lookUp(manifest.file) })
        actions += bench.tell(.answered(first.id, .believed(.unknown)))
        let second = try #require(bench.wait(.seconds(5)).calls.first { $0.request == .lookUp(manifest.file) })
        let posting = manifest.posting.draft(bySuccessor: successor)
        actions += bench.tell(.answered(second.id, .believed(.found([posting], [], []))))
        actions += bench.wait(.seconds(120))
        #expect(!actions.records.contains(.removed(manifest.file)))
        let route = try #require(bench.catalogue.route(of: manifest.file))
        #expect(route.posting == posting && route.own == .complete)
    }

    @Test(arguments: End.allCases)
    func `deletes its copy after a minute without a new posting`(end: End) {
        var (bench, actions) = holder(after: end)
        actions += bench.wait(.seconds(59))
        #expect(!actions.records.contains(.removed(manifest.file)))
        #expect(bench.catalogue.route(of: manifest.file) == nil)
        #expect(bench.wait(.seconds(1)).records.contains(.removed(manifest.file)))
    }
}
