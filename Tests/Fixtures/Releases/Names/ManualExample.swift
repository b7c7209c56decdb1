import CheckClient
import Foundation

func volunteer(id: String, secret: String, lookUp: (String) -> Verdict) async throws {
    let client = try ClusterClient(
        nodes: NodeAddress.list(["https://127.0.0.1:7480"]),
        credential: Credential(id: id, secret: secret), trust: .authority(file: "ca.pem"))
    _ = try await client.send(.register(id, Registration(screenName: "ann", secret: secret)))
    for lease in try await client.send(.lease(LeaseRequest(), key: UUID().uuidString)).leases {
        let results = lease.users.map { CheckResult(screenName: $0.screenName, verdict: lookUp($0.screenName)) }
        _ = try await client.send(.report(lease.id, Report(results: results)))
    }
    await client.close()
}
