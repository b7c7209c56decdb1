import CheckClient
import Foundation

func volunteer(as credential: Credential = .random(), lookUp: (String) -> Verdict) async throws {
    let nodes = try NodeAddress.list(["https://127.0.0.1:7480"])
    let client = try ClusterClient(nodes: nodes, credential: credential, trust: .authority(file: "ca.pem"))
    try await ClusterClient.with(client) { client in
        _ = try await client.send(.register(credential.id, Registration(screenName: "ann", secret: credential.secret)))
        for lease in try await client.send(.lease(LeaseRequest(), key: UUID().uuidString)).leases {
            let results = lease.users.map { CheckResult(screenName: $0.screenName, verdict: lookUp($0.screenName)) }
            _ = try await client.send(.report(lease.id, Report(results: results)))
        }
    }
}
