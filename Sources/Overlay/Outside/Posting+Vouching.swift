public import Catalogue
import Primitives

extension Posting {
    /// See `Vouching`. The file may have further names, which only its claims know.
    public var vouchesForOthers: Bool { Vouching.applies(toName: name, length: length) }
}
