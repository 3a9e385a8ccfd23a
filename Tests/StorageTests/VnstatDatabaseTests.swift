import Allowance
import Foundation
import GRDB
import Primitives
import Storage
import Testing

@Suite("vnstat's database") struct VnstatDatabaseTests {
    @Test func `gives one interface's traffic since a day, or nothing`() throws {
        let path = NSTemporaryDirectory() + "vnstat-\(UUID()).db"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let december = WallTime(milliseconds: 1_796_083_200_000)
        func traffic(_ name: String) -> RecordedTraffic? {
            VnstatDatabase(path: path).record(of: name, since: december, at: december + .month)
        }
        #expect(traffic("eth0") == nil && !FileManager.default.fileExists(atPath: path))
        let sql = """
            CREATE TABLE interface (id, name, created, updated);
            CREATE TABLE day (interface, date, rx, tx);
            INSERT INTO interface VALUES (2, 'wg0', NULL, NULL),
                (1, 'eth0', datetime(1790000000, 'unixepoch', 'localtime'), datetime(1797000000, 'unixepoch', 'localtime'));
            INSERT INTO day VALUES (1, '2026-11-29', 1, 10), (1, '2026-12-01', 2, 20), (1, '2026-12-09', 4, 40),
                (2, '2026-12-09', 8, 80);
            """
        try DatabaseQueue(path: path).write { try $0.execute(sql: sql) }
        let expected = RecordedTraffic(
            TwoWayTraffic(sent: ByteCount(60), received: ByteCount(6)),
            since: WallTime(milliseconds: 1_790_000_000_000),
            until: WallTime(milliseconds: 1_797_000_000_000))
        #expect(traffic("eth0") == expected)
        #expect(traffic("wg0")?.until == WallTime(milliseconds: 0) && traffic("eth1") == nil)
    }
}
