import CMaxMindDB
import Foundation
import Primitives

/// A MaxMind DB file (`*.mmdb`), as published by MaxMind, DB-IP, IPinfo and others, read through libmaxminddb.
///
/// This class reads a private copy (`FileSnapshot`), so that the original can be replaced or overwritten at any time.
///
/// `@unchecked Sendable`: only `init` and `deinit` write to the memory behind the pointer. In between, libmaxminddb
/// only reads this memory and the mapped file. The library's documentation allows several threads to use one handle.
final class MaxMindDatabase: @unchecked Sendable {
    private let handle: UnsafeMutablePointer<MMDB_s>
    let path: String

    init(path: String) throws(GeographyError) {
        let copy = try FileSnapshot(of: path)
        let handle = UnsafeMutablePointer<MMDB_s>.allocate(capacity: 1)
        handle.initialize(to: MMDB_s())
        let status = MMDB_open(copy.path, UInt32(MMDB_MODE_MMAP), handle)
        guard status == MMDB_SUCCESS else {
            // After a failure, libmaxminddb has already closed the file, and `deinit` does not run. So only the memory
            // of the handle is left to free.
            handle.deallocate()
            throw GeographyError(
                "The location database \(path) cannot be opened (\(String(cString: MMDB_strerror(status)))): check the "
                    + "file and its permissions, or choose another with --geo.")
        }
        self.path = path
        self.handle = handle
    }

    deinit {
        MMDB_close(handle)
        handle.deallocate()
    }

    /// The database's own name for its type: `"GeoLite2-City"`.
    var kind: String { handle.pointee.metadata.database_type.map { String(cString: $0) } ?? "" }

    /// How precisely a database of this type locates an address: by city, by country, or not at all (for example, a
    /// database of providers).
    var precision: Precision {
        let kind = kind.lowercased()
        if ["city", "location", "enterprise", "precision"].contains(where: kind.contains) { return .city }
        if kind.contains("country") { return .country }
        return ["asn", "isp", "domain", "connection", "anonymous"].contains(where: kind.contains) ? .none : .country
    }

    enum Precision: Comparable { case none, country, city }

    /// How many nodes of the file's search tree are checked for damage. They are evenly spread, so that even in the
    /// largest databases, several nodes of each memory page are checked.
    private static let samples: UInt32 = 1 << 16

    /// Whether parts of the file are damaged. The metadata is at the end of the file, and can be intact while the rest
    /// is damaged. The file could then be opened, but addresses would have no place.
    var isDamaged: Bool {
        let count = handle.pointee.metadata.node_count
        let step = max(1, count / Self.samples)
        var node = MMDB_search_node_s()
        return stride(from: 0, to: count, by: Int(step)).contains { number in
            guard MMDB_read_node(handle, number, &node) == MMDB_SUCCESS else { return true }
            return isDamaged(node.left_record_type, &node.left_record_entry)
                || isDamaged(node.right_record_type, &node.right_record_entry)
        }
    }

    private func isDamaged(_ type: UInt8, _ entry: inout MMDB_entry_s) -> Bool {
        switch Int32(type) {
        case MMDB_RECORD_TYPE_SEARCH_NODE, MMDB_RECORD_TYPE_EMPTY: return false
        case MMDB_RECORD_TYPE_DATA: break
        default: return true
        }
        // A search for a missing key reads the whole entry. If the entry is damaged, the error differs from the usual
        // ones for a missing key.
        var value = MMDB_entry_data_s()
        let status = Self.look(for: ["no such key"], in: &entry, &value)
        return ![MMDB_SUCCESS, MMDB_LOOKUP_PATH_DOES_NOT_MATCH_DATA_ERROR, MMDB_INVALID_LOOKUP_PATH_ERROR]
            .contains(status)
    }

