import ArgumentParser
import Foundation
import Primitives

/// Corrects long dashes: chat programs and word processors replace the two dashes before a flag by one long dash.
enum DashCorrection {
    static func read(_ arguments: [String]) -> [String] {
        let end = arguments.firstIndex(of: "--") ?? arguments.endIndex
        guard arguments[..<end].contains(where: hasTypographicDash) else { return arguments }
        let flags = NodeCommand.flags
        return arguments[..<end].map { hasTypographicDash($0) ? flag($0, among: flags) : $0 } + arguments[end...]
    }

    private static func hasTypographicDash(_ argument: String) -> Bool {
        let dashes = argument.prefix { String($0).asciiFolded == "-" }
        return dashes.contains { $0 != "-" }
    }

    /// If the argument stands for an existing flag, returns this flag, followed by any `=value` of the argument. Other
    /// arguments, such as names of files, stay as they are.
    private static func flag(_ argument: String, among flags: Set<String>) -> String {
        let name = argument.prefix { $0 != "=" }
        let word = String(name).asciiFolded.drop { $0 == "-" }
        let flag = (word.count == 1 ? "-" : "--") + word
        guard flags.contains(flag), !FileManager.default.fileExists(atPath: argument) else { return argument }
        return flag + argument[name.endIndex...]
    }
}

extension NodeCommand {
    /// All flags of all commands, as their help shows them.
    fileprivate static var flags: Set<String> {
        flags(in: configuration.subcommands.map { helpMessage(for: $0, columns: 1000) } + [helpMessage(columns: 1000)])
    }

    /// The flags of one command, including hidden ones.
    static func flags(of name: String) -> Set<String> {
        flags(
            in: configuration.subcommands.filter { $0._commandName == name }.map {
                helpMessage(for: $0, includeHidden: true, columns: 1000)
            })
    }

    private static func flags(in texts: [String]) -> Set<String> {
        let words = texts.flatMap { $0.split { !$0.isLetter && $0 != "-" } }
        return Set(words.filter { $0.hasPrefix("-") }.map(String.init))
    }
}
