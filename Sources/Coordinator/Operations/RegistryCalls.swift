import Checks
import HashRing

/// Changes the registry. A change of services or settings is applied by every shard before the caller is answered, so
/// it is then in force everywhere.
struct RegistryCall: Operation {
    let request: RequestID
    let command: RegistryCommand
    /// The response for the outcome `done`. Service commands return the service instead.
    let answer: Response
    private var outcome: Response?
    private var missing: [ShardID] = []
    private var outstanding = 0

    init(request: RequestID, command: RegistryCommand, answer: Response) {
        self.request = request
        self.command = command
        self.answer = answer
    }

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin: node.propose(command, step: 0)
        case .registry(_, .success(let outcome)): return applied(outcome, in: &node)
        case .registry(_, .failure(let loss)):
            node.refuse(request, loss)
            return .finished
        case .outcome(let shard, let result):
            outstanding -= 1
            if case .failure = result { missing.append(node.shards[shard]) }
            if outstanding == 0 { return configured(in: &node) }
        case .due: configure(in: &node)
        default: break
        }
        return .running
    }

    private mutating func applied(_ outcome: RegistryOutcome, in node: inout NodeContext) -> Progress {
        switch outcome {
        case .refused(let refusal):
            node.refuse(request, refusal.refusal)
            return .finished
        case .service(let service, let created): self.outcome = .service(service, created: created)
        case .done: self.outcome = answer
        case .current: break
        }
        switch command {
        case .patchSettings:
            self.outcome = .settings(node.registry.settings)
            fallthrough
        case .putService, .setServiceState, .putSettings:
            missing = node.shards
            configure(in: &node)
            return .running
        case .found, .createInvite, .useInvite, .putMember, .layOut, .join, .setMemberState, .removeMember, .addReplica,
            .removeReplica, .createJoinToken, .pin, .rotateGossipKey, .promoteGossipKey, .raiseStateVersion,
            .changeOperator, .noteOperatorUse:
            node.reply(request, answer)
            return .finished
        }
    }

    private mutating func configure(in node: inout NodeContext) {
        outstanding = missing.count
        for shard in missing { node.propose(.configure(node.registry.domain), to: shard, step: shard.index) }
        missing = []
    }

    private func configured(in node: inout NodeContext) -> Progress {
        guard missing.isEmpty else {
            // A shard has no leader. Its next leader configures it anyway; the retry only confirms that.
            node.wake(after: Limits.recoveryRetry)
            return .running
        }
        node.reply(request, outcome ?? answer)
        return .finished
    }
}

/// A linearizable read of the registry.
struct RegistryQuery: Operation {
    let request: RequestID
    let answer: @Sendable (Registry) -> Result<Response, Refusal>

    var delivery: DeliveryOutcome { .notApplied }

    func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin:
            node.refreshRegistry(step: 0)
            return .running
        case .registry(_, .success): node.reply(request, answer(node.registry))
        case .registry(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }
}

extension ServiceChange {
    /// Refuses a change with a setting that is out of range or contradicts another.
    func check(for name: ServiceName, in registry: Registry) throws(Refusal) {
        for setting in settings { try Refusal.check(setting.value, in: setting.name.allowed, setting.name.rawValue) }
        if let refusal = discoveryRefusal(of: name, in: registry) ?? contradiction(of: name, in: registry) {
            throw refusal
        }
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
    let request: RequestID
    let uses: Int
    let expiresAt: Timestamp
    private var text = ""

    init(request: RequestID, uses: Int, expiresAt: Timestamp) {
        self.request = request
        self.uses = uses
        self.expiresAt = expiresAt
    }

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin:
            text = Self.text(of: UInt128(node.randomWord()) << 64 | UInt128(node.randomWord()))
            let digest = node.identity.inviteDigest(text)
            node.propose(.createInvite(digest: digest, uses: uses, expiresAt: expiresAt), step: 0)
            return .running
        case .registry(_, .success(.refused(let refusal))): node.refuse(request, refusal.refusal)
        case .registry(_, .success): node.reply(request, .invite(text, expiresAt: expiresAt))
        case .registry(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }

    /// 22 characters of base64url.
    private static func text(of bits: UInt128) -> String {
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)
        let characters = stride(from: 126, through: 0, by: -6).map { alphabet[Int(bits >> UInt128($0) & 63)] }
        return String(decoding: characters, as: UTF8.self)
    }
}
