import Foundation
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Users of X and of Bluesky in one cluster", .needsRealNodes)
struct MixedListTests {
    private let bluesky = "dmcheck-bluesky"

    @Test("imports, marks, rechecks and counts keep to the platform of the service")
    func marking() async throws {
        try await TestNode.run { node in
            let added = try await node.add(["ann", "ann.example", "bob.example", "cy.example"])
            #expect(
                added == [
                    "added": 4, "existing": 0, "marked": 1, "unsuitableCount": 3, "invalidCount": 0, "invalid": [],
                ])
            #expect(try await node.counts()["pending"].int == 1)
            #expect(try await node.counts()["unmarked"].int == 0)
            #expect(try await node.counts(service: bluesky)["unmarked"].int == 3)
            #expect(try await node.api.operate(.GET, "/v1/users?state=unmarked&service=dmcheck").json["items"] == [])

            let some: JSON = ["service": .string(bluesky), "users": ["ann", "Ann.Example", "no.example"]]
            let marked = try await node.api.operate(.POST, "/v1/marks", some).json
            #expect(marked == ["marked": 1, "already": 0, "unknown": ["no.example"], "unsuitable": ["ann"]])
            let again = try await node.api.operate(.POST, "/v1/rechecks", some).json
            #expect(again == ["requeued": 0, "running": 1, "unknown": ["no.example"], "unsuitable": ["ann"]])

            #expect(try await node.api.operate(.DELETE, "/v1/users/cy.example").status == 204)
            let rest: JSON = ["service": .string(bluesky), "users": "unmarked"]
            #expect(try await node.api.operate(.POST, "/v1/marks", rest).json["marked"].int == 1)
            try await node.settled { try await node.counts(service: bluesky)["pending"].int == 2 }
            #expect(try await node.user("ann")["tasks"].array.count == 1)
        }
    }

    @Test("a platform never changes; it, its counts and publicPage survive a restart")
    func restart() async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("dmcheck-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let clock = ManualClock()
        let path = "/v1/services/sky"
        try await TestNode.run(in: folder, clock: clock) { node in
            try await node.add(["ann", "ann.example", "bob.example"])
            #expect(try await node.api.operate(.PUT, path, ["platform": "other"]).status == 422)
            #expect(try await node.api.operate(.PUT, path, ["platform": "bluesky"]).status == 201)
            #expect(try await node.api.operate(.PUT, path, ["platform": "x"]).status == 409)
            #expect(try await node.api.operate(.GET, "/v1/settings").json["publicPage"].bool == false)
            #expect(try await node.api.operate(.PATCH, "/v1/settings", ["publicPage": true]).status == 200)
        }
        try await TestNode.run(in: folder, clock: clock) { node in
            try await node.set(["bucketSize": 5], of: "sky")
            #expect(try await node.api.operate(.GET, path).json["platform"].string == "bluesky")
            #expect(try await node.counts(service: bluesky)["unmarked"].int == 2)
            #expect(try await node.api.operate(.GET, "/v1/settings").json["publicPage"].bool == true)
        }
    }

    @Test("the largest bucket of the longest handles, DIDs and notes is leased, reported, listed and exported")
    func longest() async throws {
        let label = String(repeating: "a", count: 63)
        let handles = (100..<600).map { "\($0)-\(label.dropLast(6)).\(label).\(label).\(label)" }
        func did(_ handle: String) -> String { "did:web:" + handle.prefix(3) + String(repeating: "A", count: 117) }
        let note = JSON.string(String(repeating: "n", count: 200))
        try await TestNode.run(shards: 1) { node in
            try await node.set(["bucketSize": 500], of: bluesky)
            let users = handles.map { JSON.object(["screenName": .string($0), "accountID": .string(did($0))]) }
            let list: JSON = ["users": .array(users), "mark": ["service": .string(bluesky)]]
            #expect(try await node.api.operate(.POST, "/v1/users", list).json["marked"].int == 500)
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.lease(service: bluesky).json["leases"][0]
            try #require(lease["users"].array == Array(users.prefix(400)))

            #expect(try await node.api.operate(.DELETE, "/v1/users/\(handles[2])").status == 204)
            let wrongIDs = [handles[0]: "did:plc:other", handles[1]: "7"]
            let rows = lease.names.map { name -> JSON in
                [
                    "screenName": .string(name), "accountID": .string(wrongIDs[name] ?? did(name)), "verdict": "dm",
                    "note": note, "checkedAt": "2026-01-01T00:00:00.000Z",
                ]
            }
            let receipt = try await volunteer.report(lease.id, rows).json
            #expect(receipt["accepted"].int == 397)
            #expect(receipt["discarded"].int == 1)
            #expect(receipt["rejected"][0]["reason"].string == "accountMismatch")
            #expect(receipt["rejected"][1]["reason"].string == "malformedRow")
            #expect(receipt["rejected"][1]["screenName"].string == handles[1])
            #expect(try await node.user(handles[0])["accountMismatches"][0]["accountID"].string == "did:plc:other")

            let first = try await node.api.operate(.GET, "/v1/users?prefix=10&limit=1").json
            let cursor = try #require(first["nextCursor"].string)
            for query in ["prefix=10&cursor=\(cursor)", "prefix=101-", "prefix=\(handles[1])"] {
                let page = try await node.api.operate(.GET, "/v1/users?\(query)").json
                #expect(page["items"][0]["screenName"].string == handles[1])
            }
            let export = try await node.api.operate(.GET, "/v1/export?format=csv&service=\(bluesky)").text
            #expect(export.contains("\(handles[3]),\(did(handles[3])),done,dm"))
            #expect(!export.contains(handles[2]))
        }
    }
}
