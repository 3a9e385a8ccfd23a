import Foundation
import Primitives
import Transport

/// The memory that this process may use, and what limits it.
struct UsableMemory: Equatable {
    enum Source { case setting, controlGroup, machine }

    let size: ByteCount
    let source: Source

    init(
        setting: ByteCount?, controlGroup: ByteCount? = ControlGroups().memory,
        machine: ByteCount = ByteCount(Int64(clamping: ProcessInfo.processInfo.physicalMemory))
    ) {
        // Unless the owner knows better, a quarter stays for the kernel and other programs.
        var least = (size: setting == nil ? machine.percent(75) : machine, source: Source.machine)
        if let setting, setting <= least.size { least = (setting, .setting) }
        if let controlGroup, controlGroup < least.size { least = (controlGroup, .controlGroup) }
        (size, source) = least
    }

    /// What the operator is told when it has turned readers away.
    var shortage: String {
        let advice =
            switch source {
            case .setting: "raise the setting “memory”"
            case .controlGroup: "raise the limit of its container or service"
            case .machine: "give the machine more"
            }
        return
            "Readers were turned away or sent to other nodes, because no more fit into this node's \(size.bytes >> 20) MiB of "
            + "memory; \(advice) and restart, or invite more nodes."
    }
}
