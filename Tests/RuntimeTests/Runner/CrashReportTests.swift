import Foundation
import Runtime
import Testing

@Suite struct CrashReportTests {
    /// Swift's own handler takes seconds, and lets the process go on if the signal came from outside.
    @Test func `a crash ends the process at once and leaves a trace`() async throws {
        let result = try await #require(
            processExitsWith: .signal(SIGSEGV), observing: [\.standardErrorContent]
        ) {
            unsetenv("SWIFT_BACKTRACE")
            CrashReport.begin()
            kill(getpid(), SIGSEGV)
            try await Task.sleep(for: .seconds(1))
            exit(EXIT_SUCCESS)
        }
        let text = String(decoding: result.standardErrorContent, as: UTF8.self)
        #expect(text.contains("Crashed (SIGSEGV). This is a fault of Potluck"))
        #expect(text.split(separator: "\n").count(where: { $0.contains("+0x") }) > 2, "\(text)")
    }
}
