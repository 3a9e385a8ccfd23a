import Operations
import Testing

@Suite("A choice of paths") struct PathChoiceTests {
    @Test(
        arguments: [
            ("a.pem", ["a.pem"]), ("./keys/", ["keys/b.pem", "keys/c"]), ("key", []), ("[1]?", ["[1]?"]),
            ("*.pem", ["a.pem", "keys/b.pem"]), ("k*/*b*m", ["keys/b.pem"]), ("Cafe\u{301}", ["Café"]),
        ] as [(String, [String])])
    func `stands for a file, a folder or a pattern`(pattern: String, meant: [String]) throws {
        let choices = try PathChoice.all(including: [pattern], excluding: [], in: "anna/")
        let paths = ["a.pem", "a.pem.txt", "keys/b.pem", "keys/c", "[1]?", "Café"]
        #expect(paths.filter { choices.includes("anna/" + $0) == true } == meant)
        #expect(paths.allSatisfy { choices.includes("annabel/" + $0) == nil })
    }

    @Test func `gives way to a more exact one, and in doubt to an exclusion`() throws {
        let choices = try PathChoice.all(including: ["ca.pem", "both"], excluding: ["*.pem", "both"], in: "anna")
        #expect(
            ["ca.pem", "my.pem", "both", "other"].map { choices.includes("anna/" + $0) } == [true, false, false, nil])
    }

    @Test(arguments: ["", ".", "../otto/a", "a\nb"])
    func `refuses what is no path in the folder`(pattern: String) {
        #expect(throws: AdminError.self) { try PathChoice.all(including: [pattern], excluding: [], in: "anna/") }
    }

    @Test func `is the first reading that stands for a file`() {
        let readings = [["a", "*/a"], ["b", "*/b"], ["../c", "sub"], ["c", "*/c"], ["."]]
        let meant = readings.map { PathChoice.first(of: $0, matching: ["a", "sub/a", "sub/b"]) }
        #expect(meant == ["a", "*/b", "sub", nil, nil])
    }

    @Test func `is written so that a shell passes it on`() {
        #expect(
            PathChoice.options(["-a", "it's $HOME"], isIncluded: false) == #"--exclude ./-a --exclude 'it'\''s $HOME'"#)
    }
}
