import Claims
import Testing

@Suite("Secrets in folders") struct SecretTests {
    private static let code = "MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj"
    private static let key = armoured("PRIVATE KEY")
    private static let certificate = armoured("CERTIFICATE")
    private static let table = "CREATE TABLE users (name text);\n"
    private static let row = "INSERT INTO users VALUES ('anna');\n"
    private static let mysql = "-- MySQL dump 10.13  Distrib 8.0.36\n--\n"
    private static let postgres = "--\n-- PostgreSQL database dump\n--\n\nSET statement_timeout = 0;\n"

    private static func armoured(_ label: String, _ body: String = code) -> String {
        "-----BEGIN \(label)-----\n\(body)\n-----END \(label)-----\n"
    }

    private static let keys: [(String, String)] = [
        ("deploy", armoured("OPENSSH PRIVATE KEY")), ("notes.txt", armoured("EC PRIVATE KEY", "short")),
        ("site.pem", certificate + key), ("site.crt", "Bag Attributes\n" + certificate + key),
        ("a.asc", armoured("PGP PRIVATE KEY BLOCK", "Version: 2\n\n" + code)),
        ("office.ovpn", "client\n<key>\n" + armoured("RSA PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\n\n" + code)),
        ("account.json", "{\"private_key\": \"" + key.replacing("\n", with: "\\n") + "\"}"),
        ("a", "---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----\n" + code), ("b", "PuTTY-User-Key-File-3: ssh-ed25519\n"),
        ("keys.txt", "# created: 2026\nAGE-SECRET-KEY-1QQ\n"), ("master.key", "0123456789abcdef0123456789abcdef"),
        ("c", "untrusted comment: minisign encrypted secret key\nRWQ\n"), ("d", "potluck identity 1\n"),
        ("recovery.txt", "potluck-key-abcd-efgh\n"), ("id_rsa.bak", "anything"),
    ]
    private static let passwords: [(String, String)] = [
        ("users", "# staff\nanna:$apr1$x$y\nben:{SHA}abc=\n"), ("htpasswd", "anna:rl0uE3.Zq\n"),
        ("copy", "daemon:*:19000:0:::\nroot:$y$j9T$a$b:19000:0:::\n"), ("pgpass.conf", "*:5432:shop:anna:hunter2\n"),
        ("_netrc", "machine example.org\n  login anna\n  password hunter2\n"),
        ("prod.env", "DEBUG=1\nDB_PASSWORD=hunter2\n"), ("env.production", "export API_TOKEN='abc'\n"),
        ("settings", "DATABASE_URL=postgres://anna:hunter2@db/shop\n"), ("my.cnf", "[client]\npassword = hunter2\n"),
        ("s3", "[default]\naws_secret_access_key = abc\n"), ("git", "https://anna:hunter2@example.org\n"),
        ("wp-config.php.bak", "<?php\ndefine( 'DB_PASSWORD', 'hunter2' );\n"), ("passwords.txt", "bank 1234\n"),
        ("Chrome.csv", "name,url,username,password\n"),
    ]
    private static let dumps: [(String, String)] = [
        ("backup.sql", mysql + table + row), ("schema.sql", mysql + table + row), ("notes.txt", mysql + row),
        ("shop", postgres + table + "COPY public.users (name) FROM stdin;\nanna\n\\.\n"),
        ("a.out", "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n" + table + row), ("users.sql", table + row),
        ("20270104_shop.sql", table + row), ("2027_01_04_shop.sql", row),
        ("b", "/*M!999999\\- enable the sandbox mode */\n-- MariaDB dump 10.19\n" + row),
    ]
    private static let harmless: [(String, String)] = [
        ("Release.key", armoured("PGP PUBLIC KEY BLOCK")), ("fullchain.pem", certificate + certificate),
        ("id_rsa.pub", "ssh-rsa " + code), ("wireguard.key", code), ("schema.sql", table), ("schema.sql", table + row),
        ("dump.sql", mysql + table), ("tables.sql", postgres + table), ("0002_roles.sql", row), ("empty.p12", ""),
        ("20270104120000_add_roles.sql", row), ("V2_1__roles.sql", row), ("notes.my-journal", "Dear diary"),
        ("structure.sql", postgres + table + "INSERT INTO \"schema_migrations\" (version) VALUES\n('1');\n"),
        ("README.md", "# Keys\nA key begins with `-----BEGIN RSA PRIVATE KEY-----`, and has " + code.prefix(20)),
        ("keys.md", "Your key looks like this:\n" + armoured("PRIVATE KEY", code + "\n...")),
        ("pem.py", "BEGIN = '-----BEGIN PRIVATE KEY-----'\nEND = '-----END PRIVATE KEY-----'\n# " + code),
        ("pem.go", "const begin = \"-----BEGIN PRIVATE KEY-----\"\n// See https://example.org/" + code),
        ("restore.md", "# Restore\nA dump begins like this:\n" + mysql + row), ("backup.sql.sha256", code),
        ("htpasswd.html", "<p>Write\nanna:$apr1$x$y\n"), ("shadow.css", "a{box-shadow:none}"),
        ("essay.txt", "machine learning needs no login and no password here"),
        ("passwd", "root:x:0:0::/root:/bin/sh\n"),
        ("env.example", "DB_PASSWORD=hunter2\n"), ("build.env", "VERSION=1\nTOKEN=$CI_TOKEN\nPASSWORD=\n"),
        ("de.properties", "login.password=Passwort\n"), ("Packages", "Package: a\nVersion: 1\n"),
        ("wp-config.php", "<?php\ndefine('DB_PASSWORD', getenv('P'));\n"),
        ("a.minisig", "untrusted comment: signature from minisign secret key\nRWQ\n"),
    ]

