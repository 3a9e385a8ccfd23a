/// Why a request of the operator failed: one sentence that says what to do.
public struct AdminError: Error, Equatable, Sendable, CustomStringConvertible {
    public enum Kind: Equatable, Sendable {
        /// The request is not valid.
        case unusable
        /// The requested thing does not exist.
        case unknown
        /// The requested thing no longer exists.
        case gone
        /// The request conflicts with the present state.
        case conflict
        /// The body is longer than announced or allowed.
        case tooLarge
        /// The disk has too little space.
        case noRoom
        /// This node, or a peer that it asked, could not carry out the request.
        case failed
    }

    public var kind: Kind
    public var sentence: String
    /// The field of a form that has caused the error.
    public var field: String?
    /// Whether another node could not be reached, and so has refused nothing.
    public var isUnanswered: Bool

    public init(_ kind: Kind, _ sentence: String, field: String? = nil, isUnanswered: Bool = false) {
        self.isUnanswered = isUnanswered
        self.field = field
        self.kind = kind
        self.sentence = sentence
    }

    public var description: String { sentence }

    /// Nothing has been changed, so commands send their request again.
    public static let catchingUp = AdminError(
        .conflict, "This node is catching up with newer records; try again in a moment.")
}
