import NIOCore
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("A work list has nobody who has refused, and no answer that may be wrong", .needsRealNodes)
struct WorkListTests {
    private func run(_ body: (Office, inout Sky) async throws -> Void) async throws {
        try await TestNode.run(shards: 2) { node in
            var sky = Sky(count: 6)
            try await body(Office(node), &sky)
        }
    }

    @Test("each account is offered once, also across pages")
    func repeated() async throws {
        try await run { office, sky in
            try await office.add("people", [1, 2, 1, 3, 2].map { "h\($0).example" })
            for _ in 1...2 {
                #expect(try await office.offered("people") == ["h1.example", "h2.example", "h3.example"])
                var (paged, cursor): ([JSON], String?) = ([], "")
                while let next = cursor {
                    let page = try await office.call(.GET, "datasets/people/rows?notContacted=true&limit=1\(next)").json
                    paged += page["items"].array.map { $0["handle"] }
                    cursor = page["nextCursor"].string.map { "&cursor=\($0)" }
                }
                #expect(paged == ["h1.example", "h2.example", "h3.example"])
                try await office.work(in: &sky)
            }
            let view = try await office.call(.GET, "datasets/people/view?worklist=true").json
            #expect([view["matching"], view["byContact"]["worklist"], view["leftOut"]["repeated"]] == [3, 3, 2])
            #expect(try await office.lines("datasets/people/export?format=ndjson&only=dm").count == 5)
        }
    }

    @Test("unconfirmed, made-up and conditional answers are left out and counted")
    func unsure() async throws {
        try await run { office, sky in
            try await office.add("people", ["sure", "invented", "followed"])
            let results: [JSON] = [
                ["screenName": "sure", "verdict": "dm"],
                ["screenName": "invented", "verdict": "dm", "flags": ["demo"]],
                ["screenName": "followed", "verdict": "dm", "followsChecker": true],
            ]
            var reported: Set<String> = []
            while reported.count < results.count {
                let leases = try await office.volunteer.lease(count: 1, wait: 20).json["leases"].array
                let lease = try #require(leases.first)
                _ = try await office.volunteer.report(
                    lease.id, results.filter { lease.names.contains($0["screenName"].string ?? "") })
                reported.formUnion(lease.names)
            }
            #expect(try await office.offered("people") == ["sure"])
            let leftOut = try await office.call(.GET, "datasets/people/view?only=dm").json["leftOut"]
            #expect([leftOut["demo"], leftOut["conditional"]] == [1, 1])

            try await office.call(.PUT, "services/dmcheck-bluesky", ["redundancy": 2])
            try await office.add("waiting", ["h1.example"])
            try await office.work(in: &sky)
            let view = try await office.call(.GET, "datasets/waiting/view?worklist=true").json
            #expect([view["matching"], view["leftOut"]["unconfirmed"]] == [0, 1])
        }
    }

    @Test("a mark without an id holds in other datasets, in a corrected file, in the export and against deletions")
    func markWithoutID() async throws {
        try await run { office, sky in
            let rows = ["h1.example,x,", "h2.example,,x", "h3.example,x,", "h4.example,no,"]
            try await office.add("first", rows, header: "handle,Do-Not-Contact,contacted")
            let names = (1...4).map { "h\($0).example" }
            try await office.add("second", names)
            #expect(try await office.offered("second") == ["h4.example"])

            let api = office.node.api
            #expect(try await api.operate(.DELETE, "/v1/datasets/first").text.contains("1 contact and 2 refusals"))
            let shorter = try await api.raw(
                .PUT, "/v1/datasets/first?replace=true", token: api.operatorToken,
                body: ByteBuffer(string: "handle\nh4.example\n"))
            #expect(shorter.status == 409)
            #expect(shorter.text.contains("lacks 3 rows"))
            try await office.add("first?replace=true", names)
            let refusals = try await office.call(.GET, "export?what=do-not-contact").text
            #expect(refusals.matches(of: /(h\d).example,,\S+,yes/).map(\.1) == ["h1", "h3"])
            #expect(try await office.call(.DELETE, "users/h3.example").headers["X-Dmcheck-Blocked"] == ["true"])

            try await office.work(in: &sky)
            try await office.add("third", names)
            #expect(try await office.offered("third") == ["h4.example"])
        }
    }

