import Crypto
import CryptoExtras
import Dispatch
import Edge
import Foundation
import Library
import Operations
import Primitives
import Storage
import Synchronization

extension PasswordHash {
    fileprivate func hash(of password: String) throws -> String {
        // Keyboards write the same letter in different ways.
        let key = try KDF.Scrypt.deriveKey(
            from: Array(password.precomposedStringWithCompatibilityMapping.utf8), salt: Array(salt.utf8),
            outputByteCount: 32, rounds: rounds, blockSize: blockSize, parallelism: parallelism)
        return key.withUnsafeBytes { Base32.encode($0) }
    }
}

/// Hashes one password at a time, so that guesses cannot take all memory and processors.
final class PasswordHasher: Sendable {
    static let lengths = 10...256
    /// The most passwords that wait to be hashed. Further people are asked to try again.
    private static let queueLimit = 16

    private let queue = DispatchQueue(label: "potluck.passwords")
    private let waiting = Atomic(0)

    func hash(new password: String) async throws -> PasswordHash {
        guard Self.lengths.contains(password.unicodeScalars.count) else {
            throw AdminError(
                .unusable, "A password needs \(Self.lengths.lowerBound) to \(Self.lengths.upperBound) characters.",
                field: "password")
        }
        var hashed = PasswordHash()
        #if DEBUG
            // Tests of real nodes sign in hundreds of times. A release has no such switch.
            if ProcessInfo.processInfo.environment["POTLUCK_TEST_QUICK_PASSWORDS"] != nil { hashed.rounds = 1 << 8 }
        #endif
        hashed.hash = try await hash(password, like: hashed)
        return hashed
    }

    /// Takes as long without a stored hash as with one.
    func isRight(_ password: String, for stored: PasswordHash?) async throws -> Bool {
        let hash = try await hash(password, like: stored ?? PasswordHash())
        return stored.map { Secret.isEqual(hash, $0.hash) } ?? false
    }

    private func hash(_ password: String, like parameters: PasswordHash) async throws -> String {
        defer { waiting.subtract(1, ordering: .relaxed) }
        guard waiting.add(1, ordering: .relaxed).newValue <= Self.queueLimit else {
            throw HTTPError(.unavailable, "Too many people are signing in at the moment.", pause: .seconds(5))
        }
        return try await queue.perform { try parameters.hash(of: password) }
    }
}
