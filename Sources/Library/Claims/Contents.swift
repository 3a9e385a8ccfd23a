import Catalogue
import Operations
import Primitives
import Synchronization

/// Knows which IDs stand for the same content, and which contents are denied for legal reasons.
final class Contents: Sendable {
    private struct State {
        var links: [FileID: PrivateLink]
        /// The IDs that the operator has named.
        var rules: Set<FileID>
        /// For each ID of a denied content, one of `rules`.
        var denied: [FileID: FileID] = [:]
        /// The lengths of denied contents, as far as they have been seen.
        var lengths: [FileID: ByteCount] = [:]

        mutating func spreadDenials() {
            denied = [:]
            for rule in rules { (denied[rule], denied[links[rule]?.content ?? rule]) = (rule, rule) }
            for link in links.values { denied[link.file] = denied[link.content] }
        }
    }

    private let state: Mutex<State>
    /// Spares each request a lock.
    private let hasDenials: Atomic<Bool>

    init(_ links: [PrivateLink], denials: [DenyRule: DenialReason]) {
        var state = State(links: Dictionary(links.map { ($0.file, $0) }) { $1 }, rules: [])
        for case (.file(let file), .legal) in denials { state.rules.insert(file) }
        state.spreadDenials()
        hasDenials = Atomic(!state.rules.isEmpty)
        self.state = Mutex(state)
    }

    var privateLinks: [FileID: PrivateLink] { state.withLock { $0.links } }
    var denied: Set<FileID> { state.withLock { Set($0.denied.keys) } }

    func add(_ link: PrivateLink) {
        state.withLock { ($0.links[link.file], $0.denied[link.file]) = (link, $0.denied[link.content]) }
    }

    /// In ascending order.
    func privateLinks(to content: FileID) -> [PrivateLink] {
        privateLinks.values.filter { $0.content == content }.sorted { $0.file < $1.file }
    }

    /// The ID by which the operator has denied this file's content.
    func denial(of file: FileID) -> FileID? {
        hasDenials.load(ordering: .acquiring) ? state.withLock { $0.denied[file] } : nil
    }

    func set(_ file: FileID, isDenied: Bool) {
        state.withLock { state in
            if isDenied { state.rules.insert(file) } else { state.rules.remove(file) }
            hasDenials.store(!state.rules.isEmpty, ordering: .releasing)
            state.spreadDenials()
        }
    }

    func note(_ length: ByteCount, of file: FileID) {
        state.withLock { if let rule = $0.denied[file] { $0.lengths[rule] = length } }
    }

    func mayBeDenied(length: ByteCount) -> Bool {
        state.withLock { state in
            state.rules.contains { state.lengths[$0] ?? length == length }
        }
    }
}

/// Lets sources recognise a denied content before it is hashed, also when it is no longer posted.
struct DeniedLength: StoredRecord {
    static let kind = "denied-length"

    var file: FileID
    var length: ByteCount

    var key: String { file.description }
}
