import NIOCore
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Nobody is written to twice", .needsRealNodes)
struct ContactRouteTests {
    private static let people = (1...4).map { "h\($0).example,did:plc:person\($0 - 1)" }
    private static let answerHeader = "handle,accountID,currentName,verdict,checkedAt,changedAt,previousVerdict,flags"

    /// Two datasets of the same four accounts, which all accept messages.
    private func run(_ body: (Office, inout Sky) async throws -> Void) async throws {
        try await TestNode.run(shards: 2) { node in
            var sky = Sky(count: 6)
            let office = try await Office(node)
            for name in ["winter", "spring"] { try await office.add(name, Self.people, header: "handle,did") }
            try await office.work(in: &sky)
            try await body(office, &sky)
        }
    }

    /// A row of an answer table about the account `hNUMBER.example`, up to the column `flags`.
    private static func answered(_ number: Int, flags: String = "", hasID: Bool = true) -> String {
        "h\(number).example,\(hasID ? "did:plc:person\(number - 1)" : ""),,,,,,\(flags)"
    }

    @Test("other datasets see a tick, and every work list leaves out the ticked and the marked, and counts them")
    func twoCampaigns() async throws {
        try await run { office, sky in
            let note = try await office.note("winter", 1, ["contacted": true, "note": "pitched"])
            #expect(note["contactedBy"] == "admin")
            try await office.note("winter", 2, ["doNotContact": true])
            try await office.note("spring", 3, ["contacted": true])
            sky.rename(0, to: "renamed.example")
            try await office.call(.POST, "datasets/spring/rechecks", [:])
            try await office.work(in: &sky)
            #expect(
                try await office.column("flags", "spring") == ["renamed contactedElsewhere", "doNotContact", "", ""])
            let elsewhere = try await office.call(.GET, "datasets/spring/notes/did:plc:person0").json["elsewhere"]
            #expect(
                elsewhere == [
                    [
                        "dataset": "winter", "contactedAt": note["contactedAt"], "contactedBy": "admin",
                        "note": "pitched",
                    ]
                ])
            for query in ["export?format=ndjson&notContacted=true", "view?format=ndjson&worklist=true"] {
                #expect(try await office.lines("datasets/spring/\(query)").map { $0["handle"] } == ["h4.example"])
            }
            #expect(try await office.call(.GET, "datasets/spring/rows?only=dm").json["items"].array.count == 3)
            let view = try await office.call(.GET, "datasets/spring/view?worklist=true").json
            #expect(view["leftOut"] == ["contacted": 1, "contactedElsewhere": 1, "doNotContact": 1])
            #expect(view["byContact"] == ["worklist": 1, "contacted": 3, "all": 4])
            let contacted = try await office.lines("datasets/spring/view?format=ndjson&contacted=true")
            #expect(contacted.map { $0["handle"] } == ["h1.example", "h2.example", "h3.example"])
            for actor in ["H2.example", "did:plc:person1"] {
                let found = try await office.call(.GET, "datasets/spring/view?words=https://bsky.app/profile/\(actor)")
                #expect(found.json["byContact"] == ["worklist": 0, "contacted": 1, "all": 1], "\(actor)")
            }
            let rows = try await office.call(.GET, "datasets/spring/view?rows=1,0,99").json["rows"]
            #expect(rows.array.map { $0["contact"]["doNotContact"] } == [true, false])
            #expect(rows[1]["contact"]["elsewhere"] == elsewhere)
            #expect(try await office.show("winter")["contacted"] == 1)
            for path in ["graph", "network", "changes"] {
                let text = try await office.call(.GET, "datasets/spring/\(path)").text
                #expect(!text.contains("doNotContact"), "\(path)")
                #expect(!text.contains("contactedElsewhere"), "\(path)")
            }
        }
    }

    @Test("a mark outlives all datasets, is listed under the present name, and only an operator learns of it")
    func marks() async throws {
        try await run { office, _ in
            for number in 1...3 { try await office.note("winter", number, ["doNotContact": true]) }
            for name in ["winter", "spring"] { try await office.call(.DELETE, "datasets/\(name)") }
            let first = try await office.call(.GET, "do-not-contact?limit=2").json
            let rest = try await office.call(.GET, "do-not-contact?cursor=\(first["nextCursor"].string ?? "")").json
            #expect(
                (first["items"].array + rest["items"].array).map { $0["account"] } == [
                    "h3.example", "h2.example", "h1.example",
                ])
            try await office.call(.DELETE, "do-not-contact/did:plc:person0")
            #expect(try await office.call(.DELETE, "users/h2.example").headers["X-Dmcheck-Blocked"] == ["true"])
            #expect(try await office.call(.DELETE, "users/h4.example").headers["X-Dmcheck-Blocked"] == [])
            let file = try await office.call(.GET, "export?what=do-not-contact").text
            #expect(
                file.wholeMatch(
                    of: /account,accountID,markedAt,doNotContact\r\nh3.example,did:plc:person2,\S+Z,yes\r\n/) != nil)
            #expect(try await office.add("later", Self.people, header: "handle,did")["blocked"] == 1)
            #expect(try await office.table("later").map { $0.flags.contains("doNotContact") } == [false, true, false])
            for path in ["do-not-contact", "contacts/did:plc:person2", "datasets/later/notes/did:plc:person2"] {
                let answer = try await office.node.api.raw(.GET, "/v1/\(path)", token: office.volunteer.token)
                #expect(answer.status == 403, "\(path)")
            }
        }
    }

    @Test("a dataset's own download brings back its ticks, notes and marks", arguments: ["csv", "ndjson"])
    func roundTrip(format: String) async throws {
        try await run { office, _ in
            try await office.add("own", Self.people.map { $0 + ",mine" }, header: "handle,did,note")
            try await office.note("own", 1, ["contacted": true, "note": "=first\nsecond"])
            try await office.note("own", 2, ["doNotContact": true])
            let table = try await office.table("own")
            let file = try await office.call(.GET, "datasets/own/export?format=\(format)").text
            let refusal = try await office.node.api.operate(.DELETE, "/v1/datasets/own")
            #expect(refusal.status == 409 && refusal.json["field"] == "force")
            #expect(refusal.text.contains("has 1 contact and 1 note"))
            try await office.call(.DELETE, "datasets/own?force=true")
            try await office.call(.DELETE, "do-not-contact/did:plc:person1")
            for _ in 1...2 {
                let added = try await office.add("own?replace=true", [], header: file)
                #expect(added["columns"] == ["handle", "did", "note"])
                #expect(added["contacted"] == 1)
                #expect(try await office.table("own") == table)
            }
        }
    }

    @Test("a file erases nothing, and rows without an id keep their cells until they have one")
    func merging() async throws {
        try await run { office, sky in
            let tick = try await office.note("winter", 1, ["contacted": true, "note": "old"])["contactedAt"]
            try await office.note("winter", 2, ["note": "old"])
            let rows = [
                Self.answered(1) + ",,", Self.answered(2) + ",2026-03-04 10:00,new",
                Self.answered(5, flags: "\"x, DONOTCONTACT\"", hasID: false) + ",,typed", "n/a,,,,,,,,,nobody",
            ]
            try await office.add("winter?replace=true", rows, header: Self.answerHeader + ",contactedAt,note")
            try await office.add("other", ["h5.example"])
            for _ in 1...2 {
                #expect(try await office.column("note", "winter") == ["old", "old\nnew", "typed", "nobody"])
                #expect(try await office.column("contactedAt", "winter") == [tick, "2026-03-04T10:00:00.000Z", "", ""])
                #expect(try await office.table("winter")[2].flags.contains("doNotContact"))
                #expect(try await office.table("other")[0].flags.contains("doNotContact"))
                try await office.work(in: &sky)
            }
        }
    }

    @Test("a column stays the owner's if taking it would lose something, and the summary says why")
    func keptColumns() async throws {
        try await run { office, _ in
            let header = Self.answerHeader + ",contactedAt,note"
            let long = String(repeating: "a", count: 1500)
            try await office.note("winter", 2, ["note": .string(long)])
            let rows = [Self.answered(1) + ",x,short", Self.answered(2) + ",," + String(repeating: "b", count: 600)]
            var added = try await office.add("winter?replace=true", rows, header: header)
            #expect(added["columns"] == ["handle", "note"])
            #expect(added["reading"]["hints"].description.contains("row 3 would be too long"))
            #expect(try await office.column("dmcheck_note", "winter") == ["", .string(long)])
            added = try await office.add("dates", [Self.answered(3) + ",01/02/2026,"], header: header)
            #expect(added["columns"] == ["handle", "contactedAt"])
            #expect(added["contacted"] == 1)
            added = try await office.add("alone", [Self.answered(3) + ",text"], header: Self.answerHeader + ",note")
            #expect(added["columns"] == ["handle", "note"])
        }
    }

    @Test("a column of one's own gives ticks, and a preview offers it")
    func contactedColumn() async throws {
        try await run { office, _ in
            let rows = zip(Self.people, ["4.3.2026", " No ", "x", "-"]).map { "\($0),x,\($1)" }
            let header = "handle,did,not contacted,Contacted on"
            let added = try await office.add("own?contactedColumn=contacted%20on", rows, header: header)
            #expect(added["columns"].array.count == 4)
            #expect(
                try await office.column("contactedAt", "own") == [
                    "2026-03-04T00:00:00.000Z", "", .string(office.now), "",
                ])
            let file = ByteBuffer(string: ([header] + rows).joined(separator: "\n"))
            let api = office.node.api
            let preview = try await api.raw(.POST, "/v1/dataset-previews", token: api.operatorToken, body: file)
            #expect(preview.json["possibleContacts"] == ["Contacted on"])
            let chosen = try await api.raw(
                .POST, "/v1/dataset-previews?contactedColumn=Contacted+on", token: api.operatorToken, body: file)
            #expect(chosen.json["rows"].array.map { $0["contacted"] == true } == [true, false, true, false])
            let wrong = try await api.raw(
                .PUT, "/v1/datasets/wrong?contactedColumn=sent", token: api.operatorToken, body: file)
            #expect(wrong.json["field"] == "contactedColumn")
            let uncomputed = try await api.raw(
                .PUT, "/v1/datasets/formulas?contactedColumn=sent", token: api.operatorToken,
                body: ByteBuffer(string: "handle,sent\nann.example,'=IF(A2;1;0)\n"))
            #expect(uncomputed.json.description.contains("a formula without a saved value"))
        }
    }

    @Test("the case and the spaces of the headings do not matter, and any list may have a column of contacts")
    func spellings() async throws {
        try await run { office, _ in
            let spellings = ["Contacted at,Note", "ContactedAt, note", "contactedAt ,NOTE", "DMCHECK_CONTACTEDAT,note"]
            for (number, pair) in spellings.enumerated() {
                let rows = [Self.answered(1) + ",2026-03-04,pitched"]
                let added = try await office.add("table\(number)", rows, header: Self.answerHeader + "," + pair)
                #expect(added["contacted"] == 1, "\(pair)")
                #expect(try await office.column("note", "table\(number)") == ["pitched"])
            }

            let rows = ["h1.example,did:plc:person0,2026-03-04", "h2.example,did:plc:person1,NA"]
            let named = try await office.add("r?contactedColumn=contactedAt", rows, header: "handle,did,contactedAt")
            #expect(named["contacted"] == 1)

            let own = try await office.add("own", ["h1.example,2026-03-04"], header: "handle,Contacted at")
            let both = try await office.add(
                "both", [Self.answered(1) + ",,2026-03-04"], header: Self.answerHeader + ",contactedAt,Contacted at")
            let plain = try await office.add("plain", ["h1.example,yes", "h2.example,no"], header: "handle,contacted")
            for added in [own, both, plain] { #expect(added["contacted"] == 1) }
        }
    }

    @Test("contactedAt counts without note, contactedElsewhere stays, and the senders are only named")
    func partsOfAnAnswerTable() async throws {
        try await run { office, _ in
            let header = "handle,accountID,currentName,verdict,canWrite,why,via,checkedAt,flags,contactedAt"
            let rows = [
                "h1.example,did:plc:person0,h1.example,dm,yes,open,me.example,,,2026-03-04",
                "h2.example,did:plc:person1,h2.example,dm,yes,open,me.example you.example,,contactedElsewhere,",
            ]
            let added = try await office.add("back", rows, header: header)
            #expect(added["columns"] == ["handle"])
            #expect(try await office.column("contactedAt", "back") == ["2026-03-04T00:00:00.000Z", ""])
            #expect(added["reading"]["hints"].description.contains("--from me.example,you.example"))
            let preview = try await office.preview([header] + rows)
            #expect(preview["senders"] == ["me.example", "you.example"])
            #expect(try await office.lines("datasets/back/export?format=ndjson&notContacted=true") == [])
        }
    }

    @Test("a preview counts the rows that a file would remove, and their contacts can still be taken back")
    func removedRows() async throws {
        try await run { office, _ in
            try await office.add("twice", Self.people + [Self.people[0], "n/a,"], header: "handle,did")
            let files: [[String]: Int] = [
                Self.people + ["H1.example,", "n/a,"]: 0, Self.people: 2,
                ["renamed.example,did:plc:person1", "h3.example,did:plc:other", "h4.example,", "h5.example,"]: 4,
            ]
            for (rows, count) in files {
                let preview = try await office.preview(
                    ["handle,did"] + rows, query: "?replaces=twice&column=handle&idColumn=did")
                #expect(preview["removedRows"].int == count, "\(rows)")
            }
            try await office.note("winter", 1, ["contacted": true])
            try await office.add("winter?replace=true", Array(Self.people.suffix(2)), header: "handle,did")
            #expect(try await office.column("flags", "spring").first == "contactedElsewhere")
            try await office.note("winter", 1, ["contacted": false])
            #expect(try await office.column("flags", "spring").first == "")
            let path = "/v1/datasets/winter/notes/did:plc:person1"
            #expect(try await office.node.api.operate(.PUT, path, ["contacted": true]).status == 404)
        }
    }

    @Test("only the first tick is new, and a work list goes on after a row that has left it")
    func workingThrough() async throws {
        try await run { office, _ in
            #expect(try await office.note("winter", 2, ["contacted": true])["isNewContact"] == true)
            #expect(try await office.note("winter", 2, ["contacted": true])["isNewContact"] == false)
            let pages: [String: [Int]] = [
                "after=1": [2, 3], "after=2": [3], "after=3": [], "after=1&sort=verdict": [2, 3],
                "after=1&sort=handle&descending=true": [0], "after=99": [0, 2, 3],
            ]
            for (query, numbers) in pages {
                let view = try await office.call(.GET, "datasets/winter/view?worklist=true&\(query)").json
                #expect(view["rows"].array.compactMap { $0["number"].int } == numbers, "\(query)")
                #expect(view["offset"].int == 3 - numbers.count, "\(query)")
            }
        }
    }

    @Test("a search takes words and phrases, while q takes one text")
    func words() async throws {
        try await run { office, _ in
            let bios = ["Climate journalist", "journalist for the climate", "journalist", "chef"]
            try await office.add("press", zip(Self.people, bios).map { "\($0),\($1)" }, header: "handle,did,about")
            let searches = [
                "words=%E2%80%9Cthe+climate%E2%80%9D+for": 1, "words=journalist%20climate": 2,
                "words=%22climate%20journalist%22": 1, "words=@h4.example": 1,
                "words=%22the%20climate%22%20for": 1, "words=%22": 4, "q=journalist%20climate": 0,
            ]
            for (query, count) in searches {
                #expect(
                    try await office.call(.GET, "datasets/press/view?\(query)").json["matching"].int == count,
                    "\(query)")
            }
            for query in ["via=nobody.example", "rows=x", "rows=1&format=csv"] {
                #expect(try await office.node.api.operate(.GET, "/v1/datasets/press/view?\(query)").status == 400)
            }
            #expect(try await office.node.api.operate(.GET, "/v1/datasets/press/export?only=new").status == 409)
        }
    }
}

extension Office {
    /// Changes the note about the account `hNUMBER.example`.
    @discardableResult
    fileprivate func note(_ dataset: String, _ number: Int, _ change: JSON) async throws -> JSON {
        try await call(.PUT, "datasets/\(dataset)/notes/did:plc:person\(number - 1)", change).json
    }

    fileprivate func preview(_ lines: [String], query: String = "") async throws -> JSON {
        let file = ByteBuffer(string: lines.joined(separator: "\n"))
        return try await node.api.raw(.POST, "/v1/dataset-previews\(query)", token: node.api.operatorToken, body: file)
            .json
    }

    fileprivate func column(_ heading: String, _ dataset: String) async throws -> [JSON] {
        try await table(dataset).map { $0[heading] }
    }
}
