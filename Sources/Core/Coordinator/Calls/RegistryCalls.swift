import HashRing
import ShardMessages
import Values

/// Changes the registry. A change of services or settings is applied by every shard before the caller is answered, so
/// it is then in force everywhere.
package struct RegistryCall<Answer: Sendable>: OperatorCall {
    enum Step { case applied, configured(ShardID, Answer), rested(Answer) }

    package let command: RegistryCommand
    /// Makes the answer from the outcome and the changed registry; `nil` if the outcome is a refusal.
    private let answer: @Sendable (RegistryOutcome, Registry) -> Answer?
    private var missing: [ShardID] = []
    private var outstanding: Int = 0

    private init(_ command: RegistryCommand, answer: @escaping @Sendable (RegistryOutcome, Registry) -> Answer?) {
        (self.command, self.answer) = (command, answer)
    }

    /// Any change whose caller needs only to know that it is made.
    package init(_ command: RegistryCommand) where Answer == Void {
        self.init(command) { outcome, _ in if case .refused = outcome { nil } else { () } }
    }

    package static func putService(_ name: ServiceName, _ change: ServiceChange) -> Self
    where Answer == Upserted<Service> {
        Self(.putService(name, change)) { outcome, _ in
            if case .service(let service, let isNew) = outcome { Upserted(service, isNew: isNew) } else { nil }
        }
    }

    package static func setState(of name: ServiceName, to state: Service.State) -> Self where Answer == Service {
        Self(.setServiceState(name, state)) { outcome, _ in
            if case .service(let service, _) = outcome { service } else { nil }
        }
    }

    package static func changeSettings(_ change: SettingsChange) -> Self where Answer == ClusterSettings {
        Self(.patchSettings(change)) { outcome, registry in outcome == .done ? registry.settings : nil }
    }

    var needs: Needs { command.needs }

    func refusal(in cluster: some ClusterFacts) -> Refusal? {
        if case .putService(let name, let change) = command {
            change.refusal(for: name, in: cluster.registry)
        } else {
            nil
        }
    }

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) { node.propose(command, then(.applied)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .applied:
            guard case .registry(let outcome) = reply, let answer = answer(outcome, node.registry) else {
                throw reply.failure
            }
            guard command.configuresShards else { return finish(answer, in: &node) }
            missing = node.shards
            configure(answering: answer, in: &node)
        case .configured(let shard, let answer):
            outstanding -= 1
            if reply.loss != nil { missing.append(shard) }
            guard outstanding == 0 else { return }
            guard !missing.isEmpty else { return finish(answer, in: &node) }
            // A shard without a leader is configured by its next one anyway. The retry only confirms that.
            node.wake(after: Limits.recoveryRetry, then(.rested(answer)))
        case .rested(let answer): configure(answering: answer, in: &node)
        }
    }

    private mutating func configure(answering answer: Answer, in node: inout NodeContext) {
        outstanding = missing.count
        for shard in missing {
            node.propose(.configure(node.registry.domain), to: shard, then(.configured(shard, answer)))
        }
        missing = []
    }
}

/// Reads the registry, without the cluster's keys.
package struct RegistryReadCall: CoordinatorCall {
    private let isForBackup: Bool

    package init(isForBackup: Bool = false) { self.isForBackup = isForBackup }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Registry> {
        Plan(
            RegistryQuery { registry in
                var shown: Registry = registry
                shown.secrets = ClusterSecrets()
                return shown
            }, needs: isForBackup ? .belowFloor() : Needs())
    }
}

/// Lists the operators.
package struct OperatorsCall: CoordinatorCall {
    package init() {}

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<[OperatorRecord]> {
        Plan(RegistryQuery { [uses = cluster.operatorUses] in $0.operatorRecords(uses) }, needs: .belowFloor())
    }
}

/// A linearizable read of the registry.
private struct RegistryQuery<Answer: Sendable>: Operation {
    let answer: @Sendable (Registry) -> Answer

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) { node.refreshRegistry(thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        try reply.expect(registry: .current)
        finish(answer(node.registry), in: &node)
    }
}

extension RegistryCommand {
    /// Whether it changes the part of the registry that shards keep a copy of.
    fileprivate var configuresShards: Bool {
        switch self {
        case .putSettings, .patchSettings, .putService, .setServiceState, .steerCrawl: true
        case .found, .createInvite, .useInvite, .putMember, .layOut, .join, .setMemberState, .removeMember, .addReplica,
            .removeReplica, .createJoinToken, .pin, .rotateGossipKey, .promoteGossipKey, .raiseStateVersion,
            .changeOperator, .noteOperatorUse, .revokeInvite, .spendTicket, .joinBySecret, .noteBackup, .noteEra:
            false
        }
    }

    var needs: Needs {
        switch self {
        case .putService(_, let change): Needs(version: change.stateVersion)
        case .putSettings(let settings): Needs(version: SettingsChange(settings).stateVersion)
        case .patchSettings(let change): Needs(version: change.stateVersion)
        case .noteBackup: .belowFloor(since: StateVersion.clusterSecret)
        // The founding node can be removed only if there is another operator than its own.
        case .changeOperator: .belowFloor()
        case .found, .setServiceState, .createInvite, .useInvite, .putMember, .layOut, .join, .setMemberState,
            .removeMember, .addReplica, .removeReplica, .createJoinToken, .pin, .rotateGossipKey, .promoteGossipKey,
            .raiseStateVersion, .noteOperatorUse, .revokeInvite, .spendTicket, .joinBySecret, .steerCrawl, .noteEra:
            Needs()
        }
    }
}