    /// The coordinates of an address in the database. If there are none, returns the coordinates of the country.
    func place(of address: IPAddress) -> Place? {
        guard var entry = entry(of: address) else { return nil }
        if let latitude = number(at: ["location", "latitude"], in: &entry),
            let longitude = number(at: ["location", "longitude"], in: &entry)
        {
            return Place(latitude: latitude, longitude: longitude)
        }
        return country(in: &entry).flatMap { CountryPlaces.place(of: $0) }
    }

    func country(of address: IPAddress) -> String? {
        guard var entry = entry(of: address) else { return nil }
        return country(in: &entry)
    }

    /// The country code. MaxMind and DB-IP store it in `country.iso_code`, or in `registered_country.iso_code` if only
    /// the country of registration is known. IPinfo stores it in `country_code`, and others in `country`.
    private func country(in entry: inout MMDB_entry_s) -> String? {
        let code =
            text(at: ["country", "iso_code"], in: &entry) ?? text(at: ["registered_country", "iso_code"], in: &entry)
            ?? text(at: ["country_code"], in: &entry) ?? text(at: ["country"], in: &entry)
        return code.flatMap { $0.utf8.count == 2 ? $0.uppercased() : nil }
    }

    private func entry(of address: IPAddress) -> MMDB_entry_s? {
        var failure = MMDB_SUCCESS
        let result: MMDB_lookup_result_s
        switch address {
        case .v4(let word):
            var socket = sockaddr_in()
            socket.sin_family = sa_family_t(AF_INET)
            socket.sin_addr.s_addr = word.bigEndian
            result = lookUp(&socket, &failure)
        case .v6(let high, let low):
            var socket = sockaddr_in6()
            socket.sin6_family = sa_family_t(AF_INET6)
            withUnsafeMutableBytes(of: &socket.sin6_addr) {
                $0.storeBytes(of: high.bigEndian, toByteOffset: 0, as: UInt64.self)
                $0.storeBytes(of: low.bigEndian, toByteOffset: 8, as: UInt64.self)
            }
            result = lookUp(&socket, &failure)
        }
        return failure == MMDB_SUCCESS && result.found_entry ? result.entry : nil
    }

    private func lookUp<Socket>(_ socket: inout Socket, _ failure: inout Int32) -> MMDB_lookup_result_s {
        withUnsafePointer(to: &socket) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { MMDB_lookup_sockaddr(handle, $0, &failure) }
        }
    }

    private func number(at path: [StaticString], in entry: inout MMDB_entry_s) -> Double? {
        guard let value = value(at: path, in: &entry) else { return nil }
        switch Int32(value.type) {
        case MMDB_DATA_TYPE_DOUBLE: return value.double_value
        case MMDB_DATA_TYPE_FLOAT: return Double(value.float_value)
        default: return nil
        }
    }

    private func text(at path: [StaticString], in entry: inout MMDB_entry_s) -> String? {
        guard let value = value(at: path, in: &entry), Int32(value.type) == MMDB_DATA_TYPE_UTF8_STRING,
            let start = value.utf8_string
        else { return nil }
        let bytes = UnsafeRawBufferPointer(start: start, count: Int(value.data_size))
        return String(decoding: bytes, as: UTF8.self)
    }

    private func value(at path: [StaticString], in entry: inout MMDB_entry_s) -> MMDB_entry_data_s? {
        var value = MMDB_entry_data_s()
        return Self.look(for: path, in: &entry, &value) == MMDB_SUCCESS && value.has_data ? value : nil
    }

    private static func look(
        for path: [StaticString], in entry: inout MMDB_entry_s, _ value: inout MMDB_entry_data_s
    ) -> Int32 {
        // The C function needs zero-terminated keys, as static strings are, and a nil after the last key.
        let keys: [UnsafePointer<CChar>?] =
            path.map { UnsafeRawPointer($0.utf8Start).assumingMemoryBound(to: CChar.self) } + [nil]
        return keys.withUnsafeBufferPointer { MMDB_aget_value(&entry, &value, $0.baseAddress) }
    }
}
