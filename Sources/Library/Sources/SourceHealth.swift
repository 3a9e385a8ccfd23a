import Claims
import Operations
import Primitives

/// What has become of a source's requests since the node started, and whether its owner has to be told.
struct SourceHealth: Sendable {
    /// One refused file is the origin's business. This many in a row are probably a mistake.
    private static let refusalsInARow = 5
    private static let missingInARow = 20
    private static let checkInterval = Duration.seconds(60)

    var counts = SourceCounts()
    private var trouble: (key: String, failure: OriginFailure, checkedAt: Instant)?
    /// Since a file was last found.
    private var (refused, absent) = (0, 0)
    private var failedPost: (sentence: String, until: Instant)?

    mutating func note(isHit: Bool, for wish: SourcePaths.Wish) {
        guard wish.isFromReader else { return }
        if isHit { counts.hits += 1 } else { counts.misses += 1 }
    }

    mutating func count(_ cause: OriginFailure.Cause) { counts.failures[cause.rawValue, default: 0] += 1 }

    mutating func forgetProblem() { (trouble, refused, absent) = (nil, 0, 0) }

    mutating func noteFailedPost(_ sentence: String, until end: Instant) { failedPost = (sentence, end) }

    /// - Parameter isCheck: whether no reader has asked.
    mutating func note(_ result: Result<Finding, OriginFailure>, of key: String, at now: Instant, isCheck: Bool = false)
    {
        switch result {
        case .failure(let failure):
            switch failure.cause {
            // These pass, or are reported elsewhere.
            case .changed, .allowance, .wrongBytes: return
            case .unreadable where failure.reason.isEmpty: return
            case .refused, .private, .cookie, .page: refused += isCheck ? 0 : 1
            case .unreachable, .failing, .redirect, .tooLarge, .unreadable: break
            }
            trouble = (key, failure, now)
        case .success(let finding):
            if case .file = finding { (refused, absent) = (0, 0) } else if !isCheck { absent += 1 }
            // A file that cannot be read stays so while others can.
            let isGeneral = trouble?.failure.cause != .unreadable || trouble?.key.contains("/") == false
            if trouble?.key == key || isGeneral && absent == 0 { trouble = nil }
        }
    }

    /// The path of the problem, if it is time to try that again.
    func keyToCheck(at now: Instant, isRemote: Bool) -> String? {
        trouble.flatMap { !isRemote || now - $0.checkedAt >= Self.checkInterval ? $0.key : nil }
    }

    func problem(of name: String, at place: String, hasFiles: Bool, now: Instant) -> String? {
        if let (key, failure, _) = trouble {
            if failure.cause == .unreadable { return "The source “\(name)” cannot be read: \(failure.reason)" }
            if ![.refused, .private, .cookie, .page].contains(failure.cause) {
                return sentence(name, "has failed for", key, failure, place)
            }
            if refused >= Self.refusalsInARow {
                return sentence(name, "refuses all files that readers ask for, such as", key, failure, place)
            }
        }
        if absent >= Self.missingInARow, !hasFiles, counts.hits + counts.misses == 0, place.hasPrefix("http") {
            return "The source “\(name)” has none of the files that readers ask for; check \(place)."
        }
        return failedPost.flatMap { now < $0.until ? $0.sentence : nil }
    }

    private func sentence(_ name: String, _ verb: String, _ key: String, _ failure: OriginFailure, _ place: String)
        -> String
    {
        "The source “\(name)” \(verb) “\(key.excerpt)”: \(failure.reason); \(failure.advice ?? "check \(place)")."
            + (failure.cause == .private && LivePlaylist.isPlaylist(key) ? " " + StreamPart.advice : "")
    }
}
