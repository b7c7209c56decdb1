import Coordinator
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
    private let environment: HTTPEnvironment

    init(node: NodeID, environment: HTTPEnvironment) {
        self.node = node
        self.environment = environment
    }

    /// It repeats a call while a shard has no leader.
    private var patient: DatasetAccess { environment.datasets(for: .node) }

    package var isPlayground: Bool { environment.registry()?.isPlayground == true }

    /// The id of the client that confirms for this node. It is the same at every start.
    package var confirmerID: String {
        String(Self.smallestID + UInt64(truncatingIfNeeded: node.rawValue) % (9 * Self.smallestID))
    }

    /// Whether a service with spot checks has work that the platform's checker can do. It asks no other node.
    package func hasSampledWork(on platform: Platform) async -> Bool {
        guard let registry = environment.registry(), registry.stateVersion >= StateVersion.safeDefaults,
            let services = try? await environment.performer.run(ServicesWithWorkCall(), for: .node)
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

    /// Registers a client without an invite, and vouches for it.
    ///
    /// - Parameter hasNewSecret: whether the id may be known with another secret.
    package func enrol(_ id: String, named name: String, secret: String, hasNewSecret: Bool) async throws {
        guard let client = ClientID(id), let hash = SecretHash(ofSecret: secret.utf8) else {
            throw Refusal.unauthenticated
        }
        if hasNewSecret { try await runIfKnown(ResetCall(client: client)) }
        let registration = Registration(screenName: name, secret: hash, capability: nil, invited: true)
        for command in [Command.register(client, registration), .vouch(client, .given)] {
            try await patient.run(CommandCall(command, to: .client(client)))
        }
    }

    /// Unregisters a client. That ends its leases, and nobody waits for its confirmations any more.
    package func dismiss(_ id: String) async throws {
        if let client = ClientID(id) { try await runIfKnown(UnregisterCall(client: client)) }
    }

    /// Lets the status say why the volunteer cannot reach its platform; `nil` once it can.
    package func noteObstacle(_ cause: String?) { environment.blueskyObstacle.set(cause) }

    private func runIfKnown(_ call: some CoordinatorCall<Void>) async throws {
        do { try await patient.run(call) } catch Refusal.notFound {
            // The cluster has never seen this client.
        }
    }
}
