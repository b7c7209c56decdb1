import NIOCore
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Importing and exporting", .needsRealNodes)
struct ImportTests {
    @Test("a CSV stream: added, existing, invalid by line, marked when the query says so")
    func csv() async throws {
        try await TestNode.run { node in
            var text = "screenName,accountID\r\n"
            for number in 0..<5000 { text += "user\(number),\(1_000_000 + number)\r\n" }
            text += "USER7,1000007\r\n"
            text += "not a name,1\r\n"
            text += "thisnameistoolong1,2\r\n"
            text += "user9,77\r\n"
            text += "\"quoted_1\",\r\n"
            let answer = try await node.api.raw(
                .POST, "/v1/users?service=dmcheck&priority=normal", token: node.api.operatorToken,
                body: ByteBuffer(string: text),
                headers: [("content-type", "text/csv")])
            #expect(answer.status == 200, "\(answer.text)")
            #expect(answer.json["added"].int == 5001)
            #expect(answer.json["existing"].int == 1)
            #expect(answer.json["marked"].int == 5001)
            #expect(answer.json["invalidCount"].int == 3)
            let invalid = answer.json["invalid"].array
            #expect(invalid.map { $0["line"].int } == [5003, 5004, 5005])
            #expect(invalid.last?["reason"].string == "accountMismatch")
            let counts = try await node.counts()
            #expect((counts["pending"].int ?? 0) + (counts["bucketed"].int ?? 0) == 5001)
        }
    }

    @Test("an NDJSON stream without a service marks nothing")
    func ndjson() async throws {
        try await TestNode.run { node in
            let lines = (0..<1200).map { "{\"screenName\":\"n\($0)\"}" } + ["{\"screenName\":[7]}", "nonsense", ""]
            let answer = try await node.api.raw(
                .POST, "/v1/users", token: node.api.operatorToken,
                body: ByteBuffer(string: lines.joined(separator: "\n")),
                headers: [("content-type", "application/x-ndjson")])
            #expect(answer.status == 200, "\(answer.text)")
            #expect(answer.json["added"].int == 1200)
            #expect(answer.json["marked"].int == 0)
            #expect(answer.json["invalidCount"].int == 2)
            #expect(answer.json["invalid"].array.map { $0["line"].int } == [1201, 1202])
            #expect(try await node.counts()["unmarked"].int == 1200)
        }
    }

