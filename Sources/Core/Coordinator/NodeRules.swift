import Consensus
import ShardMessages
import Values

/// The rules of a node that a test cannot break through its inputs and effects. The extension below defines them.
///
/// They form a protocol so that a test can replace one rule with a wrong one and show that the mistake is detected.
package protocol NodeRules: RaftRules {
    func outcome(beforeCommitOf command: Command) -> Outcome?
    func isOnRing(_ member: Registry.Member, health: ClusterView.Health) -> Bool
    var choosesVotersByZone: Bool { get }
    func apply(_ command: RegistryCommand, at stamp: Timestamp, to registry: inout Registry) -> RegistryOutcome
    var entriesKeptForFollowers: UInt64 { get }
    var holdsLogForCopy: Bool { get }
    var onGroupAccess: (@Sendable (_ count: Int) -> Void)? { get }
}

/// The correct rules, with none replaced.
package struct StandardNodeRules: NodeRules {
    package init() {}
}

extension NodeRules {
    /// An operation learns no outcome before its command is committed and applied.
    package func outcome(beforeCommitOf command: Command) -> Outcome? { nil }

    /// The ring depends only on the registry. Nodes may disagree about a member's health.
    package func isOnRing(_ member: Registry.Member, health: ClusterView.Health) -> Bool {
        member.state == .active && !member.isLeaving
    }

    /// A group's voters are spread over the zones (I22).
    package var choosesVotersByZone: Bool { true }

    /// Only its committed commands change the registry.
    package func apply(_ command: RegistryCommand, at stamp: Timestamp, to registry: inout Registry) -> RegistryOutcome
    {
        registry.apply(command, at: stamp)
    }

    /// A follower that lags a little needs no snapshot.
    package var entriesKeptForFollowers: UInt64 { Limits.entriesKeptForFollowers }

    /// The entries after a snapshot stay in the log until its receiver has them.
    package var holdsLogForCopy: Bool { true }

    /// Lets a test count the coordinator's work.
    package var onGroupAccess: (@Sendable (_ count: Int) -> Void)? { nil }
}
