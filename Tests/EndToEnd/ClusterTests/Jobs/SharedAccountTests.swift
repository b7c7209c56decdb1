import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite(
    "Datasets that share accounts each tell the truth: in the table, the view, the graph and the changes",
    .needsRealNodes)
struct SharedAccountTests {
    private static let handles = ["h1.example", "h2.example", "h3.example"]

    /// `h1.example` is followed by all others.
    private func run(_ body: (Office, inout Sky) async throws -> Void) async throws {
        try await TestNode.run { node in
            var sky = Sky(count: 5)
            for fan in sky.people.indices.dropFirst() { sky.people[fan].follows = [0] }
            try await body(Office(node), &sky)
        }
    }

    private func recheck(_ name: String, _ office: Office, _ sky: inout Sky) async throws {
        office.pass(days: 1)
        try await office.call(.POST, "datasets/\(name)/rechecks", [:])
        try await office.work(in: &sky)
    }

    private func changes(_ office: Office, _ query: String = "") async throws -> [String] {
        try await office.lines("datasets/mine/changes?format=ndjson\(query)").map { line in
            ["account", "change", "from", "to"].compactMap { line[$0].string }.joined(separator: " ")
        }.sorted()
    }

    @Test("an account that comes back has not been followed", arguments: [true, false])
    func returning(isAwayAtFirst: Bool) async throws {
        try await run { office, sky in
            sky.people[2].follows = [0, 1]
            if isAwayAtFirst { sky.people[0].state = .deactivated }
            try await office.add("mine?ask=followings,followers", Self.handles)
            try await office.work(in: &sky)
            let start = office.now
            sky.people[0].state = .deactivated
            sky.people[1].state = .optedOut
            try await recheck("mine", office, &sky)
            for person in [0, 1] { sky.people[person].state = .active }
            try await recheck("mine", office, &sky)
            let absences = [
                "h1.example verdict listed nonexistent", "h1.example verdict nonexistent listed",
                "h2.example verdict listed protected", "h2.example verdict protected listed",
            ]
            #expect(try await changes(office, "&since=\(start)") == Array(absences.dropFirst(isAwayAtFirst ? 1 : 0)))
            sky.people[0].follows = [1]
            try await recheck("mine", office, &sky)
            #expect(try await changes(office).map { $0.dropFirst(11) } == ["follow h1.example h2.example"])
        }
    }

    @Test(
        "the changes are those between the dataset's last two checks, whoever found them",
        arguments: ["recheck", "replace", "schedule"])
    func betweenChecks(how: String) async throws {
        try await run { office, sky in
            try await office.add("theirs?ask=dm,followings", Self.handles)
            try await office.work(in: &sky)
            let target = "mine?ask=dm,followings&replace=true&everySeconds=\(how == "schedule" ? 30 * 86_400 : 0)"
            try await office.add(target, Self.handles)
            var expected: [String] = []
            for (person, name) in Self.handles.enumerated().dropFirst() {
                sky.people[person].isOpen = false
                sky.people[person].follows = []
                try await recheck("theirs", office, &sky)
                if !expected.isEmpty { #expect(try await changes(office) == expected) }
                office.pass(days: 30)
                if how == "recheck" { try await recheck("mine", office, &sky) }
                if how == "replace" { try await office.add(target, Self.handles) }
                try await office.work(in: &sky)
                expected = ["\(name) unfollow \(name) h1.example", "\(name) verdict dm non_dm"]
                #expect(try await changes(office) == expected)
            }
            // A file that finds all answers fresh is no check.
            try await office.add(target, Self.handles)
            #expect(try await changes(office) == expected)
        }
    }

    @Test("after an exchange of handles, each change comes once, under the present names and with the id")
    func exchangedHandles() async throws {
        try await run { office, sky in
            try await office.add("mine?ask=followings,followers", Self.handles)
            try await office.work(in: &sky)
            sky.rename(0, to: "h2.example")
            sky.rename(1, to: "h1.example")
            sky.people[1].follows = []
            sky.people[2].follows = [0, 3]
            try await recheck("mine", office, &sky)
            let follows = try await changes(office).map { $0.dropFirst(11) }.filter { $0.contains("follow") }
            #expect(follows.sorted() == ["follow h3.example h4.example", "unfollow h1.example h2.example"])
            // Only the first row's followers show the new name of the account that the third no longer follows.
            sky.rename(3, to: "moved.example")
            sky.people[2].follows = [0]
            try await recheck("mine", office, &sky)
            let rows = try await office.call(.GET, "datasets/mine/changes").text.split(whereSeparator: \.isNewline)
            #expect(rows.first == "at,account,change,from,to,accountID")
            #expect(
                rows.dropFirst().map { $0.drop { $0 != "," } } == [
                    ",h3.example,unfollow,h3.example,moved.example,\(sky.people[2].id)"
                ])
        }
    }

