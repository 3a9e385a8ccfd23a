/// The beginning of a text. A secret is known by the shape of the whole text, so that a manual or a program that only
/// mentions one stays public.
struct TextHead {
    private let name: SecretName
    private let isWhole: Bool
    private let bytes: Bytes
    /// Without empty ones, and without the spaces at their beginnings.
    private let lines: [Bytes]
    private let first: Bytes

    /// Nil if it is no text.
    init?(_ head: Bytes, isWhole: Bool, name: SecretName) {
        // PowerShell saves a program's output as UTF-16.
        let isWide = head.starts(with: [0xFF, 0xFE]) || head.starts(with: [0xFE, 0xFF])
        bytes =
            isWide
            ? head.dropFirst(2).filter { $0 != 0 }[...] : head.dropFirst(head.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        // A dump can have binary values further down.
        guard !bytes.prefix(128).contains(0) else { return nil }
        let all = bytes.split { $0 == 10 || $0 == 13 }.map { $0.drop(while: \.isSpace) }.filter { !$0.isEmpty }
        guard let first = all.first else { return nil }
        (self.name, self.isWhole, self.first) = (name, isWhole, first)
        lines = isWhole || all.count == 1 ? all : all.dropLast()
    }

    var secret: Privacy? {
        if hasArmouredKey || isBareKey { return .privateKey }
        if isDump { return .database }
        return !name.has("example sample template dist") && hasPasswords ? .passwords : nil
    }

    var isPublicKey: Bool { first.begins("ssh-") || first.begins("ecdsa-") || first.has("PUBLIC KEY") }

    private var withoutComments: LazyFilterSequence<[Bytes]> {
        lines.lazy.filter { !$0.begins("#") && !$0.begins(";") }
    }

    // MARK: Keys

    private var hasArmouredKey: Bool {
        // In a file of keys and certificates, the label is enough.
        let isArmoured = first.begins("----") && first.has("BEGIN ") || name.format == "pem" || name.format == "key"
        var rest = bytes
        while let found = rest.after("BEGIN ") {
            rest = found
            let label = found.prefix(40).prefix { $0 != UInt8(ascii: "-") }
            guard label.has("PRIVATE KEY") || label.has("OpenVPN Static key"),
                found.dropFirst(label.count).begins("----")
            else { continue }
            if isArmoured || Self.isKey(found.dropFirst(label.count)) { return true }
        }
        return false
    }

    /// Whether encoded bytes follow a label, and are not shortened as in a manual.
    private static func isKey(_ afterLabel: Bytes) -> Bool {
        let body = afterLabel[..<(afterLabel.after("--END ")?.startIndex ?? afterLabel.endIndex)]
        guard let code = body.prefix(300).split(whereSeparator: { !$0.isBase64 }).first(where: { $0.count >= 32 })
        else { return false }
        // Only line breaks, also those of a program's strings, and fields such as “Version: 2” come before it.
        let before = body[..<code.startIndex].split(separator: 10).filter { !$0.has(": ") }.joined()
        return before.count(where: \.isBase64) <= 4 && Set(code).count > 8 && !body.has("...") && !body.has("…")
    }

    /// The formats of PuTTY, age, GnuPG's agent, minisign, signify and Potluck, and a lone secret in a file `*.key`.
    private var isBareKey: Bool {
        guard let line = withoutComments.first else { return false }
        let starts: [StaticString] = [
            "PuTTY-User-Key-File-", "AGE-SECRET-KEY-1", "potluck-key-", "(11:private-key", "(21:protected-private-key",
        ]
        return starts.contains(where: line.begins)
            || first.begins("untrusted comment:") && first.has("secret key") && !first.has("signature")
            || first.begins("potluck identity ")
            || lines.count == 1 && (32...128).contains(line.count) && line.allSatisfy(\.isBase64)
                && (name.format == "key" || name.stem == "privatekey") && name.has("private privatekey secret master")
    }

    // MARK: Dumps

    private var isDump: Bool {
        let marks: [StaticString] = [
            "MySQL dump", "MariaDB dump", "PostgreSQL database", "SQL Dump", "Adminer ", "database backup", "/*!40",
        ]
        let comments = lines.prefix(20).prefix { $0.begins("--") || $0.begins("/*") || $0.begins("\\restrict") }
        let isByTool =
            first.begins("PRAGMA foreign_keys=OFF;") || first.begins("BEGIN TRANSACTION;") && name.format != "sql"
            || comments.contains { marks.contains(where: $0.has) }
        // The rows may follow more tables than the head has.
        if isByTool { return hasRows || !isWhole && !name.isOfSchema }
        // People write scripts with a few rows for their programs, and name or number them. Dumps have dates in their
        // names too, so a date counts as a number only before the name of a change.
        let number = name.stem.trimmingPrefix("v").prefix { $0.isNumber || $0 == "_" }
        let isDated = number.hasPrefix("2") && number.count(where: \.isNumber) >= 6
        let isScript =
            name.isOfSchema || name.has("migration install upgrade update init setup seed seeds example sample test")
            || number.contains("_") && !name.has("backup dump")
                && (!isDated || name.has("add alter change create drop fix insert remove rename up down"))
        return name.format == "sql" && !isScript && hasRows
    }

    private var hasRows: Bool {
        zip(lines, lines.dropFirst() + [[]]).contains { line, next in
            let start = line.prefix(40).map(\.uppercased)[...]
            if start.begins("COPY ") { return line.has(" FROM stdin") && !next.begins("\\.") }
            // Rails lists its migrations at the end of a schema.
            return (start.begins("INSERT ") || start.begins("REPLACE INTO ")) && !start.has("SCHEMA_MIGRATIONS")
        }
    }

    // MARK: Passwords

    private var hasPasswords: Bool {
        guard let line = withoutComments.first else { return false }
        let isList =
            ("password passwords credentials secrets" as StaticString).lists(name.stem)
            && (name.format.isEmpty || ("txt csv json yml yaml" as StaticString).lists(name.format))
        // Browsers export their passwords with these columns.
        let isExport = name.format == "csv" && line.has("username") && line.has("password")
        let isLogin = line.begins("http") && !line.contains(32) && Self.hasLogin(line)
        return isList || isExport || isLogin || isAccountTable || isNetrc || hasSecretSetting || isWordPressSettings
    }

    /// As in htpasswd, shadow and pgpass.
    private var isAccountTable: Bool {
        func password(in line: Bytes) -> Bytes? {
            let rest = line.drop { $0.isBase64 || "._-@$*".utf8.contains($0) }
            return rest.count < line.count && rest.begins(":") && !rest.begins(": ") && !rest.begins("://")
                ? rest.dropFirst() : nil
        }
        guard withoutComments.allSatisfy({ password(in: $0) != nil }) else { return false }
        let hashes: [StaticString] = [
            "$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "$apr1$", "$argon2", "{SHA", "{SSHA",
        ]
        return name.has("htpasswd htdigest shadow gshadow pgpass")
            || withoutComments.compactMap(password).contains { hashes.contains(where: $0.begins) }
    }

    private var isNetrc: Bool {
        let words = Array(withoutComments.prefix(8)).flatMap { $0.prefix(500).split(whereSeparator: \.isSpace) }.map(
            \.text)
        let login = words.first == "machine" ? words.dropFirst(2) : words.first == "default" ? words.dropFirst() : []
        return ["login", "password", "account"].contains(login.first) && login.dropLast().contains("password")
    }

    /// An env file, or other settings that consist of nothing but assignments.
    private var hasSecretSetting: Bool {
        func setting(in line: Bytes) -> (key: Bytes, value: Bytes)? {
            let line = line.begins("export ") ? line.dropFirst(7) : line
            let key = line.prefix { $0 != UInt8(ascii: "=") && $0.isBase64 || "_.-".utf8.contains($0) }
            let rest = line.dropFirst(key.count).drop(while: \.isSpace)
            return !key.isEmpty && rest.begins("=") ? (key, rest.dropFirst().drop(while: \.isSpace)) : nil
        }
        // Translations and programs assign to such names too.
        let isSettings =
            name.format.isEmpty || name.stem == "env" && !("js py rb" as StaticString).lists(name.format)
            || ("cnf conf cfg keys sh txt" as StaticString).lists(name.format)
            || ("ini properties toml" as StaticString).lists(name.format)
                && name.has("config settings application credentials secrets database db")
        guard
            name.format == "env"
                || isSettings && withoutComments.allSatisfy({ $0.begins("[") || setting(in: $0) != nil })
        else { return false }
        let endings = [
            "PASSWORD", "PASSWD", "PASS", "SECRET", "TOKEN", "SECRETKEY", "APIKEY", "ACCESSKEY", "PRIVATEKEY", "APPKEY",
        ]
        return withoutComments.compactMap(setting).contains { key, value in
            let word = key.filter(\.isBase64).map(\.uppercased)[...].text
            return endings.contains(where: word.hasSuffix) && Self.isReal(value) || Self.hasLogin(value)
        }
    }

    private var isWordPressSettings: Bool {
        guard first.begins("<?") || name.stem.hasPrefix("wp-config") else { return false }
        return lines.contains { line in
            guard line.begins("define") || line.begins("<?"), let rest = line.after("DB_PASSWORD")?.after(",") else {
                return false
            }
            let value = rest.drop(while: \.isSpace)
            return value.first?.isQuote == true && Self.isReal(value)
        }
    }

    /// Whether a URL has a password.
    private static func hasLogin(_ url: Bytes) -> Bool {
        guard let host = url.after("://")?.prefix(while: { $0 != UInt8(ascii: "/") }),
            let end = host.lastIndex(of: UInt8(ascii: "@"))
        else { return false }
        return host[..<end].after(":").map(isReal) == true
    }

    /// False for what stands in for a secret.
    private static func isReal(_ value: Bytes) -> Bool {
        let value = value.dropFirst(value.first?.isQuote == true ? 1 : 0).prefix { !$0.isQuote && !$0.isSpace }
        guard let first = value.first, !"$<{%#".utf8.contains(first) else { return false }
        let word = value.text.lowercased()
        return !("true false yes no none null 0 1 changeme" as StaticString).lists(word[...])
            && !word.hasPrefix("your") && !word.hasPrefix("xxx") && !word.hasSuffix("_here")
    }
}

extension ArraySlice<UInt8> {
    fileprivate var text: String { String(decoding: self, as: UTF8.self) }
}

extension UInt8 {
    fileprivate var isSpace: Bool { self == 32 || self == 9 }
    fileprivate var isQuote: Bool { self == UInt8(ascii: "'") || self == UInt8(ascii: "\"") }
    fileprivate var uppercased: UInt8 { (97...122).contains(self) ? self - 32 : self }
    fileprivate var isBase64: Bool {
        (65...90).contains(uppercased) || (47...57).contains(self) || self == UInt8(ascii: "+")
            || self == UInt8(ascii: "=")
    }
}
