import Primitives
import Testing

@testable import Transport

struct ControlGroupsTests {
    private func service(_ files: [String: String]) -> ControlGroups {
        let process = [
            "/proc/self/cgroup": "0::/slice/unit\n",
            "/proc/self/mountinfo": "35 24 0:30 / /groups rw shared:9 - cgroup2 cgroup2 rw,nsdelegate\n",
        ]
        return ControlGroups { files[$0] ?? process[$0] }
    }

    @Test(arguments: ["/groups", "/groups/slice", "/groups/slice/unit"], ["memory.max", "memory.high"])
    func `the lowest limit of a group and its ancestors counts`(folder: String, file: String) {
        var files = [
            "/groups/slice/memory.max": "9000\n", "/groups/other/memory.max": "1\n",
            "/groups/slice/cpu.max": "900 100\n",
        ]
        files["\(folder)/\(file)"] = "4096\n"
        files["\(folder)/cpu.max"] = "150 100\n"
        #expect(service(files).memory == ByteCount(4096))
        #expect(service(files).cores == 2)
    }

    @Test func `a container of version 1 has its group at the mount point`() {
        let groups = service([
            "/proc/self/cgroup": "5:cpuset:/\n4:memory:/docker/a\n3:cpu,cpuacct:/docker/a\n0::/\n",
            "/proc/self/mountinfo": "1 2 0:3 /docker/a /memory ro - cgroup cgroup rw,memory\n"
                + "2 2 0:4 /docker/a /cpu ro - cgroup cgroup rw,cpu,cpuacct\n",
            "/memory/memory.limit_in_bytes": "8192\n", "/cpu/cpu.cfs_quota_us": "300\n",
            "/cpu/cpu.cfs_period_us": "100\n",
        ])
        #expect(groups.memory == ByteCount(8192))
        #expect(groups.cores == 3)
    }

    @Test(arguments: [("max", 131_072), ("4096", 4096), ("200000", 131_072)])
    func `a limit that only meminfo shows counts too`(visible: String, wanted: Int) {
        let groups = service([
            "/proc/meminfo": "MemTotal:            128 kB\nMemFree:               2 kB\n",
            "/groups/memory.max": visible,
        ])
        #expect(groups.memory == ByteCount(wanted))
    }

    @Test(arguments: ["max", "-1", "0", "", "a:b:c"])
    func `what is no positive number sets no limit`(text: String) {
        for groups in [
            service(["/groups/memory.max": text, "/groups/cpu.max": "\(text) 100"]), ControlGroups { _ in text },
            service(["/proc/meminfo": "MemTotal: \(text) kB\n"]),
        ] {
            #expect(groups.memory == nil)
            #expect(groups.cores == nil)
        }
    }
}
