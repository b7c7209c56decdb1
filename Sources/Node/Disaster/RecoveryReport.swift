/// The outcome of a recovery for each group in a data folder.
package struct RecoveryReport: Codable, Hashable, Sendable {
    /// The outcome for one group.
    package struct Group: Codable, Hashable, Sendable {
        /// The action taken for a group.
        package enum Outcome: String, Codable, Hashable, Sendable {
            /// This node's replica is the only voter now.
            case recovered
            /// Unchanged: the group still has a majority, or another replica must recover it.
            case leftAlone
        }

        /// `registry` or `shard N`.
        package var name: String
        /// The action taken.
        package var outcome: Outcome
        /// The last index in this replica's log. Later entries are lost, even if other replicas committed them.
        package var lastEntry: UInt64
        /// The last index known to be committed. Later entries are kept, although they may never have been
        /// acknowledged.
        package var committedEntry: UInt64
    }

    /// The time of the recovery, in RFC 3339 format.
    package var at: String
    /// The cluster's id.
    package var cluster: String
    /// The name of the recovered node.
    package var node: String
    /// Names of the members that were treated as lost.
    package var gone: [String]
    /// The groups, starting with the registry.
    package var groups: [Group]

    /// How many groups were changed.
    package var recovered: Int { groups.count { $0.outcome == .recovered } }
}
