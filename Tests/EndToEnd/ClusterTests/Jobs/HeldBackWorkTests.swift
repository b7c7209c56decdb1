import NIOHTTP1
import Node
import TestConditions
import TestSupport
import Testing

@Suite("Work that a cool-down or a throttle holds back", .needsRealNodes)
struct HeldBackWorkTests {
    private let service: String = "dmcheck-bluesky"

    /// Adds a dataset, answers one account, and returns the leases on all others.
    private func begin(in office: Office) async throws -> [JSON] {
        try await office.add("people", (1...12).map { "h\($0).example" })
        office.pass(seconds: 2)
        _ = try await office.node.running.rest()
        var sky = Sky(count: 12)
        let first = try await office.volunteer.call(.POST, "/v1/leases", ["service": .string(service), "maxUsers": 1])
            .json["leases"][0]
        _ = try await office.volunteer.report(first.id, [sky.result(for: first["users"][0], question: "dm")])
        office.pass(seconds: 20)
        let leases: [JSON] = try await office.volunteer.lease(count: 10, service: service).json["leases"].array
        #expect(try await !office.call(.GET, "progress").json["timeLeftSeconds"].isNull)
        return leases
    }

    /// Checks that the dataset and the console name the reason and its end. Returns the end.
    private func expectWait(_ reason: String, remedy: String, in office: Office) async throws -> String {
        let wait: JSON = try await office.call(.GET, "datasets/people/waits").json["waits"][0]
        #expect(wait["reason"].string == reason)
        let end: String = try #require(wait["until"].string)
        let dataset: JSON = try await office.show("people")
        let sentence: String = try #require(dataset["waitingFor"][0].string)
        #expect(sentence.contains(end))
        #expect(sentence.contains("dmcheck client \(remedy) \(office.volunteer.id)"))
        #expect(dataset["timeLeftSeconds"].isNull)
        #expect(try await office.call(.GET, "progress").json["timeLeftSeconds"].isNull)
        let page: String = try await office.node.api.operate(.GET, "/dashboard/datasets/people").text
        #expect(page.contains("\(end.dropFirst(11).prefix(8)) UTC"))
        return end
    }

    @Test("a cool-down is shown to the volunteer and the organiser until it ends")
    func coolDown() async throws {
        try await TestNode.run(shards: 2) { node in
            let office = try await Office(node)
            for lease in try await begin(in: office) {
                _ = try await office.volunteer.call(.DELETE, "/v1/leases/\(lease.id)")
            }
            let end: String = try await expectWait("coolDown", remedy: "vouch", in: office)
            #expect(try await office.show("people")["waitingFor"].array.count == 1)
            try await node.settled {
                try await office.volunteer.lease(service: service).json["coolDownUntil"].string == end
            }
            office.pass(seconds: 3601)
            #expect(try await office.call(.GET, "datasets/people/waits").json["waits"][0]["reason"] == "noVolunteer")
            #expect(try await office.volunteer.lease(service: service).json["granted"] == 1)
        }
    }

    @Test("an empty grant says that the service is paused")
    func pause() async throws {
        try await TestNode.run { node in
            let volunteer = try await node.registered(1)
            #expect(try await volunteer.lease().json["reason"].string == "noWork")
            _ = try await node.api.operate(.POST, "/v1/services/dmcheck/pause")
            try await node.settled { try await volunteer.lease().json["reason"].string == "paused" }
        }
    }

    @Test("a throttle is shown until the volunteer is reinstated")
    func throttle() async throws {
        try await TestNode.run(shards: 2) { node in
            let office = try await Office(node)
            try await office.call(
                .PATCH, "settings", ["malfunction": ["minimumBuckets": 1, "deadShare": .number(0.1)]])
            _ = try await begin(in: office)
            office.pass(seconds: 1501)
            try await node.settled { try await node.counts(service: service)["leased"] == 0 }
            try await node.settled { try await office.volunteer.record()["state"] == "throttled" }
            let end = try await expectWait("throttled", remedy: "reinstate", in: office)
            let refusal = try await office.volunteer.lease(service: service).json
            #expect(refusal["throttled"] == true)
            let detail: String = refusal["detail"].string ?? ""
            #expect(detail.hasPrefix("This client is throttled until "), "\(detail)")
            let shownMinute = try #require(detail.firstMatch(of: #/until ([\d-]+T\d\d:\d\d)Z: /#), "\(detail)").1
            #expect(shownMinute > end.prefix(shownMinute.count), "the end is rounded up")
            #expect(detail.hasSuffix(" leases missed their deadline."), "\(detail)")
            try await office.call(.POST, "clients/\(office.volunteer.id)/reinstate")
            #expect(try await office.call(.GET, "datasets/people/waits").json["waits"][0]["reason"] == "noVolunteer")
        }
    }
}
