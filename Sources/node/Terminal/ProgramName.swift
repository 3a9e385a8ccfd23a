import Foundation

/// The name with which the user called this program, for use in messages. On machines with Node.js, `node` is another
/// program, so messages there must not tell the user to run `node`.
let program = CommandLine.arguments.first.map { URL(filePath: $0).lastPathComponent } == "potluck" ? "potluck" : "node"
