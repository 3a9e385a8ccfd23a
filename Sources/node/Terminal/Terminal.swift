import Foundation
import Glibc
import Primitives
import Synchronization

/// Writes to standard output and standard error, and asks the user questions.
///
/// Results go to standard output; progress, remarks and errors go to standard error, so that a pipe gets only results.
/// Control characters are replaced before a text is written, because names from other nodes may contain them.
enum Terminal {
    private static let environment = ProcessInfo.processInfo.environment

    /// Whether standard error is a terminal that can rewrite its current line.
    static let rewritesLines = isatty(STDERR_FILENO) == 1 && environment["TERM"] != "dumb"

    /// Whether block characters can be shown.
    static let isUnicode: Bool = {
        let locale = ["LC_ALL", "LC_CTYPE", "LANG"].lazy.compactMap { environment[$0] }.first { !$0.isEmpty } ?? ""
        return locale.uppercased().contains("UTF-8") || locale.uppercased().contains("UTF8")
    }()

    /// The width of the terminal in columns, or 80 if it is not known.
    static let width: Int = {
        for descriptor in [STDERR_FILENO, STDOUT_FILENO] {
            var size = winsize()
            if ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 { return Int(size.ws_col) }
        }
        return environment["COLUMNS"].flatMap { Int($0) } ?? 80
    }()

    /// The width for tables. Nil if they go to a pipe or a file.
    static var resultWidth: Int? { isatty(STDOUT_FILENO) == 1 ? width : nil }

    /// Prints a line of the result.
    static func print(_ line: String) {
        _ = Array((line.printable + "\n").utf8).withUnsafeBytes(print(bytes:))
    }

    /// Prints a part of the result that has no control characters. Returns whether it was written.
    static func print(bytes: UnsafeRawBufferPointer) -> Bool {
        guard let problem = write(bytes, to: STDOUT_FILENO) else { return true }
        self.problem.store(problem, ordering: .relaxed)
        return false
    }

    /// Throws if a result could not be written. A closed pipe is no error, since the program that reads from it may
    /// stop early.
    static func checkResults() throws(CommandError) {
        let code = problem.load(ordering: .relaxed)
        guard code != 0, code != EPIPE else { return }
        throw CommandError(
            "The command did its work, but its result could not be written (\(String(cString: strerror(code)))); "
                + "send it to another place.")
    }

    /// The error number of the last failed write to standard output, or 0.
    private static let problem = Atomic<Int32>(0)

    /// Prints a table.
    static func print(_ table: Table) {
        for line in table.lines(width: resultWidth) { print(line) }
    }

    /// Prints a line on standard error.
    static func remark(_ line: String) {
        write(line.printable + "\n", to: STDERR_FILENO)
    }

    /// Whether a person can answer questions.
    static var canAsk: Bool { isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1 }

    /// Returns the line that the user types; nil at the end of the input.
    static func ask(_ question: String) -> String? {
        write("\(question) ", to: STDERR_FILENO)
        return readLine()
    }

    /// Asks the user for confirmation. Without a terminal, assumes that a script is calling, and returns true without
    /// asking.
    static func confirms(_ question: String) -> Bool {
        guard canAsk else { return true }
        return ["y", "yes"].contains(ask("\(question) [y/N]")?.trimmingCharacters(in: .whitespaces).lowercased())
    }

    /// Overwrites the current line. `columns` is the width of the old text.
    static func rewrite(_ text: String, over columns: Int) {
        // Spaces erase the old text on every terminal, also on those that know no escape sequences.
        write("\r" + DisplayWidth.pad(text.printable, to: columns, .left), to: STDERR_FILENO)
    }

    private static func write(_ text: String, to descriptor: Int32) {
        _ = Array(text.utf8).withUnsafeBytes { write($0, to: descriptor) }
    }

    /// Returns nil if everything was written, otherwise the error number.
    private static func write(_ all: UnsafeRawBufferPointer, to descriptor: Int32) -> Int32? {
        var bytes = all
        while !bytes.isEmpty {
            let count = Foundation.write(descriptor, bytes.baseAddress, bytes.count)
            if count < 0, errno == EINTR { continue }
            // The stream may be closed. The command continues all the same.
            guard count > 0 else { return errno }
            bytes = UnsafeRawBufferPointer(rebasing: bytes[count...])
        }
        return nil
    }
}
