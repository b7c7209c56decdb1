import NIOHTTP1

/// Finds the route of a request among some methods and paths.
package struct Router: Sendable {
    private let routes: [(method: HTTPMethod, path: RoutePath)]
    /// Positions of routes by the number of segments of their paths.
    private let byLength: [Int: [Int]]

    package init(_ routes: [(method: HTTPMethod, path: RoutePath)]) {
        self.routes = routes
        byLength = Dictionary(grouping: routes.indices) { routes[$0].path.segments.count }
    }

    package enum Match: Sendable {
        /// Position of the route, and the values of its parameters in order.
        case route(Int, [String])
        case wrongMethod(allow: [String])
        case unknown
    }

    /// Looks a call up; `HEAD` finds the route of `GET`.
    package func match(_ method: HTTPMethod, _ path: [String]) -> Match {
        let wanted = method == .HEAD ? HTTPMethod.GET : method
        var allow: [String] = []
        for position in byLength[path.count] ?? [] {
            guard let values = routes[position].path.match(path) else { continue }
            if routes[position].method == wanted { return .route(position, values) }
            allow.append(routes[position].method.rawValue)
            if routes[position].method == .GET { allow.append("HEAD") }
        }
        return allow.isEmpty ? .unknown : .wrongMethod(allow: allow)
    }
}

/// The path of a route: `/v1/clients/{id}/activity`.
package struct RoutePath: Hashable, Sendable, ExpressibleByStringLiteral {
    enum Segment: Hashable, Sendable {
        case literal(String)
        case parameter(String)
    }

    package let text: String
    let segments: [Segment]

    package init(stringLiteral text: String) {
        self.text = text
        segments = text.split(separator: "/", omittingEmptySubsequences: false).dropFirst().map { part in
            part.hasPrefix("{") && part.hasSuffix("}")
                ? .parameter(String(part.dropFirst().dropLast())) : .literal(String(part))
        }
    }

    /// The names of its parameters, in order.
    package var parameters: [String] {
        segments.compactMap { segment in
            if case .parameter(let name) = segment { name } else { nil }
        }
    }

    /// The parameter values, or `nil` if the path does not match.
    func match(_ path: [String]) -> [String]? {
        guard path.count == segments.count else { return nil }
        var values: [String] = []
        for (segment, given) in zip(segments, path) {
            switch segment {
            case .literal(let literal): if literal != given { return nil }
            case .parameter:
                guard !given.isEmpty else { return nil }
                values.append(given)
            }
        }
        return values
    }
}
