/// The name by which this program was called, for use in messages. On machines with Node.js, `node` is another program,
/// so messages there must not tell the user to run `node`.
public let program = CommandLine.arguments.first?.split(separator: "/").last == "potluck" ? "potluck" : "node"
