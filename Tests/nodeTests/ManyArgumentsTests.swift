import ArgumentParser
import Testing

@testable import node

@Suite struct ManyArgumentsTests {
    @Test func `files keep their order and options their values, wherever they stand`() throws {
        let names = (0..<5000).map { "f\($0)" } + ["", "\u{301}a"]
        let arguments = ManyArguments.joined(
            ["post", "a", "b", "c", "--replicas", "2"] + names + ["--wait", "d", "--", "-e", "f", "g", "h"])
        let command = try #require(NodeCommand.parseAsRoot(arguments) as? PostCommand)
        #expect(arguments.count < 20 && command.replicas == 2 && command.wait)
        #expect(command.files == ["a", "b", "c"] + names + ["d", "-e", "f", "g", "h"])
    }
}
