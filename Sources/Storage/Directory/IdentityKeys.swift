import Glibc
public import Primitives

/// The secret keys of a node, as bytes. The Transport module signs and encrypts with them.
public struct IdentityKeys: Equatable, Sendable {
    /// The seed of the Ed25519 key that signs (RFC 8032).
    public var signingSeed: Bytes32
    /// The X25519 key for encryption (RFC 7748).
    public var agreementSecret: Bytes32

    public init(signingSeed: Bytes32, agreementSecret: Bytes32) {
        self.signingSeed = signingSeed
        self.agreementSecret = agreementSecret
    }
}

extension DataDirectory {
    /// Whether an identity file exists, readable or not.
    public var hasIdentity: Bool { access(identityPath, F_OK) == 0 }

    /// Writes a new identity that only the owner can read. The file appears only when it is complete, and never
    /// replaces an existing one.
    public func create(_ keys: IdentityKeys) throws(StorageError) {
        guard try makeFile(identityPath, Array(keys.text.utf8), mode: 0o600) else {
            throw .identityExists(path: identityPath)
        }
    }

    /// Reads the identity. Throws if other users can read the file too.
    public func identity() throws(StorageError) -> IdentityKeys {
        guard hasIdentity else { throw .identityMissing(path: identityPath) }
        return try keys(at: identityPath)
    }

    func keys(at path: String) throws(StorageError) -> IdentityKeys {
        let file = try OpenFile(path, O_RDONLY)
        var facts = stat()
        guard fstat(file.descriptor, &facts) == 0 else { throw StorageError(code: errno, path: path) }
        let mode = facts.st_mode & 0o777
        guard mode & 0o077 == 0 else { throw .identityExposed(path: path, mode: mode) }
        // Reads more bytes than any valid identity has, to detect a file that is too long.
        let bytes = try file.read(atMost: 1024, at: 0)
        guard let keys = IdentityKeys(text: String(decoding: bytes, as: UTF8.self)) else {
            throw .identityMalformed(path: path)
        }
        return keys
    }
}

extension IdentityKeys {
    private static let title = "potluck identity 1"
    private static let signingLabel = "ed25519"
    private static let agreementLabel = "x25519"

    /// The content of the identity file. The first line names the format. Each of the two other lines has one key in
    /// base32.
    var text: String {
        """
        \(Self.title)
        \(Self.signingLabel) \(Base32.encode(signingSeed.array))
        \(Self.agreementLabel) \(Base32.encode(agreementSecret.array))

        """
    }

    init?(text: String) {
        let lines = text.split(separator: "\n").map { $0.split(separator: " ") }
        guard lines.count == 3, lines[0].joined(separator: " ") == Self.title,
            let signingSeed = Self.key(lines[1], Self.signingLabel),
            let agreementSecret = Self.key(lines[2], Self.agreementLabel)
        else { return nil }
        self.init(signingSeed: signingSeed, agreementSecret: agreementSecret)
    }

    private static func key(_ words: [Substring], _ label: String) -> Bytes32? {
        guard words.count == 2, words[0] == label else { return nil }
        return Base32.decode(words[1]).flatMap { Bytes32($0) }
    }
}
