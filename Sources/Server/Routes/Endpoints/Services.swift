import API
import Coordinator
import HTTPServer
import ShardMessages
import Values

/// Services: kinds of checks, made and changed at run time.
extension Endpoints {
    package var services: [Route] {
        [
            Route(ListServices.self) { _, call in
                try Page(call.page, of: await call.run(RegistryReadCall()).services, API.Service.init)
            },
            Route(ShowService.self) { operation, call in
                guard let service = try await call.run(RegistryReadCall()).service(operation.name) else {
                    throw Refusal(.unknownService)
                }
                return API.Service(service)
            },
            Route(custom: SetService.self, handler: set),
            Route(PauseService.self) { try await setState(of: $0.name, to: .paused, $1) },
            Route(ResumeService.self) { try await setState(of: $0.name, to: .active, $1) },
            Route(RevokeService.self) { try await setState(of: $0.name, to: .revoked, $1) },
            Route(DiscoverUsers.self, handler: discover).withOptionalBody,
            Route(StopCrawl.self, handler: stop).withOptionalBody,
        ]
    }

    private func set(_ operation: SetService, _ call: Call) async throws -> Answer {
        let given = operation.change
        var change = ServiceChange(
            schema: given.schema.flatMap { Values.Service.Schema(rawValue: $0) },
            platform: given.platform.flatMap { Platform(rawValue: $0) }, settings: [])
        if case .array(let names) = given.settings["discoverFor"] {
            change.discoverFor = names.compactMap { ServiceName($0.text) }
                .reduce(into: [ServiceName]()) { if !$0.contains($1) { $0.append($1) } }
        }
        change.direction = given.settings["direction"].flatMap { Question(rawValue: $0.text) }
        for setting in ServiceSettingName.allCases {
            guard let value = given.settings[setting.rawValue].flatMap(setting.stored) else { continue }
            change.settings.append(.init(name: setting, value: value))
        }
        let changed: Upserted<Values.Service> = try await call.run(RegistryCall.putService(operation.name, change))
        return Answer(changed.isNew ? 201 : 200, API.Service(changed.record))
    }

    private func setState(of name: ServiceName, to state: Values.Service.State, _ call: Call) async throws
        -> API.Service
    {
        API.Service(try await call.run(RegistryCall.setState(of: name, to: state)))
    }
}

extension API.Service {
    init(_ service: Values.Service) {
        self.init()
        name = service.name.text
        schema = service.schema.rawValue
        platform = service.platform.rawValue
        state = service.state.rawValue
        for name in ServiceSettingName.allCases { settings[name.rawValue] = name.shown(service.settings[name]) }
        if service.schema == .users { settings["discoverFor"] = .array(service.discoversFor.map { .string($0.text) }) }
        settings["direction"] = service.direction.map { .string($0.rawValue) }
    }
}

extension ServiceSettings {
    /// What the rule `serviceSettings` stands for.
    static let fields =
        [
            FieldDescription(
                "discoverFor", .optional(.list(.text)), .each(.valid(.serviceName), atMost: 16),
                note: "the services that found users are marked for"),
            FieldDescription(
                "direction", .optional(.text), .listDirection,
                note: "which list a service of schema users reads; its name decides if not given"),
        ] + ServiceSettingName.allCases.map(\.declaration.always)
}

/// A setting in JSON.
extension ServiceSettingName {
    fileprivate var declaration: FieldDescription {
        switch form {
        case .integer(let range): FieldDescription(rawValue, .optional(.integer), .range(range))
        case .share: FieldDescription(rawValue, .optional(.number), .range(0...1))
        case .flag: FieldDescription(rawValue, .optional(.flag))
        case .word(let words): FieldDescription(rawValue, .optional(.text), .oneOf(words))
        }
    }

    fileprivate func stored(_ value: JSONValue) -> Int? {
        switch form {
        case .integer: Int(value.text)
        case .share: Double(value.text).map { Int(($0 * Double(ServiceSettings.wholeShare)).rounded()) }
        case .flag: value == .bool(true) ? 1 : 0
        case .word(let words): words.firstIndex(of: value.text)
        }
    }

    fileprivate func shown(_ stored: Int) -> JSONValue {
        switch form {
        case .integer: .integer(Int64(stored))
        case .share: .number(Double(stored) / Double(ServiceSettings.wholeShare))
        case .flag: .bool(stored == 1)
        case .word(let words): .string(words[stored])
        }
    }
}
