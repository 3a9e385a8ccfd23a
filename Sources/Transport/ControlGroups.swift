internal import Foundation
public import Primitives

/// The limits that control groups of version 1 or 2 set for this process, as in a container or a service; see cgroups(7).
public struct ControlGroups {
    private let read: (String) -> String?

    public init() {
        self.init { path in
            (try? FileHandle(forReadingFrom: URL(filePath: path)).readToEnd()).map {
                String(decoding: $0, as: UTF8.self)
            }
        }
    }

    /// - Parameter read: returns the text of the file at a path.
    init(read: @escaping (String) -> String?) { self.read = read }

    /// The memory above which the process is killed or throttled. Without a limit, it is nil or at least the machine's.
    public var memory: ByteCount? {
        let files = ["memory.max", "memory.high", "memory.limit_in_bytes"]
        // A container of LXC cannot see the group that limits it. It finds that limit here, while sysinfo(2) has the host's memory.
        let shown = read("/proc/meminfo")?.firstMatch(of: #/MemTotal: *([1-9][0-9]{0,11}) kB/#).flatMap { Int($0.1) }
        let limits = folders(of: "memory").flatMap { numbers(in: files, of: $0) } + (shown.map { [$0 * 1024] } ?? [])
        return limits.min().map { ByteCount($0) }
    }

    /// The quota of processor time, rounded up to whole cores.
    var cores: Int? {
        folders(of: "cpu").compactMap { folder -> Int? in
            let quotaAndPeriod = numbers(in: ["cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"], of: folder)
            return quotaAndPeriod.count == 2 ? (quotaAndPeriod[0] - 1) / quotaAndPeriod[1] + 1 : nil
        }.min()
    }

    /// Leaves out "max" and -1, which mean that there is no limit.
    private func numbers(in files: [String], of folder: String) -> [Int] {
        let words = files.flatMap { read("\(folder)/\($0)")?.split(whereSeparator: \.isWhitespace) ?? [] }
        return words.compactMap { Int($0) }.filter { $0 > 0 }
    }

    /// The folders of the process's group and of all its visible ancestors.
    private func folders(of controller: Substring) -> [String] {
        let isNamed = { (list: Substring) in list.split(separator: ",").contains(controller) }
        let groups = lines(of: "/proc/self/cgroup")
            .map { $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false) }.filter { $0.count == 3 }
        return lines(of: "/proc/self/mountinfo").flatMap { line -> [String] in
            let fields = line.split(separator: " ")
            guard fields.count >= 10 else { return [] }
            let (type, options) = (fields[fields.count - 3], fields[fields.count - 1])
            guard type == "cgroup2" || type == "cgroup" && isNamed(options),
                let group = groups.first(where: { type == "cgroup2" ? $0[1].isEmpty : isNamed($0[1]) })
            else { return [] }
            // A container has only its own part of the hierarchy mounted.
            let (root, path) = (fields[3].split(separator: "/"), group[2].split(separator: "/"))
            guard path.starts(with: root) else { return [] }
            return (root.count...path.count).map { ([fields[4]] + Array(path[root.count..<$0])).joined(separator: "/") }
        }
    }

    private func lines(of path: String) -> [Substring] { read(path)?.split(separator: "\n") ?? [] }
}
