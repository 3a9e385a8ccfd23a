/// Why a file of a source is not given to readers. The rule for paths is the same for folders, websites and buckets.
public enum Privacy: String, CaseIterable, Sendable {
    case hidden = "hidden"
    case program = "programs, such as PHP"
    case closed = "closed by an .htaccess file"
    case ownersOnly = "only for their owner"
    case outside = "links that lead out of the folder"
    case privateKey = "private key"
    case passwords = "passwords"
    case database = "database"
    case privateFolder = "in a folder named private"
    case excluded = "excluded"

    /// A web server runs such files, and their text often has passwords.
    private static let programEndings: Set<Substring> = [
        "cgi", "fcgi", "php", "php3", "php4", "php5", "php7", "php8", "phps", "pht", "phtml",
    ]

    /// Nil if the names on a file's path say nothing against it.
    public init?(ofPath names: some BidirectionalCollection<String>, isFolder: Bool = false) {
        // Servers on Windows take a backslash for a slash.
        if names.contains(where: { $0.utf8.first == UInt8(ascii: ".") || $0.contains("\\.") }) {
            self = .hidden
        } else if !isFolder, let last = names.last, !Self.programEndings.isDisjoint(with: Self.endings(of: last)) {
            self = .program
        } else if names.contains(where: {
            $0 == "cgi-bin" || Self.endings(of: $0).last.map(Self.programEndings.contains) == true
        }) {
            self = .program
        } else {
            return nil
        }
    }

    private static func endings(of name: String) -> ArraySlice<Substring> {
        name.lowercased().split { ".~#".contains($0) }.dropFirst()
    }
}
