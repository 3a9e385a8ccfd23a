import Synchronization

/// A function that is given later than its caller is made.
///
/// In a bare `Mutex`, Swift would wrap it anew at each access, so that each call takes more time and stack than the one before.
public final class Callback<Function: Sendable>: Sendable {
    private let function: Mutex<Function>

    public init(_ first: Function) { function = Mutex(first) }

    public var value: Function {
        get { function.withLock { $0 } }
        set { function.withLock { $0 = newValue } }
    }
}
