/// A parser for bytes from outside, with a check that has to succeed for any input.
struct Subject: Sendable {
    /// For example `"envelope"`; also the name of the folder with its corpus.
    let name: String
    /// The greatest length of an input.
    var limit = 4096
    /// The number of inputs in a short run; lower for slow parsers.
    var shortRun = 4000
    /// Valid inputs, in addition to those in the corpus.
    let seeds: @Sendable () -> [[UInt8]]
    /// Words that the generator inserts into inputs.
    var words: [String] = []
    /// Returns whether the input is accepted.
    /// - Throws: `Finding` when a rule is violated. A trap or a hang ends the process.
    let check: @Sendable ([UInt8]) throws -> Bool
}

extension Subject {
    static let all: [Subject] =
        wireForms + doors + texts + commands + configurations + certificates + machines + torrents + indexes + podcasts
        + logs + secrets

    static func named(_ name: String) -> Subject? { all.first { $0.name == name } }
}
