import Coding
import ShardMessages
import Values

/// A partial update of a service. Omitted settings keep their values, or get the defaults in a new service.
package struct ServiceChange: Hashable, Sendable, NumberedRecord {
    /// Set when the service is created. It cannot be changed later.
    package var schema: Service.Schema?
    /// Set when the service is created. It cannot be changed later.
    package var platform: Platform?
    /// Applied in order.
    package var settings: [Setting]
    package var discoverFor: [ServiceName]?
    package var direction: Question?

    package struct Setting: Hashable, Sendable, NumberedRecord {
        package var name: ServiceSettingName
        package var value: Int
        package init(name: ServiceSettingName, value: Int) {
            self.name = name
            self.value = value
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(name: coder.field(1, \.name), value: coder.field(2, \.value))
        }
    }

    package init(
        schema: Service.Schema?, platform: Platform? = nil, settings: [Setting], discoverFor: [ServiceName]? = nil,
        direction: Question? = nil
    ) {
        self.direction = direction
        self.discoverFor = discoverFor
        self.schema = schema
        self.platform = platform
        self.settings = settings
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        // Field 1 is the service's name. The platform is spelled out, because an absent one means "unchanged".
        let platform = try coder.field(4, \.platform?.rawValue)
        return try Self(
            schema: coder.field(2, \.schema),
            platform: platform.map { name throws(CodingError) in try Platform(rawValue: name).orMalformed() },
            settings: coder.repeated(3, \.settings),
            discoverFor: coder.field(6, \.discoverFor?.wire).map([ServiceName].init(wire:)),
            direction: coder.field(7, \.direction))
    }
}

extension ServiceChange {
    var stateVersion: UInt32 {
        let ofSettings = settings.map(\.name.stateVersion).max() ?? 1
        return max(ofSettings, schema?.stateVersion ?? 1, platform?.definition.stateVersion ?? 1)
    }

    /// Refuses a change with a setting that is out of range or contradicts another.
    func refusal(for name: ServiceName, in registry: Registry) -> Refusal? {
        settings.compactMap { Refusal.ifOutside($0.name.allowed, $0.value, $0.name.rawValue) }.first
            ?? discoveryRefusal(of: name, in: registry) ?? directionRefusal(of: name, in: registry)
            ?? ownCheckerRefusal(of: name) ?? contradiction(of: name, in: registry)
    }

    private func ownCheckerRefusal(of name: ServiceName) -> Refusal? {
        guard name.isBuiltIn, settings.contains(Setting(name: .ownChecker, value: 1)) else { return nil }
        return .invalidFields(
            field: "ownChecker",
            detail: "The platform's checker answers the built-in service \(name). Create a service with another name.")
    }

    private func directionRefusal(of name: ServiceName, in registry: Registry) -> Refusal? {
        guard let direction else { return nil }
        guard (self.schema ?? registry.service(name)?.schema) == .users else {
            return .invalidFields(field: "direction", detail: "Only a service of schema users reads lists.")
        }
        guard let named = name.direction, named != direction else { return nil }
        return .invalidFields(
            field: "direction",
            detail: "The name \(name) means \(named.rawValue), and older volunteers read the list that the name says. "
                + "Create a service with another name.")
    }

    /// Refuses a `discoverFor` that could never mark a user. It may name a service that does not exist yet, so that two
    /// services can name each other.
    private func discoveryRefusal(of name: ServiceName, in registry: Registry) -> Refusal? {
        guard let targets = self.discoverFor else { return nil }
        let existing = registry.service(name)
        guard (self.schema ?? existing?.schema) == .users else {
            return .invalidFields(field: "discoverFor", detail: "Only a service of schema users discovers users.")
        }
        let platform = self.platform ?? existing?.platform ?? .first
        return targets.compactMap(registry.service).first { $0.platform != platform }.map {
            .invalidFields(field: "discoverFor", detail: "The service \($0.name) is for another platform.")
        }
    }

    /// Refuses `leaseSeconds` above `maxLeaseSeconds`, because such a lease could never be renewed. The check uses the
    /// local registry, so concurrent changes can bypass it. Leases are then granted for `maxLeaseSeconds`.
    private func contradiction(of name: ServiceName, in registry: Registry) -> Refusal? {
        let named = Set(self.settings.map(\.name))
        guard named.contains(.leaseSeconds) || named.contains(.maxLeaseSeconds) else { return nil }
        var settings = registry.service(name)?.settings ?? ServiceSettings()
        for setting in self.settings { settings[setting.name] = setting.value }
        guard settings.leaseSeconds > settings.maxLeaseSeconds else { return nil }
        return named.contains(.leaseSeconds)
            ? .invalidFields(
                field: "leaseSeconds",
                detail: "It must be at most maxLeaseSeconds, which is \(settings.maxLeaseSeconds).")
            : .invalidFields(
                field: "maxLeaseSeconds", detail: "It must be at least leaseSeconds, which is \(settings.leaseSeconds)."
            )
    }
}
