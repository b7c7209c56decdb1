import Checks
import Coordinator
import HTTPTypes

/// Endpoints to register, show and unregister a client.
extension Endpoints {
    var clients: [Route] {
        [
            Route(
                .put, "/v1/clients/{id}", "Register a client, or register it again", access: .registration,
                body: .json(Self.registration, limit: HTTPLimits.smallBody),
                replies: [
                    .json(201, "Registered for the first time", .client), .json(200, "Registered again", .client),
                ],
                problems: [.invalidFields, .identityTaken, .inviteRequired, .rateLimited, .unavailable, .timeout],
                perform: register),
            Route(
                .get, "/v1/clients/{id}", "A client's record and statistics; a client may read only its own",
                access: .token(.either),
                replies: [.json(200, "The client", .client)], problems: [.forbidden, .notFound]
            ) { call in
                guard case .client(let record) = try await perform(.client(call.caller, call.client())) else {
                    throw Problem.notFound("No such client.")
                }
                let isOwn = if case .client = call.caller { true } else { false }
                return .json { $0.members(of: record, isOwn: isOwn) }
            },
            Route(
                .get, "/v1/clients/{id}/services", "The services that a client may take leases of",
                access: .token(.either), query: [.limit, .cursor],
                replies: [.json(200, "A page of services", .page(of: .offeredService))],
                problems: [.forbidden, .notFound], perform: offeredServices),
            Route(
                .delete, "/v1/clients/{id}", "Unregister a client and release its leases", access: .token(.either),
                replies: [.empty("Unregistered")], problems: [.forbidden, .notFound]
            ) { call in
                _ = try await perform(.unregister(call.caller, call.client()))
                return .noContent
            },
        ]
    }

    private static let registration = JSONSchema.object([
        .required("screenName", .string(.screenName)),
        .required(
            "secret",
            .string(
                JSONStringRule("43 to 128 of A-Z a-z 0-9 - _", pattern: "^[A-Za-z0-9_-]{43,128}$") {
                    SecretHash(ofSecret: $0.utf8) != nil
                }), "made by the client: at least 32 random bytes in base64url"),
        .optional(
            "capability",
            .object([
                .optional("usersPerWindow", .integer(1...1_000_000), "180 if not given"),
                .optional("windowSeconds", .integer(1...31_536_000), "900 if not given"),
                .optional("maxBuckets", .integer(1...1_000_000), "the service's maxOutstanding if not given"),
                .optional("services", .array(of: .string(.serviceName), count: 0...64), "all if not given"),
            ])),
        .optional("invite", .string(.length(1...256)), "needed where enrollment is invite"),
    ])

    @Sendable
    private func register(_ call: Call) async throws -> Answer {
        guard let id = ClientID(call.parameters[0]) else {
            throw Problem.invalidFields("id must be 1 to 19 decimal digits without a leading zero.", field: "id")
        }
        let fields = try call.fields()
        guard let secret = SecretHash(ofSecret: try fields.string("secret").utf8) else {
            throw Problem.invalidFields("secret has an invalid format.", field: "secret")
        }
        let registration = Registration(
            screenName: try fields.string("screenName"), secret: secret,
            capability: try fields.optionalObject("capability").map(Self.capability), invited: false)
        let request = Request.register(id, registration, invite: try fields.optionalString("invite"))
        let response = try await perform(request)
        guard case .registered(let record, let created) = response else {
            throw UnexpectedResponse(response: response)
        }
        return .json(created ? 201 : 200) { $0.members(of: record, isOwn: true) }
    }

    /// Reads this node's copy of the registry, which may be a moment behind. Settings are for operators and left out.
    @Sendable
    private func offeredServices(_ call: Call) async throws -> Answer {
        guard case .client(let client) = try await perform(.client(call.caller, call.client())) else {
            throw Problem.notFound("No such client.")
        }
        let offered = (environment.registry()?.services ?? []).filter {
            $0.state != .revoked && client.capability.services?.contains($0.name) != false
        }
        return try .listing(all: offered, call.page) { service, writer in
            writer.object {
                $0.field("name", service.name.text)
                $0.field("schema", service.schema.rawValue)
                $0.field("platform", service.platform.rawValue)
            }
        }
    }

    private static func capability(_ fields: JSONFields) throws(JSONFieldError) -> Capability {
        var capability = Capability()
        if let users = try fields.optionalInteger("usersPerWindow") { capability.usersPerWindow = users }
        if let seconds = try fields.optionalInteger("windowSeconds") { capability.windowSeconds = seconds }
        capability.maxBuckets = try fields.optionalInteger("maxBuckets")
        capability.services = try fields.optionalStrings("services")?.compactMap { ServiceName($0) }
        return capability
    }
}
