import CDispatch
import Claims
import CoreFoundation
import Foundation
import Operations
import Primitives
import Storage

/// The files in a folder and below it that can be published.
struct FolderScan {
    enum Reason: String, CaseIterable {
        case hidden = "hidden"
        case outside = "a link that leads out of the folder, or to something hidden"
        case broken = "a link that leads nowhere, or in a circle"
        case special = "not a regular file"
        case excluded = "excluded"
        case feed = "the name of the account's feed"
    }

    struct File {
        /// Within the folder.
        let path: String
        /// Without symbolic links.
        let realPath: String
        let version: FileVersion
    }

    private(set) var files: [File] = []
    private(set) var leftOut: [Reason: [String]] = [:]
    /// These are published, since the folder was named for that.
    private(set) var lookingPrivate: [String] = []
    private var folderCount = 0
    private var rules: [String: AccessRules] = [:]
    /// Without symbolic links.
    let root: String
    private let target: TreeFolder
    private let choices: [PathChoice]
    /// With those that the node remembers. They include hidden files, but no links: such a link may lead elsewhere by now.
    private let allChoices: [PathChoice]

    /// Throws if anything cannot be read, since `--delete` would take it for deleted.
    init(_ folder: String, for target: TreeFolder, choices: [PathChoice], after remembered: [PathChoice] = []) throws {
        guard let root = resolvedPath(folder) else {
            throw CommandError(PostSource.reason(errno, for: folder.printable))
        }
        (self.root, self.target, self.choices, allChoices) = (root, target, choices, remembered.adding(choices))
        try read(root, as: "", within: [root])
    }

    var remarks: [String] {
        Reason.allCases.compactMap { reason in leftOut[reason].map { Self.remark(leavingOut: $0, as: reason) } }
    }

    static func remark(leavingOut paths: [String], as reason: Reason) -> String {
        "Left out (\(reason.rawValue)): \(HumanReadable.list(paths.prefix(5).map { "“\($0.printable)”" }, of: paths.count))."
            + ([.hidden, .outside].contains(reason) ? " Name such a file with --include to publish it." : "")
    }

    /// What is still in the folder, and so must not be deleted.
    var kept: [String] {
        leftOut.filter { $0.key != .excluded }.values.joined().filter { (try? target.path(of: $0)) != nil }
    }

    /// About the files that a source would hold back for their rights or their names, unless the owner has chosen.
    func privateRemark(after choices: [PathChoice]) -> String? {
        let paths = lookingPrivate.filter { choices.includes(target.fullPath(of: $0)) == nil }.sorted()
        guard !paths.isEmpty else { return nil }
        let names = HumanReadable.list(paths.prefix(20).map { "“\($0.printable)”" }, of: paths.count)
        return "These look private, and are published too: \(names). If they are, post again with --exclude for each."
    }

    private mutating func read(_ folder: String, as prefix: String, within above: [String]) throws {
        guard access(folder, R_OK | X_OK) == 0 else {
            throw CommandError(PostSource.reason(errno, for: folder.printable))
        }
        folderCount += 1
        rules[folder] = AccessRules(in: folder)
        let names = try names(in: folder, limit: .max)
        guard !names.contains("identity.key") || !names.contains("potluck.sqlite") else {
            throw CommandError("“\(folder.printable)” has a node's secret keys; post a folder without it.")
        }
        for name in names {
            guard max(files.count, folderCount) <= TreeChange.fileLimit else { throw TreeChange.tooLarge }
            if let reason = try add(name, in: folder, as: prefix + name, within: above) {
                leftOut[reason, default: []].append(prefix + name)
            }
        }
    }

    private mutating func add(_ name: String, in folder: String, as path: String, within above: [String]) throws
        -> Reason?
    {
        func isHidden(_ names: [String], isFolder: Bool) -> Bool {
            names.contains(where: \.isHiddenName) && !allChoices.opens(names, in: "\(target)", isFolder: isFolder)
        }
        let names = TreePath.segments(of: path)
        guard !isHidden(names, isFolder: true) else { return .hidden }
        guard path != StableName.feed || !target.path.isEmpty else { return .feed }
        var (real, facts) = (folder + "/" + name, stat())
        guard lstat(real, &facts) == 0 else {
            let reason = PostSource.reason(errno, for: real.printable)
            throw CommandError(
                name.contains("\u{FFFD}") ? "The name of “\(path.printable)” is not UTF-8; rename it." : reason)
        }
        if facts.st_mode & S_IFMT == S_IFLNK {
            guard let resolved = resolvedPath(real), stat(resolved, &facts) == 0 else { return .broken }
            let isInside = pathSegments(of: resolved, in: root).map {
                !isHidden($0, isFolder: facts.st_mode & S_IFMT == S_IFDIR)
            }
            guard isInside == true || choices.names(target.fullPath(of: path)) else { return .outside }
            real = resolved
        }
        guard facts.st_mode & S_IFMT == S_IFDIR || !isHidden(names, isFolder: false) else { return .hidden }
        _ = try target.path(of: path)
        switch facts.st_mode & S_IFMT {
        case S_IFREG where !choices.isEmpty && choices.includes(target.fullPath(of: path)) == false: return .excluded
        case S_IFREG where isLinkToExcluded(path, real): return .excluded
        case S_IFREG:
            files.append(File(path: path, realPath: real, version: FileVersion(facts)))
            let isOwners = facts.st_mode & (S_IRGRP | S_IROTH) == 0
            if isOwners || Privacy(ofPath: [name]) == .program
                || above.contains(where: { rules[$0]?.closes(pathSegments(of: real, in: "/") ?? []) == true })
            {
                lookingPrivate.append(path)
            }
        case S_IFDIR where above.contains(real): return .broken
        case S_IFDIR: try read(real, as: path + "/", within: above + [real])
        default: return .special
        }
        return nil
    }

    private func isLinkToExcluded(_ path: String, _ real: String) -> Bool {
        guard real != "\(root)/\(path)", let own = pathSegments(of: real, in: root) else { return false }
        return allChoices.includes(target.fullPath(of: own.joined(separator: "/"))) == false
            && !allChoices.names(target.fullPath(of: path))
    }
}
