internal import Primitives

/// Counts how often nodes wake themselves at one moment of virtual time.
struct LivelockDetector {
    /// How often a node may wake itself at one moment. A few times are normal, because several tasks can be due at
    /// once, and can trigger others.
    static let limit = 100

    private struct Wakes {
        var at = Instant(nanoseconds: .min)
        var count = 0
    }

    /// By node: when the node last woke itself, and how often it did so at that moment.
    private var wakes: [Wakes] = []

    mutating func woke(_ node: Int, at now: Instant) -> String? {
        while wakes.count <= node { wakes.append(Wakes()) }
        guard wakes[node].at == now else {
            wakes[node] = Wakes(at: now, count: 1)
            return nil
        }
        wakes[node].count += 1
        return wakes[node].count > Self.limit ? "wakes itself again and again at one moment" : nil
    }
}
