// The one rule for secrets in posted folders and in the folders of sources. See Sources/Design/Publishing.md#secrets.
extension Privacy {
    /// The reasons that this rule gives. The owner can overrule them.
    public static let secrets: [Privacy] = [.privateKey, .passwords, .database, .privateFolder]

    /// A source's path up to its first folder that is named `private`; nil if it has none. Programs keep there what only their
    /// own code may give out.
    public static func privateFolder(among folders: some Collection<String>) -> [String]? {
        folders.firstIndex { $0.lowercased() == "private" }.map { Array(folders[...$0]) }
    }

    /// Nil unless the file seems to be a private key, to have passwords, or to have the content of a database.
    /// - Parameters:
    ///   - head: the file's first bytes, up to `SecretName.headLength`, and without gzip.
    ///   - isWhole: whether no more follow.
    public init?(of name: SecretName, head: [UInt8], isWhole: Bool) {
        guard !head.isEmpty || !isWhole else { return nil }
        let bytes = head[...]
        let text = TextHead(bytes, isWhole: isWhole, name: name)
        guard let secret = text?.secret ?? Self.ofFormat(bytes, name) ?? Self.ofName(name, text) else { return nil }
        self = secret
    }

    private static func ofFormat(_ head: Bytes, _ name: SecretName) -> Privacy? {
        if isDERKey(head) || isPGPKey(head) || head.starts(with: [0xCE, 0xCE, 0xCE, 0xCE]) { return .privateKey }
        if head.starts(with: [0xFE, 0xED, 0xFE, 0xED]) {
            // A Java keystore may have only certificates. Each key in it names this algorithm.
            let hasKey = head.firstRange(of: [0x2B, 6, 1, 4, 1, 0x2A, 2, 0x11, 1, 1]) != nil
            return hasKey || !head.dropFirst(12).starts(with: [0, 0, 0, 2]) ? .privateKey : nil
        }
        // KeePass.
        if head.starts(with: [0x03, 0xD9, 0xA2, 0x9A]) { return .passwords }
        // SQLite keeps rows in its write-ahead log and in its journal too.
        if head.begins("SQLite format 3\0") || head.starts(with: [0x37, 0x7F, 0x06])
            || head.starts(with: [0xD9, 0xD5, 0x05, 0xF9])
        {
            return name.isOfPublicDatabase ? nil : .database
        }
        let isDump =
            head.begins("PGDMP") || head.begins("toc.dat\0") || head.begins("REDIS00")
            || head.starts(with: [0x6D, 0xE2, 0x99, 0x81])
        return isDump && !name.isOfSchema ? .database : nil
    }

    /// For names that leave no doubt, and for content that cannot be seen.
    private static func ofName(_ name: SecretName, _ text: TextHead?) -> Privacy? {
        if ("p12 pfx ppk" as StaticString).lists(name.format) { return .privateKey }
        if name.format.isEmpty, ("id_rsa id_dsa id_ecdsa id_ed25519" as StaticString).lists(name.stem) {
            return text?.isPublicKey == true ? nil : .privateKey
        }
        if name.format == "kdbx" { return .passwords }
        // A journal may begin with zeros.
        let isJournal = text == nil && name.format.hasSuffix("-journal")
        let isPacked = name.isPacked && (name.format == "sql" && !name.isOfSchema || name.isOfDatabaseFile)
        return isPacked || isJournal && !name.isOfPublicDatabase ? .database : nil
    }

    /// PKCS #1, #8 and #12 and SEC 1 begin with a version, and a certificate with a sequence.
    private static func isDERKey(_ head: Bytes) -> Bool {
        func content(of sequence: Bytes) -> Bytes? {
            guard sequence.first == 0x30, let length = sequence.dropFirst().first, length <= 0x83 else { return nil }
            return sequence.dropFirst(2 + (length > 0x80 ? Int(length & 3) : 0))
        }
        guard let content = content(of: head) else { return false }
        let versions: [[UInt8]] = [[2, 1, 0, 2], [2, 1, 0, 0x30], [2, 1, 1, 4], [2, 1, 3, 0x30]]
        let encrypted: [UInt8] = [6, 9, 0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 1, 5, 0x0D]
        return versions.contains { content.starts(with: $0) } || content.dropFirst(2).starts(with: encrypted)
    }

    /// A packet with a secret key of version 4, and then one with a user's name (RFC 9580, sections 4.2 and 5.5).
    private static func isPGPKey(_ head: Bytes) -> Bool {
        guard head.count > 16 else { return false }
        let (first, second) = (Int(head[1]), Int(head[2]))
        let (start, length): (Int, Int)
        switch head[0] {
        case 0x94: (start, length) = (2, first)
        case 0x95: (start, length) = (3, first << 8 + second)
        case 0xC5: (start, length) = first < 192 ? (2, first) : (3, (first - 192) << 8 + second + 192)
        default: return false
        }
        return head[start] == 4 && [1, 17, 19, 22, 27].contains(head[start + 5])
            && [0xB4, 0xCD].contains(head.dropFirst(start + length).first)
    }
}

extension SecretName {
    var isOfSchema: Bool { has("schema structure") }
    /// Maps and the indexes of package repositories are published as databases.
    fileprivate var isOfPublicDatabase: Bool { has("mbtiles gpkg primary filelists other") }
    /// The index of a repository for pacman is called like `core.db.tar.xz`.
    fileprivate var isOfDatabaseFile: Bool {
        (("sqlite sqlite3 dump" as StaticString).lists(format) || format == "db" && !has("tar")) && !isOfPublicDatabase
    }
}

typealias Bytes = ArraySlice<UInt8>

extension ArraySlice<UInt8> {
    func begins(_ text: StaticString) -> Bool { text.withUTF8Buffer { starts(with: $0) } }

    /// What follows the first occurrence of a text.
    func after(_ text: StaticString) -> Bytes? {
        text.withUTF8Buffer { wanted in
            var rest = self
            while let index = rest.firstIndex(of: wanted[0]) {
                if rest[index...].starts(with: wanted) { return rest[(index + wanted.count)...] }
                rest = rest[(index + 1)...]
            }
            return nil
        }
    }

    func has(_ text: StaticString) -> Bool { after(text) != nil }
}
