import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite(
    "Details are kept only where a dataset asks, only the latest, and never against an account's wish", .needsRealNodes)
struct DetailsTests {
    private func run(people: Int = 4, _ body: (Office, inout Sky) async throws -> Void) async throws {
        try await TestNode.run { node in
            var sky = Sky(count: people)
            try await body(Office(node), &sky)
        }
    }

    private func bios(_ office: Office, _ name: String = "people") async throws -> [String] {
        try await office.table(name).map { $0["bio"].string ?? "no column" }
    }

    @Test("asking later looks fresh answers up once more, and what was sent unasked was not kept")
    func askingLater() async throws {
        try await run { office, sky in
            sky.bios = .always
            try await office.add("other?details=true", ["h3.example"])
            try await office.add("people", ["h1.example", "h2.example", "nobody.example"])
            try await office.work(in: &sky)
            #expect(try await bios(office) == ["no column", "no column", "no column"])
            #expect(try await office.call(.PATCH, "datasets/people", ["details": true]).json["waiting"] == 2)
            #expect(try await bios(office) == ["", "", ""])
            sky.bios = .whenWanted
            #expect(try await office.work(in: &sky) == 2)
            #expect(try await bios(office) == ["h1.example in month 0", "h2.example in month 0", ""])
        }
    }

    @Test("a month later they are the latest, and those of an account that has opted out are gone")
    func latest() async throws {
        try await run { office, sky in
            try await office.add("people?details=true&ask=dm,followings", ["h1.example", "h2.example"])
            try await office.work(in: &sky)
            (sky.month, sky.people[1].state) = (1, .optedOut)
            office.pass(days: 30)
            try await office.call(.POST, "datasets/people/rechecks", [:])
            try await office.work(in: &sky)
            #expect(try await bios(office) == ["h1.example in month 1", ""])
            #expect(try await !office.call(.GET, "users/h1.example").text.contains("in month"))
        }
    }

    @Test(
        "they are erased with the last wish for them, and by a revert",
        arguments: ["set", "delete", "replace", "revert"])
    func erasing(how: String) async throws {
        try await run { office, sky in
            try await office.add("people?details=true", ["h1.example"])
            try await office.work(in: &sky)
            #expect(try await bios(office) == ["h1.example in month 0"])
            switch how {
            case "set": try await office.call(.PATCH, "datasets/people", ["details": false])
            case "delete": try await office.call(.DELETE, "datasets/people")
            case "replace": try await office.add("people?replace=true", ["h1.example"])
            default: try await office.call(.POST, "clients/\(office.volunteer.id)/revert", [:])
            }
            try await office.work(in: &sky, leases: 0)
            #expect(try await office.add("again?details=true", ["h1.example"])["waiting"] == 1)
            #expect(try await bios(office, "again") == [""])
        }
    }

    @Test("a lease from before the wish is repeated, and a volunteer that sends none is counted and not asked for ever")
    func missing() async throws {
        try await run { office, sky in
            try await office.add("people", ["h1.example"])
            office.pass(seconds: 2)
            let lease = try await office.volunteer.lease(service: "dmcheck-bluesky").json["leases"][0]
            try await office.call(.PATCH, "datasets/people", ["details": true])
            let row = sky.result(for: lease["users"][0], question: "dm")
            #expect(try await office.volunteer.report(lease.id, [row]).json["accepted"] == 1)
            sky.bios = .never
            #expect(try await office.work(in: &sky) == 1)
            let shown = try await office.show("people")
            #expect(shown["done"] == 1 && shown["withoutDetails"] == 1)
        }
    }

    @Test("a full lease with bios that are too long is taken whole, and they are cut")
    func long() async throws {
        try await run(people: 700) { office, sky in
            sky.bioEnding = String(repeating: "é", count: 1500)
            try await office.add("people?details=true", sky.people.compactMap(\.handle))
            #expect(try await office.work(in: &sky) == 700)
            #expect(try await bios(office).count { (2559...2560).contains($0.utf8.count) && $0.hasSuffix("é") } == 700)
        }
    }
}
