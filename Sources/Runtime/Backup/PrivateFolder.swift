import Foundation
import Glibc
import Operations

/// Makes a folder that only the owner can read, in place of any earlier one, and removes it afterwards.
func withPrivateFolder<Value>(at path: String, _ body: (String) throws -> Value) throws -> Value {
    try? FileManager.default.removeItem(atPath: path)
    guard mkdir(path, 0o700) == 0 else {
        throw AdminError(.failed, "\(path) cannot be created: \(String(cString: strerror(errno))).")
    }
    defer { try? FileManager.default.removeItem(atPath: path) }
    return try body(path)
}
