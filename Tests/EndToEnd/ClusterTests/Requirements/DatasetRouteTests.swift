import Foundation
import NIOCore
import NIOHTTP1
import Packing
import TestConditions
import TestSupport
import Testing

@Suite("Datasets and the graph over HTTP", .needsRealNodes)
struct DatasetRouteTests {
    private static let people = """
        Members of the club,,
        Name,Twitter,Note
        Ann,@Open_Door,=1+1
        Bob,https://x.com/shut_door,"two
        lines"
        Cy,,none
        Ann again,open_door,Zürich
        Di,writer.bsky.social,

        """

    @discardableResult
    private func put(_ node: TestNode, _ target: String, _ file: String = people) async throws -> Answer {
        try await node.api.raw(
            .PUT, "/v1/datasets/\(target)", token: node.api.operatorToken, body: ByteBuffer(string: file))
    }

    /// Reports `row` for every user that the service has.
    private func work(_ node: TestNode, _ volunteer: Volunteer, _ service: String, _ row: (String) -> JSON) async throws
    {
        node.clock.advance(by: .seconds(2))
        while let lease = try await volunteer.lease(service: service).json["leases"].array.first {
            #expect(try await volunteer.report(lease.id, lease.names.map(row)).json["state"] == "done")
        }
    }

    private func check(_ node: TestNode, _ volunteer: Volunteer, open: Set<String>) async throws {
        for service in ["dmcheck", "dmcheck-bluesky"] {
            try await work(node, volunteer, service) {
                ["screenName": .string($0), "verdict": .string(open.contains($0) ? "dm" : "non_dm")]
            }
        }
    }

    private func list(_ node: TestNode, _ volunteer: Volunteer, _ service: String, _ lists: [String: [String]])
        async throws
    {
        try await work(node, volunteer, service) {
            ["screenName": .string($0), "related": .array((lists[$0] ?? []).map { ["screenName": .string($0)] })]
        }
    }

    private func lines(_ node: TestNode, _ path: String) async throws -> [String] {
        let answer = try await node.api.operate(.GET, path)
        #expect(answer.status == 200, "\(answer.text)")
        return answer.text.replacing(/\d{4}-\d\d-\d\dT[0-9:.]+Z/, with: "TIME").split(whereSeparator: \.isNewline).map(
            String.init)
    }

