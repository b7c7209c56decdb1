package struct ShowHealth: APIOperation {
    package static let endpoint = Endpoint<Health>(
        Self(), .GET, "/healthz", "The process runs", access: .anyone, answers: .json(200, "The process is running"))
}

package struct ShowReadiness: APIOperation {
    package static let endpoint = Endpoint<Readiness>(
        Self(), .GET, "/readyz", "The node can serve", access: .anyone, answers: .json(200, "The node is ready"),
        problems: [.unavailable])
    @QueryItem(note: "for a balancer: the leaders of more than half of the shards are enough")
    package var partial: Bool = false
}

package struct ShowStartup: APIOperation {
    package static let endpoint: Endpoint<Readiness> = Endpoint(
        Self(), .GET, "/startupz", "The node has caught up since its start", access: .anyone,
        answers: .json(200, "The node has caught up"), problems: [.unavailable])
    @QueryItem(note: "for a rollout: /readyz must succeed too") package var ready: Bool = false
}

package struct ShowAuthority: APIOperation {
    package static let endpoint = Endpoint<Authority>(
        Self(), .GET, "/authority", "The current certificate authority, and the members' addresses and keys",
        access: .anyone, answers: .json(200, "The authority"), problems: [.unavailable])
}

package struct ShowOpenAPI: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .GET, "/openapi.json", "This document", access: .anyone, answers: .json(200, "OpenAPI 3.1"))
}

extension Call {
    /// Succeeds if the process is running.
    public static var health: Call<Done> { Call<Health>(ShowHealth()).answering(Done.self) }

    /// Succeeds if the node can serve requests.
    public static var readiness: Call<Done> { Call<Readiness>(ShowReadiness()).answering(Done.self) }

    /// The current certificate authority.
    package static var authority: Call<Authority> { .init(ShowAuthority()) }

    /// The interface as OpenAPI 3.1.
    public static var openAPI: Call<JSONValue> { Call<Done>(ShowOpenAPI()).answering(JSONValue.self) }
}

package struct Health: Model {
    @Field(.oneOf(["ok"])) package var status = "ok"

    package init() {}
}

package struct Readiness: Model {
    @Field(.oneOf(["ready"])) package var status = "ready"
    package var reasons: [String] = []

    package init() {}
}

/// The cluster's certificate authority and its members.
package struct Authority: Model {
    package var certificate = ""
    package var members: [MemberKey] = []
    /// Earlier authorities, oldest first, each followed by its signature of the next one; PEM.
    package var succession: String?

    package static let schemaNote = "certificate: PEM; key: SHA-256 of the member's SubjectPublicKeyInfo, hex"
    package init() {}
}

/// A member's address and key.
package struct MemberKey: Model {
    package var http = ""
    package var key = ""

    package init() {}
}
