internal import Primitives

/// A dictionary whose keys are file IDs. It also keeps the IDs in sorted order.
struct SortedFileDictionary<Value: Sendable>: Sendable {
    private var entries: [FileID: Value] = [:]
    private(set) var ids: [FileID] = []

    var count: Int { ids.count }

    /// Setting `nil` removes the entry.
    subscript(file: FileID) -> Value? {
        get { entries[file] }
        _modify {
            let before = entries[file] != nil
            yield &entries[file]
            let after = entries[file] != nil
            guard before != after else { return }
            let position = ids.partitioningIndex { $0 >= file }
            if after { ids.insert(file, at: position) } else { ids.remove(at: position) }
        }
    }
}