    @Test("a file is refused if it may have a contact or a refusal that would not count")
    func unreadRecords() async throws {
        try await run { office, _ in
            let api = office.node.api
            for (file, remedy) in [
                ("handle,Sent,Messaged\nh1.example,no,yes\n", "--contacted-column Messaged"),
                ("handle,Messaged,contactedAt\nh1.example,,x\nh2.example,x,\n", "row 3 has a tick"),
                ("handle,doNotContact\nh1.example,\nh1.example (old),x\n", "row 3 is marked doNotContact"),
            ] {
                let answer = try await api.raw(
                    .PUT, "/v1/datasets/unclear", token: api.operatorToken, body: ByteBuffer(string: file))
                #expect(answer.status == 422 && answer.text.contains(remedy), "\(answer.text)")
            }
            let rows = ["h1.example,yes", "h2.example,"]
            try await office.add("parcels?contactedColumn=none", rows, header: "handle,Sent")
            #expect(try await office.offered("parcels") == ["h1.example", "h2.example"])
            try await office.add("letters?contactedColumn=Sent", rows, header: "handle,Sent")
            #expect(try await office.offered("letters") == ["h2.example"])
            try await office.add("export", ["h1.example,yes,2026-03-04"], header: "handle,Sent,contactedAt")
        }
    }

    @Test("the export of refusals marks its people in another cluster", arguments: ["", ",doNotContact"])
    func refusals(column: String) async throws {
        try await run { office, sky in
            let row = "h1.example,did:plc:person0,2026-03-04T05:06:07.000Z" + (column.isEmpty ? "" : ",yes")
            try await office.add("refused", [row], header: "account,accountID,markedAt" + column)
            #expect(try await office.offered("refused") == [])
            try await office.call(.DELETE, "datasets/refused")
            try await office.add("people", ["h1.example", "h2.example"])
            try await office.work(in: &sky)
            #expect(try await office.offered("people") == ["h2.example"])
        }
    }

    @Test("an unknown word in flags stays, and there is no work list until its row is marked")
    func unknownFlag() async throws {
        try await run { office, sky in
            let rows = ["h1.example,,,,,", "h2.example,,,,,refused"]
            try await office.add("people", rows, header: "handle,accountID,currentName,verdict,checkedAt,flags")
            try await office.work(in: &sky)
            #expect(try await office.table("people").map { $0["flags"] } == ["", "refused"])
            #expect(try await !office.call(.GET, "datasets/people/graph").text.contains("refused"))
            for path in ["export?only=dm", "rows?notContacted=true", "view?worklist=true"] {
                let answer = try await office.node.api.operate(.GET, "/v1/datasets/people/\(path)")
                #expect(answer.status == 409)
                #expect(
                    answer.json["detail"].string?.hasPrefix(#"row 3 (h2.example) has the unknown word "refused""#)
                        == true)
            }
            try await office.add("second", ["h1.example", "h2.example"], header: "handle")
            try await office.work(in: &sky)
            let second = try await office.node.api.operate(.GET, "/v1/datasets/second/export?only=dm")
            #expect(second.status == 409 && second.text.contains("(h2.example) of the dataset people"))
            #expect(try await office.node.api.operate(.DELETE, "/v1/datasets/people").text.contains("possible refusal"))
            try await office.call(.PUT, "datasets/people/notes/did:plc:person1", ["doNotContact": true])
            for name in ["people", "second"] { #expect(try await office.offered(name) == ["h1.example"]) }
        }
    }

    @Test("ids that mostly belong to other names are doubtful, unless their column is named")
    func idsOfOthers() async throws {
        try await run { office, sky in
            let rows = ["h1.example,did:plc:person0", "a.example,did:plc:person1", "b.example,did:plc:person2"]
            for target in ["guessed", "named?idColumn=did"] { try await office.add(target, rows, header: "handle,did") }
            try await office.add("renamed", Array(rows.prefix(2)), header: "handle,did")
            try await office.work(in: &sky)
            for (name, count) in ["guessed": 1, "named": 3, "renamed": 2] {
                #expect(try await office.offered(name).count == count, "\(name)")
            }
            let view = try await office.call(.GET, "datasets/guessed/view?rows=2").json
            #expect(view["rows"][0]["cells"].array.last == "doubtful renamed")
        }
    }

    @Test("on X, a new dataset reuses answers for 30 days")
    func paidAnswers() async throws {
        try await run { office, _ in
            #expect(try await office.add("first", ["ann"])["maxAgeSeconds"].int == 30 * 86_400)
            let lease = try await office.volunteer.lease(wait: 20).json["leases"][0]
            _ = try await office.volunteer.report(lease.id, of: ["ann"], verdict: "dm")
            office.pass(days: 29)
            #expect(try await office.add("young", ["ann"])["reused"] == 1)
            office.pass(days: 2)
            #expect(try await office.show("first")["waiting"] == 0)
            #expect(try await office.add("old", ["ann"])["waiting"] == 1)
        }
    }
}

extension Office {
    /// The handles of those who are not contacted.
    fileprivate func offered(_ dataset: String) async throws -> [JSON] {
        try await lines("datasets/\(dataset)/export?format=ndjson&notContacted=true").map { $0["handle"] }
    }
}
