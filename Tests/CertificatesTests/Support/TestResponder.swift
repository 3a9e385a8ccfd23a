import Synchronization

@testable import Certificates

/// Records which challenges the authority made, and which of them are still being answered.
final class TestResponder: ChallengeResponder {
    private let offered: [ChallengeKind]
    private let state = Mutex((begun: [Challenge](), open: [Challenge]()))

    init(_ offered: [ChallengeKind] = [.http01, .tlsALPN01]) {
        self.offered = offered
    }

    var begun: [Challenge] { state.withLock(\.begun) }
    var open: [Challenge] { state.withLock(\.open) }

    func kinds(for subject: CertificateSubject) -> [ChallengeKind] { offered }

    func begin(_ challenge: Challenge) {
        state.withLock { state in
            state.begun.append(challenge)
            state.open.append(challenge)
        }
    }

    func end(_ challenge: Challenge) {
        state.withLock { state in state.open.removeAll { $0 == challenge } }
    }
}

/// Records how long a client would have waited.
final class Pauses: Sendable {
    private let durations = Mutex<[Duration]>([])

    var all: [Duration] { durations.withLock(\.self) }

    func add(_ duration: Duration) { durations.withLock { $0.append(duration) } }
}

/// Counts from one.
final class Counter: Sendable {
    private let value = Mutex(0)

    func next() -> Int {
        value.withLock { value in
            value += 1
            return value
        }
    }
}

extension MockAuthority {
    /// A client of this authority that does not wait.
    func client(_ pauses: Pauses = Pauses()) -> ACMEClient {
        var client = ACMEClient(
            directory: Self.address + "/directory", email: "operator@example.org", acmeAccountKey: ACMEAccountKey()
        ) { [self] request in answer(request) }
        client.sleep = { pauses.add($0) }
        return client
    }
}
