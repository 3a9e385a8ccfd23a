import HTTPTypes
import Hummingbird
import Operations

/// Applies `AdminAPI.effects`.
struct ChangeMiddleware: RouterMiddleware {
    let node: NodeOperations

    func handle(
        _ request: Request, context: BasicRequestContext, next: (Request, BasicRequestContext) async throws -> Response
    ) async throws -> Response {
        let effect = request.method == .post ? AdminAPI.effects[request.uri.path] ?? .refused : .harmless
        if effect == .refused { try await node.admitChange() }
        var response = try await OwnersChange.perform(if: effect != .harmless) { try await next(request, context) }
        if effect != .harmless, (try? node.recovery.isOverruled) == true,
            let name = HTTPField.Name(AdminAPI.warningField)
        {
            response.headers[name] = AdminAPI.overruledWarning
        }
        return response
    }
}
