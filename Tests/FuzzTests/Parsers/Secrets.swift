import Claims
import Library
import Primitives

extension Subject {
    /// Accounts choose the files in which the node looks for secrets.
    static let secrets = [
        Subject(
            name: "secret-file", shortRun: 1000,
            seeds: {
                let dump = Array(("-- MySQL dump\n" + String(repeating: "INSERT INTO a VALUES (1);\n", count: 9)).utf8)
                let texts = ["-----BEGIN PRIVATE KEY-----\nAAAA\n", "anna:$apr1$a$b\n", "URL=a://b:c@d\n"]
                return texts.map { Array($0.utf8) } + [
                    dump, Gzip.compress(dump) ?? [], [0x30, 0x82, 9, 0, 2, 1, 3, 0x30],
                    [0xC5, 14, 4, 0, 0, 0, 0, 22, 0, 0, 0, 0, 0, 0, 0, 0, 0xCD],
                ]
            },
            words: [
                "\n", "\r", "BEGIN ", "PRIVATE KEY-----", "-----END ", "machine ", "<?", "DB_PASSWORD',", "=", "@",
            ],
            check: { bytes in
                let found = ["a", "a.sql", "a.env"].map { name in
                    Privacy(ofFile: name, length: ByteCount(bytes.count)) { Array(bytes.prefix($0)) }
                }
                try claim(found[0] != .privateKey || !found.contains(nil), "an ending makes a key public")
                return found[0] != nil
            })
    ]
}
