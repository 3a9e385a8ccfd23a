public import Primitives

/// Why a node's request is refused.
public enum RequestRefusal: Error, Hashable, Sendable {
    /// It has no Potluck signature, or more than one.
    case unsigned
    /// Its signature has a form that nodes do not use.
    case malformed
    case anotherReceiver
    /// It was signed more than a minute before or after this node's current time.
    case outsideWindow
    /// It is signed by a node that is not known to belong to this network.
    case stranger
    /// It is signed with the receiver's own key. The signature is valid.
    case itself
    /// It is signed by a node that is banned from the network. The signature is valid.
    case banned(by: NodeID, name: String, reason: String)
    case badSignature
    /// The request lacks the random name that the receiver chose when it last started. So the request may be a replay
    /// from before that start. The signature is valid.
    case anotherRun(byMember: Bool)
    /// Its nonce was used before.
    case replayed
    /// So many requests were signed in one minute that this node cannot remember another nonce.
    case tooMany(pause: Duration)
    /// Too many invalid signatures came from the same address prefix. This request's signature was not checked.
    case tooManyBad(pause: Duration)

    /// The HTTP status of the response.
    public var status: Int {
        switch self {
        case .unsigned, .malformed, .outsideWindow, .badSignature, .anotherRun, .replayed: 401
        case .anotherReceiver: 421
        case .stranger, .itself, .banned: 403
        case .tooMany, .tooManyBad: 429
        }
    }

    /// Whether the request certainly comes from a member, or from another process with this node's identity. If false,
    /// anybody could have sent it.
    public var isForMember: Bool {
        switch self {
        case .itself: true
        case .anotherRun(let byMember): byMember
        case .unsigned, .malformed, .anotherReceiver, .outsideWindow, .stranger, .banned, .badSignature, .replayed,
            .tooMany, .tooManyBad:
            false
        }
    }

    /// The time after which another request is accepted; nil if waiting does not help.
    public var pause: Duration? {
        switch self {
        case .tooMany(let pause), .tooManyBad(let pause): pause
        case .unsigned, .malformed, .anotherReceiver, .outsideWindow, .stranger, .itself, .banned, .badSignature,
            .anotherRun, .replayed:
            nil
        }
    }
}

extension RequestRefusal: CustomStringConvertible {
    /// One sentence that says what to do. It is the body of the response.
    public var description: String {
        switch self {
        case .unsigned: "The request has no Potluck signature, or several; sign it once, as nodes do."
        case .malformed:
            "The request's signature is not of the form that nodes use; update the older of the two nodes."
        case .anotherReceiver: "The request is signed for another node; check which node has this address."
        case .outsideWindow:
            "The clocks of the two nodes differ too much, or the request is old; set both clocks right."
        case .stranger:
            "The request is signed by a node that is not known to belong to this network; introduce it, or join first."
        case .itself: "The request is signed by this node itself; send it to another one."
        case .banned(let issuer, let name, let reason):
            "Your node is banned from this network by the node \(Self.shown(issuer, name))"
                + (reason.isEmpty ? "" : " for this reason: “\(reason.printable)”")
                + "; ask its operator to lift the ban."
        case .badSignature: "The request's signature is not valid; sign exactly what is sent."
        case .anotherRun:
            "The request does not name the current run of this node; sign it again with the name in this response's "
                + "Potluck-Run field."
        case .replayed: "The request was received before; sign each request separately."
        case .tooMany: "This node received too many signed requests; try again in a minute."
        case .tooManyBad: "Too many signatures from your network are not valid; try again in a minute."
        }
    }

    private static func shown(_ node: NodeID, _ name: String) -> String {
        name.isEmpty ? "\(node.short)" : "“\(name.printable)” (\(node.short))"
    }
}
