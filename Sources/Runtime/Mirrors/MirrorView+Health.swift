import Edge
import Operations
import Overlay
import Primitives

// What the owner is told of a mirror.
extension MirrorView {
    /// Every mirror is behind for a while after a release. That is a problem once it has cost so many downloads.
    private static let tellingMisses = 10
    private static let limitMemory = Duration.seconds(3600)
    private static let advice = "Ask its operator, or end its use with `\(program) mirror remove`."

    init(_ mirror: MirrorSettings, id: NodeID, _ holder: OutsideHolder?, hasOwner: Bool, at now: Instant) {
        self.init(mirror, id: id)
        guard let holder, let known = holder.mirror else { return }
        let (checked, lag) = (known.copies.checked, known.copies.lag(at: now))
        (place, files, sent) = (known.place, checked.count, known.amount.used)
        behindSince = lag.map { WallTime(milliseconds: $0.since * 1000) }
        let misses = MirrorMiss.allCases.compactMap { miss in
            known.missed[miss].flatMap { $0 > 0 ? Miss($0, since: miss.reason) : nil }
        }
        missed = misses.isEmpty ? nil : misses
        if known.amount.remaining < checked.map(\.copy.length).min() ?? PathFile.smallLimit { state = .exhausted }
        var sentences: [String] = []
        if !hasOwner {
            state = .failing
            sentences = [
                "is for “\(mirror.owner)”, which no longer exists. Delete the copies there, and run `\(program) mirror remove`."
            ]
        } else if known.amount.isUnknown {
            sentences = [
                "rests until the next period, since it may have sent its amount after the restored backup was made. "
                    + "To go on from the recorded \(known.amount.used), add it again with its --amount."
            ]
        } else if let reason = known.silence {
            (state, sentences) = (
                .silent, ["does not answer (\(reason)), and gets no readers until it does. \(Self.advice)"]
            )
        } else {
            if let (fault, paths) = known.copies.trouble(at: now) {
                state = if case .different = fault { .stale } else { .failing }
                sentences = [Self.sentence(on: fault, at: Self.names(of: paths))]
            } else if let lag, let behindSince, lag.missed >= Self.tellingMisses {
                state = .stale
                sentences = [
                    "is behind since \(HumanReadable.time(behindSince)): it lacks \(Self.names(of: lag.paths)), so "
                        + "\(lag.missed) downloads have gone elsewhere. Ask its operator whether it still copies your files."
                ]
            }
            sentences += Self.hindrances(of: holder, known, at: now)
        }
        guard !sentences.isEmpty, mirror.isPaused != true else { return }
        problem = "The mirror \(mirror.url) " + sentences.joined(separator: " It ")
    }

    /// These cost it some of its readers.
    private static func hindrances(of holder: OutsideHolder, _ known: OutsideHolder.Mirror, at now: Instant) -> [String]
    {
        var sentences: [String] = []
        if let (path, version) = known.copies.unfitForBrowsers {
            let file = names(of: [path])
            sentences.append(
                version.isWalled
                    ? "answers browsers with a page or a refusal in place of \(file), so it gets only other programs. Its "
                        + "operator can exempt your files from its wall against robots."
                    : "sends \(file) as \(version.wrongType ?? ""), so it gets no browsers for such files. Its operator "
                        + "can set the type application/octet-stream for them.")
        }
        let count = known.missed[.slow] ?? 0
        let slowness =
            holder.throttledSpeed.map {
                "sends a download at only \(HumanReadable.speed(bitsPerSecond: $0.bitsPerSecond))"
            }
            ?? known.slowness.map { "takes \(HumanReadable.decimal($0.inSeconds)) seconds to answer" }
        if let slowness, count + known.slowed >= tellingMisses {
            sentences.append(
                "is slow: it \(slowness). Of the downloads that it could have had, \(count) have gone elsewhere, and "
                    + "\(known.slowed) have taken long. Its operator may have set a limit."
            )
        }
        if let time = known.limitedAt, now - time < limitMemory {
            sentences.append(
                "limits requests, and has refused some checks with the status 429 or 503, so this node asks it less often. "
                    + "Its operator can exempt this node's address.")
        }
        return sentences
    }

    private static func names(of paths: [String]) -> String {
        HumanReadable.list(paths.prefix(3).map { "“\($0.printable)”" }, of: paths.count)
    }

    private static func sentence(on fault: MirrorFault, at files: String) -> String {
        switch fault {
        case .different: "is stale: it has other bytes for \(files). Their readers go elsewhere until it is updated."
        case .missing: "lacks or forbids all files that were tried lately: \(files). Fill it, or check its URL."
        case .page: "sends a web page in place of \(files), as a parked domain does. \(advice)"
        case .refused(let reason): "\(reason), and so gets no readers for \(files). \(advice)"
        case .unaffordable:
            "gets no readers for \(files), since this node has too little of its share left for the check."
        }
    }
}

extension MirrorMiss {
    fileprivate var reason: String {
        switch self {
        case .lacking: "it lacked their files"
        case .different: "it had other bytes"
        case .browser: "it does not suit browsers"
        case .ipv6: "it has no IPv6"
        case .https: "it has no https"
        case .slow: "it was slow"
        case .silent: "it did not answer"
        }
    }
}
