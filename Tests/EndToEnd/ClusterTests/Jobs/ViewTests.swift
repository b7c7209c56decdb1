import NIOHTTP1
import Node
import TestConditions
import TestSupport
import Testing

@Suite(
    "What the console shows of a dataset: a view of its table, its network, its curve and why it waits", .needsRealNodes
)
struct ViewTests {
    private static let rows: [String] = [
        "h1.example,Amber,10", "h2.example,Teal,9", "h3.example,Amber,", "h4.example,Émeraude,-2.5", "n/a,amber,100",
        "h5.example,Teal,few",
    ]

    /// `h2` and `h3` accept no messages. All follow `h1`, and `h1` and `h2` follow `h6`, which is not in the dataset.
    private func run(_ body: (Office, inout Sky) async throws -> Void) async throws {
        try await TestNode.run { node in
            var sky = Sky(count: 6)
            for person in 1...5 { sky.people[person].follows = [0] }
            for person in [0, 1] { sky.people[person].follows.insert(5) }
            for person in [1, 2] { sky.people[person].isOpen = false }
            let office: Office = try await Office(node)
            try await office.add("people?ask=dm,followings", Self.rows, header: "handle,party,votes")
            try await body(office, &sky)
        }
    }

    private func view(_ query: String, _ office: Office) async throws -> JSON {
        try await office.call(.GET, "datasets/people/view?\(query)").json
    }

    private func column(_ number: Int, _ query: String, _ office: Office) async throws -> [JSON] {
        try await view(query, office)["rows"].array.map { $0["cells"][number] }
    }

    @Test("a search ignores letter case, and finds cells and notes in all rows, also the second time")
    func search() async throws {
        try await TestNode.run { node in
            var sky = Sky(count: 1)
            let office: Office = try await Office(node)
            let rows = ["h1.example,Oslo"] + (2...2500).map { "n/a,\($0 % 1000 == 1 ? "ΑΘΗΝΑ [Z@]" : "Bern"),\($0)" }
            try await office.add("people?column=handle", rows, header: "handle,town,number")
            try await office.work(in: &sky)
            try await office.call(.PUT, "datasets/people/notes/did:plc:person0", ["note": "Met in Zürich"])
            for _ in 1...2 {
                #expect(try await column(2, "q=%CE%B1%CE%B8%CE%97", office) == ["1001", "2001"])
                #expect(try await column(2, "q=%5Bz@%5D", office) == ["1001", "2001"])
                #expect(try await column(2, "q=%7Bz", office) == [])
                #expect(try await column(0, "q=Z%C3%9CRICH", office) == ["h1.example"])
                #expect(try await view("q=BERN", office)["matching"] == 2497)
            }
        }
    }

    @Test("rows are sorted, filtered and counted, and a file has the same rows")
    func table() async throws {
        try await run { office, sky in
            #expect(try await view("only=dm", office)["matching"] == 0)
            try await office.work(in: &sky)
            #expect(try await column(2, "sort=votes", office) == ["-2.5", "9", "10", "100", "few", ""])
            #expect(try await column(2, "sort=votes&descending=true", office) == ["100", "10", "9", "-2.5", "few", ""])
            #expect(try await column(1, "sort=party&offset=1&limit=3", office) == ["Amber", "amber", "Émeraude"])
            #expect(try await column(0, "flags=invalid", office) == ["n/a"])
            #expect(try await column(0, "q=%C3%A9MER", office) == ["h4.example"])
            #expect(try await column(0, "only=dm&cells=%7B%22party%22:%22Amber%22%7D", office) == ["h1.example"])

            let counted: JSON = try await view("only=dm,non_dm&by=party&limit=0", office)
            #expect(counted["matching"] == 5 && counted["total"] == 6 && counted["flags"] == ["invalid": 1])
            #expect(counted["groups"].array.map { $0["value"] } == ["Amber", "Teal", "Émeraude"])
            #expect(counted["groups"][0]["byVerdict"] == ["dm": 1, "non_dm": 1])
            let file: [JSON] = try await office.lines("datasets/people/view?only=dm&sort=votes&format=ndjson")
            #expect(file.map { $0["handle"] } == ["h4.example", "h1.example", "h5.example"])
            #expect(try await office.lines("datasets/people/view?format=ndjson") == office.table("people"))

            try await office.call(.DELETE, "users/h4.example")
            #expect(try await view("q=meraude", office)["matching"] == 0)
            for query in [
                "sort=nothing", "by=nothing", "flags=odd", "only=odd", "cells=7", "cells=%7B%22a%22:%22b%22%7D",
            ] {
                #expect(try await office.node.api.operate(.GET, "/v1/datasets/people/view?\(query)").status == 400)
            }
        }
    }

