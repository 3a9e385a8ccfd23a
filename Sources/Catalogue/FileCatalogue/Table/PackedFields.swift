internal import Primitives

/// Writes fields as bytes, or reads them back. The code that lists the fields is the same for both directions. The bytes
/// never leave the process.
protocol FieldPacking {
    mutating func pack(_ number: inout UInt64)
    mutating func pack(_ digest: inout Bytes32)
    mutating func pack(_ node: inout NodeID)
    mutating func pack(name: inout String)
    mutating func pack(mediaType: inout String)
    /// For values that few files have. They stay as they are, beside the bytes.
    mutating func keep<Value: Sendable>(_ value: inout Value)
}

extension FieldPacking {
    /// Returns the argument when writing, and what was written when reading.
    mutating func packed(_ number: Int64) -> Int64 {
        var bits = UInt64(bitPattern: number)
        pack(&bits)
        return Int64(bitPattern: bits)
    }

    mutating func packed(_ truth: Bool) -> Bool { packed(truth ? 1 : 0) == 1 }

    mutating func packed(_ time: WallTime) -> WallTime { WallTime(milliseconds: packed(time.milliseconds)) }

    mutating func packed(_ moment: Instant) -> Instant { Instant(nanoseconds: packed(moment.nanoseconds)) }

    mutating func pack(_ truth: inout Bool) { truth = packed(truth) }

    mutating func pack(_ count: inout Int) { count = Int(packed(Int64(count))) }

    mutating func pack(_ moment: inout Instant?) { moment = packed(moment != nil) ? packed(moment ?? .zero) : nil }

    mutating func pack(_ signature: inout Signature) {
        var (first, second) = (signature.first, signature.second)
        pack(&first)
        pack(&second)
        signature = Signature(first: first, second: second)
    }

    /// Takes one byte if the value is the usual one.
    mutating func pack<Value: Sendable & Equatable>(_ value: inout Value, usually usual: Value) {
        if packed(value == usual) { value = usual } else { keep(&value) }
    }

    /// - Parameter blank: what an element is before it has been read.
    mutating func pack<Element>(
        _ list: inout [Element], blank: @autoclosure () -> Element, each: (inout Self, inout Element) -> Void
    ) {
        let count = Int(packed(Int64(list.count)))
        if count != list.count { list = Array(repeating: blank(), count: count) }
        for index in 0..<count { each(&self, &list[index]) }
    }
}

struct PackedFields: Sendable {
    let bytes: [UInt8]
    let kept: [any Sendable]
}

/// Values that many files have in common, so that each file needs only their numbers.
struct SharedValues: Sendable {
    struct Numbering<Value: Hashable & Sendable>: Sendable {
        /// Further values are stored with each file.
        let limit: Int
        private(set) var values: [Value] = []
        private var numbers: [Value: Int64] = [:]

        init(limit: Int) { self.limit = limit }

        /// Counts from 1. Zero if there is no room.
        mutating func number(of value: Value) -> Int64 {
            if let number = numbers[value] { return number }
            guard values.count < limit else { return 0 }
            values.append(value)
            numbers[value] = Int64(values.count)
            return Int64(values.count)
        }
    }

    var nodes = Numbering<NodeID>(limit: 20_000)
    var mediaTypes = Numbering<String>(limit: 1_000)
}

struct FieldWriter: FieldPacking {
    var shared: SharedValues
    private var writer = WireWriter(capacity: 768)
    private var kept: [any Sendable] = []

    init(_ shared: SharedValues) { self.shared = shared }

    /// The bytes are copied into an array without unused capacity.
    var fields: PackedFields { PackedFields(bytes: writer.bytes.withUnsafeBytes { Array($0) }, kept: kept) }

    mutating func pack(_ number: inout UInt64) { writer.write(short: number) }
    mutating func pack(_ digest: inout Bytes32) { writer.write(digest) }
    mutating func pack(name: inout String) { writer.write(name) }
    mutating func keep<Value: Sendable>(_ value: inout Value) { kept.append(value) }

    mutating func pack(_ node: inout NodeID) {
        if packed(shared.nodes.number(of: node)) == 0 { keep(&node) }
    }

    mutating func pack(mediaType: inout String) {
        if packed(shared.mediaTypes.number(of: mediaType)) == 0 { keep(&mediaType) }
    }
}

struct FieldReader: FieldPacking {
    private let shared: SharedValues
    private var reader: WireReader
    private var kept: ArraySlice<any Sendable>

    init(_ fields: PackedFields, _ shared: SharedValues) {
        self.shared = shared
        reader = WireReader(fields.bytes)
        kept = fields.kept[...]
    }

    mutating func pack(_ number: inout UInt64) { number = Self.written(try? reader.shortUInt64()) }
    mutating func pack(_ digest: inout Bytes32) { digest = Self.written(try? reader.bytes32()) }
    mutating func keep<Value: Sendable>(_ value: inout Value) { value = Self.written(kept.removeFirst() as? Value) }

    mutating func pack(name: inout String) {
        name = String(decoding: Self.written(try? reader.counted(limit: .max, what: "a name")), as: UTF8.self)
    }

    mutating func pack(_ node: inout NodeID) {
        let number = Int(packed(0))
        if number == 0 { keep(&node) } else { node = shared.nodes.values[number - 1] }
    }

    mutating func pack(mediaType: inout String) {
        let number = Int(packed(0))
        if number == 0 { keep(&mediaType) } else { mediaType = shared.mediaTypes.values[number - 1] }
    }

    private static func written<Value>(_ value: Value?) -> Value {
        guard let value else { preconditionFailure("fields are read as they were written") }
        return value
    }
}
