import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Trust through the HTTP interface", .needsRealNodes)
struct TrustTests {
    @Test("known answers quarantine a liar; only operators see why")
    func N14_knownAnswers() async throws {
        try await TestNode.run(shards: 1) { node in
            let liar = try await node.registered(1)
            #expect(try await liar.call(.GET, "/v1/clients/\(liar.id)").json.description.contains("agreementRate"))
            let known: [JSON] = names(10, prefix: "known").map { ["screenName": .string($0), "verdict": "dm"] }
            let bad: [JSON] = [
                ["screenName": "a b", "verdict": "dm"], ["screenName": "a", "verdict": "listed"],
                ["screenName": "a.example", "verdict": "dm"], ["screenName": "a"],
            ]
            let body: JSON = ["service": "dmcheck", "users": .array(known + bad)]
            let added = try await node.api.operate(.POST, "/v1/known", body).json
            #expect(added["added"].int == 10)
            let reasons = added["invalid"].array.map { $0["reason"] }
            #expect(reasons == ["invalidScreenName", "invalidVerdict", "unsuitable", "malformedRow"])
            #expect(try await node.api.operate(.POST, "/v1/known", ["service": "none", "users": []]).status == 404)
            try await node.add(names(30))

            #expect(try await liar.call(.POST, "/v1/known", ["users": []]).status == 403)
            let lease = try await liar.take()
            #expect(try await liar.report(lease.id, of: lease.names).json["accepted"].int == 40)
            try await node.settled { try await node.counts()["pending"].int == 30 }
            #expect(try await liar.lease().slug == "quarantined")
            let own = try await liar.call(.GET, "/v1/clients/\(liar.id)").json
            #expect(!own.description.contains("reliability") && !own.description.contains("agreementRate"))
            let record = try await node.api.operate(.GET, "/v1/clients/\(liar.id)").json
            #expect(record["reliability"]["knownCompared"].int == 10 && record["reliability"]["agreed"].int == 0)
            let metrics = try await node.api.operate(.GET, "/metrics").text
            #expect(metrics.contains("dmcheck_client_reliability{client=\"\(liar.id)\"} 0"))
        }
    }

    @Test("two clients on one address confirm each other only without distinctNetworks")
    func N14_oneNetwork() async throws {
        try await TestNode.run(shards: 1) { node in
            #expect(try await node.api.operate(.PUT, "/v1/services/dmcheck", ["trust": "sampled"]).status == 200)
            try await node.add(names(5))
            let (first, second) = (try await node.registered(1), try await node.registered(2))
            var lease = try await first.take()
            #expect(try await first.report(lease.id, of: lease.names).status == 200)
            #expect(try await second.lease().json["granted"].int == 0)
            #expect(try await node.api.operate(.GET, "/v1/trust").json["services"][0]["awaitingSecond"].int == 5)
            #expect(try await node.api.operate(.PUT, "/v1/services/dmcheck", ["distinctNetworks": false]).status == 200)
            lease = try await second.take()
            #expect(try await second.report(lease.id, of: lease.names).status == 200)
            #expect(try await node.counts()["done"].int == 5)
        }
    }
}
