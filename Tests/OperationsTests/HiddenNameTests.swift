import Operations
import Testing

@Suite("A hidden name") struct HiddenNameTests {
    private func opened(by included: [String], excluding excluded: [String] = []) throws -> [String] {
        let choices = try PathChoice.all(including: included, excluding: excluded, in: "lab/.v1")
        return [".zarray", "a/.zarray", "a/.old.zarray", ".git/HEAD", ".git/config", ".git/.lock", "a/../b"].filter {
            choices.opens($0.split(separator: "/").map(String.init), in: "lab/.v1/", isFolder: false)
        }
    }

    @Test func `is not included with everything, with its folder, or by its ending`() throws {
        #expect(try opened(by: ["*", "a", "*array", "*/HEAD"]) == [])
    }

    @Test func `stays excluded when a script repeats the pattern that has included it`() throws {
        let pattern = try PathChoice.all(including: [".z*"], excluding: [], in: "lab")
        let choices = try pattern.adding(PathChoice.all(including: [], excluding: [".zshrc"], in: "lab"))
        #expect(choices.adding(pattern).includes("lab/.zshrc") == false)
        let named = try PathChoice.all(including: [".zshrc"], excluding: [], in: "lab")
        #expect(choices.adding(named).includes("lab/.zshrc") == true)
    }

    @Test func `is included by a pattern that spells its dot`() throws {
        #expect(try opened(by: [".z*"]) == [".zarray"])
        #expect(try opened(by: ["*.zarray"]) == [".zarray", "a/.zarray"])
        #expect(try opened(by: ["*", ".git/HEAD"]) == [".git/HEAD"])
        #expect(
            try opened(by: [".git", "a/.*"], excluding: [".git/config", "a/.old*"]) == ["a/.zarray", ".git/HEAD"])
    }
}
