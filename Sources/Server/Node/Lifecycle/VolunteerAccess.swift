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
    ///
    /// No stranger can work it out. Before its registration, anybody could claim it.
    package var confirmerID: String {
        let digest: [UInt8] = SHA256.hash(Array("confirmer".utf8) + node.encoded() + clusterKey)
        let number: UInt64 = digest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        return String(Self.smallestID + number % (9 * Self.smallestID))
    }

    // MARK: Its work

    /// The services that the node confirms.
    ///
    /// - Parameter takesAllWork: adds those without spot checks in which the platform's checker may work.
    package func services(on platform: Platform, takesAllWork: Bool) -> [Service] {
        (environment.registry()?.services ?? []).filter { service in
            guard service.platform == platform, service.state != .revoked else { return false }
            return service.settings.trust == .sampled
                ? service.isConfirmedByNodes : takesAllWork && !service.settings.ownChecker
        }
    }

    /// It asks no other node.
    package func hasWork(in services: [ServiceName]) async throws -> Bool {
        try await environment.performer.run(ServicesWithWorkCall(), for: .node).contains { services.contains($0.name) }
    }

    // MARK: Its client

    /// Until then, a volunteer is present from its first request for work until it unregisters.
    package var hasRoles: Bool { environment.registry()?.stateVersion ?? 0 >= StateVersion.endingWaits }

    /// Says in which services the others are to wait for this node's volunteer.
    package func attend(_ services: [ServiceName], as id: String) async throws {
        guard hasRoles, let client = ClientID(id) else { return }
        try await attend(NodeVolunteer(client: client, node: host, services: services))
    }

    /// Registers a client without an invite, and vouches for it, unless an operator has ended that.
    ///
    /// - Parameter hasNewSecret: whether the id may be known with another secret.
    /// - Returns: `false` if it must not work.
    package func enrol(_ id: String, named name: String, secret: String, hasNewSecret: Bool) async throws -> Bool {
        guard let client = ClientID(id), let hash = SecretHash(ofSecret: secret.utf8) else {
            throw Refusal.unauthenticated
        }
        var registration = Registration(screenName: name, secret: hash, capability: nil, invited: true)
        registration.isByNode = hasRoles
        if hasNewSecret, !registration.isByNode, let known = try await ifKnown(ClientCall(client: client)) {
            // Beside the previous release, only a reset makes room for a new secret. It would undo an operator's order.
            guard known.isReset || known.isVouched && known.reason == nil else { return false }
            try await patient.run(ResetCall(client: client))
        }
        for command in [Command.register(client, registration), .vouch(client, .invited)] {
            try await patient.run(CommandCall(command, to: .client(client)))
        }
        return true
    }

    /// `nil` if it has not registered yet, or no replica answers.
    package func record(of id: String?) async -> ClientRecord? {
        guard let client = id.flatMap({ ClientID($0) }) else { return nil }
        return try? await environment.performer.run(ClientCall(client: client), for: .node, stale: StaleRead())
    }

    /// Unregisters a client, which ends its leases.
    package func unregister(_ id: String) async throws {
        if let client = ClientID(id) { try await ifKnown(UnregisterCall(client: client)) }
    }

    // MARK: The volunteers of all nodes

    /// As a replica knows them, which may be a moment behind.
    package func volunteers() async throws -> [NodeVolunteer] {
        guard hasRoles, let own = ClientID(confirmerID) else { return [] }
        return try await environment.performer.run(
            QueryCall.nodeVolunteers(asKnownTo: own), for: .node, stale: StaleRead())
    }

    /// Ends the work and the vouching of those whose node is gone: it was removed, or the cluster was restored without it.
    ///
    /// - Parameter own: the ids that this node may use. It has lost the profile of any other volunteer of its own.
    /// - Returns: those volunteers.
    package func retire(among volunteers: [NodeVolunteer], keeping own: [String]) async throws -> [ClientID] {
        func gone(by registry: Registry) -> [NodeVolunteer] {
            volunteers.filter { volunteer in
                guard !own.contains(volunteer.client.description) else { return false }
                return volunteer.node.id == host.id || !registry.members.contains { "\($0.node)" == volunteer.node.id }
            }
        }
        guard let known = environment.registry(), !gone(by: known).isEmpty else { return [] }
        // This node may not have heard of a new member yet.
        let retired: [NodeVolunteer] = gone(by: try await patient.run(RegistryReadCall()))
        for volunteer in retired {
            try await ifKnown(CommandCall(.vouch(volunteer.client, .withdrawn), to: .client(volunteer.client)))
            try await dismiss(volunteer)
        }
        return retired.map(\.client)
    }

    /// A node that is down cannot say that it confirms no more. It attends again when it returns.
    package func dismissDead(among volunteers: [NodeVolunteer]) async throws {
        guard !volunteers.isEmpty, try await hasWork(in: volunteers.flatMap(\.services)) else { return }
        let members: [ClusterView.Member] = try await environment.performer.run(ClusterCall(), for: .node).members
        for volunteer in volunteers
        where members.contains(where: { "\($0.id)" == volunteer.node.id && $0.health == .dead }) {
            try await dismiss(volunteer)
        }
    }

    /// For a node that cannot tell the id of its own volunteer.
    package func dismissOwn() async throws {
        for volunteer in try await volunteers() where volunteer.node.id == host.id && !volunteer.services.isEmpty {
            try await dismiss(volunteer)
        }
    }

    /// Nobody waits for its confirmations any more.
    package func dismiss(_ volunteer: NodeVolunteer) async throws {
        try await attend(NodeVolunteer(client: volunteer.client, node: volunteer.node, services: []))
        try await unregister(volunteer.client.description)
    }

    // MARK: The status

    /// Lets the status say why the volunteer cannot reach its platform; `nil` once it can.
    package func noteObstacle(_ cause: String?) { environment.volunteerNews.setObstacle(cause) }

    /// Lets the status say whether most volunteers disagree with this one. That ends when the operator has taken a side.
    package func checkAgreement(of record: ClientRecord?) async throws {
        environment.volunteerNews.setOutvoted(try await isOutvoted(record) ? record?.id : nil)
    }

    private func isOutvoted(_ record: ClientRecord?) async throws -> Bool {
        guard let client = record?.id, let reliability = record?.reliability, reliability.isOutvoted() else {
            return false
        }

        var reverted: Set<ClientID> = []
        for party in [client] + reliability.partners.map(\.client) {
            let listing = ListingCall(.reverts(of: party), PageRequest(limit: CommonLimits.pageItems))
            let reverts: [RevertRecord] = try await ifKnown(listing)?.items ?? []
            if reverts.contains(where: { $0.order.undoneAt == nil }) { reverted.insert(party) }
        }
        return !reverted.contains(client) && reliability.isOutvoted(leavingOut: reverted)
    }

    // MARK: Calls

    private var host: NodeVolunteer.Host { NodeVolunteer.Host(id: "\(node)", name: environment.name ?? "") }

    private func attend(_ volunteer: NodeVolunteer) async throws {
        try await patient.run(CommandCall(.attend(volunteer), to: .client(volunteer.client)))
    }

    /// `nil` if the cluster has never seen the client.
    @discardableResult
    private func ifKnown<Answer: Sendable>(_ call: some CoordinatorCall<Answer>) async throws -> Answer? {
        do { return try await patient.run(call) } catch Refusal.notFound { return nil }
    }
}
