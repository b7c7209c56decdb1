/// Registers a volunteer, with `byID` if its checker and the cluster both know it.
actor Enrolment {
    private let registration: Registration
    private let id: String
    private let isByID: Bool
    private let client: ClusterClient
    /// Whether the cluster was too old for `byID` at the last registration.
    private var isBehind: Bool = false

    init(_ registration: Registration, of id: String, isByID: Bool, at client: ClusterClient) {
        self.registration = registration
        self.id = id
        self.isByID = isByID
        self.client = client
    }

    func register() async throws(ClientError) -> Client {
        guard isByID else { return try await client.send(.register(id, registration)) }
        var wanted: Registration = registration
        wanted.capability?.byID = true
        let registered: Client
        do {
            registered = try await client.send(.register(id, wanted))
        } catch {
            // An older node refuses a field that it does not know.
            guard case .refused(let problem) = error, [400, 422].contains(problem.status) else { throw error }
            registered = try await client.send(.register(id, registration))
        }
        isBehind = registered.capability.byID != true
        return registered
    }

    /// Registers again if a lease shows that the cluster has been upgraded. After a failure the next lease does.
    func catchUp(with leases: [Lease]) async {
        if isBehind, leases.contains(where: { $0.takesIDs == true }) { _ = try? await register() }
    }
}
