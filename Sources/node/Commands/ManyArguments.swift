/// The time that the parser takes grows with the square of the number of arguments. So it gets thousands of file names
/// as one argument, joined by a character that no argument can have.
enum ManyArguments {
    static func joined(_ arguments: [String]) -> [String] {
        guard arguments.first == "post" else { return arguments }
        var (joined, run) = ([arguments[0]], 0)
        for argument in arguments.dropFirst() {
            run = argument.utf8.first == UInt8(ascii: "-") ? 0 : run + 1
            // The first word after an option may be its value.
            if run > 2 { joined[joined.count - 1] += "\0" + argument } else { joined.append(argument) }
        }
        return joined
    }

    static func split(_ arguments: [String]) -> [String] {
        arguments.flatMap {
            $0.utf8.split(separator: 0, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
        }
    }
}
