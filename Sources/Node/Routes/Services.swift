import Checks
import Coordinator
import HTTPTypes

/// Services: kinds of checks, made and changed at run time.
extension Endpoints {
    var services: [Route] {
        [
            Route(
                .get, "/v1/services", "All services", access: .token(.operator), query: [.limit, .cursor],
                replies: [.json(200, "A page of services", .page(of: .service))], problems: [.forbidden]
            ) { call in
                let services = try await registry(for: call.caller).services
                return try .listing(all: services, call.page) { $1.write($0) }
            },
            Route(
                .get, "/v1/services/{name}", "One service", access: .token(.operator),
                replies: [.json(200, "The service", .service)], problems: [.forbidden, .notFound]
            ) { call in
                let service = try await service(call.serviceName(), for: call.caller)
                return .json { $0.members(of: service) }
            },
            Route(
                .put, "/v1/services/{name}", "Create a service, or change the settings named",
                access: .token(.operator),
                body: .json(Self.change, limit: HTTPLimits.smallBody),
                replies: [.json(201, "Created", .service), .json(200, "Changed", .service)],
                problems: [.invalidFields, .forbidden, .notFound, .conflict], perform: put),
            stateRoute("pause", "Pause a service: it grants no leases", .paused),
            stateRoute("resume", "Go on", .active),
            stateRoute("revoke", "Revoke a service; its history is kept", .revoked),
            Route(
                .post, "/v1/services/{name}/discover", "Follow the lists that maxDepth or dailyBudget has stopped",
                access: .token(.operator), replies: [.empty("Discovery is under way; the counts show its progress")],
                problems: [.forbidden, .notFound, .conflict]
            ) { call in
                _ = try await perform(.commandToAll(call.caller, .graph(.discover(call.serviceName()))))
                return .noContent
            },
        ]
    }

    private static let change = JSONSchema.object(
        [
            .optional("schema", .string(.oneOf(Service.Schema.allCases.map(\.rawValue))), "never changes"),
            .optional("platform", .string(.oneOf(Platform.allCases.map(\.rawValue))), "x if not given; never changes"),
            .optional(
                "discoverFor", .array(of: .string(.serviceName), count: 0...16),
                "the services that found users are marked for"),
        ] + ServiceSettingName.allCases.map { .optional($0.field, $0.requestSchema) })

    @Sendable
    private func put(_ call: Call) async throws -> Answer {
        let name = try call.serviceName()
        let fields = try call.fields()
        var change = ServiceChange(
            schema: try fields.optionalString("schema").flatMap { Service.Schema(rawValue: $0) },
            platform: try fields.optionalString("platform").flatMap { Platform(rawValue: $0) }, settings: [])
        change.discoverFor = try fields.optionalStrings("discoverFor")?.compactMap { ServiceName($0) }
            .reduce(into: [ServiceName]()) { if !$0.contains($1) { $0.append($1) } }
        for setting in ServiceSettingName.allCases {
            guard let value = try setting.read(from: fields) else { continue }
            change.settings.append(ServiceChange.Setting(name: setting, value: value))
        }
        let response = try await perform(.changeRegistry(call.caller, .putService(name, change)))
        guard case .service(let service, let created) = response else { throw UnexpectedResponse(response: response) }
        return .json(created ? 201 : 200) { $0.members(of: service) }
    }

    private func stateRoute(_ verb: String, _ summary: String, _ state: Service.State) -> Route {
        Route(
            .post, RoutePath(stringLiteral: "/v1/services/{name}/\(verb)"), summary, access: .token(.operator),
            replies: [.json(200, "The service", .service)], problems: [.forbidden, .notFound, .conflict]
        ) { call in
            let response = try await perform(.changeRegistry(call.caller, .setServiceState(call.serviceName(), state)))
            guard case .service(let service, _) = response else { throw UnexpectedResponse(response: response) }
            return .json { $0.members(of: service) }
        }
    }
}

/// A setting in JSON.
extension ServiceSettingName {
    fileprivate var requestSchema: JSONSchema {
        switch form {
        case .integer(let range): .integer(range)
        case .share: .number(0...1)
        case .flag: .boolean
        case .word(let words): .string(.oneOf(words))
        }
    }

    var answerSchema: AnswerSchema {
        switch form {
        case .integer: .count
        case .share: .number
        case .flag: .flag
        case .word(let words): .words(words)
        }
    }

    fileprivate func read(from fields: JSONFields) throws -> Int? {
        switch form {
        case .integer: try fields.optionalInteger(field)
        case .share: try fields.optionalDouble(field).map { Int(($0 * Double(ServiceSettings.wholeShare)).rounded()) }
        case .flag: try fields.optionalBoolean(field).map { $0 ? 1 : 0 }
        case .word(let words): try fields.optionalString(field).flatMap(words.firstIndex(of:))
        }
    }

    func write(_ stored: Int, to writer: inout JSONWriter) {
        switch form {
        case .integer: writer.field(field, stored)
        case .share: writer.field(field, Double(stored) / Double(ServiceSettings.wholeShare))
        case .flag: writer.field(field, stored == 1)
        case .word(let words): writer.field(field, words[stored])
        }
    }
}
