/// The cluster as the answering node sees it.
public struct Cluster: Decodable, Hashable, Sendable {
    /// A node of the cluster.
    public struct Member: Decodable, Hashable, Sendable {
        /// Its name.
        public let name: String
        /// Its identity.
        public let id: String
        /// Where clients reach it, `HOST:PORT`.
        public let http: String
        /// Where other nodes reach it, `HOST:PORT`.
        public let peer: String
        /// `joining`, `active`, `draining` or `lost`.
        public let state: String
        /// `alive`, `suspect` or `dead`.
        public let health: String
        /// Its failure zone.
        public let zone: String
        /// Its share of the shards, relative to others.
        public let weight: Int
        /// Replicas that it holds.
        public let shards: Int
        /// Shards that it leads.
        public let leaders: Int
        /// Its clock's offset from the median of the other nodes.
        public let clockOffsetSeconds: Double?
    }

    /// A replica of a shard.
    public struct Replica: Decodable, Hashable, Sendable {
        /// The name of the node that holds it.
        public let node: String
        /// `voter` or `learner`.
        public let role: String
        /// The last log index that it applied.
        public let applied: Int
        /// The digest of its contents, if requested.
        public let digest: String?
    }

    /// A running or waiting change of a shard's replicas or leader.
    public struct Move: Decodable, Hashable, Sendable {
        /// The destination node; `nil` if a replica is only being removed.
        public let to: String?
        /// `adding`, `copying`, `joint`, `leading`, `removing`, or `waiting` for a node that is not alive.
        public let stage: String
        /// 0 to 100 while copying.
        public let percent: Int?
    }

    /// A shard.
    public struct Shard: Decodable, Hashable, Sendable {
        /// Its number, as text like every id.
        public let id: String
        /// The node that leads it; `nil` while none does.
        public let leader: String?
        /// The term of its leader.
        public let term: Int
        /// Its current replicas.
        public let replicas: [Replica]
        /// The nodes that the hash ring assigns it to.
        public let target: [String]
        /// The current move, if any.
        public let move: Move?
    }

    /// The cluster's id.
    public let id: String
    /// The version of the commands in use.
    public let stateVersion: Int
    /// The nodes.
    public let members: [Member]
    /// The shards.
    public let shards: [Shard]
    /// Whether every shard is on its target nodes.
    public let balanced: Bool
    /// Every shard is served.
    public let healthy: Bool
    /// Shards with fewer live replicas than they should have.
    public let underReplicated: Int
}
