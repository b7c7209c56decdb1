import Checks
import HashRing

/// Changes the registry. A change of services or settings is applied by every shard before the caller is answered, so
/// it is then in force everywhere.
struct RegistryCall: Operation {
    enum Step { case applied, configured(ShardID), rested }

    let command: RegistryCommand
    var response = Response.done
    var missing: [ShardID] = []
    var outstanding = 0

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) { node.propose(command, then(.applied)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .applied:
            if case .registry(.service(let service, let created)) = reply {
                response = .service(service, created: created)
            } else {
                try reply.expect(registry: .done)
            }
            applied(in: &node)
        case .configured(let shard):
            outstanding -= 1
            if reply.loss != nil { missing.append(shard) }
            guard outstanding == 0 else { return }
            // A shard without a leader is configured by its next one anyway. The retry only confirms that.
            if missing.isEmpty { node.finish(response) } else { node.wake(after: Limits.recoveryRetry, then(.rested)) }
        case .rested: configure(in: &node)
        }
    }

    private mutating func applied(in node: inout NodeContext) {
        switch command {
        case .putSettings(let settings): response = .settings(settings)
        case .patchSettings: response = .settings(node.registry.settings)
        case .putService, .setServiceState: break
        case .found, .createInvite, .useInvite, .putMember, .layOut, .join, .setMemberState, .removeMember, .addReplica,
            .removeReplica, .createJoinToken, .pin, .rotateGossipKey, .promoteGossipKey, .raiseStateVersion,
            .changeOperator, .noteOperatorUse:
            return node.finish(response)
        }
        missing = node.shards
        configure(in: &node)
    }

    private mutating func configure(in node: inout NodeContext) {
        outstanding = missing.count
        for shard in missing { node.propose(.configure(node.registry.domain), to: shard, then(.configured(shard))) }
        missing = []
    }
}

/// A linearizable read of the registry.
struct RegistryQuery: Operation {
    let answer: @Sendable (Registry) -> Response

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) { node.refreshRegistry(thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        try reply.expect(registry: .current)
        node.finish(answer(node.registry))
    }
}

extension RegistryCommand {
    var needs: Needs {
        switch self {
        case .putService(_, let change): Needs(version: change.stateVersion)
        case .putSettings(let settings): .bluesky(if: settings.publicPage)
        case .patchSettings(let change): .bluesky(if: change.publicPage == true)
        case .found, .setServiceState, .createInvite, .useInvite, .putMember, .layOut, .join, .setMemberState,
            .removeMember, .addReplica, .removeReplica, .createJoinToken, .pin, .rotateGossipKey, .promoteGossipKey,
            .raiseStateVersion, .changeOperator, .noteOperatorUse:
            Needs()
        }
    }
}

extension ServiceChange {
    fileprivate var stateVersion: UInt32 {
        let ofSettings = settings.map(\.name.stateVersion).max() ?? 1
        return max(
            ofSettings, schema?.stateVersion ?? 1, discoverFor == nil ? 1 : StateVersion.relationsAndTrust,
            platform == .bluesky ? StateVersion.bluesky : 1, direction == nil ? 1 : StateVersion.datasets)
    }

    /// Refuses a change with a setting that is out of range or contradicts another.
    func refusal(for name: ServiceName, in registry: Registry) -> Refusal? {
        settings.compactMap { Refusal.ifOutside($0.name.allowed, $0.value, $0.name.rawValue) }.first
            ?? discoveryRefusal(of: name, in: registry) ?? directionRefusal(of: name, in: registry)
            ?? contradiction(of: name, in: registry)
    }

    private func directionRefusal(of name: ServiceName, in registry: Registry) -> Refusal? {
        guard let direction else { return nil }
        guard (self.schema ?? registry.service(name)?.schema) == .users else {
            return .invalidFields(field: "direction", detail: "Only a service of schema users reads lists.")
        }
        guard let named = name.direction, named != direction else { return nil }
        return .invalidFields(
            field: "direction",
            detail: "The name \(name) means \(named.rawValue), and older volunteers go by the name. "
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
        let platform = self.platform ?? existing?.platform ?? .x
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
                field: "leaseSeconds", detail: "It is at most maxLeaseSeconds, which is \(settings.maxLeaseSeconds).")
            : .invalidFields(
                field: "maxLeaseSeconds", detail: "It is at least leaseSeconds, which is \(settings.leaseSeconds).")
    }
}

/// Creates an invite with a random text. The text is returned only after the registry has committed its digest.
struct InviteCreation: Operation {
    let uses: Int
    let expiresAt: Timestamp
    var text = ""

    var delivery: DeliveryOutcome { .unknown }

    mutating func begin(in node: inout NodeContext) {
        text = Self.text(of: UInt128(node.random.word()) << 64 | UInt128(node.random.word()))
        let digest = node.identity.inviteDigest(text)
        node.propose(.createInvite(digest: digest, uses: uses, expiresAt: expiresAt), thenResume)
    }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        try reply.expect(registry: .done)
        node.finish(.invite(text, expiresAt: expiresAt))
    }

    /// 22 characters of base64url.
    private static func text(of bits: UInt128) -> String {
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)
        let characters = stride(from: 126, through: 0, by: -6).map { alphabet[Int(bits >> UInt128($0) & 63)] }
        return String(decoding: characters, as: UTF8.self)
    }
}
