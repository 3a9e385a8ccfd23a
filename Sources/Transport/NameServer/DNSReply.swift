import Primitives

/// The answer of a name server that knows a single name (RFC 1035, section 4.1).
struct DNSReply {
    /// Resolvers ask again after this time, so they soon learn that a node is gone.
    static let lifetimeSeconds: UInt32 = 30
    /// The most addresses in an answer. With this many, every answer fits into the 512 bytes that a DNS datagram may
    /// have (RFC 1035, section 4.2.1).
    static let addressLimit = 8

    private enum Code: UInt8 {
        case found = 0
        case unknownName = 3
        case unsupported = 4
        case refused = 5
    }

    private enum RecordType: UInt16 {
        case address = 1
        case server = 2
        case authority = 6
        case address6 = 28
    }

    private static let headerLength = 12
    private static let lengthLimit = 512
    /// The bits that mark a pointer to an earlier name in the message (RFC 1035, section 4.1.4). In this reply, all
    /// pointers lead to the name in the question.
    private static let pointer: UInt16 = 0xC000
    private static let internet: UInt16 = 1

    private(set) var bytes: [UInt8]

    /// Nil if the datagram is not a DNS query.
    /// - Parameters:
    ///   - name: in lower case.
    ///   - addresses: the name's addresses. Most readers will use the first one.
    ///   - servers: the host names of the nodes at these addresses.
    init?(to query: [UInt8], name: String, addresses: [IPAddress], servers: [String] = []) {
        // Refuses responses, which have the first bit of the flags set, and messages without exactly one question.
        guard query.count > Self.headerLength, query[2] & 0x80 == 0, query[4] == 0, query[5] == 1 else { return nil }
        var labels: [(start: Int, text: String)] = []
        var position = Self.headerLength
        while position < query.count, query[position] != 0 {
            let (start, end) = (position + 1, position + 1 + Int(query[position]))
            guard query[position] < 64, end < query.count else { return nil }
            labels.append((position, String(decoding: query[start..<end], as: UTF8.self).lowercased()))
            position = end
        }
        guard position + 5 <= query.count else { return nil }
        let type = UInt16(query[position + 1]) << 8 | UInt16(query[position + 2])
        let kind = UInt16(query[position + 3]) << 8 | UInt16(query[position + 4])
        let zone = name.split(separator: ".").map(String.init)
        let isKnown = kind == Self.internet && labels.suffix(zone.count).map(\.text) == zone
        let isName = isKnown && labels.count == zone.count
        let isQuery = query[2] & 0x78 == 0
        let answers = isQuery && isName ? Self.answers(addresses, type) : []
        let code: Code = !isQuery ? .unsupported : !isKnown ? .refused : isName ? .found : .unknownName
        let isAskedForServers = isQuery && isName && type == RecordType.server.rawValue
        let servers = isAskedForServers ? Self.encoded(servers, room: Self.lengthLimit - position - 5) : []
        let hasAuthority = isQuery && isKnown && answers.isEmpty && servers.isEmpty
        let isAskedForAuthority = hasAuthority && isName && type == RecordType.authority.rawValue

        // Marks the answer as authoritative. Copies the "recursion desired" bit of the query, as the RFC demands,
        // although this server offers no recursion.
        bytes = [query[0], query[1], 0x84 | query[2] & 0x79, code.rawValue]
        let counts = isAskedForAuthority ? [1, 1, 0, 0] : [1, answers.count + servers.count, hasAuthority ? 1 : 0, 0]
        for count in counts { append(UInt16(count)) }
        bytes += query[Self.headerLength..<position + 5]
        guard isQuery, isKnown else { return }
        let start = UInt16(labels[labels.count - zone.count].start)
        for address in answers { append(address, at: start) }
        // Resolvers must go on using the delegation, since nodes do not know which of them it names.
        for server in servers { append(.server, at: start, server, lifetimeSeconds: 0) }
        // If the name has no addresses at the moment, resolvers should not remember the empty answer.
        if hasAuthority { appendAuthority(at: start, lifetimeSeconds: addresses.isEmpty ? 0 : Self.lifetimeSeconds) }
    }

    private static func answers(_ addresses: [IPAddress], _ type: UInt16) -> [IPAddress] {
        switch RecordType(rawValue: type) {
        case .address: Array(addresses.filter { if case .v4 = $0 { true } else { false } }.prefix(addressLimit))
        case .address6: Array(addresses.filter { if case .v6 = $0 { true } else { false } }.prefix(addressLimit))
        case .server, .authority, nil: []
        }
    }

    /// Those that fit into `room` bytes as records. Without any, the name itself stands for them, since it leads to its servers.
    private static func encoded(_ hosts: [String], room: Int) -> [[UInt8]] {
        var room = room
        let names = hosts.compactMap { host -> [UInt8]? in
            let labels = host.utf8.split(separator: UInt8(ascii: "."))
            room -= 12 + host.utf8.count + 2
            return room >= 0 && labels.allSatisfy { $0.count < 64 }
                ? labels.flatMap { [UInt8($0.count)] + $0 } + [0] : nil
        }
        return names.isEmpty ? [[UInt8(pointer >> 8), UInt8(headerLength)]] : names
    }

    private mutating func append(_ value: UInt16) { bytes += [UInt8(value >> 8), UInt8(value & 255)] }

    private mutating func append(_ value: UInt32) {
        append(UInt16(value >> 16))
        append(UInt16(value & 0xFFFF))
    }

    private mutating func append(
        _ type: RecordType, at name: UInt16, _ data: [UInt8], lifetimeSeconds: UInt32 = Self.lifetimeSeconds
    ) {
        append(Self.pointer | name)
        append(type.rawValue)
        append(Self.internet)
        append(lifetimeSeconds)
        append(UInt16(data.count))
        bytes += data
    }

    private mutating func append(_ address: IPAddress, at name: UInt16) {
        switch address {
        case .v4(let word):
            append(.address, at: name, (0..<4).map { UInt8(truncatingIfNeeded: word >> (24 - 8 * $0)) })
        case .v6(let high, let low):
            let words = [high, low].flatMap { word in (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * $0)) } }
            append(.address6, at: name, words)
        }
    }

    /// Tells resolvers how long they may remember that there is no such record (RFC 2308).
    private mutating func appendAuthority(at name: UInt16, lifetimeSeconds: UInt32) {
        let own = [UInt8((Self.pointer | name) >> 8), UInt8(name & 255)]
        let times = [1, 3600, 600, 86_400, lifetimeSeconds].flatMap { value in
            (0..<4).map { UInt8(truncatingIfNeeded: value >> (24 - 8 * UInt32($0))) }
        }
        append(.authority, at: name, own + own + times, lifetimeSeconds: lifetimeSeconds)
    }
}
