import Synchronization

/// Lets all who ask the same question share one answer, until a second after it has come.
struct RecentQuestions<Answer: Sendable> {
    struct Question: Sendable {
        private let began = ContinuousClock.now
        fileprivate let task: Task<Answer, any Error>
        fileprivate let answeredAt: @Sendable () -> ContinuousClock.Instant?

        /// Nil if the answer has not come within this time since the question was first asked.
        func answer(within limit: Duration) async -> Result<Answer, any Error>? {
            if answeredAt() != nil { return await task.result }
            return .now < began + limit ? await task.wait(until: began + limit) : nil
        }

        fileprivate var isOld: Bool { answeredAt().map { .now - $0 > .seconds(1) } ?? false }
    }

    private let limit: Int
    private var questions: [String: Question] = [:]

    init(limit: Int) { self.limit = limit }

    /// Nil if too many questions are open.
    mutating func ask(_ key: String, _ answer: @escaping @Sendable () async throws -> Answer) -> Question? {
        if let question = questions[key], !question.isOld { return question }
        if questions.count >= limit { questions = questions.filter { $1.answeredAt() == nil } }
        guard questions.count < limit else { return nil }
        let time = Mutex<ContinuousClock.Instant?>(nil)
        let finish: @Sendable () -> Void = { time.withLock { $0 = .now } }
        let task = Task {
            defer { finish() }
            return try await answer()
        }
        questions[key] = Question(task: task) { time.withLock(\.self) }
        return questions[key]
    }

    mutating func forgetOld() { questions = questions.filter { !$1.isOld } }
}

extension Task {
    /// Nil if it has not ended in time. It then goes on.
    @discardableResult
    func wait(until deadline: ContinuousClock.Instant) async -> Result<Success, Failure>? {
        let (results, sender) = AsyncStream.makeStream(of: Result<Success, Failure>.self)
        let timer = Task<Void, Never> {
            try? await ContinuousClock().sleep(until: deadline)
            sender.finish()
        }
        defer { timer.cancel() }
        Task<Void, Never> { sender.yield(await result) }
        return await results.first { _ in true }
    }
}
