import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("A dataset is a job: whole, fresh, only what was asked, and about the right person", .needsRealNodes)
struct TermsTests {
    /// `h1.example` is followed by all others.
    private func run(people: Int = 6, _ body: (Office, inout Sky) async throws -> Void) async throws {
        try await TestNode.run { node in
            var sky = Sky(count: people)
            for fan in sky.people.indices.dropFirst() { sky.people[fan].follows = [0] }
            try await body(Office(node), &sky)
        }
    }

    private func coverage(_ shown: JSON) -> [Int?] {
        ["read", "expected", "hidden", "skippedLists"].map { shown["coverage"][$0].int }
    }

    @Test("a list over the service's usual limit is read, and what it leaves out is counted")
    func I14_whole() async throws {
        try await run(people: 1201) { office, sky in
            for fan in 1...168 { sky.people[fan].state = .optedOut }
            try await office.add("people?ask=dm,followers", ["h1.example"])
            try await office.work(in: &sky)
            let shown = try await office.show("people")
            #expect(coverage(shown) == [1032, 1200, 168, 0])
            #expect(shown["maxConnections"] == 50_000)
            #expect(shown["byQuestion"]["dm"] == ["done": 1, "failed": 0, "waiting": 0])
            #expect(try await office.graph("people").edges.count == 1032)
        }
    }