    @Test(
        arguments: [(keys, .privateKey), (passwords, .passwords), (dumps, .database), (harmless, nil)]
            as [([(String, String)], Privacy?)])
    func `are known by their text, however it is encoded`(files: [(String, String)], expected: Privacy?) {
        for (name, text) in files {
            let windows = text.replacing("\n", with: "\r\n")
            let wide: [UInt8] = [0xFF, 0xFE] + windows.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
            for head in text.isEmpty ? [[]] : [Array(text.utf8), Array(("\u{FEFF}" + windows).utf8), wide] {
                #expect(Privacy(of: SecretName(name), head: head, isWhole: true) == expected, "\(name): \(text)")
            }
        }
    }

    @Test(
        arguments: [
            ("bundle", [0x30, 0x82, 9, 0, 2, 1, 3, 0x30, 0x82], .privateKey),
            ("a.der", [0x30, 0x2E, 2, 1, 0, 0x30, 5], .privateKey),
            ("a.der", [0x30, 0x82, 3, 0, 0x30, 0x82, 2, 0, 0xA0], nil), ("talk.key", [0x50, 0x4B, 3, 4, 0x14, 0], nil),
            ("store", [0xFE, 0xED, 0xFE, 0xED, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 1], .privateKey),
            ("cacerts", [0xFE, 0xED, 0xFE, 0xED, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 2], nil),
            ("a.gpg", [0x94, 14, 4, 0, 0, 0, 0, 22, 0, 0, 0, 0, 0, 0, 0, 0, 0xB4], .privateKey),
            ("a.gpg", [0x98, 14, 4, 0, 0, 0, 0, 22, 0, 0, 0, 0, 0, 0, 0, 0, 0xB4], nil),
            ("safe", [3, 0xD9, 0xA2, 0x9A, 0], .passwords), ("shop", Array("PGDMP\u{1}\0".utf8), .database),
            ("shop.db", Array("SQLite format 3\0".utf8), .database),
            ("map.mbtiles", Array("SQLite format 3\0".utf8), nil),
            ("live.db-wal", [0x37, 0x7F, 6, 0x82, 0], .database),
            ("live-journal", [0xD9, 0xD5, 5, 0xF9, 0], .database),
            ("live.db-journal", [0, 0, 0, 0], .database), ("app.sqlite.xz", [0xFD, 0x37, 0], .database),
            ("app.db.zst", [0x28, 0xB5, 0], .database), ("core.db.tar.xz", [0xFD, 0x37, 0], nil),
            ("1f-primary.sqlite.xz", [0xFD, 0x37, 0], nil),
            ("shop.sql.xz", [0xFD, 0x37, 0], .database), ("schema.sql.xz", [0xFD, 0x37, 0], nil),
            ("ssh", Array("\u{7F}ELF\0\n-----BEGIN OPENSSH PRIVATE KEY-----\n".utf8), nil),
        ] as [(String, [UInt8], Privacy?)])
    func `are known by their format`(name: String, head: [UInt8], expected: Privacy?) {
        #expect(Privacy(of: SecretName(name), head: head, isWhole: true) == expected)
    }

    @Test func `include a dump whose rows may follow its head`() {
        let head = Array((Self.postgres + Self.table).utf8)
        let found = ["shop.sql", "schema.sql"].map { Privacy(of: SecretName($0), head: head, isWhole: false) }
        #expect(found == [.database, nil])
    }

    @Test func `are not sought in large media`() {
        let names = ["film.MP4", "app-1.0.tar.gz", "dump.gz", "shop.sql.gz"].map(SecretName.init)
        #expect(names.map { $0.headLength(ofFileWith: 1 << 30) } == [0, 0, 16 << 10, 256 << 10])
        #expect(names[0].headLength(ofFileWith: 2000) > 2000)
    }
}
