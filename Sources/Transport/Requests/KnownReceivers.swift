internal import CCurl
public import Primitives
internal import Synchronization

/// What another node's answers have shown about the signatures that it takes. See Sources/Design/Allowance.md#clocks.
public struct Receiver: Equatable, Sendable {
    /// Answers are not signed. So nothing is dated further from this node's clock, and none can be kept for long and used then.
    public static let leadLimit = Duration.seconds(900)
    /// A smaller difference is no reason for a refusal.
    private static let leastLead = RequestSignatureFormat.window / 2

    /// See `RunID`.
    private(set) var run: String?
    /// How far its clock is ahead of this node's; nil unless that has caused a refusal.
    public private(set) var lead: Duration?
    /// Why it has refused the last request, if the answer has shown that. It follows the node's name in a sentence.
    public private(set) var refusal: String?

    public var isLeadBridged: Bool { lead.map { max($0, .zero - $0) <= Self.leadLimit } ?? true }

    /// The time with which requests and redirects to it are dated.
    func time(at now: WallTime) -> WallTime { now + (isLeadBridged ? lead ?? .zero : .zero) }

    /// Returns whether a request that is signed anew may succeed.
    mutating func learn(from answer: AnswerHead?, body: [UInt8], at now: WallTime) -> Bool {
        refusal = nil
        guard let answer else { return false }
        let second = answer.fields.value(of: "date").map { Int64(curl_getdate($0, nil)) }
        let seen = second.flatMap { (0..<1 << 40).contains($0) ? WallTime(milliseconds: $0 * 1000 + 500) - now : nil }
            .flatMap { max($0, .zero - $0) < Self.leastLead ? nil : $0 }
        let named = answer.fields.value(of: RequestSignatureFormat.runField).flatMap { RunID.isName($0) ? $0 : nil }
        refusal = Self.refusal(answer.status, body, namesRun: named != nil)
        guard answer.status == 401, let named else {
            if lead != nil, answer.status < 300 { lead = seen }
            return false
        }
        // The date may be that of a proxy, so it counts only if nothing else explains the refusal, and only while it helps.
        guard exchange(&run, with: named) == named else { return true }
        let before = time(at: now)
        let wasTried = seen.map { (.zero - Self.leastLead...Self.leastLead).contains(now + $0 - before) } == true
        lead = wasTried ? nil : seen
        return time(at: now) != before
    }

    private static func refusal(_ status: Int, _ body: [UInt8], namesRun: Bool) -> String? {
        if [502, 504].contains(status) { return "is behind a web server that cannot reach it (status \(status))." }
        let text = String(decoding: body.prefix(400).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        let isFromNode =
            namesRun
            || status == 403
                && ["The request ", "This node does not", "Your node is banned"].contains(where: text.hasPrefix)
        return isFromNode && !text.isEmpty ? "refuses this node: “\(text.printable)”" : nil
    }
}

/// A `Receiver` for each node that this one has asked.
public final class KnownReceivers: Sendable {
    /// As many as there are members in the largest network. Beyond that, all are forgotten and learnt again.
    static let limit = 10_000

    private let receivers = Mutex<[ShortID: Receiver]>([:])

    public init() {}

    /// Those with a `lead` or a `refusal`.
    public var troubled: [ShortID: Receiver] {
        receivers.withLock { $0.filter { $1.lead != nil || $1.refusal != nil } }
    }

    subscript(node: ShortID) -> Receiver { receivers.withLock { $0[node] } ?? Receiver() }

    func set(_ receiver: Receiver, of node: ShortID) {
        receivers.withLock { receivers in
            if receivers.count >= Self.limit, receivers[node] == nil { receivers = [:] }
            receivers[node] = receiver
        }
    }
}
