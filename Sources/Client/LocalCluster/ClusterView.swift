/// The answer to `GET /v1/cluster`, as far as scripts and tests need it. It is independent of the node's own types.
package struct ClusterView: Decodable, Sendable {
    package struct Member: Decodable, Sendable {
        package let name, state, health: String
        package let shards, leaders: Int
        package let clockOffsetSeconds: Double
    }

    package struct Shard: Decodable, Sendable {
        package let id: String
        package let leader: String?
        package let term: UInt64
        package let replicas: [Replica]
        /// The nodes on which it belongs, with the preferred leader first.
        package let target: [String]
        fileprivate let move: Move?
    }

    fileprivate struct Move: Decodable, Sendable {
        let stage: String
    }

    package struct Replica: Decodable, Sendable {
        package let node: String
        package let applied: UInt64
        package let digest: String?
    }

    package struct Zone: Decodable, Sendable {
        package let name: String
        package let survivesLoss: Bool
    }

    package let members: [Member]
    package let shards: [Shard]
    /// `nil` if no member has a zone.
    package let zones: [Zone]?
    package let status: String?
    package let survivesFailures: Int?
    private let healthy, balanced: Bool
    private let underReplicated: Int
    private let registryUnderReplicated: Bool?

    /// The members' names, sorted.
    package var names: [String] { members.map(\.name).sorted() }
    /// The member that leads the most shards.
    package var busiest: String { members.max { $0.leaders < $1.leaders }?.name ?? "" }
    package func member(_ name: String) -> Member? { members.first { $0.name == name } }

    /// Whether every shard has a leader and is where it belongs, and no node is joining.
    package var isSettled: Bool { healthy && balanced && !members.contains { $0.state == "joining" } }
    /// Whether all members are alive and no replica is missing.
    package var isComplete: Bool {
        underReplicated == 0 && registryUnderReplicated != true && members.allSatisfy { $0.health == "alive" }
    }
    /// Whether a shard cannot move, because it needs a node that is not alive.
    package var hasWaitingMoves: Bool { shards.contains { $0.move?.stage == "waiting" } }

    /// Whether it is settled with exactly these members, all of them active.
    package func isSettled(with names: some Sequence<String>) -> Bool {
        isSettled && self.names == names.sorted() && members.allSatisfy { $0.state == "active" }
    }

    /// The last entry that any replica has applied, by shard.
    package var progress: [String: UInt64] {
        Dictionary(shards.map { ($0.id, $0.replicas.map(\.applied).max() ?? 0) }, uniquingKeysWith: max)
    }

    /// The replicas that have not reached an earlier ``progress``.
    package func replicas(behind progress: [String: UInt64]) -> [Replica] {
        shards.flatMap { shard in shard.replicas.filter { $0.applied < progress[shard.id] ?? 0 } }
    }

    /// One line for a failure's message.
    package var summary: String {
        let members = members.map { "\($0.name) \($0.state) \($0.health) \($0.shards)/\($0.leaders)" }
        return "\(members) healthy \(healthy) balanced \(balanced) under-replicated \(underReplicated)"
    }
}
