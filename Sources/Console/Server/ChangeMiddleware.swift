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
        let mirrors = effect == .harmless ? [] : (try? node.mirrors.views().map(\.mirror)) ?? []
        let (answer, remark) = try await CopiesAtMirrors.watching(mirrors) {
            try await OwnersChange.perform(if: effect != .harmless) { try await next(request, context) }
        }
        var response = answer
        if let name = HTTPField.Name(CopiesAtMirrors.field) { response.headers[name] = remark }
        guard effect != .harmless, let name = HTTPField.Name(AdminAPI.warningField) else { return response }
        if (try? node.recovery.isOverruled) == true {
            response.headers[name] = AdminAPI.overruledWarning
        } else if await node.status.withholdsWithdrawals() {
            response.headers[name] = AdminAPI.withheldWarning
        }
        return response
    }
}
