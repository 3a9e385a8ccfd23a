public import Catalogue
import Operations
public import Primitives

// Denials for legal reasons. They hold for a content, under whatever ID it comes.
extension Library {
    public var deniedFiles: Set<FileID> { contents.denied }

    public func isDenied(_ file: FileID) -> Bool { contents.denial(of: file) != nil }

    /// The IDs by which this file's content is denied.
    public func denials(ofContentOf file: FileID) -> [FileID] { contents.rules(forContentOf: file) }

    /// Whether a file of this length has to be hashed before any of it is sent.
    public func mayBeDenied(length: ByteCount) -> Bool { contents.mayBeDenied(length: length) }

    /// Call this when the operator has denied or allowed a file.
    /// - Parameter posting: lets `deniesToo` recognise the content under the IDs of other nodes' private links.
    public func set(_ file: FileID, isDenied: Bool, posting: Posting?) async throws {
        contents.set(file, isDenied: isDenied)
        if let posting {
            contents.note(
                DeniedContent(
                    file: file, length: posting.length, sha256: posting.sha256.hexadecimal,
                    keyHash: posting.keyHash.map(FileID.init)))
        }
        try await saveDeniedContents()
        node.forgetSnapshot()
        try await store.raiseVersion()
        if isDenied, let copies = CopiesAtMirrors.current { copies.note(ended: try await mirroredPaths(of: file)) }
    }

    /// Does nothing unless the file is denied.
    public func note(_ length: ByteCount, ofDenied file: FileID) async throws {
        contents.note(DeniedContent(file: file, length: length))
        try await saveDeniedContents()
    }

    /// Denies a file if its content is denied under another ID.
    /// - Parameter manifest: is called only if the length and the digest are those of a denied file.
    /// - Returns: whether the file is newly denied. The caller then has to tell the catalogue.
    public func deniesToo(_ file: FileID, length: ByteCount, sha256: Bytes32, manifest: () -> Manifest?) -> Bool {
        let candidates = contents.resembling(length: length, sha256: sha256)
        guard !candidates.isEmpty, !isDenied(file), let content = manifest()?.content,
            let denied = candidates.first(where: { $0.has(content) })
        else { return false }
        contents.set(file, isDenied: true)
        contents.note(DeniedContent(file: denied.file, length: length, content: content))
        contents.note(DeniedContent(file: file, length: length, sha256: sha256.hexadecimal, content: content))
        return true
    }

    func saveDeniedContents() async throws {
        let unsaved = contents.known.filter { known in read { $0.deniedContents[known.key] != known } }
        // The denial itself is in force. `maintain` saves the rest once the gate is open.
        guard !unsaved.isEmpty, !gate.isClosed else { return }
        try await change { records in for known in unsaved { records.deniedContents.save(known) } }
    }
}
