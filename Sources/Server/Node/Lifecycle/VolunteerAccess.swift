import Coding
import Coordinator
import Cryptography
import Datasets
import HashRing
import Routes
import ShardMessages
import Values

/// What a node does for the volunteer in its own process. It acts with the node's rights, because only the founding node
/// has an operator's token.
package struct VolunteerAccess: Sendable {
    private static let smallestID: UInt64 = 100_000_000_000_000_000

    private let node: NodeID
    private let clusterKey: [UInt8]
    private let environment: HTTPEnvironment

    init(node: NodeID, clusterKey: [UInt8], environment: HTTPEnvironment) {
        self.node = node
        self.clusterKey = clusterKey
        self.environment = environment
    }

    /// It repeats a call while a shard has no leader.
    private var patient: DatasetAccess { environment.datasets(for: .node) }

    package var isPlayground: Bool { environment.registry()?.isPlayground == true }

    /// The id of the client that confirms for this node. It is the same at every start.
    package var confirmerID: String { confirmerID(of: node) }

    /// No stranger can work it out. Between its reset and its registration, anybody could claim it.
    private func confirmerID(of node: NodeID) -> String {
        let digest: [UInt8] = SHA256.hash(Array("confirmer".utf8) + node.encoded() + clusterKey)
        let number: UInt64 = digest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        return String(Self.smallestID + number % (9 * Self.smallestID))
    }

    /// Whether a service with spot checks has work that the platform's checker can do. It asks no other node.
    package func hasSampledWork(on platform: Platform) async -> Bool {
        guard let services = try? await environment.performer.run(ServicesWithWorkCall(), for: .node)
        else { return false }
        return services.contains { $0.platform == platform && $0.settings.trust == .sampled && !$0.settings.ownChecker }
    }

    /// Whether any result on the platform waits for a confirmation.
    package func hasUnconfirmedResults(on platform: Platform) async -> Bool {
        guard await hasSampledWork(on: platform), let registry = environment.registry(),
            let statistics = try? await environment.performer.run(
                QueryCall.statistics(), for: .node, stale: StaleRead())
        else { return false }
        return statistics.totals.trust.services.contains {
            registry.service($0.service)?.platform == platform && $0.awaitingSecond + $0.awaitingThird > 0
        }
    }

    /// Whether an operator, or its own faults, have put the client into quarantine. That outlasts unregistering.
    package func isQuarantined(_ id: String) async throws -> Bool {
        guard let client = ClientID(id) else { return false }
        do {
            let record: ClientRecord = try await patient.run(ClientCall(client: client))
            return record.state == .quarantined || record.state == .unregistered && record.reason != nil
        } catch Refusal.notFound {
            return false
        }
    }

    /// Registers a client without an invite, and vouches for it, unless an operator has ended that.
    ///
    /// - Parameter hasNewSecret: whether the id may be known with another secret.
    package func enrol(_ id: String, named name: String, secret: String, hasNewSecret: Bool) async throws {
        guard let client = ClientID(id), let hash = SecretHash(ofSecret: secret.utf8) else {
            throw Refusal.unauthenticated
        }
        if hasNewSecret { try await runIfKnown(ResetCall(client: client)) }
        let registration = Registration(screenName: name, secret: hash, capability: nil, invited: true)
        for command in [Command.register(client, registration), .vouch(client, .invited)] {
            try await patient.run(CommandCall(command, to: .client(client)))
        }
    }

    /// Unregisters a client. That ends its leases, and nobody waits for its confirmations any more.
    package func dismiss(_ id: String) async throws {
        if let client = ClientID(id) { try await runIfKnown(UnregisterCall(client: client)) }
    }

    /// A node that is down or removed cannot say that it confirms no more.
    package func dismissConfirmersOfAbsentNodes() async throws {
        let members: [ClusterView.Member] = try await environment.performer.run(ClusterCall(), for: .node).members
        let absent: [NodeID] = members.filter { $0.health == .dead }.map(\.id) + (environment.registry()?.removed ?? [])
        for node in absent { try await dismiss(confirmerID(of: node)) }
    }

    /// Lets the status say why the volunteer cannot reach its platform; `nil` once it can.
    package func noteObstacle(_ cause: String?) { environment.blueskyObstacle.set(cause) }

    private func runIfKnown(_ call: some CoordinatorCall<Void>) async throws {
        do { try await patient.run(call) } catch Refusal.notFound {
            // The cluster has never seen this client.
        }
    }
}
