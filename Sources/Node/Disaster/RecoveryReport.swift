/// The outcome of a recovery for each group in a data folder.
public struct RecoveryReport: Codable, Hashable, Sendable {
    /// The outcome for one group.
    public struct Group: Codable, Hashable, Sendable {
        /// The action taken for a group.
        public enum Outcome: String, Codable, Hashable, Sendable {
            /// This node's replica is the only voter now.
            case recovered
            /// Unchanged: the group still has a majority, or another replica must recover it.
            case leftAlone
        }

        /// `registry` or `shard N`.
        public var name: String
        /// The action taken.
        public var outcome: Outcome
        /// The last index in this replica's log. Later entries are lost, even if other replicas committed them.
        public var lastEntry: UInt64
        /// The last index known to be committed. Later entries are kept, although they may never have been
        /// acknowledged.
        public var committedEntry: UInt64
    }

    /// The time of the recovery, in RFC 3339 format.
    public var at: String
    /// The cluster's id.
    public var cluster: String
    /// The name of the recovered node.
    public var node: String
    /// Names of the members that were treated as lost.
    public var gone: [String]
    /// The groups, starting with the registry.
    public var groups: [Group]

    /// How many groups were changed.
    public var recovered: Int { groups.count { $0.outcome == .recovered } }
}
