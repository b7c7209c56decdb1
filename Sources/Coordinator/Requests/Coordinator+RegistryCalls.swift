import Checks
import HashRing

extension Coordinator {
    /// Begins a call about services, settings and invites.
    mutating func beginRegistryCall(_ id: RequestID, _ request: Request) {
        switch request {
        case .services(let caller): query(id, caller) { .success(.services($0.services)) }
        case .service(let caller, let name):
            query(id, caller) { registry in
                guard let service = registry.service(name) else { return .failure(.notFound("no such service")) }
                return .success(.service(service, created: false))
            }
        case .settings(let caller): query(id, caller) { .success(.settings($0.settings)) }
        case .putService(let caller, let name, let change): put(id, caller, name, change)
        case .setServiceState(let caller, let name, let state):
            change(id, caller, .setServiceState(name, state), answer: .done)
        case .putSettings(let caller, let settings):
            change(id, caller, .putSettings(settings), answer: .settings(settings))
        case .patchSettings(let caller, let settings):
            if isOperator(id, caller) {
                start(id, RegistryCall(request: id, command: .patchSettings(settings), answer: .done))
            }
        case .createInvite(let caller, let uses, let seconds): invite(id, caller, uses, seconds)
        case .operators(let caller):
            if isOperator(id, caller) {
                let uses = node.operatorUses
                start(id, RegistryQuery(request: id) { .success(.operators($0.operatorRecords(uses))) })
            }
        case .changeOperator(let caller, let change): self.change(id, caller, .changeOperator(change), answer: .done)
        default: refuseAtOnce(id, .notFound("no such call"))
        }
    }

    private mutating func query(
        _ id: RequestID, _ caller: Caller, _ answer: @escaping @Sendable (Registry) -> Result<Response, Refusal>
    ) {
        if isOperator(id, caller) { start(id, RegistryQuery(request: id, answer: answer)) }
    }

    private mutating func change(
        _ id: RequestID, _ caller: Caller, _ command: RegistryCommand, answer: Response
    ) {
        if isOperator(id, caller) { start(id, RegistryCall(request: id, command: command, answer: answer)) }
    }

    private mutating func put(_ id: RequestID, _ caller: Caller, _ name: ServiceName, _ change: ServiceChange) {
        guard isOperator(id, caller) else { return }
        for setting in change.settings where !setting.name.allowed.contains(setting.value) {
            let range = setting.name.allowed
            return refuseAtOnce(
                id,
                .invalidFields(
                    field: setting.name.rawValue, detail: "\(range.lowerBound) to \(range.upperBound)"))
        }
        if let refusal = discoveryRefusal(for: change, of: name) { return refuseAtOnce(id, refusal) }
        if let contradiction = contradiction(in: change, of: name) { return refuseAtOnce(id, contradiction) }
        start(id, RegistryCall(request: id, command: .putService(name, change), answer: .done))
    }

    /// Refuses a `discoverFor` that could never mark a user. It may name a service that does not exist yet, so that two
    /// services can name each other.
    private func discoveryRefusal(for change: ServiceChange, of name: ServiceName) -> Refusal? {
        guard let targets = change.discoverFor else { return nil }
        let existing = node.registry.service(name)
        guard (change.schema ?? existing?.schema) == .users else {
            return .invalidFields(field: "discoverFor", detail: "Only a service of schema users discovers users.")
        }
        let platform = change.platform ?? existing?.platform ?? .x
        return targets.compactMap(node.registry.service).first { $0.platform != platform }.map {
            .invalidFields(field: "discoverFor", detail: "The service \($0.name) is for another platform.")
        }
    }

    /// Refuses `leaseSeconds` above `maxLeaseSeconds`, because such a lease could never be renewed. The check uses the
    /// local registry, so concurrent changes can bypass it. Leases are then granted for `maxLeaseSeconds`.
    private func contradiction(in change: ServiceChange, of name: ServiceName) -> Refusal? {
        let named = Set(change.settings.map(\.name))
        guard named.contains(.leaseSeconds) || named.contains(.maxLeaseSeconds) else { return nil }
        var settings = node.registry.service(name)?.settings ?? ServiceSettings()
        for setting in change.settings { settings[setting.name] = setting.value }
        guard settings.leaseSeconds > settings.maxLeaseSeconds else { return nil }
        return named.contains(.leaseSeconds)
            ? .invalidFields(
                field: "leaseSeconds", detail: "It is at most maxLeaseSeconds, which is \(settings.maxLeaseSeconds).")
            : .invalidFields(
                field: "maxLeaseSeconds", detail: "It is at least leaseSeconds, which is \(settings.leaseSeconds).")
    }

    /// Creates an invite of 128 random bits. Its text is returned once, and only its digest is stored.
    private mutating func invite(_ id: RequestID, _ caller: Caller, _ uses: Int, _ seconds: Int) {
        guard isOperator(id, caller) else { return }
        guard (1...Limits.usesPerInvite).contains(uses) else {
            return refuseAtOnce(id, .invalidFields(field: "uses", detail: "1 to \(Limits.usesPerInvite)"))
        }
        guard (1...Limits.inviteSeconds).contains(seconds) else {
            return refuseAtOnce(id, .invalidFields(field: "expiresInSeconds", detail: "1 to \(Limits.inviteSeconds)"))
        }
        start(id, InviteCreation(request: id, uses: uses, expiresAt: node.now.wall.adding(seconds: seconds)))
    }
}
