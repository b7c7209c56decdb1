import HTTPServer
import NIOHTTP1

/// All routes of a node.
package struct RouteTable: Sendable {
    package let routes: [Route]
    private let router: Router

    package init(_ routes: [Route]) {
        self.routes = routes
        router = Router(routes.map { ($0.method, $0.path) })
    }

    package func match(_ method: HTTPMethod, _ path: [String]) -> Router.Match { router.match(method, path) }

    /// Whether a request's body is a stream of rows, which may take as long as it needs.
    func isStream(_ head: RequestHead) -> Bool {
        let type = MediaType(head.contentType)
        // Most calls are JSON, and only a `PUT` takes that as a file.
        guard type != .json || head.method == .PUT, let target = try? RequestTarget(head.target),
            case .route(let position, _) = match(head.method, target.segments)
        else { return false }
        return routes[position].body.isStream(type)
    }
}
