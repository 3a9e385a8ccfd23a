import Foundation
import Glibc
import Indexes

extension RecoveryKey {
    /// Asks for a key on a terminal, and otherwise reads standard input. Nil if none is given.
    static func read() throws -> RecoveryKey? {
        let typed =
            isatty(STDIN_FILENO) == 1
            ? getpass("The recovery key: ").map { Data(String(cString: $0).utf8) }
            : try FileHandle.standardInput.read(upToCount: 100_000)
        let text = String(decoding: typed ?? Data(), as: UTF8.self)
        guard !text.allSatisfy(\.isWhitespace) else { return nil }
        guard let key = RecoveryKey(typed: text) else {
            throw CommandError(
                "This is not a recovery key, or a letter of it is wrong. A key begins with “potluck-key-”, and has eight groups of seven letters."
            )
        }
        return key
    }
}
