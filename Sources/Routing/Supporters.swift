public import Primitives

/// The nodes outside the network that serve some of this node's files.
struct Supporters: Sendable {
    /// In ascending order of the IDs.
    private(set) var all: [(id: NodeID, files: Set<FileID>, filling: Set<FileID>)] = []
    /// Those of them that are plain web servers.
    var mirrors: Set<NodeID> = []
    fileprivate var uses: [NodeID: (sizes: [FileID: ByteCount], latest: FileID)] = [:]

    func contains(_ node: NodeID) -> Bool { all.contains { $0.id == node } }

    /// Whether the node lacks the file, and can be given copies.
    func mayGet(_ file: FileID, at node: NodeID) -> Bool {
        !mirrors.contains(node) && all.contains { $0.id == node && !$0.files.contains(file) }
    }

    /// Nil removes the supporter.
    mutating func set(_ files: Set<FileID>?, filling: Set<FileID> = [], of node: NodeID) {
        all.removeAll { $0.id == node }
        guard let files else { return mirrors.subtract([node]) }
        all.insert((node, files, filling), at: all.firstIndex { $0.id > node } ?? all.count)
    }

    mutating func noteRedirect(of size: ByteCount, of file: FileID, to node: NodeID) {
        guard contains(node), !mirrors.contains(node) else { return }
        let sum = min((uses[node]?.sizes[file] ?? .zero) + size, .max / 2)
        uses[node, default: ([:], file)].sizes[file] = sum
        uses[node]?.latest = file
    }
}

/// What readers have been sent to a supporter for.
public struct SupporterUse: Equatable, Sendable {
    public let size: ByteCount
    public let file: FileID
}

extension Router {
    /// For each file since the last call. That of the latest reader comes last.
    public mutating func takeUse(ofSupporter node: NodeID) -> [SupporterUse] {
        guard let (sizes, latest) = supporters.uses.removeValue(forKey: node) else { return [] }
        return sizes.map { SupporterUse(size: $1, file: $0) }.sorted {
            ($0.file == latest ? 1 : 0, $0.file) < ($1.file == latest ? 1 : 0, $1.file)
        }
    }

    /// This node's own line, as it would report it.
    public var ownLine: LineReport? { nodes[own]?.node.line.report }

    /// The supporters and mirrors that may serve a file. Only public files have any.
    func outsideHolders(of file: RoutingFile, for query: RoutingQuery) -> [RoutingHolder] {
        guard !supporters.all.isEmpty, file.permittedServers == .network else { return [] }
        let supporting =
            file.publisher == own
            ? supporters.all.filter { $0.files.contains(file.id) || $0.filling.contains(file.id) } : []
        return supporting.map { RoutingHolder(id: $0.id, isComplete: $0.files.contains(file.id)) }
            + query.mirrors.map { RoutingHolder(id: $0.id, isComplete: $0.isChecked) }
    }
}
