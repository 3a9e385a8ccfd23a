/// A setting that cannot be used: one sentence that says where it is, what is wrong and what to write instead.
public struct SettingsError: Error, Equatable, Sendable, CustomStringConvertible {
    public let description: String

    /// For an error that no single setting causes.
    public init(sentence: String) {
        description = sentence
    }

    /// - Parameters:
    ///   - source: a flag, an environment variable, or a file and line.
    ///   - sentence: without the full stop. A question keeps its question mark.
    public init(_ source: String, _ sentence: String) {
        description = "\(source): \(sentence)\(sentence.hasSuffix("?") ? "" : ".")"
    }
}
