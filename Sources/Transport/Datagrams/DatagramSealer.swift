internal import Crypto
internal import Foundation
internal import Membership
internal import Primitives
internal import Synchronization

/// Encrypts datagrams for other members and decrypts theirs: ChaCha20-Poly1305 (RFC 8439), with one key for each pair
/// of members and each direction.
///
/// A datagram consists of the format's version (1 byte), the sender's short id (8), the nonce (12), the encrypted
/// payload and its tag (16). The nonce is a random epoch of 8 bytes, drawn when this node starts, and a counter of 4
/// bytes. The header is authenticated too.
///
/// The two members' agreement keys give a shared X25519 secret, from which HKDF-SHA256 derives the encryption key. The
/// salt is the network key, a secret that all members share. HKDF's `info` is "potluck datagram 2" + the sender's ID +
/// the receiver's ID.
final class DatagramSealer: Sendable {
    static let version: UInt8 = 2
    static let headerLength = 1 + 8 + 12
    static let tagLength = 16
    /// The longest datagram without IP and UDP headers. It fits any path that carries IPv6, including tunnels.
    static let limit = 1_200

    /// The keys for one peer. They are valid until the agreement key on the peer's card changes.
    private struct Pair {
        let agreementKey: Bytes32
        let sending: SymmetricKey
        let receiving: SymmetricKey
    }

    private struct State {
        var networkKey: Bytes32
        /// Contains only members whose cards this node had. `StatementVerifier` limits the number of cards, so this
        /// dictionary is bounded too.
        var pairs: [NodeID: Pair] = [:]
        var epoch = UInt64.random(in: .min ... .max)
        var counter: UInt32 = 0

        /// Returns the next nonce. A new epoch starts when the counter is used up, so that no nonce is used twice with
        /// one key.
        mutating func nextNonce() -> (epoch: UInt64, counter: UInt32) {
            if counter == .max {
                epoch = UInt64.random(in: .min ... .max)
                counter = 0
            }
            counter += 1
            return (epoch, counter)
        }
    }

    private let identity: Identity
    private let statementVerifier: StatementVerifier
    private let state: Mutex<State>

    init(identity: Identity, statementVerifier: StatementVerifier, networkKey: Bytes32) {
        self.identity = identity
        self.statementVerifier = statementVerifier
        state = Mutex(State(networkKey: networkKey))
    }

    /// Switches to another network's key and forgets all keys derived with the old one.
    func enter(networkKey: Bytes32) {
        state.withLock { $0 = State(networkKey: networkKey) }
    }

    /// Encrypts a payload for a member, or returns why that is not possible.
    func seal(_ payload: [UInt8], for receiver: ContactCard) -> Result<[UInt8], DropReason> {
        guard payload.count <= Self.limit - Self.headerLength - Self.tagLength else { return .failure(.oversized) }
        let prepared: (key: SymmetricKey, nonce: (epoch: UInt64, counter: UInt32))? = state.withLock { state in
            pair(with: receiver, in: &state).map { ($0.sending, state.nextNonce()) }
        }
        guard let prepared else { return .failure(.unroutable) }
        var writer = WireWriter()
        writer.write(Self.version)
        writer.write(identity.nodeID.short)
        writer.write(prepared.nonce.epoch)
        writer.write(prepared.nonce.counter)
        let header = writer.bytes
        guard let nonce = try? ChaChaPoly.Nonce(data: header.suffix(12)),
            let box = try? ChaChaPoly.seal(payload, using: prepared.key, nonce: nonce, authenticating: header)
        else { preconditionFailure("a key and a nonce of the right lengths can encrypt any bytes") }
        return .success(header + box.ciphertext + box.tag)
    }

    /// Decrypts and authenticates a datagram, or returns why it is dropped. Cheap checks come first. Does not detect
    /// replays.
    func open(_ datagram: [UInt8]) -> Result<Opened, DropReason> {
        guard datagram.count <= Self.limit else { return .failure(.oversized) }
        guard let version = datagram.first else { return .failure(.truncated) }
        guard version == Self.version else { return .failure(.unknownVersion) }
        guard datagram.count >= Self.headerLength + Self.tagLength else { return .failure(.truncated) }
        let header = datagram.prefix(Self.headerLength)
        var reader = WireReader(header.dropFirst())
        guard let short = try? reader.shortID(), let epoch = try? reader.uint64(), let counter = try? reader.uint32(),
            short != identity.nodeID.short, let sender = statementVerifier.nodeID(of: short),
            let card = statementVerifier.card(of: sender)
        else { return .failure(.unknownSender) }
        guard let key = state.withLock({ pair(with: card, in: &$0)?.receiving }),
            let nonce = try? ChaChaPoly.Nonce(data: header.suffix(12)),
            let box = try? ChaChaPoly.SealedBox(
                nonce: nonce, ciphertext: datagram.dropFirst(Self.headerLength).dropLast(Self.tagLength),
                tag: datagram.suffix(Self.tagLength)),
            let payload = try? ChaChaPoly.open(box, using: key, authenticating: header)
        else { return .failure(.undecryptable) }
        return .success(Opened(payload: Array(payload), sender: sender, epoch: epoch, counter: counter))
    }

    /// Returns nil if the card's agreement key is unusable: keys of small order give everybody the same secret.
    private func pair(with card: ContactCard, in state: inout State) -> Pair? {
        if let known = state.pairs[card.nodeID], known.agreementKey == card.agreementKey { return known }
        guard let key = try? Curve25519.KeyAgreement.PublicKey(rawRepresentation: card.agreementKey.array),
            let secret = identity.agreement.contributorySecret(with: key)
        else { return nil }
        let networkKey = state.networkKey
        func derive(from sender: NodeID, to receiver: NodeID) -> SymmetricKey {
            secret.hkdfDerivedSymmetricKey(
                using: SHA256.self, salt: networkKey.array,
                sharedInfo: Array("potluck datagram 2".utf8) + sender.bytes.array + receiver.bytes.array,
                outputByteCount: 32)
        }
        let pair = Pair(
            agreementKey: card.agreementKey, sending: derive(from: identity.nodeID, to: card.nodeID),
            receiving: derive(from: card.nodeID, to: identity.nodeID))
        state.pairs[card.nodeID] = pair
        return pair
    }

    /// The content of an authentic datagram.
    struct Opened: Equatable {
        let payload: [UInt8]
        let sender: NodeID
        let epoch: UInt64
        let counter: UInt32
    }
}
