import Claims
import Operations
import Primitives
import Storage
import Synchronization

/// Decides which files of a source's folder are held back for their content, or by their owner's choice.
final class SourceSecrets: Sendable {
    /// What counts for a source at one moment.
    struct Terms: Sendable {
        var choices: [PathChoice] = []
        /// Whether the file at a path, last changed at this time, was served before sources held secrets back.
        /// Nil for a newer source.
        var isInherited: (@Sendable (String, WallTime) -> Bool)?
    }

    typealias Lookup = @Sendable (_ source: String, _ folder: String) -> Terms

    /// Beyond this many files, all are forgotten.
    private static let memoryLimit = 200_000

    let source: String
    private let folder: String
    private let lookUp: Lookup
    /// By a hash of a file's path and version, so that readers and index pages cause one look at each.
    private let known = Mutex<[Int: Privacy?]>([:])

    init(of source: String, at folder: String, terms: @escaping Lookup) {
        (self.source, self.folder, lookUp) = (source, folder, terms)
    }

    /// For one request.
    /// - Parameter isStrict: whether it holds back all secrets, whatever the terms are.
    func screen(isStrict: Bool) -> SourceFolder.Screen {
        let terms = isStrict ? Terms() : lookUp(source, folder)
        return { [self] file, segments, given throws(StorageError) in
            let paths = (given == segments ? [segments] : [segments, given]).map { TreePath.composed([source] + $0) }
            let choices = paths.compactMap(terms.choices.includes)
            guard choices.isEmpty else { return choices.contains(false) ? .excluded : nil }
            guard terms.isInherited?(paths[0], file.changedAt) != true else { return nil }
            guard Privacy.privateFolder(among: segments.dropLast()) == nil else { return .privateFolder }
            return try secret(in: file, called: segments.last ?? "")
        }
    }

    var opening: SourceFolder.Opening {
        { [self] in lookUp(source, folder).choices.opens($0, in: source, isFolder: $1) }
    }

    /// Whether a folder has no index page, and is in none. The names of its subfolders may be secret too.
    func hides(folder segments: [String]) -> Bool {
        guard Privacy.privateFolder(among: segments) != nil else { return false }
        let terms = lookUp(source, folder)
        return !(terms.choices.includes(TreePath.composed([source] + segments)) ?? (terms.isInherited != nil))
    }

    private func secret(in file: SourceFile, called name: String) throws(StorageError) -> Privacy? {
        let key = [file.path, file.version].hashValue
        if let secret = known.withLock({ $0[key] }) { return secret }
        let head = try file.head(SecretName(name).headLength(ofFileWith: file.length.bytes))
        let secret = Privacy(ofFile: name, length: file.length) { _ in head }
        known.withLock {
            if $0.count >= Self.memoryLimit { $0 = [:] }
            $0[key] = .some(secret)
        }
        return secret
    }
}
