import ArgumentParser
import Claims
import Foundation
import Library
import Operations
import Primitives
import Storage

/// The options of `post` that say which files are public.
struct ChoiceOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Publish this file of a folder although it is hidden, is a link that leads out, or seems to be secret; * stands for any text. "
                + "Can be repeated.",
            valueName: "path"))
    var include: [String] = []

    @Option(
        help: ArgumentHelp(
            "Leave this file of a folder out, and withdraw it if it is published there. Can be repeated.",
            valueName: "path"))
    var exclude: [String] = []

    /// The paths as the node takes them. A user may also type one as the shell completes it, or as readers see it, and
    /// may exclude a file of a subfolder, or include one that is left out, by its name alone.
    /// - Throws: if an exclusion matches nothing, since the file that was meant would be published.
    func relative(to folder: String, postedAs target: TreeFolder, after known: [PathChoice]) throws -> (
        include: [String], exclude: [String]
    ) {
        guard !include.isEmpty || !exclude.isEmpty else { return ([], []) }
        let scan = try FolderScan(folder, for: target, choices: [], after: known)
        let paths = scan.files.map(\.path) + scan.leftOut.values.joined()
        func readings(of typed: String) -> [String] {
            let segments = TreePath.segments(of: typed)
            // The path may end in a pattern, or in a symbolic link.
            let onDisk = segments.indices.reversed().lazy.compactMap { index -> [String]? in
                let above = (typed.hasPrefix("/") ? "/" : "./") + segments[..<index].joined(separator: "/")
                return resolvedPath(above).flatMap { pathSegments(of: $0, in: scan.root) }.map {
                    $0 + segments[index...]
                }
            }.first
            return [typed]
                + [onDisk, pathSegments(of: typed, in: "\(target)")].compactMap { $0?.joined(separator: "/") }
        }
        var excluded: [String] = []
        for typed in exclude {
            let all = readings(of: typed) + (TreePath.segments(of: typed).count == 1 ? ["*/" + typed] : [])
            var meant = PathChoice.first(of: all, matching: paths)
            meant = meant ?? all.first { access("\(scan.root)/\($0)", F_OK) == 0 }
            if meant == nil {
                // A script goes on naming a file that is gone.
                let patterns = known.compactMap { pathSegments(of: $0.pattern, in: "\(target)") }
                meant = PathChoice.first(of: all, matching: patterns.map { $0.joined(separator: "/") })
            }
            guard let meant else {
                throw CommandError(
                    "Nothing was published, since “\(typed.excerpt)” matches no file in “\(folder.printable)”; check the "
                        + "path. To exclude a file that is not there now, use `\(program) secrets --exclude`.")
            }
            excluded.append(meant)
        }
        let leftOut = Array(scan.leftOut.values.joined())
        let included = include.flatMap { typed in
            let isAnywhere =
                !typed.contains("/")
                && (typed.isHiddenName || PathChoice.first(of: ["*/" + typed], matching: leftOut) != nil)
            return [PathChoice.first(of: readings(of: typed), matching: paths) ?? typed]
                + (isAnywhere ? ["*/" + typed] : [])
        }
        return (included, excluded)
    }
}

/// Stops a post at the files that seem to be secret.
struct SecretCheck {
    private static let namedLimit = 20

    private var found: [(path: String, reason: Privacy)] = []

    static func secret(at realPath: String, called path: String, length: ByteCount) throws -> Privacy? {
        try Privacy(ofFile: TreePath.segments(of: path).last ?? path, length: length) { count in
            let descriptor = open(realPath, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
            defer { if descriptor >= 0 { close(descriptor) } }
            var head = [UInt8](repeating: 0, count: count)
            let filled = descriptor < 0 ? -1 : read(descriptor, &head, count)
            guard filled >= 0 else { throw CommandError(PostSource.reason(errno, for: realPath.printable)) }
            return Array(head.prefix(filled))
        }
    }

    mutating func add(_ reason: Privacy?, at path: String) { if let reason { found.append((path, reason)) } }

    /// - Parameter isRemembered: whether the node will remember the choice.
    func stopIfFound(isRemembered: Bool) throws(CommandError) {
        guard !found.isEmpty else { return }
        let named = found.prefix(Self.namedLimit)
        let names = HumanReadable.list(named.map { "“\($0.path.printable)” (\($0.reason.rawValue))" }, of: found.count)
        let (seem, them) = found.count == 1 ? ("seems", "it") : ("seem", "them")
        throw CommandError(
            "Nothing was published, since \(names) \(seem) to be secret. To leave \(them) out, run the command again with "
                + "`\(PathChoice.options(named.map(\.path), isIncluded: false))`; to publish \(them) for everybody, with "
                + "`\(PathChoice.options(named.map(\.path), isIncluded: true))`."
                + (found.count > named.count ? " A folder, or a path with * in quotes, stands for many files." : "")
                + (isRemembered ? " The node remembers your choice." : ""))
    }
}

extension PostCommand {
    /// The files without the excluded ones. One file alone is what the user means; several may be what a shell has made of `*`.
    /// - Parameter daemon: knows which files are public already.
    func chosen(among sources: [PostSource], at daemon: DaemonClient?) async throws -> [PostSource] {
        let all = try PathChoice.all(
            including: choices.include.map { TreePath.segments(of: $0).last ?? $0 },
            excluding: choices.exclude.map { TreePath.segments(of: $0).last ?? $0 })
        let names = sources.map { TreePath.composed([$0.name]) }
        if let idle = all.first(where: { !$0.isIncluded && !names.contains(where: $0.matches) }) {
            throw CommandError(
                "Nothing was published, since “\(idle.pattern.excerpt)” matches none of the files; check the name.")
        }
        let (verdicts, mayBeUnasked) = (names.map(all.includes), sources.count > 1 && !isPrivate)
        var check = SecretCheck()
        for (source, verdict) in zip(sources, verdicts) where mayBeUnasked && verdict == nil {
            guard let reason = try SecretCheck.secret(at: source.path, called: source.name, length: source.length)
            else {
                continue
            }
            if let daemon, try await Self.isPublic(source, at: daemon) { continue }
            check.add(reason, at: source.name)
        }
        try check.stopIfFound(isRemembered: false)
        let chosen = zip(sources, verdicts).filter { $1 != false }.map(\.0)
        guard !chosen.isEmpty else { throw CommandError("All the files are excluded, so there is nothing to post.") }
        return chosen
    }

    private static func isPublic(_ source: PostSource, at daemon: DaemonClient) async throws -> Bool {
        let known = try await daemon.files(matching: FileSearch(names: [source.name])).filter {
            $0.isPostedHere && $0.isPrivate != true && $0.length == source.length
        }
        guard !known.isEmpty else { return false }
        let id = try await StableFile.open(source).id()
        guard known.contains(where: { $0.id == id }) else { return false }
        let detail: FileDetailView = try await daemon.ask("\(AdminAPI.Path.files)/\(id)")
        return detail.claims?.contains { $0.kind == .link && $0.isDraft != true } == true
    }
}
