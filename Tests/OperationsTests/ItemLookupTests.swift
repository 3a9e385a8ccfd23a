import Primitives
import Testing

@testable import Operations

@Suite struct NameLookupTests {
    @Test func `an ID of too few letters is answered with how many it takes`() {
        let id = FileID(Bytes32(1, 2, 3, 4)).description
        let letters = String(id.prefix(3))
        for word in [letters, letters.uppercased()] {
            #expect(ItemLookup.advice(onShort: word, ids: [id]) == "give at least four letters of an ID.")
        }
        for word in ["", "zz9", id] { #expect(ItemLookup.advice(onShort: word, ids: [id]) == nil) }
    }
}
