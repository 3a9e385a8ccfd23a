import Catalogue
import Primitives
import Synchronization

/// The links to the private files that were posted here. No other node knows them.
final class PrivateLinks: Sendable {
    private let links: Mutex<[FileID: PrivateLink]>

    init(_ links: [PrivateLink]) {
        self.links = Mutex(Dictionary(links.map { ($0.file, $0) }) { _, newer in newer })
    }

    /// The links, keyed by each file's ID in the network.
    var all: [FileID: PrivateLink] { links.withLock { $0 } }

    func add(_ link: PrivateLink) {
        links.withLock { $0[link.file] = link }
    }
}