    @Test("a file whose column is unclear stores nothing, and the caller can name the column")
    func column() async throws {
        try await TestNode.run { node in
            let text = "Name\tTwitter\tBluesky\nAnn\told_gate\tann.example\n"
            let unclear = try await add(text, as: "text/tab-separated-values", to: node)
            #expect(unclear["status"].int == 422)
            #expect(unclear["detail"].string?.contains(#"2 "Twitter", 3 "Bluesky""#) == true)
            let chosen = try await add(text, as: "text/tab-separated-values", "?column=2", to: node)
            #expect(chosen["added"].int == 1)
            #expect(chosen["accountColumn"].string == "Twitter")
            let page = try await add(#"{"data":[{"id":"12","username":"jack"}]}"#, as: "application/json", to: node)
            #expect(page["added"].int == 1)
            #expect(try await node.user("jack")["accountID"].string == "12")
        }
    }

    @Test("without a service, each user is marked on its own platform, once for each question")
    func questions() async throws {
        try await TestNode.run { node in
            let mixed = try await add("a.example\nold_gate\nb.example", as: "text/csv", "?priority=normal", to: node)
            #expect(["added", "marked", "unsuitableCount"].map { mixed[$0].int } == [3, 3, 0])
            let named = try await add("c.example\nlone_pine", as: "text/csv", "?service=dmcheck", to: node)
            #expect(["added", "marked", "unsuitableCount"].map { named[$0].int } == [2, 1, 1])
            let body: JSON = ["users": [["screenName": "wet_stone"]], "mark": ["ask": "dm,followings"]]
            let asked = try await node.api.operate(.POST, "/v1/users", body).json
            #expect(["added", "existing", "marked"].map { asked[$0].int } == [1, 0, 2])
            #expect(try await add("a", as: "text/csv", "?ask=likes", to: node)["field"].string == "ask")
        }
    }

    @Test("an import that is cut off says how much was stored")
    func cutOff() async throws {
        try await TestNode.run { node in
            let text = "[" + (0..<10_500).map { "\"n\($0)\"," }.joined()
            let answer = try await add(text, as: "application/octet-stream", to: node)
            #expect(answer["detail"].string?.contains("stopped after at least 10000 users. Send") == true)
            #expect(try await node.counts()["unmarked"].int == 10_000)
        }
    }

    private func add(_ text: String, as type: String, _ query: String = "", to node: TestNode) async throws -> JSON {
        try await node.api.raw(
            .POST, "/v1/users" + query, token: node.api.operatorToken, body: ByteBuffer(string: text),
            headers: [("content-type", type)]
        ).json
    }

    @Test("an export holds every user once, in both formats")
    func export() async throws {
        try await TestNode.run { node in
            try await node.add(names(1500))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            _ = try await volunteer.report(lease.id, of: lease.names, verdict: "dm")
            let ndjson = try await node.api.operate(.GET, "/v1/export?format=ndjson").text.split(separator: "\n")
            #expect(ndjson.count == 1500)
            #expect(ndjson.filter { $0.contains("\"verdict\":\"dm\"") }.count == lease.names.count)
            let csv = try await node.api.operate(.GET, "/v1/export?format=csv").text.split(whereSeparator: \.isNewline)
            #expect(csv.count == 1501)
            #expect(csv[0].hasPrefix("screenName,accountID,state,verdict"))
            #expect(csv.filter { $0.contains(volunteer.id) }.count == lease.names.count)
        }
    }

    @Test("an export is a list of users for another cluster, in both formats", arguments: ["csv", "ndjson"])
    func exportAgain(format: String) async throws {
        var export = ""
        try await TestNode.run { node in
            try await node.add(names(300))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            _ = try await volunteer.report(lease.id, of: lease.names, verdict: "dm")
            export = try await node.api.operate(.GET, "/v1/export?format=\(format)").text
        }
        try await TestNode.run { node in
            let answer = try await node.api.raw(
                .POST, "/v1/users", token: node.api.operatorToken, body: ByteBuffer(string: export),
                headers: [("content-type", format == "csv" ? "text/csv" : "application/x-ndjson")])
            #expect(answer.json["added"].int == 300, "\(answer.text)")
            #expect(answer.json["invalidCount"].int == 0)
        }
    }

    @Test("an account id that differs is an invalid row, or replaces the stored one on request")
    func replacedAccounts() async throws {
        try await TestNode.run { node in
            func add(_ id: String, _ query: String = "") async throws -> JSON {
                try await node.api.raw(
                    .POST, "/v1/users" + query, token: node.api.operatorToken,
                    body: ByteBuffer(string: "screenName;accountID\nalice;\(id)"),
                    headers: [("content-type", "text/csv")]
                ).json
            }
            let answers = [try await add("5"), try await add("6"), try await add("6", "?replaceAccountIDs=true")]
            #expect(answers[0]["added"].int == 1)
            #expect(answers[1]["invalid"][0]["reason"].string == "accountMismatch")
            #expect(answers[2]["existing"].int == 1)
            #expect(try await node.user("alice")["accountID"].string == "6")
            let body: JSON = ["users": [["screenName": "@Alice", "accountID": "7"]]]
            let again = try await node.api.operate(.POST, "/v1/users?replaceAccountIDs=true", body)
            #expect(again.json["existing"].int == 1)
            #expect(try await node.user("alice")["accountID"].string == "7")
        }
    }

    @Test("one request carries at most 18,000 users, and a bad row is an invalid row")
    func jsonBatch() async throws {
        try await TestNode.run { node in
            let answer = try await node.api.operate(
                .POST, "/v1/users",
                ["users": [["screenName": "good"], ["screenName": "b a d"], ["screenName": .null], 3]])
            #expect(answer.status == 200, "\(answer.text)")
            #expect(answer.json["added"].int == 1)
            #expect(answer.json["invalidCount"].int == 3)
            #expect(answer.json["invalid"].array.map { $0["line"].int } == [2, 3, 4])
            let many = (0...18_000).map { JSON.object(["screenName": .string("m\($0)")]) }
            #expect(try await node.api.operate(.POST, "/v1/users", ["users": .array(many)]).status == 413)
        }
    }
}
