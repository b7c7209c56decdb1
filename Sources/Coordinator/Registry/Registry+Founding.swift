import Checks

extension Registry {
    /// The registry of a new cluster: one member, the services that check whether users can be messaged, a sample of a
    /// further service that forms nothing yet, and the operators that the founding minted.
    static func founding(_ identity: NodeIdentity, at moment: Timestamp) -> Registry {
        var registry = Registry()
        registry.cluster = identity.cluster
        var founder = Member(identity)
        founder.joined = 1
        registry.members = [founder]
        registry.services = [
            Service(name: .dmcheck, schema: .verdict, state: .active, settings: ServiceSettings())
        ]
        if let sample = ServiceName("profile-sample") {
            registry.services.append(
                Service(name: sample, schema: .verdict, state: .paused, settings: ServiceSettings()))
        }
        registry.adopt(stateVersion: identity.stateVersion)
        registry.operators = identity.foundingOperators
            .map { Operator(name: $0.name, secret: $0.secret, createdAt: moment, node: $0.node) }
            .sorted { $0.name < $1.name }
        _ = registry.layOut(Layout(identity))
        return registry
    }
}

extension Registry.Member {
    /// This node as an active member.
    init(_ identity: NodeIdentity) {
        self.init(
            node: identity.node, key: identity.key, name: identity.name, http: identity.http, peer: identity.peer,
            zone: identity.zone,
            weight: identity.weight, state: .active, stateVersion: identity.stateVersion)
    }
}

extension Layout {
    /// A layout with all replicas on the founding node.
    init(_ identity: NodeIdentity) {
        self.init(
            shardCount: identity.shardCount, replicationFactor: identity.replicationFactor, node: identity.node,
            secrets: identity.secrets)
    }
}
