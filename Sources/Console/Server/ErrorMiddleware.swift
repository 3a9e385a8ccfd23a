import Foundation
import HTTPTypes
import Hummingbird
import Logging
import NIOCore
import Operations
import Primitives

/// Turns every failure into an answer with one sentence that a command can print.
struct ErrorMiddleware: RouterMiddleware {
    let logger: Logger

    func handle(
        _ request: Request, context: BasicRequestContext, next: (Request, BasicRequestContext) async throws -> Response
    ) async throws -> Response {
        do {
            return try await next(request, context)
        } catch let error as AdminError {
            return try Response(status: error.kind.status, json: EmptyAnswer(error: error.sentence))
        } catch let error as HTTPError where error.status == .notFound || error.status == .methodNotAllowed {
            let sentence =
                "This node does not know the request “\(request.method) \(request.uri.path.printable)”; "
                + "the command and the daemon have different versions: update the older one and restart the daemon."
            var response = try Response(status: error.status, json: EmptyAnswer(error: sentence))
            response.headers[.allow] = error.headers[.allow]
            return response
        } catch {
            logger.error(
                "an operator's request failed", metadata: ["path": "\(request.uri.path)", "error": "\(error)"])
            let sentence = "The node could not do that (\(error)); see its log."
            return try Response(status: .internalServerError, json: EmptyAnswer(error: sentence))
        }
    }
}

/// Answers 405 instead of 404 if a path exists for other methods, and names these methods (RFC 9110, section 15.5.6).
struct WrongMethodMiddleware: RouterMiddleware {
    let routes: [(path: RouterPath, method: HTTPRequest.Method)]

    func handle(
        _ request: Request, context: BasicRequestContext, next: (Request, BasicRequestContext) async throws -> Response
    ) async throws -> Response {
        let parts = request.uri.path.split(separator: "/")
        let methods = routes.filter { route in
            route.path.components.count == parts.count && zip(route.path.components, parts).allSatisfy { $0 ~= $1 }
        }.map(\.method.rawValue)
        guard !methods.isEmpty else { return try await next(request, context) }
        throw HTTPError(.methodNotAllowed, headers: [.allow: methods.sorted().joined(separator: ", ")])
    }
}

extension AdminError.Kind {
    /// The HTTP status for this kind of error.
    var status: HTTPResponse.Status {
        switch self {
        case .unusable: .badRequest
        case .unknown: .notFound
        case .gone: .gone
        case .conflict: .conflict
        case .tooLarge: .contentTooLarge
        case .noRoom: HTTPResponse.Status(code: 507, reasonPhrase: "Insufficient Storage")
        case .failed: .internalServerError
        }
    }
}

extension Response {
    static let jsonFields: HTTPFields = [.contentType: "application/json; charset=utf-8", .cacheControl: "no-store"]

    /// Sorts the keys, so that equal answers have equal bytes.
    init(status: HTTPResponse.Status, json value: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let bytes = try encoder.encode(value)
        self.init(
            status: status, headers: Self.jsonFields,
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }
}
