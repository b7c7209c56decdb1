import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Vouching over HTTP, and why work waits", .needsRealNodes)
struct VouchRouteTests {
    private func isVouched(_ volunteer: Volunteer, _ node: TestNode) async throws -> Bool {
        try await node.api.operate(.GET, "/v1/clients/\(volunteer.id)").json["vouched"] == true
    }

    @Test("counts say that results wait for a confirmation, and vouching ends that")
    func waiting() async throws {
        try await TestNode.run(shards: 1) { node in
            func reasons() async throws -> String {
                try await node.counts()["waitingFor"].array.compactMap(\.string).joined()
            }
            _ = try await node.api.operate(.PUT, "/v1/services/dmcheck", ["trust": "sampled"])
            try await node.add(names(5))
            #expect(try await reasons().hasPrefix("5 accounts wait for a volunteer (service dmcheck)"))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            #expect(try await reasons() == "")
            _ = try await volunteer.report(lease.id, of: lease.names)
            for part in ["5 accounts wait for a second", "client vouch \(volunteer.id)", "from other networks"] {
                #expect(try await reasons().contains(part))
            }
            #expect(try await node.api.operate(.GET, "/v1/stats").json["waitingFor"] == node.counts()["waitingFor"])
            let path = "/v1/clients/\(volunteer.id)/vouch"
            #expect(try await volunteer.call(.POST, path).status == 403)
            #expect(try await node.api.operate(.POST, path).json["vouched"] == true)
            try await node.settled { try await node.counts()["done"] == 5 }
            #expect(try await node.api.operate(.DELETE, path).json["vouched"] == .null)
            #expect(try await node.api.operate(.POST, "/v1/clients/99/vouch").status == 404)
        }
    }

    @Test("an invite vouches for as many as it allows, also while enrollment is open")
    func invite() async throws {
        try await TestNode.run { node in
            var vouched: [Bool] = []
            let made = try await node.api.operate(
                .POST, "/v1/invites", ["uses": 1, "expiresInSeconds": 60, "vouch": true])
            let plain = try await node.api.operate(.POST, "/v1/invites", ["uses": 1, "expiresInSeconds": 60])
            for (number, invite) in [plain.json["invite"], "unknown", made.json["invite"], made.json["invite"]]
                .enumerated()
            {
                let volunteer = node.volunteer(number + 1)
                let body: JSON = ["screenName": "friend", "secret": .string(volunteer.secret), "invite": invite]
                #expect(try await volunteer.call(.PUT, "/v1/clients/\(volunteer.id)", body).status == 201)
                vouched.append(try await isVouched(volunteer, node))
            }
            #expect(vouched == [false, false, true, false])
        }
    }
}
