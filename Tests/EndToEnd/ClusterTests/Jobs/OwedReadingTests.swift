import NIOHTTP1
import Node
import TestConditions
import TestSupport
import Testing

@Suite("A dataset whose group has yet to be read again either waits, or says so", .needsRealNodes)
struct OwedReadingTests {
    /// Adds a dataset of two members, and rechecks its rows but not its group.
    private func recheckRows(at node: TestNode) async throws -> Office {
        var sky = Sky(count: 2)
        let office = try await Office(node)
        try await office.call(.POST, "clients/\(office.volunteer.id)/vouch")
        let lines = sky.people.map { "\($0.handle ?? ""),\($0.id)" }
        try await office.add("fans?source=https://bsky.app/profile/did:plc:me/lists/key", lines, header: "handle,did")
        try await office.work(in: &sky)
        try await office.call(.POST, "datasets/fans/rechecks", [:])
        try await office.work(in: &sky)
        return office
    }

    private func giveReadingBack(at office: Office) async throws {
        let lease = try await office.volunteer.call(.POST, "/v1/private-leases").json["lease"]
        try #require(lease["kind"] == "members")
        let answer = try await office.volunteer.call(.POST, "/v1/private-leases/\(lease.id)/results", [:])
        try #require(answer.status == 204, "\(answer.text)")
    }

    /// The number of waiting accounts, and the reasons.
    private func state(at office: Office, after seconds: Int) async throws -> String {
        office.pass(seconds: seconds)
        _ = try await office.node.running.rest()
        let dataset = try await office.show("fans")
        let waiting = try #require(dataset["waiting"].int)
        return (["\(waiting) wait."] + dataset["waitingFor"].array.compactMap(\.string)).joined(separator: " ")
    }

    @Test("the vouched volunteer leaves")
    func leavingVolunteer() async throws {
        try await TestNode.run(shards: 1) { node in
            let office = try await recheckRows(at: node)
            try await giveReadingBack(at: office)
            #expect(try await state(at: office, after: 10) == "2 wait.")
            #expect(try await state(at: office, after: 10).hasPrefix("0 wait. Only a volunteer that you vouch for"))
        }
    }

    @Test("the vouched volunteer still fails after five minutes")
    func failingVolunteer() async throws {
        try await TestNode.run(shards: 1) { node in
            let office = try await recheckRows(at: node)
            #expect(try await state(at: office, after: 300).hasPrefix("0 wait. Only a volunteer that you vouch for"))
            try await giveReadingBack(at: office)
            #expect(try await state(at: office, after: 1) == "2 wait.")
            #expect(try await state(at: office, after: 5).hasPrefix("0 wait. The members have yet to be read again."))
        }
    }

    @Test("the node's own volunteer does not begin")
    func ownVolunteer() async throws {
        try await TestNode.run(shards: 1, hasOwnVolunteer: true) { node in
            let office = try await recheckRows(at: node)
            #expect(try await state(at: office, after: 10) == "2 wait.")
            #expect(try await state(at: office, after: 60).hasPrefix("0 wait. This node has yet to read the group"))
        }
    }
}
