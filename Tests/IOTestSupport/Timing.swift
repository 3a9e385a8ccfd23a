public import Testing

extension Tag {
    /// The test has to keep up with short time-outs of the code that it tests, so `deploy/test` runs it alone.
    @Tag public static var timingSensitive: Self
}

/// Prints a figure that depends on the machine's load. `Tests/EndToEnd/run timing` has the limit for each name.
public func reportTiming(_ name: String, _ value: Double) {
    print("    timing: \(name) = \(value)")
}

/// Prints a duration in seconds.
public func reportTiming(_ name: String, _ duration: Duration) {
    reportTiming(name, duration / .seconds(1))
}
