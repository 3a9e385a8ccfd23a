internal import CCurl
internal import Glibc
internal import Primitives

/// The loop of the HTTP client's thread. No other thread uses the transfers.
final class HTTPClientLoop {
    /// The longest time that the loop waits for activity, in milliseconds. The loop wakes earlier if one of libcurl's
    /// time-outs is due.
    private static let longestWait: Int32 = 1_000

    private let mailbox: HTTPClientMailbox
    private let multi: UnsafeMutableRawPointer
    private let connections = HTTPConnectionMeter()
    private var transfers: [UInt64: HTTPClientTransfer] = [:]
    private var queue: HTTPClientQueue
    private let began = ContinuousClock.now

    init(_ mailbox: HTTPClientMailbox, _ settings: HTTPClient.Settings) {
        self.mailbox = mailbox
        queue = HTTPClientQueue(settings)
        multi = mailbox.multi
    }

    func run() {
        while true {
            let (mail, isStopping) = mailbox.take()
            start(mail.orders.filter { queue.add($0, at: now) })
            for number in mail.cancellations { cancel(number) }
            if isStopping { break }
            for order in queue.expire(at: now) { refuse(order, .busy) }
            for transfer in transfers.values { transfer.allowForLookup() }
            var running: Int32 = 0
            curl_multi_perform(multi, &running)
            collect()
            wait()
        }
        for order in queue.waiting.map(\.order) { cancel(order.number, as: .stopped) }
        for number in transfers.keys.sorted() { cancel(number, as: .stopped) }
        // libcurl closes the remaining connections here. It reports each of them to `connections`, which must still
        // exist.
        withExtendedLifetime(connections) { _ = curl_multi_cleanup(multi) }
    }

    private var now: Instant { .zero + (.now - began) }

    private func start(_ orders: [HTTPClientJob]) {
        var orders = orders[...]
        while let order = orders.popFirst() {
            do throws(HTTPClientError) {
                let transfer = try HTTPClientTransfer(order, on: connections)
                guard curl_multi_add_handle(multi, transfer.handle) == CURLM_OK else {
                    throw .other("libcurl takes no more transfers")
                }
                transfers[order.number] = transfer
            } catch {
                refuse(order, error)
                orders += queue.ended(order)
            }
        }
    }

    private func refuse(_ order: HTTPClientJob, _ error: HTTPClientError) {
        mailbox.finished()
        order.completion(.failure(error))
    }

    private func cancel(_ number: UInt64, as error: HTTPClientError = .cancelled) {
        // Ignores requests that have already ended or were never posted.
        if transfers[number] != nil {
            end(number, .failure(error))
        } else if let order = queue.remove(number) {
            refuse(order, error)
        }
    }

    /// Completes the transfers that libcurl has finished.
    private func collect() {
        var left: Int32 = 0
        while let message = curl_multi_info_read(multi, &left) {
            guard message.pointee.msg == CURLMSG_DONE, let handle = message.pointee.easy_handle,
                let transfer = HTTPClientTransfer.of(handle)
            else { continue }
            end(transfer.order.number, transfer.outcome(of: curl_result(message)))
        }
    }

    private func end(_ number: UInt64, _ outcome: Result<HTTPClientResponse, HTTPClientError>) {
        guard let transfer = transfers.removeValue(forKey: number) else { return }
        curl_multi_remove_handle(multi, transfer.handle)
        transfer.leaveConnection()
        mailbox.finished()
        transfer.order.completion(outcome)
        start(queue.ended(transfer.order))
    }

    /// Waits for activity on a connection, data for a paused upload, a posted request or the next deadline.
    private func wait() {
        let paused = transfers.values.filter { $0.pausedSource != nil }
        var sources = paused.map { transfer in
            curl_waitfd(fd: transfer.pausedSource ?? -1, events: Int16(CURL_WAIT_POLLIN), revents: 0)
        }
        var ready: Int32 = 0
        let patience = queue.nextDeadline.map { Int32(clamping: ($0 - now).wholeMilliseconds + 1) } ?? Self.longestWait
        curl_multi_poll(multi, &sources, UInt32(sources.count), max(0, min(patience, Self.longestWait)), &ready)
        for (transfer, source) in zip(paused, sources) where source.revents != 0 { transfer.resume() }
    }
}
