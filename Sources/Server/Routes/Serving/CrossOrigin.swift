import Coordinator
import HTTPServer
import NIOHTTP1
import Pages
import ShardMessages
import Values

/// Cross-origin resource sharing (CORS) between the nodes of a cluster. It lets a volunteer's tab continue at another node
/// when the node that served its page is down.
///
/// Only the members' own pages are allowed, and never with cookies. So no other site can use a visitor's browser to reach a node.
extension HTTPEnvironment {
    private static let pathsOfVolunteers: [String] = ["/v1/clients/", "/v1/leases", "/volunteer/figures"]

    /// The origins of the other members' public pages.
    var otherOrigins: [String] { settings().publicPage ? otherNodes.map(\.origin) : [] }

    /// Where a browser finds the other members. Behind a proxy there are none, because the proxy chooses the node.
    var otherNodes: [OtherNode] {
        guard address.proxy == nil, let members = registry()?.members, members.count > 1 else { return [] }
        let own: String = address.origin
        let isSecure: Bool = own.hasPrefix("https:")
        return members.compactMap { member -> OtherNode? in
            // A content security policy cannot name an IPv6 address.
            guard let node = HostPort(member.http), node.port != 0,
                node.host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "-") })
            else { return nil }
            let port: String = node.port == (isSecure ? 443 : 80) ? "" : ":\(node.port)"
            let origin: String = "\(isSecure ? "https" : "http")://\(node.host.lowercased())\(port)"
            return origin == own ? nil : OtherNode(name: member.name, origin: origin)
        }
    }

    /// The request's origin, if another member's page makes a volunteer's call.
    func allowedOrigin(of request: RequestHead) -> String? {
        guard let origin = request.origin,
            Self.pathsOfVolunteers.contains(where: { request.target.utf8.starts(with: $0.utf8) })
        else { return nil }
        return otherOrigins.first { $0.utf8.elementsEqual(origin.utf8) }
    }
}

extension Answer {
    /// The answer to the `OPTIONS` request with which a browser asks whether it may make a call.
    static func preflight(for origin: String) -> Answer {
        noContent.allowing(origin)
            .with("Access-Control-Allow-Methods", "GET, PUT, POST, DELETE")
            .with("Access-Control-Allow-Headers", "Authorization, Content-Type")
            .with("Access-Control-Max-Age", "600")
    }

    func allowing(_ origin: String) -> Answer { with("Access-Control-Allow-Origin", origin) }
}
