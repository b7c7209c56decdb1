import Consensus
import Coordinator
import HashRing
import ShardMessages
import Values

/// A client that sends many concurrent, harmless requests to the node named by ``Blackboard/flooded``.
///
/// The rate limiter belongs to the HTTP layer, which is not simulated, so every request reaches the coordinator.
final class Flood: SimulatedActor {
    /// The same concurrency as in the chaos run.
    private static let concurrency = 24
    /// An id that no volunteer uses.
    private static let client = ClientID(rawValue: 999)
    private static let secret = SecretHash.simulated(99)

    private let blackboard: Blackboard
    private let findings: Findings
    private var open: Set<RequestID> = []
    private var isRegistered = false

    init(blackboard: Blackboard, findings: Findings) {
        self.blackboard = blackboard
        self.findings = findings
    }

    private var caller: Caller { .client(Self.client, Self.secret) }

    func act(as number: Int, in cluster: SimulatedCluster) {
        defer { cluster.wake(number, after: cluster.draw(blackboard.flooded == nil ? 100...400 : 5...30)) }
        guard let node = blackboard.flooded, !node.isRetired else { return }
        while open.count < Self.concurrency {
            guard let id = cluster.submit(request(in: cluster), at: node, by: number) else { return }
            open.insert(id)
        }
    }

    private func request(in cluster: SimulatedCluster) -> AnyRequest {
        guard isRegistered else {
            let registration = Registration(
                screenName: "flood", secret: Self.secret, capability: Capability(usersPerWindow: 1_000_000),
                invited: false)
            return RegistrationCall(client: Self.client, registration: registration).by(.nobody)
        }
        if cluster.random.oneIn(2) { return LeasesCall().by(caller) }
        let shards = cluster.allShards
        let shard = shards[Int.random(in: shards.indices, using: &cluster.random)]
        let invented = LeaseID(shard: shard, secret: UInt128(cluster.random.next() as UInt64))
        return ReportCall(lease: invented, rows: [], release: true).by(caller)
    }

    func answered(
        _ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {
        open.remove(id)
        switch answer {
        case .success(is Upserted<ClientRecord>): isRegistered = true
        case .success(let leases as [LeaseRecord]) where leases.isEmpty: break
        case .success(let response): findings.report("the flood was answered \(response)")
        case .failure(.internalError(let detail)): findings.report("internal error: \(detail)")
        case .failure: break
        }
    }

    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) { open.remove(id) }
}
