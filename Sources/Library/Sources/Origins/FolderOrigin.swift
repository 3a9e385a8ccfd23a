import Claims
import Dispatch
import Edge
import Operations
import Primitives
import Storage

/// A folder of this machine. Each request looks at the file, so changes take effect at once.
struct FolderOrigin: Origin {
    /// `remarks` looks at this many names.
    static let surveyLimit = 20_000

    let path: String
    /// The node's own directory, which is never served.
    let dataDirectory: String
    /// Says why a folder cannot be read, and what to do.
    let advice: @Sendable (StorageError) -> String
    private let screening: SourceSecrets
    /// Each source has its own, since its disk may hang.
    private let disk = DispatchQueue(label: "potluck.source")
    private let listing = DispatchQueue(label: "potluck.listing")

    let habits = OriginHabits(timing: PathPhase.Timing(patienceWithFile: nil, pause: .zero), isRemote: false)

    init(
        at path: String, beside dataDirectory: String, _ secrets: SourceSecrets,
        advice: @escaping @Sendable (StorageError) -> String
    ) {
        (self.path, self.dataDirectory, screening, self.advice) = (path, dataDirectory, secrets, advice)
    }

    func lookUp(_ question: OriginQuestion) async throws -> Finding {
        try await inFolder(on: disk) { root in
            switch try root.item(at: question.segments) {
            case .file(let found):
                var terms = PathPhase.Terms()
                terms.isAlwaysChecked = true
                let file = OriginFile(
                    key: found.path, tag: found.version, length: found.length, modified: found.changed)
                return .file(OriginReading(file, inPlace: found), terms, Presentation())
            case .folder: return .folder
            case .withheld: return .missing(.notFound)
            case .nothing:
                guard let device = question.device, let empty = root.mountPoint(above: question.segments, of: device)
                else {
                    return .missing(.notFound)
                }
                throw OriginFailure(.unreadable, "\(empty.printable) is empty; mount its disk.")
            }
        }
    }

    func read(_ bytes: Range<Int64>, of reading: OriginReading, into sink: @escaping ByteSink) async throws {
        guard let file = reading.inPlace else { throw OriginFailure.changed }
        do { try await file.read(bytes, into: sink) } catch is SourceFile.Changed { throw OriginFailure.changed }
    }

    func list(_ folder: [String], limit: Int) async throws -> [FolderEntry]? {
        try await inFolder(on: listing) { root in
            guard case .folder(let path) = try root.item(at: folder), let real = root.segments(of: path),
                !screening.hides(folder: real)
            else { return nil }
            return try root.entries(in: path, limit: limit).filter {
                $0.length != nil || !screening.hides(folder: real + [$0.name])
            }
        }
    }

    /// Those of these paths that readers get.
    func files(at paths: [[String]]) async throws -> [SourceFile] {
        try await inFolder(on: .global(qos: .utility)) { root in
            paths.compactMap { if case .file(let file) = try? root.item(at: $0) { file } else { nil } }
        }
    }

    /// Hashing a file in its place checks that it has not changed.
    func inspection(of reading: OriginReading) -> any Inspection { NoInspection() }

    func remarks() async -> [String] {
        var withheld = (try? await inFolder(on: listing) { $0.withheld(among: Self.surveyLimit) }) ?? [:]
        withheld[.privateFolder] = withheld[.privateFolder].map { files in
            Array(
                Set(
                    files.compactMap { Privacy.privateFolder(among: TreePath.segments(of: $0))?.joined(separator: "/") }
                ))
        }
        let advice = secrets(in: withheld).min().map {
            "If such a file is meant to be public, include it, as with "
                + "`\(program) secrets \(PathChoice.options([$0], isIncluded: true))`."
        }
        return Self.remarks(about: withheld) + [advice].compactMap(\.self)
    }

    /// The paths that seem to be secret among the first `limit` from the top, whether they are served or not. They begin
    /// with the source's name.
    func secrets(limit: Int) async throws -> [String] {
        try await secrets(in: inFolder(on: .global(qos: .utility), isStrict: true) { $0.withheld(among: limit) })
    }

    /// The first paths from the top, and one more if it exists. They begin with the source's name.
    func paths(with wanted: [String]) async throws -> [String] {
        try await listing.perform {
            let root = try SourceFolder(at: path, beside: dataDirectory) { _, _, _ in .excluded }
            var found = Array(root.withheld(among: Self.surveyLimit).values.joined())
            if case .nothing = try root.item(at: wanted) {} else { found.append(wanted.joined(separator: "/")) }
            return found.map { TreePath.composed([screening.source, $0]) }
        }
    }

    /// Those of these paths that are still served, and still seem to be secret.
    func secrets(among paths: Set<String>) async throws -> [String] {
        let served = try await inFolder(on: listing) { root in
            paths.filter {
                guard case .file = try? root.item(at: Array(TreePath.segments(of: $0).dropFirst())) else {
                    return false
                }
                return true
            }
        }
        return try await inFolder(on: listing, isStrict: true) { root in
            served.filter {
                guard case .withheld(let reason) = try? root.item(at: Array(TreePath.segments(of: $0).dropFirst()))
                else { return false }
                return Privacy.secrets.contains(reason)
            }.sorted()
        }
    }

    private func secrets(in withheld: [Privacy: [String]]) -> [String] {
        Privacy.secrets.flatMap { withheld[$0] ?? [] }.map { TreePath.composed([screening.source, $0]) }
    }

    static func remarks(about withheld: [Privacy: [String]]) -> [String] {
        Privacy.allCases.compactMap { reason in
            withheld[reason].map { paths in
                let names = paths.sorted().prefix(5).map { "“\($0.excerpt)”" }.joined(separator: ", ")
                return
                    "Withheld (\(reason.rawValue)): \(names)\(paths.count > 5 ? " and \(paths.count - 5) more" : "")."
            }
        }
    }

    private func inFolder<Value: Sendable>(
        on queue: DispatchQueue, isStrict: Bool = false, _ work: @escaping @Sendable (SourceFolder) throws -> Value
    ) async throws -> Value {
        try await queue.perform {
            do {
                return try work(
                    SourceFolder(
                        at: path, beside: dataDirectory, opens: screening.opening,
                        screen: screening.screen(isStrict: isStrict)))
            } catch let error as StorageError {
                throw OriginFailure(.unreadable, advice(error))
            }
        }
    }
}

struct NoInspection: Inspection {
    func update(_ bytes: [UInt8]) {}
    func finish(as content: FileID) {}
}
