public import Allowance
import GRDB
public import Primitives

/// The records of vnstat 2, which many servers keep. They are in local time, and up to five minutes old.
public struct VnstatDatabase: Sendable {
    /// vnstat keeps hours for four days.
    private static let hoursKept = Duration.seconds(3 * 86_400)

    private let path: String

    public init(path: String = "/var/lib/vnstat/vnstat.db") { self.path = path }

    /// An interface's traffic from the beginning of the hour or day of `start`; nil if vnstat does not know the interface.
    public func record(of interface: String, since start: WallTime, at now: WallTime) -> RecordedTraffic? {
        var configuration = Configuration()
        (configuration.readonly, configuration.busyMode) = (true, .timeout(1))
        let (table, format) = now - start < Self.hoursKept ? ("hour", "%Y-%m-%d %H") : ("day", "%Y-%m-%d")
        let sql = """
            SELECT total(tx), total(rx), total(strftime('%s', created, 'utc')) / count(*),
                total(strftime('%s', updated, 'utc')) / count(*)
            FROM \(table) AS times JOIN interface ON interface.id = times.interface
            WHERE name = ? AND date >= strftime(?, ?, 'unixepoch', 'localtime') GROUP BY name
            """
        return try? DatabaseQueue(path: path, configuration: configuration).read { database in
            try Row.fetchOne(database, sql: sql, arguments: [interface, format, start.milliseconds / 1000]).map { row in
                RecordedTraffic(
                    TwoWayTraffic(sent: row.byteTotal(at: 0), received: row.byteTotal(at: 1)),
                    since: WallTime(milliseconds: Int64((row[2] as Double) * 1000)),
                    until: WallTime(milliseconds: Int64((row[3] as Double) * 1000)))
            }
        }
    }
}
