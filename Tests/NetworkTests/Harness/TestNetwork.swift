import Foundation
import IOTestSupport
import Primitives
import Synchronization

/// A network of nodes on loopback. The first one is the founder.
struct TestNetwork: Sendable {
    let directory: TemporaryDirectory
    let nodes: [TestNode]
    private let added = AddedNodes()

    /// The nodes that were started later, and end with the network.
    private final class AddedNodes: Sendable {
        let nodes = Mutex<[TestNode]>([])
    }

    private var allNodes: [TestNode] { nodes + added.nodes.withLock(\.self) }

    init(directory: TemporaryDirectory, nodes: [TestNode]) {
        self.directory = directory
        self.nodes = nodes
    }

    /// Nodes in five countries on five continents, all with a large allowance.
    static let world = [
        NodePlan(name: "durban", country: "ZA"), NodePlan(name: "boston", country: "US"),
        NodePlan(name: "berlin", country: "DE"), NodePlan(name: "tokyo", country: "JP"),
        NodePlan(name: "recife", country: "BR"),
    ]

    var founder: TestNode { nodes[0] }

    func node(at url: String) -> TestNode? {
        nodes.first { url.hasPrefix($0.url + "/") }
    }

    /// Creates a file of pseudo-random bytes.
    func makeFile(_ name: String, _ length: ByteCount, seed: UInt64 = 1) throws -> URL {
        var generator = SeededGenerator(seed: seed)
        let words = [UInt64](unsafeUninitializedCapacity: Int(length.bytes / 8) + 1) { buffer, count in
            for index in buffer.indices { buffer.initializeElement(at: index, to: generator.next()) }
            count = buffer.count
        }
        let file = directory.url.appending(path: name)
        try words.withUnsafeBytes { Data($0.prefix(Int(length.bytes))) }.write(to: file)
        return file
    }
}

extension TestNetwork {
    /// Runs a network while the body runs, and always ends its processes.
    /// - Parameter isInMemory: whether the nodes' writes take no time, however busy the machine's disk is.
    static func with(_ plans: [NodePlan], isInMemory: Bool = false, _ body: (TestNetwork) async throws -> Void)
        async throws
    {
        let directory = try TemporaryDirectory("net", isInMemory: isInMemory)
        try Readers.writeCountryTable(into: directory.url)
        let ports = try FreePorts.take(plans.count)
        let network = TestNetwork(
            directory: directory, nodes: zip(plans, ports).map { TestNode($0, in: directory.url, port: $1) })
        do {
            try await network.start()
            try await body(network)
        } catch {
            network.printLogs()
            await network.end()
            throw error
        }
        await network.end()
    }

    private func start() async throws {
        _ = try await founder.succeed(["init"] + founder.settings)
        try founder.start()
        try await founder.isUp()
        guard nodes.count > 1 else { return }
        let invite = try await founder.succeed(["invite", "--uses", "\(nodes.count - 1)"])
        for node in nodes.dropFirst() {
            try node.start(["join"] + node.settings, environment: ["NODE_INVITE": invite])
        }
        for node in nodes.dropFirst() { try await node.isUp() }
        try await eventually("everybody knows everybody", within: .seconds(20)) { try await isComplete() }
    }

    /// Whether every node considers all others alive.
    func isComplete() async throws -> Bool {
        for node in nodes {
            guard try await node.status().members.alive == nodes.count - 1 else { return false }
        }
        return true
    }

    /// Creates a node that is not yet in this network, without starting it. It has the founder's time-outs.
    func guest(_ name: String) throws -> TestNode {
        let plan = NodePlan(name: name, country: "KE", timeouts: founder.plan.timeouts)
        return TestNode(plan, in: directory.url, port: try FreePorts.take(1)[0])
    }

    /// Runs one more node while the body runs.
    func withGuest(_ name: String, _ arguments: [String], _ body: (TestNode) async throws -> Void) async throws {
        let guest = try guest(name)
        try guest.start(arguments + guest.settings)
        do {
            try await body(guest)
        } catch {
            await guest.stop()
            throw error
        }
        await guest.stop()
    }

    /// Starts one more node, which runs until the network ends.
    /// - Parameter peer: the invite or address with which it joins. Nil: it founds a network of its own.
    func add(_ plan: NodePlan, joining peer: String?) async throws -> TestNode {
        let node = TestNode(plan, in: directory.url, port: try FreePorts.take(1)[0])
        added.nodes.withLock { $0.append(node) }
        if let peer {
            try node.start(["join", peer] + node.settings)
        } else {
            _ = try await node.succeed(["init"] + node.settings)
            try node.start()
        }
        try await node.isUp()
        if peer != nil {
            try await eventually("\(node.name) joins", within: .seconds(20)) { try await node.peers().count > 1 }
        }
        return node
    }

    /// Starts one more node, which joins with an invite of this member.
    func add(_ name: String, invitedBy inviter: TestNode) async throws -> TestNode {
        try await add(.quick(name), joining: try await inviter.succeed(["invite"]))
    }

    private func end() async {
        await withTaskGroup { group in
            for node in allNodes { group.addTask { await node.stop() } }
        }
        directory.remove()
    }

    /// Prints the end of each log, to help find the cause of a failure.
    private func printLogs() {
        for node in allNodes {
            let lines = (try? String(contentsOf: node.log, encoding: .utf8))?.split(separator: "\n") ?? []
            print("--- \(node.name)", lines.suffix(30).joined(separator: "\n"), separator: "\n")
        }
    }
}

extension [TestNode] {
    /// Waits until the condition is true for each of these nodes.
    func waitUntilEach(
        _ what: String, within limit: Duration = .seconds(30), _ condition: (TestNode) async throws -> Bool
    ) async throws {
        for node in self {
            try await eventually("\(node.name) \(what)", within: limit) { try await condition(node) }
        }
    }
}
