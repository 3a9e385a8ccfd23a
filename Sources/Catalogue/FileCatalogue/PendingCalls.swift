internal import Primitives

/// The questions to other nodes that have not been answered yet.
struct PendingCalls: Sendable {
    struct Call: Sendable {
        enum Purpose: Sendable {
            case announce([Outbox.Item])
            case lookUp(FileID)
            case offer(FileID, by: NodeID)
            case firstCopy(FileID)
            case manifest(FileID)
            case pieces(FileID)
            case confirm([FileID])
            case compare
            /// To find out the true length of a file whose postings state different lengths.
            case proof(FileID)
            /// To report how many bytes this node lately sent to readers.
            case demand([FileID])
            /// To find out whether the member answers at all.
            case presence
        }

        let purpose: Purpose
        let to: NodeID
    }

    private var calls: [CallID: Call] = [:]
    private var lastNumber: UInt64 = 0

    subscript(id: CallID) -> Call? { calls[id] }

    mutating func begin(_ purpose: Call.Purpose, to node: NodeID) -> CallID {
        let id = CallID(nextNumber())
        calls[id] = Call(purpose: purpose, to: node)
        return id
    }

    mutating func end(_ id: CallID) -> Call? { calls.removeValue(forKey: id) }

    /// A number that no other call or fetch of this node has had.
    mutating func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }
}
