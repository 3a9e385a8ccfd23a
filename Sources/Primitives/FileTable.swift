/// Values by file, in ascending order of the IDs.
///
/// The rows are kept in small pages. A changed copy of the table shares all other pages with the original, so a snapshot
/// costs little. Unlike a dictionary, the table never has much unused memory.
public struct FileTable<Value: Sendable>: Sendable {
    @usableFromInline struct Page: Sendable {
        @usableFromInline var files: [FileID] = []
        /// A value is nil only while it is being changed.
        @usableFromInline var values: [Value?] = []

        @inlinable init(files: [FileID] = [], values: [Value?] = []) { (self.files, self.values) = (files, values) }
    }

    @usableFromInline var pages = [Page()]
    /// The lowest ID that belongs into each page after the first.
    @usableFromInline var bounds: [FileID] = []
    @usableFromInline var rowCount = 0

    @inlinable static var rowsPerPage: Int { 96 }

    public init() {}

    @inlinable public var count: Int { rowCount }

    @inlinable public var ids: [FileID] { pages.flatMap(\.files) }

    /// Setting nil removes the row.
    @inlinable public subscript(file: FileID) -> Value? {
        get {
            let (page, row, isFound) = position(of: file)
            return isFound ? pages[page].values[row] : nil
        }
        _modify {
            let (page, row, isFound) = position(of: file)
            if isFound {
                defer { if pages[page].values[row] == nil { remove(row, from: page) } }
                yield &pages[page].values[row]
            } else {
                var value: Value?
                defer { if value != nil { insert(value, for: file, at: row, into: page) } }
                yield &value
            }
        }
    }

    /// The first matching files whose IDs are above `last`.
    @inlinable public func ids(after last: FileID? = nil, limit: Int = .max, where isIncluded: (FileID, Value) -> Bool)
        -> [FileID]
    {
        var ids: [FileID] = []
        visit(after: last) { file, value in
            if ids.count < limit, isIncluded(file, value) { ids.append(file) }
            return ids.count < limit
        }
        return ids
    }

    @inlinable public func visit(_ body: (FileID, Value) -> Void) {
        for page in pages {
            for row in page.files.indices {
                if let value = page.values[row] { body(page.files[row], value) }
            }
        }
    }

    /// Goes through the files whose IDs are above `last`, until `body` returns false.
    @inlinable public func visit(after last: FileID?, while body: (FileID, Value) -> Bool) {
        var (page, row, isFound) = last.map(position) ?? (0, 0, false)
        if isFound { row += 1 }
        while page < pages.count {
            let rows = pages[page]
            for index in row..<rows.files.count {
                if let value = rows.values[index], !body(rows.files[index], value) { return }
            }
            (page, row) = (page + 1, 0)
        }
    }

    @inlinable func position(of file: FileID) -> (page: Int, row: Int, isFound: Bool) {
        let page = bounds.partitioningIndex { file < $0 }
        let files = pages[page].files
        let row = files.partitioningIndex { !($0 < file) }
        return (page, row, row < files.count && files[row] == file)
    }

    @inlinable mutating func insert(_ value: Value?, for file: FileID, at row: Int, into page: Int) {
        let count = pages[page].files.count
        if count == pages[page].files.capacity { pages[page].files.reserveCapacity(count + 8) }
        if count == pages[page].values.capacity { pages[page].values.reserveCapacity(count + 8) }
        pages[page].files.insert(file, at: row)
        pages[page].values.insert(value, at: row)
        rowCount += 1
        guard count == Self.rowsPerPage else { return }
        let (rows, half) = (pages[page], count / 2)
        pages[page] = Page(files: Array(rows.files[..<half]), values: Array(rows.values[..<half]))
        pages.insert(Page(files: Array(rows.files[half...]), values: Array(rows.values[half...])), at: page + 1)
        bounds.insert(rows.files[half], at: page)
    }

    /// Joins pages that have few rows, since each keeps the memory for the most that it has had.
    @inlinable mutating func remove(_ row: Int, from page: Int) {
        pages[page].files.remove(at: row)
        pages[page].values.remove(at: row)
        rowCount -= 1
        guard !bounds.isEmpty else { return }
        let first = min(page, bounds.count - 1)
        let count = pages[first].files.count + pages[first + 1].files.count
        guard pages[page].files.isEmpty || count <= Self.rowsPerPage / 2 else { return }
        let next = pages.remove(at: first + 1)
        pages[first].files += next.files
        pages[first].values += next.values
        bounds.remove(at: first)
    }
}