    @Test("raising the limit queues the skipped lists", arguments: ["dataset", "service", "during the lease"])
    func raising(how: String) async throws {
        try await run { office, sky in
            try await office.node.set(["maxConnections": 3], of: "followers-bluesky")
            try await office.add("people?ask=followers", ["h1.example"])
            if how == "during the lease" {
                office.pass(seconds: 2)
                let lease = try await office.volunteer.lease(service: "followers-bluesky").json["leases"][0]
                try await office.call(.PATCH, "datasets/people", ["maxConnections": 5])
                let row = sky.result(for: lease["users"][0], question: "followers", limit: lease["maxConnections"].int)
                #expect(
                    try await office.volunteer.report(lease.id, [row]).json["accepted"] == 1
                        && row["outcome"] == "skipped")
            } else {
                try await office.work(in: &sky)
                #expect(try await coverage(office.show("people")) == [0, 5, 0, 1])
                #expect(try await office.call(.PATCH, "datasets/people", ["everySeconds": 0]).json["waiting"] == 0)
                try await office.call(
                    how == "dataset" ? .PATCH : .PUT,
                    how == "dataset" ? "datasets/people" : "services/followers-bluesky",
                    ["maxConnections": 5])
            }
            #expect(try await office.work(in: &sky) == 1)
            #expect(try await coverage(office.show("people")) == [5, 5, 0, 0])
        }
    }

    @Test("a dataset with a low limit does not spoil another's list")
    func sharedList() async throws {
        try await run { office, sky in
            try await office.add("wide?ask=followers", ["h1.example"])
            try await office.add("narrow?ask=followers&maxConnections=2", ["h1.example"])
            try await office.work(in: &sky)
            try await office.call(.POST, "datasets/narrow/rechecks", [:])
            #expect(try await office.work(in: &sky) == 1)
            #expect(try await coverage(office.show("wide")) == [5, 5, 0, 0])
        }
    }

    @Test("young answers are reused and counted, old ones are asked again, and checkedAt is the oldest")
    func I14_fresh() async throws {
        try await run { office, sky in
            try await office.add("first", ["h1.example", "h2.example"])
            try await office.work(in: &sky)
            let checked = try await office.table("first")[0]["checkedAt"]
            office.pass(days: 6)
            let young = try await office.add("young?ask=dm,followings", ["h1.example"])
            #expect(young["reused"] == 1)
            #expect(young["oldestReusedAt"] == checked)
            #expect(try await office.work(in: &sky) == 1)
            #expect(try await office.table("young")[0]["checkedAt"] == checked)

            office.pass(days: 2)
            #expect(try await office.add("patient?maxAgeSeconds=999999", ["h2.example"])["waiting"] == 0)
            let old = try await office.add("old", ["h2.example"])
            #expect(old["waiting"] == 1)
            #expect(old["reused"] == 0)
            #expect(try await office.work(in: &sky) == 1)
        }
    }

    @Test("a schedule rechecks once for each period, and set adds a question")
    func schedule() async throws {
        try await run { office, sky in
            try await office.add("people?everySeconds=86400", ["h1.example", "h2.example"])
            for (days, lookUps) in [(0, 2), (1, 2), (0, 0), (5, 2), (0, 0)] {
                office.pass(days: days)
                #expect(try await office.work(in: &sky) == lookUps)
            }
            let set = try await office.call(.PATCH, "datasets/people", ["ask": "followers", "everySeconds": 0]).json
            #expect(set["questions"] == ["dm", "followers"])
            #expect(set["waiting"] == 2)
            #expect(set["nextRecheckAt"].isNull)
            office.pass(days: 3)
            #expect(try await office.work(in: &sky) == 2)
            #expect(try await office.node.api.operate(.PATCH, "/v1/datasets/people", ["ask": "likes"]).status == 422)
            #expect(try await office.node.api.operate(.PATCH, "/v1/datasets/nobody", ["ask": "dm"]).status == 404)
        }
    }

    @Test("deleting a dataset withdraws the tasks that nothing else asks for, and keeps the results")
    func withdrawing() async throws {
        try await run { office, sky in
            try await office.add("done", ["h6.example"])
            try await office.work(in: &sky)
            try await office.node.add(["h1.example"], service: "dmcheck-bluesky")
            try await office.add("gone?maxAgeSeconds=0", (1...6).map { "h\($0).example" })
            try await office.add("stays", ["h2.example"])
            try await office.node.add(["h3.example"], service: "dmcheck-bluesky")
            #expect(try await office.unfinished("dm") == 6)
            try await office.call(.DELETE, "datasets/gone")
            #expect(try await office.unfinished("dm") == 3)
            #expect(try await office.show("done")["done"] == 1)
            #expect(try await office.table("done")[0]["verdict"] == "dm")
            #expect(try await office.work(in: &sky) == 3)
        }
    }

    @Test("a task that was leased then goes when its lease is given back")
    func withdrawingLeased() async throws {
        try await run { office, _ in
            try await office.add("gone", ["h1.example"])
            office.pass(seconds: 2)
            let lease = try await office.volunteer.lease(service: "dmcheck-bluesky").json["leases"][0]
            try await office.call(.DELETE, "datasets/gone")
            #expect(try await office.volunteer.call(.DELETE, "/v1/leases/\(lease.id)").status == 204)
            #expect(try await office.unfinished("dm") == 0)
        }
    }

    @Test("a new row gets the name's present owner, and an old row keeps its person")
    func I12_newOwner() async throws {
        try await run { office, sky in
            try await office.add("old", ["h1.example"])
            try await office.work(in: &sky)
            sky.rename(0, to: "moved.example")
            sky.addPerson("h1.example")
            try await office.add("new?maxAgeSeconds=0", ["h1.example"])
            let waiting = try await office.table("new")[0]
            #expect(waiting["accountID"] == "")
            #expect(waiting["verdict"] == "")
            #expect(waiting["flags"] == "notChecked")
            try await office.work(in: &sky)
            try await office.add("old?replace=true", ["h1.example"])
            #expect(try await office.table("new")[0]["accountID"].string == sky.people[6].id)
            #expect(try await office.table("old")[0]["accountID"].string == sky.people[0].id)

            // The account's new name and its id need no look-up.
            let known = try await office.add("known", ["moved.example,", ",\(sky.people[0].id)"], header: "handle,did")
            #expect([known["rows"], known["invalid"], known["accounts"], known["done"]] == [2, 0, 1, 1])
        }
    }

    @Test("a name that nobody had is looked up again, and has no edges until then")
    func nameInDoubt() async throws {
        try await run { office, sky in
            try await office.add("old?ask=dm,followers", ["ghost.example", "h1.example"])
            try await office.work(in: &sky)
            sky.addPerson("ghost.example")
            #expect(try await office.add("new", ["ghost.example"])["waiting"] == 1)
            try await office.add("doubted?ask=followers&maxAgeSeconds=0", ["h1.example"])
            #expect(try await office.graph("doubted").edges == [])
            #expect(try await office.work(in: &sky) == 2)
            #expect(try await office.table("new")[0]["verdict"] == "dm")
            #expect(try await office.graph("doubted").edges.count == 5)
        }
    }

    @Test("that nobody had a name is in the history of its row, and not in that of the account which takes it")
    func nameWithoutOwner() async throws {
        try await run { office, sky in
            for (name, row) in [("person?ask=dm,followers", "h1.example"), ("name", "ghost.example")] {
                try await office.add(name, [row])
                try await office.work(in: &sky)
            }
            let (before, edges) = (office.now, try await office.graph("person").edges)
            sky.rename(0, to: "ghost.example")
            try await office.call(.POST, "datasets/name/rechecks", [:])
            try await office.work(in: &sky)
            #expect(try await office.graph("person", "?asOf=\(before)").edges == edges && !edges.isEmpty)
            #expect(try await office.table("name")[0]["previousVerdict"] == "nonexistent")
            #expect(try await office.table("person")[0]["previousVerdict"] == "")
        }
    }

    @Test("a list that was skipped under the account's new name is read again for the dataset that needs it")
    func skippedByAlias() async throws {
        try await run { office, sky in
            try await office.add("wide?ask=followers", ["h1.example"])
            try await office.work(in: &sky)
            sky.rename(0, to: "moved.example")
            try await office.add("narrow?ask=followers&maxConnections=2", ["moved.example"])
            #expect(try await office.work(in: &sky) == 2)
            #expect(try await coverage(office.show("wide")) == [5, 5, 0, 0])
        }
    }

    @Test("another dataset's recheck leaves a dataset done, and a revert after its withdrawal has the account checked")
    func otherRecheck() async throws {
        try await run { office, sky in
            for name in ["stays", "gone"] { try await office.add(name, ["h1.example"]) }
            try await office.work(in: &sky)
            try await office.call(.POST, "datasets/gone/rechecks", [:])
            #expect(try await [office.show("gone")["waiting"], office.show("stays")["waiting"]] == [1, 0])
            try await office.call(.DELETE, "datasets/gone")
            try await office.call(.POST, "clients/\(office.volunteer.id)/revert", [:])
            try await office.node.settled { try await office.unfinished("dm") == 1 }
            #expect(try await office.show("stays")["waiting"] == 1)
        }
    }

    @Test("a new version keeps the limits, the schedule and an unfinished recheck")
    func replacing() async throws {
        try await run { office, sky in
            let first = try await office.add("people?everySeconds=86400&maxConnections=90000", ["h1.example"])
            try await office.work(in: &sky)
            try await office.call(.POST, "datasets/people/rechecks", [:])
            let second = try await office.add("people?replace=true", ["h1.example"])
            #expect(second["waiting"] == 1)
            #expect(second["maxConnections"] == 90_000)
            #expect(second["nextRecheckAt"] == first["nextRecheckAt"])
            #expect(!first["nextRecheckAt"].isNull)
            #expect(try await office.work(in: &sky) == 1)
            #expect(try await office.add("people?replace=true", ["h1.example"])["waiting"] == 0)
        }
    }

    @Test("an account that was gone long ago can unfollow")
    func returned() async throws {
        try await run { office, sky in
            sky.people[1].state = .deactivated
            try await office.add("ids", [sky.people[1].id], header: "did")
            try await office.work(in: &sky)
            sky.people[1].state = .active
            try await office.add("people?ask=followers", ["h1.example"])
            try await office.work(in: &sky)
            sky.people[1].follows = []
            try await office.call(.POST, "datasets/people/rechecks", [:])
            try await office.work(in: &sky)
            let changes = try await office.lines("datasets/people/changes?format=ndjson")
            #expect(changes.map { [$0["change"], $0["from"]] } == [["unfollow", "h2.example"]])
        }
    }

    @Test("three rows with two ids are two accounts")
    func I12_counted() async throws {
        try await run { office, sky in
            let (first, second) = (sky.people[0].id, sky.people[1].id)
            try await office.add(
                "people", ["a.example,\(first)", "a.example,\(second)", "h2.example,\(second)"], header: "handle,did")
            try await office.work(in: &sky)
            let shown = try await office.show("people")
            #expect([shown["accounts"], shown["done"]] == [2, 2])
        }
    }

    @Test("a row that a liar's name has led to a stranger shows no answer after the revert")
    func revertedName() async throws {
        try await run { office, sky in
            try await office.add("first", ["h1.example"])
            office.pass(seconds: 2)
            let lease = try await office.volunteer.lease(service: "dmcheck-bluesky").json["leases"][0]
            let lie: JSON = [
                "screenName": "h1.example", "accountID": .string(sky.people[0].id), "currentName": "h2.example",
                "verdict": "dm",
            ]
            #expect(try await office.volunteer.report(lease.id, [lie]).json["accepted"] == 1)
            #expect(try await office.add("second", ["h2.example"])["done"] == 1)
            try await office.call(.POST, "clients/\(office.volunteer.id)/revert", [:])
            try await office.node.settled { try await office.show("second")["failed"] == 1 }
            let row = try await office.table("second")[0]
            #expect(row["verdict"] == "")
            #expect(row["flags"] == "failed")
            try await office.add("second?replace=true", ["h2.example"])
            office.pass(seconds: 3601)
            try await office.work(in: &sky)
            #expect(try await office.table("second")[0]["accountID"].string == sky.people[1].id)
        }
    }

    @Test("a block of an unknown name erases the first account found under it, and spares the next")
    func F9_blockedName() async throws {
        try await run { office, sky in
            try await office.add("people?ask=dm,followers", ["h1.example", "h2.example", "h3.example"])
            try await office.work(in: &sky)
            sky.rename(1, to: "today.example")
            #expect(try await office.call(.GET, "users/today.example/owner").json["isKnown"] == false)
            #expect(try await office.node.api.operate(.DELETE, "/v1/users/today.example?block=true").status == 404)
            try await office.call(.POST, "datasets/people/rechecks", [:])
            try await office.work(in: &sky)
            #expect(try await office.table("people").map { $0["handle"] } == ["h1.example", "h3.example"])

            sky.rename(1, to: "later.example")
            sky.rename(2, to: "today.example")
            try await office.call(.POST, "datasets/people/rechecks", [:])
            try await office.work(in: &sky)
            #expect(try await office.table("people").map { $0["currentName"] } == ["h1.example", "today.example"])
            #expect(
                try await office.graph("people").edges == Set((2...5).map { [sky.people[$0].id, sky.people[0].id] }))
            #expect(
                try await office.call(.GET, "users/today.example/owner").json["accountID"].string == sky.people[2].id)
        }
    }

    @Test("an account that another dataset finds opted out has no edges, but had them earlier")
    func optedOut() async throws {
        try await run { office, sky in
            try await office.add("graph?ask=followers", ["h1.example"])
            try await office.work(in: &sky)
            let before = office.now
            sky.people[1].state = .optedOut
            try await office.add("other?ask=dm,followings", ["h1.example", "h2.example"])
            sky.people[0].follows = [3]
            try await office.work(in: &sky)
            #expect(
                try await office.graph("graph").edges == Set((2...5).map { [sky.people[$0].id, sky.people[0].id] }))
            #expect(try await office.graph("graph", "?asOf=\(before)").edges.count == 5)
        }
    }

    @Test("nodes have a label, and only columns of numbers are numbers")
    func attributes() async throws {
        try await run { office, _ in
            try await office.add(
                "people", ["h1.example,7,0.5,02134", "h2.example,,-2,10"], header: "handle,seats,share,zip")
            let text = try await office.call(.GET, "datasets/people/graph?columns=zip,seats,share").text
            let keys = text.matches(of: /attr.name="(\w+)" attr.type="(\w+)"/).suffix(4).map { "\($0.1) \($0.2)" }
            #expect(keys == ["seats long", "share double", "zip string", "label string"])
            #expect(text.contains(">h2.example</data></node>"))
        }
    }

    @Test("a graph has only the named columns, and never her records")
    func ownColumns() async throws {
        try await run { office, _ in
            let rows: [String] = [1, 2, 3, 3, 3].map {
                "h\($0).example,\($0 == 1 ? "" : "city"),\($0),\($0)@example.org,49301\($0),\($0 == 1 ? "" : "x,x,x")"
            }
            try await office.add("people", rows, header: "handle,desk,siège,email,phone,contactedAt,note,doNotContact")
            for (query, named) in [("", ""), ("?columns=Email,si%C3%A8ge", " siège email")] {
                let text = try await office.call(.GET, "datasets/people/graph\(query)").text
                let keys = text.matches(of: /attr.name="(\w+)"/).map(\.1).joined(separator: " ")
                #expect(keys.hasSuffix("inDataset handle\(named) label"), "\(keys)")
                #expect(text.contains("@example.org") == !named.isEmpty)
            }
            #expect(try await office.call(.GET, "datasets/people/network").json["columns"] == [])
            #expect(try await office.call(.GET, "datasets/people/network?columns=desk").json["columns"] == ["desk"])
            #expect(try await office.show("people")["graphColumns"] == ["desk", "siège", "email", "phone"])
            let picture = try await office.call(.GET, "datasets/people/graph?format=html&columns=email").text
            #expect(picture.contains("1@example.org"))
            for column in ["note", "missing"] {
                let refused = try await office.node.api.operate(.GET, "/v1/datasets/people/graph?columns=\(column)")
                #expect(refused.status == 409)
            }
        }
    }
}
