internal import Crypto
internal import Foundation
internal import Primitives

/// Makes the tokens that one peer must send with its data, and detects replayed data.
///
/// A token is an HMAC of the peer's ID and epoch. The epoch is a random number that the peer draws at each start. The
/// HMAC's key is a secret that this node chooses at each start. The peer gets its token when it sends this node a
/// challenge: the response contains the token. Tokens are computed and not stored, so replayed challenges cannot push
/// valid tokens out of a table. A replay window remembers the datagrams of one epoch. Only data with a valid token
/// creates a window.
struct DatagramReplayProtection {
    /// The maximum number of replay windows for a peer, one for each epoch. If data from one more epoch arrive, all the
    /// peer's tokens become invalid.
    static let epochLimit = 4

    enum Verdict: Hashable { case new, replayed, stale }

    private let peer: NodeID
    private let secret: SymmetricKey
    private var generation: UInt32 = 0
    private var windows: [(epoch: UInt64, token: UInt64, seen: ReplayWindow)] = []

    init(for peer: NodeID, secret: SymmetricKey) {
        self.peer = peer
        self.secret = secret
    }

    func token(for epoch: UInt64) -> UInt64 {
        var writer = WireWriter()
        writer.write(peer)
        writer.write(epoch)
        writer.write(generation)
        let code = HMAC<SHA256>.authenticationCode(for: writer.bytes, using: secret)
        return code.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Checks that an authenticated datagram has a valid token and is not a replay.
    mutating func judge(token: UInt64, epoch: UInt64, counter: UInt32) -> Verdict {
        if let index = windows.firstIndex(where: { $0.epoch == epoch }) {
            guard windows[index].token == token else { return .stale }
            return windows[index].seen.accept(counter) ? .new : .replayed
        }
        guard token == self.token(for: epoch) else { return .stale }
        guard windows.count < Self.epochLimit else {
            // Removes all windows to make room. Replays cannot be detected without a window, so all earlier tokens
            // become invalid too.
            generation &+= 1
            windows = []
            return .stale
        }
        var seen = ReplayWindow()
        _ = seen.accept(counter)
        windows.append((epoch, token, seen))
        return .new
    }
}
