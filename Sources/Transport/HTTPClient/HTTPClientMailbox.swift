internal import CCurl
internal import Synchronization

/// Passes requests and cancellations from other threads to the HTTP client's thread.
///
/// `@unchecked Sendable`: `multi` is libcurl's handle for all transfers. Other threads use the handle only to wake the
/// client's thread; libcurl allows this call from any thread. They do so under the lock and only before `stop`. After
/// `stop`, the client's thread destroys `multi`.
final class HTTPClientMailbox: @unchecked Sendable {
    /// The requests and cancellations posted since the last call of `take`.
    struct Mail {
        var orders: [HTTPClientJob] = []
        var cancellations: [UInt64] = []
    }

    private struct State {
        var mail = Mail()
        var number: UInt64 = 0
        /// The number of requests that were posted and have not ended.
        var underWay = 0
        var isStopping = false
    }

    let multi: UnsafeMutableRawPointer
    private let limit: Int
    private let state = Mutex(State())

    init(_ multi: UnsafeMutableRawPointer, limit: Int) {
        self.multi = multi
        self.limit = limit
    }

    func nextNumber() -> UInt64 {
        state.withLock { state in
            state.number &+= 1
            return state.number
        }
    }

    /// Returns the reason if the request is refused.
    func post(_ order: HTTPClientJob) -> HTTPClientError? {
        state.withLock { state in
            guard !state.isStopping else { return .stopped }
            guard state.underWay < limit else { return .busy }
            state.underWay += 1
            state.mail.orders.append(order)
            curl_multi_wakeup(multi)
            return nil
        }
    }

    func cancel(_ number: UInt64) {
        wake { $0.mail.cancellations.append(number) }
    }

    func stop() {
        wake { $0.isStopping = true }
    }

    private func wake(after change: (inout State) -> Void) {
        state.withLock { state in
            guard !state.isStopping else { return }
            change(&state)
            curl_multi_wakeup(multi)
        }
    }

    func take() -> (mail: Mail, isStopping: Bool) {
        state.withLock { state in
            defer { state.mail = Mail() }
            return (state.mail, state.isStopping)
        }
    }

    func finished() {
        state.withLock { $0.underWay -= 1 }
    }
}
