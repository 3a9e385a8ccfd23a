/// A member for structs of a kilobyte or more. The compiler otherwise copies such a struct for many calls that only
/// read it. With a member of a protocol's type, it has to pass the struct's address.
public struct PassedByAddress: Sendable {
    private let unused: (any Sendable)? = nil

    public init() {}
}
