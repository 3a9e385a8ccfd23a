internal import Allowance
internal import Catalogue
internal import Overlay
internal import Primitives

/// What a mirror has really shown its publisher, and was asked for.
struct MirrorRecord {
    /// The files of which it has sent all bytes rightly.
    var checked: Set<FileID> = []
    /// When a request has last found each file there.
    var rightAt: [FileID: Instant] = [:]
    fileprivate var asked: [Period?: ByteCount] = [:]
}

extension VirtualNetwork {
    mutating func checkRequest(_ request: MirrorRequest, toMirror index: Int, from publisher: Int) {
        let file = request.copy.file
        judge(
            .restrictedFiles, at: index,
            file.isPrivate
                ? "is asked for the private file \(file.brief)"
                : checkers.audiences.check(knowing: file, nodes[index].id))
        checkAmount(adding: request.size, ofMirror: index, by: publisher)
    }

    mutating func checkRedirect(of client: VirtualClient, toMirror index: Int, from publisher: Int) {
        let (file, record) = (client.file, checkers.mirrors[index] ?? MirrorRecord())
        if !record.checked.contains(file) {
            judge(.checkedMirrors, at: index, "gets a reader of \(file.brief), which has not passed a check there")
        } else if (client.mirrorSearch?.began ?? now) - (record.rightAt[file] ?? .zero) > .seconds(1) {
            judge(.checkedMirrors, at: index, "gets a reader of \(file.brief), which was not seen there just before")
        }
        checkAmount(adding: measures.copying.files[file]?.length ?? .zero, ofMirror: index, by: publisher)
    }

    private mutating func checkAmount(adding size: ByteCount, ofMirror index: Int, by publisher: Int) {
        guard let amount = nodes[index].machine.role.mirror?.amount else { return }
        let period = nodes[publisher].process?.publicServer.period
        let asked = (checkers.mirrors[index]?.asked[period] ?? .zero) + size
        checkers.mirrors[index, default: .init()].asked[period] = asked
        if asked > amount {
            judge(.overspending, at: index, "is asked for \(asked), more than its amount of \(amount)")
        }
    }
}