    @Test("the view and its download follow a revert")
    func revertedView() async throws {
        try await run { office, sky in
            for name in ["mine", "theirs"] { try await office.add("\(name)?ask=followings", Self.handles) }
            try await office.work(in: &sky)
            let honest = try await office.table("mine")
            let start = office.now
            sky.people[0].follows = [1, 2, 3]
            try await recheck("theirs", office, &sky)
            #expect(try await office.lines("datasets/mine/view?format=ndjson")[0]["followings"] == 3)
            try await office.call(.POST, "clients/\(office.volunteer.id)/revert", ["from": .string(start)])
            try await office.node.settled { try await office.table("mine") == honest }
            #expect(try await office.lines("datasets/mine/view?format=ndjson") == honest)
        }
    }

    @Test(
        "the row, the counts and the graph agree that an account is away, whichever question found it",
        arguments: [["dm", "followings"], ["followings", "dm"], ["dm,followings", "followers"]], [true, false])
    func foundAway(questions: [String], isAlias: Bool) async throws {
        try await run { office, sky in
            try await office.add("mine?details=true&ask=\(questions[0])", ["h2.example", "h3.example"])
            let rows = isAlias ? [sky.people[1].id, sky.people[2].id] : ["h2.example", "h3.example"]
            try await office.add("theirs?ask=\(questions[1])", rows, header: isAlias ? "did" : "handle")
            try await office.work(in: &sky)
            sky.people[1].state = .optedOut
            sky.people[2].state = .deactivated
            try await recheck("theirs", office, &sky)
            let table = try await office.table("mine")
            #expect(table.allSatisfy { $0["followings"].int == nil })
            #expect(try await office.graph("mine").edges == [])
            #expect(try await office.show("mine")["coverage"]["read"].int ?? 0 == 0)
            if questions[0] == "followings" {
                #expect(table.map { $0["flags"] } == ["protected optedOut", "nonexistent"])
            } else {
                #expect(table.map { $0["verdict"] } == ["protected", "nonexistent"])
                #expect(try await office.show("mine")["byVerdict"] == ["protected": 1, "nonexistent": 1])
                #expect(
                    try await changes(office) == [
                        "h2.example verdict dm protected", "h3.example verdict dm nonexistent",
                    ])
                try await recheck("theirs", office, &sky)
                #expect(try await office.table("mine").map { $0["changedAt"] } == table.map { $0["changedAt"] })
            }
            sky.people[1].state = .active
            try await recheck("theirs", office, &sky)
            #expect(try await office.table("mine")[0]["bio"] == "h2.example in month 0")
        }
    }

    @Test("a check under another name leaves the details their date, and erased ones are read again")
    func detailsOfAliases() async throws {
        try await run { office, sky in
            try await office.add("mine?details=true", ["h1.example", "h2.example"])
            try await office.add("theirs", [sky.people[0].id, sky.people[1].id], header: "did")
            sky.people[1].state = .optedOut
            try await office.work(in: &sky)
            let start = office.now
            sky.month = 1
            sky.people[1].state = .active
            try await recheck("theirs", office, &sky)
            let table = try await office.table("mine")
            #expect(table.map { $0["bio"] } == ["h1.example in month 0", "h2.example in month 1"])
            #expect(table.map { $0["checkedAt"].string ?? "" > start } == [false, true])
        }
    }

    @Test("an earlier graph has no list of a question, or of an account, that only another dataset had then")
    func earlierLists() async throws {
        try await run { office, sky in
            try await office.add("theirs?ask=followings,followers", Self.handles)
            try await office.work(in: &sky)
            let beforeMine = office.now
            try await office.add("mine?ask=followings", ["h1.example", "h2.example", "ghost.example"])
            try await office.work(in: &sky)
            let (before, graph) = (office.now, try await office.graph("mine"))
            #expect(graph.edges.count == 1)
            sky.rename(2, to: "ghost.example")
            try await recheck("mine", office, &sky)
            try await office.call(.PATCH, "datasets/mine", ["ask": "followers"])
            try await office.work(in: &sky)
            #expect(try await office.graph("mine").edges.count == 4)
            #expect(try await office.graph("mine", "?asOf=\(before)") == graph)
            #expect(try await office.graph("mine", "?asOf=\(beforeMine)").edges == [])
        }
    }

    @Test("an earlier graph stays the same when later files add accounts whose lists another dataset had read")
    func laterRows() async throws {
        try await run { office, sky in
            try await office.add("theirs?ask=followings", ["h2.example", "h3.example", "h4.example"])
            try await office.work(in: &sky)
            var rows: [String] = []
            var times: [String] = []
            for name in ["h2.example", "h3.example", "h4.example"] {
                office.pass(days: 1)
                rows.insert(name, at: 0)
                try await office.add("mine?ask=followings&replace=true", rows)
                try await office.work(in: &sky)
                times.append(office.now)
            }
            for (count, time) in zip(1..., times) {
                let graph = try await office.graph("mine", "?asOf=\(time)")
                #expect(graph.edges == Set((1...count).map { [sky.people[$0].id, sky.people[0].id] }))
            }
        }
    }

    @Test("a follow by an account with a broken handle is not shown under a name that another has now")
    func followWithBrokenHandle() async throws {
        try await run { office, sky in
            try await office.add("mine?ask=followers", ["h1.example"])
            try await office.work(in: &sky)
            sky.people[1].follows = []
            try await recheck("mine", office, &sky)
            sky.people[1].follows = [0]
            sky.rename(1, to: nil)
            sky.rename(2, to: "h2.example")
            try await recheck("mine", office, &sky)
            #expect(try await changes(office) == ["h1.example follow id:\(sky.people[1].id) h1.example"])
        }
    }

    @Test("an account does not get a lost name back when another dataset sees the new owner give it up")
    func lostName() async throws {
        try await run { office, sky in
            let loser = sky.people[1].id
            try await office.add("mine?ask=dm,followers", [sky.people[0].id, loser], header: "did")
            try await office.add("theirs?ask=dm", ["h1.example"])
            try await office.work(in: &sky)
            sky.people[1].isOpen = false
            sky.rename(1, to: nil)
            sky.rename(0, to: "h2.example")
            try await recheck("mine", office, &sky)
            sky.rename(0, to: "later.example")
            try await recheck("theirs", office, &sky)

            let (before, graph) = (office.now, try await office.graph("mine"))
            #expect(graph.ids["id:\(loser)"] == loser)
            #expect(try await changes(office).contains("id:\(loser) verdict dm non_dm"))
            try await recheck("theirs", office, &sky)
            #expect(try await office.graph("mine", "?asOf=\(before)") == graph)
        }
    }

    @Test("an earlier graph has no name that an account only had later")
    func earlierNames() async throws {
        try await run { office, sky in
            sky.rename(1, to: nil)
            try await office.add("mine?ask=followers", ["h1.example"])
            try await office.work(in: &sky)
            let (before, graph) = (office.now, try await office.graph("mine"))
            sky.rename(1, to: "later.example")
            try await recheck("mine", office, &sky)
            #expect(try await office.graph("mine", "?asOf=\(before)") == graph)
        }
    }
}
