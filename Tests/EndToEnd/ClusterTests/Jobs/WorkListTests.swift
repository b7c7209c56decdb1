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
            let objects = try await office.lines("export?what=do-not-contact&format=ndjson")
            #expect(objects.map { $0["account"] } == ["h1.example", "h3.example"])
            #expect(try await office.call(.DELETE, "users/h3.example").headers["X-Dmcheck-Blocked"] == ["true"])

            try await office.work(in: &sky)
            try await office.add("third", names)
            #expect(try await office.offered("third") == ["h4.example"])
        }
    }

    @Test("an upload asks once about her records, and the dataset remembers her answer and the encoding")
    func namedRecords() async throws {
        try await run { office, _ in
            let api = office.node.api
            func upload(_ target: String, _ bytes: [UInt8]) async throws -> Answer {
                try await api.raw(
                    .PUT, "/v1/datasets/\(target)", token: api.operatorToken, body: ByteBuffer(bytes: bytes))
            }
            let header = "handle,Refusé,status,Messaged"
            let rows = [
                "h1.example,oui,,", "h2.example,,unsubscribed,", "h3.example,,,x", "h4.example,non,,", "h5.example,,,",
            ]
            let text: String = ([header] + rows).joined(separator: "\n")
            let western: [UInt8] = text.unicodeScalars.map { UInt8($0.value) }
            let question = try await upload("club?encoding=Windows-1252", western)
            #expect(question.status == 422 && question.json["possibleContacts"] == ["Messaged"])
            #expect(question.json["possibleRefusals"] == ["Refusé", "status=unsubscribed"])
            #expect(try await upload("graph?ask=followings", Array(text.utf8)).status == 201)
            #expect(try await api.operate(.PATCH, "/v1/datasets/graph", ["ask": "dm"]).status == 409)

            let answer = "refused=Refus%C3%A9&refused=status%3Dunsubscribed&contactedColumn=Messaged"
            #expect(try await upload("club?encoding=Windows-1252&\(answer)", western).status == 201)
            #expect(try await office.offered("club") == ["h4.example", "h5.example"])
            #expect(try await upload("club?replace=true", western + "\nh6.example,x,,".utf8).status == 200)
            let export = try await upload("club?replace=true", Array((text + "\nh6.example,,,").utf8))
            #expect(export.json["columns"][1] == "Refusé" && export.json["encoding"] == "Windows-1252")
            #expect(try await office.offered("club") == ["h4.example", "h5.example"])
            #expect(
                try await upload("club?replace=true", Array(text.replacing("status", with: "state").utf8)).status == 422
            )

            try await office.add("refusals?refused=all", ["h4.example"], header: "handle")
            #expect(try await office.offered("club") == ["h5.example"])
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

    @Test("an unknown word in flags stays, and counts only if she names it")
    func unknownFlag() async throws {
        try await run { office, sky in
            let header = "handle,accountID,currentName,verdict,checkedAt,flags"
            let rows = ["h1.example,,,,,vip", "h2.example,,,,,refused"]
            try await office.add("people?refused=flags%3Drefused", rows, header: header)
            try await office.work(in: &sky)
            #expect(try await office.table("people").map { $0["flags"] } == ["vip", "doNotContact refused"])
            #expect(try await !office.call(.GET, "datasets/people/graph").text.contains("refused"))
            #expect(try await office.offered("people") == ["h1.example"])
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
