/// What an `.htaccess` file of Apache keeps from strangers. Rules that let some of them in again are not followed.
public struct AccessRules: Equatable, Sendable {
    public static let fileName = ".htaccess"
    /// A longer file closes its folder.
    public static let lengthLimit = 1 << 20
    public static let open = AccessRules("", depth: 0)
    public static let closed = AccessRules("Require all denied", depth: 0)

    /// Each has a regular expression.
    private enum Closed: Equatable {
        /// An empty one matches all files and folders.
        case names(String)
        /// From the folder of the rules.
        case paths(String, isNegated: Bool)
        /// From the top of the site.
        case links(String)
    }

    /// A rewrite that depends on one of these treats strangers differently.
    private static let credentials = ["cookie", "remote_addr", "remote_user", "authorization"]

    private let depth: Int
    private var closed: [Closed] = []
    /// Whether it lets everybody in, whatever the folders above say.
    public private(set) var grantsAll = false

    /// - Parameter depth: how many names of the paths given to `closes` lead to its folder.
    public init(_ text: String, depth: Int) {
        self.depth = depth
        var (names, isForWriting, conditions) = ("", false, [[String]]())
        // The sections in which everybody is refused who is not allowed, and those that allow all.
        var (refusing, allowing) = (Set<String>(), Set<String>())
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split { $0.isWhitespace || $0 == "\u{FEFF}" }.map { $0.filter { !"\"'".contains($0) } }
            let lower = words.map { String($0.lowercased()) }
            switch lower.first {
            case "<files", "<filesmatch":
                let isExpression = lower[0] == "<filesmatch" || lower.dropFirst().first == "~"
                let given = words.dropFirst(lower.dropFirst().first == "~" ? 2 : 1).joined(separator: " ").dropLast()
                names = isExpression ? String(given) : "^\(Self.expression(forWildcards: given))$"
            case "</files>", "</filesmatch>": names = ""
            case "<limit", "<limitexcept":
                isForWriting = lower.contains { $0.hasPrefix("get") } == (lower[0] == "<limitexcept")
            case "</limit>", "</limitexcept>": isForWriting = false
            case _ where isForWriting: continue
            case "order" where lower.count > 1 && !lower[1].hasPrefix("deny"): refusing.insert(names)
            case "allow" where lower.last == "all", "require" where lower.contains("granted"): allowing.insert(names)
            case "deny" where lower.last == "all", "require" where !lower.contains("not"): closed.append(.names(names))
            case "sethandler" where Self.namesProgram(lower.last), "forcetype" where Self.namesProgram(lower.last):
                closed.append(.names(names))
            case "addhandler", "addtype":
                guard Self.namesProgram(lower.dropFirst().first) else { continue }
                closed += lower.dropFirst(2).map {
                    .names("(?i)\\.\(Self.expression(forWildcards: $0.drop { $0 == "." }))(\\.|$)")
                }
            case "redirect", "redirectmatch":
                guard lower.count > 2, lower[1].hasPrefix("4") || lower[1] == "gone" else { continue }
                closed.append(
                    .links(lower[0] == "redirect" ? "^" + Self.expression(forWildcards: words[2]) : String(words[2])))
            case "rewritecond" where lower.count > 2: conditions.append(lower)
            case "rewriterule" where lower.count > 2:
                let flags = lower.dropFirst(3).flatMap { $0.split { "[,]".contains($0) } }
                guard Self.refuses(flags, under: exchange(&conditions, with: [])) else { continue }
                let ignoresCase = flags.contains("nc") || flags.contains("nocase")
                let pattern = (ignoresCase ? "(?i)" : "") + words[1].drop { $0 == "!" }
                closed.append(.paths(pattern, isNegated: words[1].first == "!"))
            default: continue
            }
        }
        closed += refusing.subtracting(allowing).sorted().map(Closed.names)
        grantsAll = allowing.contains("")
    }

    /// - Parameter path: of something in this folder or below. A folder is closed only if all in it is.
    public func closes(_ path: [String], isFolder: Bool = false, using known: inout Expressions) -> Bool {
        guard !isFolder else { return closed.contains(.names("")) }
        return closed.contains { rule in
            switch rule {
            case .names(let pattern): known.matches(pattern, Array(path.suffix(1)))
            case .paths(let pattern, let isNegated):
                known.matches(pattern, [path.dropFirst(depth).joined(separator: "/")], isNegated: isNegated)
            case .links(let pattern):
                // Any folder above may be the top of the site.
                known.matches(pattern, (0...depth).map { "/" + path.dropFirst($0).joined(separator: "/") })
            }
        }
    }

    /// Compiling an expression takes far longer than a request, so callers keep this.
    public struct Expressions {
        /// Beyond this many, all are forgotten.
        private static let limit = 1000
        private var compiled: [String: Regex<AnyRegexOutput>?] = [:]

        public init() {}

        /// An expression that cannot be read may mean any file.
        fileprivate mutating func matches(_ pattern: String, _ texts: [String], isNegated: Bool = false) -> Bool {
            if compiled[pattern] == nil {
                if compiled.count >= Self.limit { compiled = [:] }
                compiled[pattern] = .some(pattern.isEmpty ? nil : try? Regex(pattern))
            }
            guard case let expression?? = compiled[pattern] else { return true }
            return texts.contains { $0.contains(expression) != isNegated }
        }
    }

    /// Other conditions, such as those on the referrer or the user agent, let most strangers in.
    private static func refuses(_ flags: [Substring], under conditions: [[String]]) -> Bool {
        guard conditions.isEmpty else {
            return conditions.contains { $0[2].hasPrefix("!") && credentials.contains(where: $0[1].contains) }
        }
        return flags.contains { ["f", "forbidden", "g", "gone"].contains($0) || $0.hasPrefix("r=4") }
    }

    private static func namesProgram(_ handler: String?) -> Bool {
        handler.map { ["php", "cgi"].contains(where: $0.contains) } == true
    }

    private static func expression(forWildcards text: some StringProtocol) -> String {
        text.map { $0 == "*" ? ".*" : $0 == "?" ? "." : "\\.+(){}|$".contains($0) ? "\\\($0)" : "\($0)" }.joined()
    }
}
