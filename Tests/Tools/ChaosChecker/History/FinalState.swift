import CrawlModel

/// The state that the cluster reports after all faults are healed and the work has ended.
package struct FinalState: Codable, Sendable {
    package struct User: Codable, Sendable {
        /// The state of its task.
        package var state: String
        package var verdicts: [Verdict]

        package init(state: String, verdicts: [Verdict]) {
            self.state = state
            self.verdicts = verdicts
        }
    }

    package struct Verdict: Codable, Sendable {
        package var verdict: String
        package var validFrom: Double
        package var validTo: Double?
        package var clients: [String]
        package var leases: [String]

        package init(verdict: String, validFrom: Double, validTo: Double?, clients: [String], leases: [String]) {
            self.verdict = verdict
            self.validFrom = validFrom
            self.validTo = validTo
            self.clients = clients
            self.leases = leases
        }
    }

    /// A client's statistics.
    package struct Client: Codable, Sendable {
        package var assigned: Int
        package var done: Int
        package var released: Int
        package var held: Int
        /// Accepted results, of any verdict.
        package var results: Int?
        /// The state of its registration, as the API names it.
        package var state: String?

        package init(
            assigned: Int, done: Int, released: Int, held: Int, results: Int? = nil, state: String? = nil
        ) {
            self.assigned = assigned
            self.done = done
            self.released = released
            self.held = held
            self.results = results
            self.state = state
        }
    }

    /// A replica's report about its contents.
    package struct Replica: Codable, Sendable {
        package var node: String
        package var digest: String?
        /// The last entry that it has applied.
        package var index: UInt64

        package init(node: String, digest: String?, index: UInt64) {
            self.node = node
            self.digest = digest
            self.index = index
        }
    }

    /// Only the users that exist.
    package var users: [String: User] = [:]
    /// The users in the export.
    package var exported: Set<String> = []
    package var clients: [String: Client] = [:]
    /// Whether the run waited until all abandoned leases had expired.
    package var hasEnded = false
    /// Tasks that are neither done nor failed, according to the counts.
    package var waiting = 0
    package var shards: [String: [Replica]] = [:]
    package var crawl: CrawlRecord?
    package var datasets: DatasetLedger?
    package var outreach: OutreachRecord?

    package init() {}

    /// Whether every replica has reported its digest, and those of each shard are at the same index.
    package var isDigested: Bool { !shards.isEmpty && shards.values.allSatisfy(Self.isDigested) }

    /// Keeps the first complete answer of each shard, so that all shards need not be at rest in the same moment.
    package mutating func note(_ replicas: [Replica], of shard: String) {
        if !Self.isDigested(shards[shard] ?? []) { shards[shard] = replicas }
    }

    private static func isDigested(_ replicas: [Replica]) -> Bool {
        replicas.allSatisfy { $0.digest != nil } && Set(replicas.map(\.index)).count == 1
    }
}
