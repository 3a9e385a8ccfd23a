/// Details about this node's operator, which readers see on the front page and in errors.
public struct OperatorDetails: Equatable, Sendable {
    /// An e-mail address, a URL or a text for readers who want to reach the operator; nil for none.
    public var contact: String?
    /// A text or a URL that the law requires on the pages of a publisher, such as a name and an address; nil for none.
    public var notice: String?

    public init(contact: String? = nil, notice: String? = nil) {
        self.contact = contact
        self.notice = notice
    }

    /// The lines to add to an error; empty if there are no details.
    var lines: String {
        (contact.map { "Contact: \($0)\n" } ?? "") + (notice.map { "Legal notice: \($0)\n" } ?? "")
    }
}