    @Test("a spreadsheet goes in, and comes out with the answers of both platforms beside its rows")
    func table() async throws {
        try await TestNode.run { node in
            let added = try await put(node, "people?title=Z%C3%BCrich+A%2B%20club")
            #expect(added.status == 201, "\(added.text)")
            #expect(["rows", "invalid", "accounts", "waiting"].map { added.json[$0] } == [5, 1, 3, 3])
            #expect([added.json["accountColumn"], added.json["title"]] == ["Twitter", "Zürich A+ club"])
            #expect(added.json["waitingFor"].array.count == 2)

            try await check(node, node.registered(1), open: ["open_door", "writer.bsky.social"])
            #expect(
                try await lines(node, "/v1/datasets/people/export") == [
                    "Name,Twitter,Note,accountID,currentName,verdict,checkedAt,changedAt,previousVerdict,flags",
                    "Ann,@Open_Door,'=1+1,,,dm,TIME,,,", "Bob,https://x.com/shut_door,\"two",
                    "lines\",,,non_dm,TIME,,,",
                    "Cy,,none,,,,,,,invalid", "Ann again,open_door,Zürich,,,dm,TIME,,,",
                    "Di,writer.bsky.social,,,,dm,TIME,,,",
                ])
            let shown = try await node.api.operate(.GET, "/v1/datasets").json["items"][0]
            #expect([shown["done"], shown["byVerdict"], shown["waitingFor"]] == [3, ["dm": 2, "non_dm": 1], []])
            let exported = try await lines(node, "/v1/export?format=csv").dropFirst()
            #expect(exported.map { $0.split(separator: ",")[1] } == ["done", "done", "done"])
        }
    }

    @Test("rows are filtered by verdict, change and text, and paged without a gap")
    func filters() async throws {
        try await TestNode.run { node in
            try await put(node, "people")
            let volunteer = try await node.registered(1)
            try await check(node, volunteer, open: ["open_door"])
            #expect(try await node.api.operate(.POST, "/v1/datasets/people/rechecks").json["requeued"] == 3)
            try await check(node, volunteer, open: ["open_door", "shut_door"])
            func names(_ query: String) async throws -> [JSON] {
                var (found, cursor): ([JSON], String?) = ([], "")
                while let next = cursor {
                    let page = try await node.api.operate(.GET, "/v1/datasets/people/rows?limit=1\(query)\(next)").json
                    found += page["items"].array.map { $0["Name"] }
                    cursor = page["nextCursor"].string.map { "&cursor=\($0)" }
                }
                return found
            }
            #expect(try await names("") == ["Ann", "Bob", "Cy", "Ann again", "Di"])
            #expect(try await names("&only=dm,unknown") == ["Ann", "Bob", "Ann again"])
            #expect(try await names("&changedSince=2000-01-01T00:00:00Z") == ["Bob"])
            #expect(try await names("&q=Z%C3%9CR") == ["Ann again"])
            #expect(try await node.api.operate(.GET, "/v1/datasets/people/export?only=open").status == 400)
        }
    }

    @Test("a doubtful row keeps its flag beside its verdict, and only leaves it out")
    func doubtful() async throws {
        try await TestNode.run { node in
            let added = try await put(node, "people?headerRow=2", "press\nwho_is\n@a_1\n@b_2\nScientists\n")
            #expect(added.json["reading"]["firstDoubtful"] == [["line": 5, "value": "Scientists"]])
            try await check(node, node.registered(1), open: ["a_1", "scientists"])
            let all = try await node.api.operate(.GET, "/v1/datasets/people/rows").json["items"].array
            #expect(all.map { $0["flags"] == "doubtful" } == [false, false, true])
            #expect(all.last?["verdict"] == "dm")
            let open = try await node.api.operate(.GET, "/v1/datasets/people/rows?only=dm").json["items"].array
            #expect(open.map { $0["who_is"] } == ["@a_1"])
        }
    }

    @Test("a filtered table repeats the value of a merged cell, and the whole table does not")
    func mergedCells() async throws {
        let rows = [["handle", "Desk"], ["a_1", "Local news"], ["b_2"], ["c_3"]].map { cells in
            "<row>" + cells.map { #"<c t="str"><v>\#($0)</v></c>"# }.joined() + "</row>"
        }
        let workbook = Packing.zip([
            "xl/workbook.xml": #"<workbook><sheet name="People" r:id="r"/></workbook>"#,
            "xl/_rels/workbook.xml.rels": #"<Relationship Id="r" Type="/worksheet" Target="a.xml"/>"#,
            "xl/a.xml": #"<worksheet>\#(rows.joined())<mergeCells><mergeCell ref="B2:B3"/></mergeCells></worksheet>"#,
        ])
        try await TestNode.run { node in
            _ = try await node.api.raw(
                .PUT, "/v1/datasets/people", token: node.api.operatorToken, body: ByteBuffer(bytes: workbook))
            try await check(node, node.registered(1), open: ["b_2", "c_3"])
            func desks(_ query: String) async throws -> [String] {
                try await node.api.operate(.GET, "/v1/datasets/people/export\(query)").text
                    .split(whereSeparator: \.isNewline).dropFirst()
                    .map { String($0.split(separator: ",", omittingEmptySubsequences: false)[1]) }
            }
            #expect(try await desks("") == ["Local news", "", ""])
            #expect(try await desks("?only=dm") == ["Local news", ""])
            let open = try await node.api.operate(.GET, "/v1/datasets/people/rows?only=dm").json["items"].array
            #expect(open.map { $0["Desk"] } == ["Local news", ""])
        }
    }

    @Test("a bad file stores nothing, a name is taken once, and only operators see a dataset")
    func refusals() async throws {
        try await TestNode.run { node in
            let unclear = try await put(node, "people", "Twitter,Bluesky\na_1,a.example.com\n")
            #expect(unclear.status == 422 && unclear.text.contains("column"))
            let broken =
                "handle\n" + names(5000).joined(separator: "\n") + "\n" + String(repeating: "x", count: 200_000)
            #expect([413, 422].contains(try await put(node, "people", broken).status))
            #expect(try await node.api.operate(.GET, "/v1/stats").json["users"] == 0)
            #expect(try await node.api.operate(.GET, "/v1/datasets/people").status == 404)

            for (target, status) in [
                ("People", 422), ("a?ask=likes", 400), ("a", 201), ("a", 409), ("a?replace=true", 200),
            ] {
                #expect(try await put(node, target).status == status, "\(target)")
            }
            let volunteer = try await node.registered(1)
            for path in ["", "/a", "/a/export", "/a/rows", "/a/graph"] {
                #expect(try await volunteer.call(.GET, "/v1/datasets\(path)").status == 403)
                #expect(try await node.api.call(.GET, "/v1/datasets\(path)").status == 401)
            }
            #expect(try await node.api.operate(.DELETE, "/v1/datasets/a").status == 204)
            #expect(try await node.api.operate(.GET, "/v1/datasets/a/export").status == 404)
        }
    }

    @Test("an edge goes from the follower to the followed, once, and the newer of two lists wins")
    func graph() async throws {
        try await TestNode.run { node in
            try await put(
                node, "people?ask=followings,followers", "handle,role\nstar,<b>\nfan,\nloner,\nstar,second\nex,\n")
            let volunteer = try await node.registered(1)
            try await list(node, volunteer, "followings", ["fan": ["star", "stranger"], "ex": ["star"]])
            try await list(node, volunteer, "followers", ["star": ["fan", "admirer"]])
            let edges = ["Source,Target", "admirer,star", "fan,star", "fan,stranger"]
            #expect(try await lines(node, "/v1/datasets/people/graph?format=csv") == edges)
            #expect(try await lines(node, "/v1/export?what=follows&format=csv") == edges)
            #expect(try await lines(node, "/v1/export?what=follows&format=csv&service=followings").contains("ex,star"))
            #expect(try await node.api.operate(.GET, "/v1/stats").json["users"] == 4)

            for path in ["/v1/datasets/people/graph?columns=role", "/v1/export?format=graphml"] {
                let text = try await node.api.operate(.GET, path).text
                let nodes = text.matches(of: /<node id="([a-z]+)"/).map { String($0.1) }
                #expect(nodes.sorted() == ["admirer", "ex", "fan", "loner", "star", "stranger"])
                #expect(text.ranges(of: "<edge ").count == 3)
                #expect(text.contains("&lt;b") == path.contains("datasets") && !text.contains("second"))
            }
        }
    }

    @Test("lists of an unknown direction are refused with the remedy, not drawn the wrong way")
    func direction() async throws {
        try await TestNode.run { node in
            _ = try await node.api.operate(.PUT, "/v1/services/fans", ["schema": "users", "maxDepth": 0])
            try await node.add(["star"], service: "fans")
            try await list(node, node.registered(1), "fans", ["star": ["fan"]])
            let refused = try await node.api.operate(.GET, "/v1/export?format=graphml")
            #expect(refused.status == 409 && refused.text.contains("direction="))
            _ = try await node.api.operate(.PUT, "/v1/services/fans", ["direction": "followers"])
            #expect(try await lines(node, "/v1/export?what=follows&format=csv") == ["Source,Target", "fan,star"])
        }
    }
}
