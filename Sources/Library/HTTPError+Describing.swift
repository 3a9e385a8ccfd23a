public import Edge
public import Operations

extension HTTPError {
    public init(describing error: any Error) {
        switch error {
        case let error as HTTPError: self = error
        case let error as AdminError: self.init(HTTPStatus(error.kind), error.sentence)
        // The errors of the disk contain paths, which concern only the owner.
        default: self.init(.internalError, "This node cannot use its disk now; its owner has to check it.")
        }
    }
}

extension HTTPStatus {
    public init(_ kind: AdminError.Kind) {
        self =
            switch kind {
            case .unusable: .badRequest
            case .unknown: .notFound
            case .gone: .gone
            case .conflict: .conflict
            case .tooLarge, .noRoom: .contentTooLarge
            case .failed: .internalError
            }
    }
}
