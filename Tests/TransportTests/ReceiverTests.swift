import Primitives
import Testing

@testable import Transport

struct ReceiverTests {
    /// 01:00:00 on the first day of 1970, and half a second.
    private let now = WallTime(milliseconds: 3_600_500)

    /// After each of three refusals with this date: whether to try again, and the seconds that are added to the time.
    private func corrections(for time: String) -> [String] {
        let fields = [("Date", "Thu, 01 Jan 1970 \(time) GMT"), ("Potluck-Run", RunID(startedAt: now).name)]
        var receiver = Receiver()
        return (0..<3).map { _ in
            let again = receiver.learn(
                from: AnswerHead(status: 401, fields: fields.map(HeaderField.init)), body: [], at: now)
            return "\(again) \((receiver.time(at: now) - now).components.seconds)"
        }
    }

    @Test func `the run is tried first, then the date, which is given up if it does not help`() {
        #expect(corrections(for: "01:01:15") == ["true 0", "true 75", "true 0"])
        #expect(corrections(for: "00:50:00") == ["true 0", "true -600", "true 0"])
    }

    @Test(arguments: ["01:00:09", "01:16:00", "nonsense"]) func `other dates change no signature`(time: String) {
        #expect(corrections(for: time) == ["true 0", "false 0", "false 0"])
    }

    @Test func `a node's reason is kept, and a stranger's page is not`() {
        let found = [(403, "\(RequestRefusal.stranger)"), (403, "<html>"), (502, ""), (404, "")].map { status, text in
            var receiver = Receiver()
            _ = receiver.learn(from: AnswerHead(status: status, fields: []), body: Array(text.utf8), at: now)
            return receiver.refusal?.contains(status == 502 ? "502" : text)
        }
        #expect(found == [true, nil, true, nil])
    }
}
