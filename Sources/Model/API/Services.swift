import Values

package struct ListServices: APIOperation {
    package static let endpoint = Endpoint<Page<Service>>(
        Self(), .GET, "/v1/services", "All services", access: .operator, answers: .json(200, "A page of services"))
}

package struct ShowService: APIOperation {
    package static let endpoint = Endpoint<Service>(
        Self(), .GET, "/v1/services/{name}", "One service", access: .operator, answers: .json(200, "The service"),
        problems: [.notFound])
    @Path package var name: ServiceName = .blank
}

package struct SetService: APIOperation {
    package static let endpoint = Endpoint<Service>(
        Self(), .PUT, "/v1/services/{name}", "Create a service, or change the settings named", access: .operator,
        answers: .json(201, "Created"), .json(200, "Changed"), problems: [.notFound, .conflict])
    @Path package var name: ServiceName = .blank
    @Body package var change = ServiceChange()
}

package struct PauseService: APIOperation {
    package static let endpoint = Endpoint<Service>(
        Self(), .POST, "/v1/services/{name}/pause", "Pause a service: it grants no leases", access: .operator,
        answers: .json(200, "The service"), problems: [.notFound, .conflict])
    @Path package var name: ServiceName = .blank
}

package struct ResumeService: APIOperation {
    package static let endpoint = Endpoint<Service>(
        Self(), .POST, "/v1/services/{name}/resume", "Go on", access: .operator, answers: .json(200, "The service"),
        problems: [.notFound, .conflict])
    @Path package var name: ServiceName = .blank
}

package struct RevokeService: APIOperation {
    package static let endpoint = Endpoint<Service>(
        Self(), .POST, "/v1/services/{name}/revoke", "Revoke a service; its history is kept", access: .operator,
        answers: .json(200, "The service"), problems: [.notFound, .conflict])
    @Path package var name: ServiceName = .blank
}

package struct DiscoverUsers: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .POST, "/v1/services/{name}/discover", "Continue a crawl as far as its settings now allow",
        access: .operator, answers: .empty("Discovery is under way; the counts show its progress"),
        problems: [.notFound, .conflict])
    @Path package var name: ServiceName = .blank
    @Field(.range(0...Int(Int32.max)), note: "read the lists again that are older than this, from the seeds outwards")
    package var olderThanSeconds: Int? = nil
}

package struct StopCrawl: APIOperation {
    package static let endpoint: Endpoint<Service> = Endpoint(
        Self(), .POST, "/v1/services/{name}/stop",
        "End a crawl, and withdraw the waiting tasks that only it has asked for",
        access: .operator, answers: .json(200, "The service"), problems: [.notFound, .conflict])
    @Path package var name: ServiceName = .blank
    @Field(UserSelection.typedNames, note: "these accounts are no seeds any more; nothing about them is erased")
    package var forgetSeeds: [String]? = nil
}

extension Call {
    /// All services.
    public static var services: Call<Page<Service>> { .init(ListServices()) }

    /// A service.
    public static func service(_ name: String) -> Self where Answer == Service {
        Self(ShowService()) { $0.$name = name }
    }

    /// Creates or changes a service.
    public static func setService(_ name: String, _ change: ServiceChange) -> Self where Answer == Service {
        Self(SetService(change: change)) { $0.$name = name }
    }

    /// No leases of the service are granted until it is resumed.
    public static func pauseService(_ name: String) -> Self where Answer == Service {
        Self(PauseService()) { $0.$name = name }
    }

    /// Leases of the service are granted again.
    public static func resumeService(_ name: String) -> Self where Answer == Service {
        Self(ResumeService()) { $0.$name = name }
    }

    /// Ends a service. Live leases may finish, and its history is kept.
    public static func revokeService(_ name: String) -> Self where Answer == Service {
        Self(RevokeService()) { $0.$name = name }
    }

    /// Ends a service's crawl. Its results stay, and the service stays usable.
    ///
    /// - Parameter forgetSeeds: These accounts are no seeds any more. If one of them is no seed, nothing changes.
    public static func stopCrawl(service: String, forgetSeeds: [String]? = nil) -> Self where Answer == Service {
        Self(StopCrawl(forgetSeeds: forgetSeeds)) { $0.$name = service }
    }

    /// Continues a service's crawl from its seeds and stored lists, as far as the present settings allow.
    ///
    /// - Parameter olderThanSeconds: A list that is older than this is read again.
    public static func discoverUsers(service: String, olderThanSeconds: Int? = nil) -> Self where Answer == Done {
        Self(DiscoverUsers(olderThanSeconds: olderThanSeconds)) { $0.$name = service }
    }
}

/// A kind of check.
public struct Service: Model {
    /// `[a-z][a-z0-9-]{0,31}`.
    public var name = ""
    /// The schema of its results.
    @Field(.valid(.schema)) public var schema = ""
    /// The platform whose users it checks: `x` or `bluesky`.
    @Field(.valid(.platform)) public var platform = ""
    /// `active`, `paused` or `revoked`.
    @Field(.valid(.serviceState)) public var state = ""
    /// The settings, by name.
    @Field(.serviceSettings) public var settings: [String: JSONValue] = [:]

    package init() {}

    private enum CodingKeys: CodingKey { case name, schema, platform, state }

    /// Reads the four fixed fields. Every other field is a setting.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        name = try container.decode(String.self, forKey: .name)
        schema = try container.decode(String.self, forKey: .schema)
        platform = try container.decodeIfPresent(String.self, forKey: .platform) ?? "x"
        state = try container.decode(String.self, forKey: .state)
        settings = try [String: JSONValue](from: decoder).filter { CodingKeys(stringValue: $0.key) == nil }
    }

    /// Writes one flat object.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(name, forKey: .name)
        try container.encode(schema, forKey: .schema)
        try container.encode(platform, forKey: .platform)
        try container.encode(state, forKey: .state)
        try settings.encodeSorted(to: encoder)
    }
}

/// The settings of a service that a call changes; those not named stay as they are.
public struct ServiceChange: Model {
    /// The result schema. It can be set only when the service is created.
    @Field(.valid(.schema), note: "never changes") public var schema: String? = nil
    /// `x` or `bluesky`; it can be set only when the service is created.
    @Field(.valid(.platform), note: "x if not given; never changes") public var platform: String? = nil
    /// Values by their names in the interface.
    @Field(.serviceSettings) public var settings: [String: JSONValue] = [:]

    package init() {}

    /// A change.
    public init(schema: String? = nil, platform: String? = nil, settings: [String: JSONValue] = [:]) {
        self.schema = schema
        self.platform = platform
        self.settings = settings
    }

    /// Reads one flat object.
    public init(from decoder: any Decoder) throws {
        settings = try [String: JSONValue](from: decoder)
        schema = settings.removeValue(forKey: "schema")?.text
        platform = settings.removeValue(forKey: "platform")?.text
    }

    /// Writes one flat object.
    public func encode(to encoder: any Encoder) throws {
        var fields = settings
        if let schema { fields["schema"] = .string(schema) }
        if let platform { fields["platform"] = .string(platform) }
        try fields.encode(to: encoder)
    }
}
