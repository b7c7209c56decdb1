import Checks
import Coordinator
import HTTPTypes
import HashRing

/// Endpoints for membership and shard placement. Drain, remove and move answer `202` and continue in the background;
/// `/v1/cluster` shows their progress.
extension Endpoints {
    var nodes: [Route] {
        [
            Route(
                .post, "/v1/nodes/{name}/drain", "Move all replicas off a node", access: .token(.operator),
                replies: [Self.begun(.nodeOrder)], problems: [.forbidden, .notFound, .conflict]
            ) { call in
                let name = try call.nodeName()
                try await begin(.drainNode(call.caller, name: name))
                return .json(202) { $0.field("name", name) }
            },
            Route(
                .delete, "/v1/nodes/{name}", "Drain a node and remove it from the cluster",
                access: .token(.operator),
                query: [
                    QueryParameter(
                        "compromised", .flag,
                        "the node's keys may be stolen: clients stop trusting the current authority at once")
                ], replies: [Self.begun(.nodeOrder)], problems: [.forbidden, .notFound, .conflict]
            ) { call in
                let name = try call.nodeName()
                try await begin(
                    .removeNode(call.caller, name: name, isCompromised: call.query.flag("compromised")))
                return .json(202) { $0.field("name", name) }
            },
            Route(
                .post, "/v1/shards/{id}/move",
                "Make a node the leader of a shard; it first gets a replica if it has none",
                access: .token(.operator),
                body: .json(
                    .object([.required("to", .string(.length(1...Self.longestNodeName)), "a node's name")]),
                    limit: HTTPLimits.smallBody),
                replies: [Self.begun(.shardOrder)], problems: [.invalidFields, .forbidden, .notFound, .conflict]
            ) { call in
                let shard = try call.shard()
                let name = try call.fields().string("to")
                try await begin(.moveShard(call.caller, shard, to: name))
                return .json(202) {
                    $0.field("id", "\(shard)")
                    $0.field("to", name)
                }
            },
            Route(
                .post, "/v1/join-tokens", "Create a join token for new nodes", access: .token(.operator),
                body: .json(
                    .object([
                        .required("uses", .integer(1...1000), "nodes that may use it"),
                        .required("expiresInSeconds", .integer(1...31_536_000)),
                    ]), limit: HTTPLimits.smallBody),
                replies: [.json(201, "The token, which is not shown again", .joinToken)],
                problems: [.invalidFields, .forbidden, .conflict], perform: createJoinToken),
        ]
    }

    fileprivate static let longestNodeName = Registry.Member.longestName

    private static func begun(_ order: AnswerShape) -> Route.Reply {
        .json(202, "Accepted; /v1/cluster shows the progress", order)
    }

    private func begin(_ request: Request) async throws {
        let response = try await perform(request)
        guard case .done = response else { throw UnexpectedResponse(response: response) }
    }

    /// The coordinator generates and registers the secret. This adds the authority's fingerprint.
    @Sendable
    private func createJoinToken(_ call: Call) async throws -> Answer {
        let fields = try call.fields()
        let response = try await perform(
            .createJoinToken(
                call.caller, uses: fields.integer("uses"), expiresInSeconds: fields.integer("expiresInSeconds")))
        guard case .joinToken(let secret, let expiresAt) = response,
            let token = JoinToken(authorityFingerprint: environment.authorityFingerprint(), secret: secret)
        else { throw UnexpectedResponse(response: response) }
        return .json(201) {
            $0.field("token", token.text)
            $0.field("expiresAt", time: expiresAt)
        }
    }
}

extension Call {
    /// The node name in the path. An overlong name gives `404`.
    fileprivate func nodeName() throws(MalformedCall) -> String {
        try parameter(0, "a node's name has at most \(Endpoints.longestNodeName) characters") {
            $0.unicodeScalars.count <= Endpoints.longestNodeName ? $0 : nil
        }
    }

    func shard() throws(MalformedCall) -> ShardID {
        try parameter(0, "a shard's id is a number") { ShardID($0) }
    }
}
