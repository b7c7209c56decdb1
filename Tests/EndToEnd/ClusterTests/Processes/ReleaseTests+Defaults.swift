import NIOHTTP1
import TestSupport
import Testing

extension RealNodes.ReleaseTests {
    /// The vouched client 1 has confirmed client 2, and the three results of client 3 wait.
    @Test(
        "its cluster keeps invites and spot checks, and a vouched client confirms the results that wait",
        arguments: releases(with: "defaults.tar.gz"), ["defaults.tar.gz", "defaults.backup.gz"])
    func safeDefaults(release: String, file: String) async throws {
        try await unpack(file, of: release)
        try await serve(keepsDefaults: true) { api in
            let stranger: JSON = ["screenName": "stranger", "secret": .string(Self.secret)]
            #expect(try await api.call(.PUT, "/v1/clients/9", body: stranger).slug == "invite-required")
            let confirmed = try await Self.cells(["verdict", "flags"], of: "datasets/confirmed/rows", at: api)
            #expect(confirmed == Array(repeating: ["dm", ""], count: 40))
            #expect(try await api.operate(.GET, "/v1/datasets/waiting").json["done"] == 0)

            let vouched = Self.client(1, at: api)
            try await eventually("the results that waited are confirmed") {
                let grant = try await vouched.call(
                    .POST, "/v1/leases", ["service": "dmcheck", "onlyConfirm": true])
                for lease in grant.json["leases"].array {
                    let rows: [JSON] = lease.names.map { ["screenName": .string($0), "verdict": "dm"] }
                    _ = try await vouched.report(lease.id, rows)
                }
                return try await api.operate(.GET, "/v1/datasets/waiting").json["done"] == 3
            }
            let verdict = try await api.operate(.GET, "/v1/users/w1").json["verdicts"][0]
            #expect(Set(verdict["clients"].array) == ["1", "3"])
        }
    }
}
