import NIOHTTP1
import Node
import TestConditions
import TestSupport
import Testing

@Suite("An account that a file has under several names", .needsRealNodes)
struct RepeatedIDTests {
    private let rows: [String] = [
        "old1.example,did:plc:person0", "h2.example,did:plc:person1", "h1.example,did:plc:person0",
        "old2.example,did:plc:person1",
    ]

    @Test("it is looked up once, also in a recheck, and each row keeps its own name")
    func oneLookUp() async throws {
        try await TestNode.run(shards: 4) { node in
            let office = try await Office(node)
            var sky = Sky(count: 2)
            #expect(try await office.add("people", rows, header: "handle,did")["accounts"] == 2)
            #expect(try await office.work(in: &sky) == 2)
            try await office.add("people?replace=true", rows.reversed(), header: "handle,did")
            #expect(try await office.work(in: &sky) == 0)
            try await office.call(.POST, "datasets/people/rechecks", [:])
            #expect(try await office.work(in: &sky) == 2)
            try await office.call(.DELETE, "users/h1.example")
            #expect(try await office.table("people").map { $0["handle"].string } == ["old2.example", "h2.example"])
        }
    }

    @Test(
        "two names are both looked up if their id may be rounded",
        arguments: [("1234567890123456781", 1), ("1234567890123456780", 2)])
    func roundedID(id: String, tasks: Int) async throws {
        try await TestNode.run(shards: 4) { node in
            try await Office(node).add("people?idColumn=id", ["@ann,\(id)", "@bob,\(id)"], header: "twitter,id")
            let counts: JSON = try await node.counts()
            #expect(["pending", "bucketed"].compactMap { counts[$0].int }.reduce(0, +) == tasks)
        }
    }

    @Test("only a row with an old name is flagged, and a row with a blocked name is left out")
    func flagsAndBlocks() async throws {
        try await TestNode.run(shards: 4) { node in
            let office = try await Office(node)
            var sky = Sky(count: 2)
            _ = try await node.api.operate(.DELETE, "/v1/users/blocked.example?block=true")
            _ = try await node.running.rest()
            let added: JSON = try await office.add(
                "people", rows + ["blocked.example,did:plc:person0"], header: "handle,did")
            #expect(added["blocked"] == 1)
            try await office.work(in: &sky)
            let table: [JSON] = try await office.table("people")
            #expect(table.map { $0["verdict"].string } == ["dm", "dm", "dm", "dm"])
            #expect(table.map { "\($0["flags"])".contains("renamed") } == [true, false, false, true])
        }
    }
}
