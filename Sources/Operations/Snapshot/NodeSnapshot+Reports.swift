import Catalogue
import Overlay
import Primitives

// Files that members report to each other.

extension NodeSnapshot {
    /// The nodes to which this node's operator can report a file: its publishers, then its other holders.
    func recipients(ofReportOn file: FileID) throws(AdminError) -> [NodeReference] {
        let name = try known(file).file.name
        guard !overlay.catalogue.isPosted(here: file) else {
            throw AdminError(
                .conflict, "“\(name.printable)” was posted here; `\(program) unpost` withdraws it from all nodes.")
        }
        let publishers = overlay.catalogue.postingsByOthers(of: file).map(\.publisher)
        let holders = overlay.catalogue.route(of: file)?.holders.map(\.id) ?? []
        var nodes: [NodeID] = []
        for node in publishers + holders where !nodes.contains(node) { nodes.append(node) }
        return nodes.map { self.name(of: $0) }
    }

    /// The files on this node that other members have reported; nil if there are none. The most recently reported file
    /// comes first. Denied files are left out, since the operator has decided about them.
    var reportedFiles: [ReportedFileView]? {
        let files = facts.reports.compactMap { file, reports -> (view: ReportedFileView, latest: WallTime)? in
            guard let route = overlay.catalogue.route(of: file), route.own != .none, !route.isBlocked,
                let latest = reports.first?.at
            else { return nil }
            return (ReportedFileView(id: file, name: route.posting.name), latest)
        }
        guard !files.isEmpty else { return nil }
        return files.sorted { ($0.latest, $0.view.id) > ($1.latest, $1.view.id) }.map(\.view)
    }
}
