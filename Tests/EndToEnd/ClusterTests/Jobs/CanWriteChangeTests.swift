import NIOHTTP1
import Node
import TestConditions
import TestSupport
import Testing

@Suite("A change of canWrite or of membership is listed for one period only, also if datasets overlap", .needsRealNodes)
struct CanWriteChangeTests {
    /// Two datasets that name an account by different handles have a user each, and these are aliases.
    enum Handles: CaseIterable { case equal, olderInPress, newerInPress }

    /// Answers the private leases: nobody follows the sender.
    ///
    /// - Parameter isBlocked: whether the accounts have a block with it.
    private func readTies(_ office: Office, isBlocked: Bool, isSenderGone: Bool = false) async throws {
        let api = office.node.api
        let token = office.volunteer.token
        while true {
            office.pass(seconds: 1)
            _ = try await office.node.running.rest()
            let lease = try await api.call(.POST, "/v1/private-leases", token: token).json["lease"]
            guard !lease.isNull else { return }
            let ties: [JSON] = lease["accounts"].array.map {
                ["accountID": $0, "follows": [], "followedBy": [], "blocked": isBlocked ? [0] : []]
            }
            let sender: JSON =
                isSenderGone
                ? ["state": "missing"] : ["state": "active", "accountID": "did:plc:me", "currentName": "me.example"]
            let results: JSON = lease["kind"] == "ties" ? ["ties": .array(ties)] : ["senders": [sender]]
            let answer = try await api.call(
                .POST, "/v1/private-leases/\(lease.id)/results", token: token, body: results)
            try #require(answer.status == 204, "\(answer.text)")
        }
    }

    /// Checks one account for the dataset "press", which has a sender, and for "other".
    private func addBothDatasets(_ office: Office, handles: Handles) async throws -> Sky {
        var sky = Sky(count: 1)
        try await office.call(.POST, "clients/\(office.volunteer.id)/vouch")
        let datasets = ["press?from=me.example", "other"]
        for (place, dataset) in (handles == .newerInPress ? datasets.reversed() : datasets).enumerated() {
            let handle = place == 0 || handles == .equal ? "h1.example" : "renamed.example"
            sky.rename(0, to: handle)
            try await office.add(dataset, [handle])
            try await office.work(in: &sky)
        }
        try await readTies(office, isBlocked: false)
        return sky
    }

    private func recheck(_ names: String..., at office: Office, in sky: inout Sky) async throws {
        for name in names {
            office.pass(seconds: 5)
            try await office.call(.POST, "datasets/\(name)/rechecks", [:])
            try await office.work(in: &sky)
        }
    }

    /// The new values of `canWrite` that the changes of "press" list.
    private func changes(at office: Office) async throws -> [JSON] {
        try await office.lines("datasets/press/changes?format=ndjson")
            .filter { $0["change"] == "canWrite" }.map { $0["to"] }
    }

    @Test("the other dataset's look-up comes before the ties, or finds the change itself", arguments: Handles.allCases)
    func overlapping(handles: Handles) async throws {
        try await TestNode.run(shards: 4) { node in
            let office = try await Office(node)
            var sky = try await addBothDatasets(office, handles: handles)

            try await recheck("press", "other", at: office, in: &sky)
            try await readTies(office, isBlocked: true)
            #expect(try await changes(at: office) == ["no"])
            try await recheck("press", at: office, in: &sky)
            try await readTies(office, isBlocked: false)
            #expect(try await changes(at: office) == ["yes"])

            sky.people[0].isOpen = false
            try await recheck("other", at: office, in: &sky)
            #expect(try await changes(at: office) == ["yes"])
            try await recheck("press", at: office, in: &sky)
            try await readTies(office, isBlocked: false)
            #expect(try await changes(at: office) == ["no"])
        }
    }

    @Test("the sender returns after the other dataset has had the account looked up", arguments: Handles.allCases)
    func returningSender(handles: Handles) async throws {
        try await TestNode.run(shards: 4) { node in
            let office = try await Office(node)
            var sky = try await addBothDatasets(office, handles: handles)
            func month(isSenderGone: Bool = false) async throws -> [JSON] {
                try await recheck("press", "other", at: office, in: &sky)
                try await readTies(office, isBlocked: false, isSenderGone: isSenderGone)
                return try await changes(at: office)
            }

            #expect(try await month(isSenderGone: true) == [])
            sky.people[0].state = .deactivated
            #expect(try await month() == ["no"])
            #expect(try await month() == [])
        }
    }

    @Test("a member returns after the other dataset has had it looked up")
    func returning() async throws {
        try await TestNode.run(shards: 1) { node in
            var sky = Sky(count: 2)
            let office = try await Office(node)
            let members: [JSON] = sky.people.map { ["accountID": .string($0.id)] }
            func month(with listed: ArraySlice<JSON>) async throws -> [JSON] {
                try await recheck("fans", "other", at: office, in: &sky)
                office.pass(seconds: 5)
                let token = office.volunteer.token
                let lease = try await node.api.call(.POST, "/v1/private-leases", token: token).json["lease"]
                let report: JSON = ["members": .array(Array(listed)), "ending": "whole"]
                let answer = try await node.api.call(
                    .POST, "/v1/private-leases/\(lease.id)/results", token: token, body: report)
                try #require(answer.status == 204, "\(answer.text)")
                office.pass(seconds: 5)
                try await office.work(in: &sky)
                return try await office.lines("datasets/fans/changes?format=ndjson").map { $0["change"] }
            }
            try await office.call(.POST, "clients/\(office.volunteer.id)/vouch")
            let lines = sky.people.map { "\($0.handle ?? ""),\($0.id)" }
            try await office.add(
                "fans?source=https://bsky.app/profile/did:plc:me/lists/key", lines, header: "handle,did")
            try await office.add("other", lines, header: "handle,did")
            try await office.work(in: &sky)

            #expect(try await month(with: members.prefix(1)) == ["left"])
            #expect(try await month(with: members[...]) == ["joined"])
            #expect(try await month(with: members[...]) == [])
        }
    }
}