    @Test("of many rows and values, a page has the right ones, and the counts add up")
    func many() async throws {
        try await TestNode.run { node in
            let office: Office = try await Office(node)
            try await office.add("people", (0..<2500).map { "a\($0).example,\($0 * 7 % 1250)" }, header: "handle,votes")
            let page: JSON = try await view("sort=votes&descending=true&offset=3&limit=3&by=votes", office)
            #expect(page["rows"].array.map { $0["cells"][1] } == ["1248", "1247", "1247"])
            #expect(page["groups"].array.map { $0["rows"] } == Array(repeating: 2, count: 100) + [2300])
            let network: JSON = try await office.call(.GET, "datasets/people/network").json
            #expect(
                network["accounts"] == 2500 && network["nodes"].array.count == 2000 && network["unreadLists"] == 2500)
        }
    }

    @Test("the network has the follows among the accounts, and the curve only this dataset's answers")
    func network() async throws {
        try await run { office, sky in
            let waits: JSON = try await office.call(.GET, "datasets/people/waits").json
            #expect(waits["waits"] == [["reason": "noVolunteer", "platform": "bluesky", "accounts": 5]])
            try await office.add("other", ["h6.example"])
            try await office.work(in: &sky)
            #expect(try await office.call(.GET, "datasets/people/waits").json["waits"] == [])
            let points: [JSON] = try await office.call(.GET, "datasets/people/curve").json["points"].array
            #expect(points.first?["results"] == 0 && points.last?["results"] == 10)

            let network: JSON = try await office.call(.GET, "datasets/people/network").json
            let ends: [JSON] = network["edges"].array.map { network["nodes"][$0.int ?? 0]["name"] }
            #expect(ends == (2...5).flatMap { [.string("h\($0).example"), "h1.example"] })
            #expect(network["unreadLists"] == 0)
            #expect(network["inside"].array.map { [$0["name"], $0["followedBy"]] } == [["h1.example", 4]])
            #expect(network["outside"] == [["name": "h6.example", "followedBy": 2]])

            // An account that has opted out leaves the picture, as it leaves the graph.
            sky.people[0].state = .optedOut
            try await office.add("again?maxAgeSeconds=0", ["h1.example"])
            try await office.work(in: &sky)
            #expect(try await office.call(.GET, "datasets/people/network").json["edges"] == [])
        }
    }

    @Test("the picture has no column that was not named, and says which answers are not settled")
    func shared() async throws {
        try await TestNode.run { node in
            var sky = Sky(count: 4)
            let office: Office = try await Office(node)
            try await office.call(.PUT, "services/dmcheck-bluesky", ["trust": "sampled"])
            let rows: [String] = ["h1.example,Teal,1@a", "h2.example,Teal,2@a", "h3.example,,", "h4.example,,"]
            try await office.add("people", rows, header: "handle,party,mail")
            var reported: Int = 0
            for _ in 0..<20 where reported < 4 {
                office.pass(seconds: 2)
                _ = try await office.node.running.rest()
                for lease in try await office.volunteer.lease(count: 10, service: "dmcheck-bluesky").json["leases"]
                    .array
                {
                    let results: [JSON] = lease["users"].array.map { sky.result(for: $0, question: "dm") }
                    reported += try await office.volunteer.report(lease.id, results).json["accepted"].int ?? 0
                }
            }
            let network: JSON = try await office.call(.GET, "datasets/people/network").json
            #expect(network["columns"] == [] && network["unsettled"] == 4)
            let page: Answer = try await office.node.api.operate(.GET, "/dashboard/datasets/people")
            #expect(page.text.contains("No account has its confirmed answer yet."))
        }
    }

    @Test(
        "a page offers its tab at once if the node does not check, and gives a node that does a minute to begin",
        arguments: [false, true])
    func checkingInTab(hasOwnVolunteer: Bool) async throws {
        try await TestNode.run(shards: 1, hasOwnVolunteer: hasOwnVolunteer) { node in
            let office = try await Office(node)
            try await office.add("people", ["h1.example"])
            let first = try await node.api.operate(.GET, "/dashboard/datasets/people").text
            #expect(first.contains("1 account on Bluesky waits") == !hasOwnVolunteer)
            #expect(try await !office.call(.GET, "datasets/people").text.contains("cannot reach Bluesky"))
            office.pass(seconds: 61)
            let page = try await node.api.operate(.GET, "/dashboard/datasets/people").text
            #expect(page.contains("1 account on Bluesky waits"))
            #expect(page.contains("cannot reach Bluesky") == hasOwnVolunteer)
            #expect(first.contains("Check in this tab") == !hasOwnVolunteer)
            #expect(page.contains("Check in this tab"))
        }
    }

    @Test("views that come together, of more datasets than are kept, each get their own table")
    func together() async throws {
        try await run { office, _ in
            for count in 1...4 { try await office.add("d\(count)", (1...count).map { "h\($0).example" }) }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for count in [1, 2, 3, 4, 1, 2, 3, 4] {
                    group.addTask {
                        let total: JSON = try await office.call(.GET, "datasets/d\(count)/view").json["total"]
                        #expect(total.int == count)
                    }
                }
                try await group.waitForAll()
            }
        }
    }

    @Test("only the page about the cluster uses the cluster's terms, and volunteers have their names")
    func words() async throws {
        try await run { office, sky in
            try await office.work(in: &sky)
            let volunteer: String = "/dashboard/clients/\(office.volunteer.id)"
            let pages: [String] = ["datasets", "datasets/people", "clients", "users", "users/h1.example", "duties"]
            for path in ["/", volunteer] + pages.map({ "/dashboard/\($0)" }) {
                let page: Answer = try await office.node.api.operate(.GET, path)
                let found = page.text.replacing(/<[^>]*>/, with: " ").lowercased()
                    .matches(of: /\b(lease|bucket|(un)?marked|client|service|task)\w*/)
                // Operators judge a volunteer by its buckets.
                let allowed: Set<Substring> = path.hasPrefix("/dashboard/clients") ? ["bucket", "buckets"] : []
                #expect(page.status == 200, "\(path)")
                #expect(Set(found.map(\.0)).subtracting(allowed) == [], "\(path)")
                #expect(!page.text.contains("\(volunteer)\">\(office.volunteer.id)<"), "\(path)")
            }
        }
    }
}
