internal import Allowance
internal import Catalogue
internal import Overlay
internal import Primitives
internal import Routing

/// Audits of holders. Virtual files have no bytes, so the result depends only on the holder's honesty.
extension VirtualNetwork {
    mutating func prove(block: Int, of file: FileID, at run: Run) {
        let geometry = nodes[run.node].disk.holdings[file]?.manifest.value.geometry
        let proof = geometry.map {
            BlockProof(block: block, leaf: .zero, path: Array(repeating: .zero, count: $0.treeHeight))
        }
        schedule(.event(.blockProved(proof), run))
    }

    mutating func audit(_ request: AuditRequest, by run: Run) {
        let holder = index(of: request.holder)
        let roundTrip = delay(from: run.node, to: holder) + delay(from: holder, to: run.node)
        let head = ByteCount(MessageOverhead.fileHead)
        let inconclusive = SimulationEvent.event(.audited(.inconclusive), run)
        // A node that sends bad pieces itself does not expose other nodes that do so.
        guard nodes[run.node].honesty != .sendsBadPieces, reserve(head, for: .replication, at: run) else {
            return schedule(inconclusive)
        }
        let size = ByteCount(request.posting.geometry.bytes(ofBlock: request.proof.block).count) + AuditRequest.margin
        var then = inconclusive
        if isServing(request.posting.file, at: holder, to: run.node, mayWait: true),
            reserve(size + head, for: .serving, at: currentRun(of: holder))
        {
            let outcome: AuditOutcome = nodes[holder].honesty == .sendsBadPieces ? .wrongBytes : .passed
            then = .event(.audited(outcome), run)
            // The audit's result does not wait until the holder has charged the block to its allowance. So the result
            // arrives even if the holder crashes.
            let source = currentRun(of: holder)
            note(ReaderTraffic(file: request.posting.file, region: nil, size: size), at: source)
            pay(.init(size: size + head, kind: .serving, then: .tellTraffic(source), delay: .zero), at: source)
        }
        pay(.init(size: head, kind: .replication, then: then, delay: roundTrip * 2), at: run)
    }

    mutating func isServing(_ file: FileID, at holder: Int, to reader: Int, mayWait: Bool = false) -> Bool {
        nodes[holder].acceptsClients && canReach(holder, from: reader)
            && nodes[holder].process?.publicServer.router[file].map {
                $0.own == .complete || mayWait && $0.own.isGrowing
            } == true
    }
}
