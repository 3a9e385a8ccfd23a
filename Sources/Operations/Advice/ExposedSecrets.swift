import Primitives

/// What `status` says about files that seem to be secret, and are public without anybody's choice.
public enum ExposedSecrets {
    private static let namedLimit = 10

    public static func sentence(about paths: [String]) -> String? {
        guard !paths.isEmpty else { return nil }
        let named = paths.prefix(namedLimit)
        let (it, its) = paths.count == 1 ? ("it", "it is") : ("them", "they are")
        return "Everybody can open \(HumanReadable.list(named.map { "“\($0.printable)”" }, of: paths.count)), which "
            + "\(paths.count == 1 ? "seems" : "seem") to have private keys, passwords or the content of a database. "
            + "`\(program) secrets \(PathChoice.options(named, isIncluded: false))` ends that, and changes nothing in your "
            + "own folders; then replace the keys and passwords. If \(its) meant to be public, keep \(it) with "
            + "`\(program) secrets \(PathChoice.options(named, isIncluded: true))`."
            + (paths.count > named.count ? " `\(program) secrets` lists all." : "")
    }
}
