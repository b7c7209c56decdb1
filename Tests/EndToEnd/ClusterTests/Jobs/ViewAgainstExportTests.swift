import NIOHTTP1
import Node
import SeededRandom
import TestConditions
import TestSupport
import Testing

@Suite("The console's view and the export leave out the same rows", .needsRealNodes)
struct ViewAgainstExportTests {
    private static let senderAndGroup = "?from=me.example&source=https://bsky.app/profile/did:plc:me/lists/key"

    @Test("under every filter, after two months of changes, ticks and marks", arguments: [false, true])
    func everyFilter(hasSenderAndGroup: Bool) async throws {
        try await Seeds.each(2, from: 1) { seed in
            try await TestNode.run(shards: 2) { node in
                var (sky, random) = (Sky(count: 40), SplitMix64(seed: seed))
                let office = try await Office(node)
                try await office.call(.POST, "clients/\(office.volunteer.id)/vouch")
                let links = sky.people.prefix(34).compactMap(\.handle).map { "https://bsky.app/profile/\($0)" }
                // A link whose label names another account is doubtful.
                let doubtful = links.prefix(8).map { "[@somebody.example](\($0))" }
                for name in ["winter", "spring" + (hasSenderAndGroup ? Self.senderAndGroup : "")] {
                    try await office.add(name, links + doubtful + ["?"])
                }
                try await work(at: office, in: &sky, using: &random)
                var lastMonth = ""
                for _ in 0..<2 {
                    office.pass(days: 30)
                    lastMonth = office.now
                    sky.passMonth(using: &random)
                    try await office.call(.POST, "datasets/spring/rechecks", [:])
                    try await work(at: office, in: &sky, using: &random)
                }

                let unmarked = try await office.table("spring")
                let filters = Filter.all(since: lastMonth, hasSenderAndGroup: hasSenderAndGroup)
                // The second round changes the copy that the first has made.
                for _ in 0..<2 {
                    for id in unmarked.compactMap({ $0["accountID"].string }) where id != "" {
                        let changes: [JSON] = [["contacted": true], ["contacted": false], ["doNotContact": true]]
                        let draw = Int.random(in: 0..<16, using: &random)
                        guard draw < 6 else { continue }
                        let isInWinter = try await office.table("winter").contains { $0["accountID"].string == id }
                        let dataset = draw < 3 && isInWinter ? "winter" : "spring"
                        try await office.call(.PUT, "datasets/\(dataset)/notes/\(id)", changes[draw % 3])
                    }
                    let rows = zip(try await office.table("spring"), unmarked).map { Row(cells: $0, unmarked: $1) }
                    for flag in ["doubtful", "doNotContact"] + (hasSenderAndGroup ? ["new", "left"] : []) {
                        try Seeds.requireActivity(rows.contains { $0.has(flag) }, "no row is \(flag)")
                    }
                    for filter in filters { try await compare(filter, on: rows, at: office) }
                }
            }
        }
    }

    /// Does all work. A fifth of the accounts have a block with the sender, and a fifth are not in the group.
    private func work(at office: Office, in sky: inout Sky, using random: inout SplitMix64) async throws {
        func isRare() -> Bool { Int.random(in: 0..<5, using: &random) == 0 }
        while true {
            try await office.work(in: &sky)
            let lease = try await office.volunteer.call(.POST, "/v1/private-leases").json["lease"]
            guard !lease.isNull else { return }
            var report: JSON = [
                "senders": [["state": "active", "accountID": "did:plc:me", "currentName": "me.example"]]
            ]
            if lease["kind"] == "ties" {
                let ties: [JSON] = lease["accounts"].array.map {
                    ["accountID": $0, "follows": [], "followedBy": [], "blocked": isRare() ? [0] : []]
                }
                report = ["ties": .array(ties)]
            } else if lease["kind"] == "members" {
                let members: [JSON] = sky.people.filter { _ in !isRare() }.map { ["accountID": .string($0.id)] }
                report = ["members": .array(members), "ending": "whole"]
            }
            let answer = try await office.volunteer.call(.POST, "/v1/private-leases/\(lease.id)/results", report)
            try #require(answer.status == 204, "\(answer.text)")
        }
    }

    private func compare(_ filter: Filter, on rows: [Row], at office: Office) async throws {
        let query = filter.query
        let expected = filter.kept(of: rows).map(\.cells)
        #expect(try await office.lines("datasets/spring/view?format=ndjson&\(query)") == expected, "\(query)")
        if filter.isForExportsToo {
            #expect(try await office.lines("datasets/spring/export?format=ndjson&\(query)") == expected, "\(query)")
        }
        let page = try await office.call(.GET, "datasets/spring/view?limit=200&\(query)").json
        #expect(page["rows"].array.map { $0["cells"][0] } == expected.map { $0["handle"] }, "\(query)")
        #expect(page["matching"].int == expected.count, "\(query)")

        for (name, tab) in ["worklist": "worklist", "contacted": "contacted", "all": ""] {
            var other = filter
            other.tab = tab
            #expect(page["byContact"][name].int == other.kept(of: rows).count, "\(name) of \(query)")
        }
        if !page["leftOut"].isNull {
            let marked = rows.count { filter.matches($0) && $0.has("doNotContact") }
            #expect(page["leftOut"]["doNotContact"].int == marked, "\(query)")
        }
    }
}

private struct Row {
    let cells: JSON
    /// The same row before anybody was marked.
    let unmarked: JSON

    func has(_ flag: String) -> Bool { cells["flags"].string?.split(separator: " ").contains(flag[...]) == true }

    var isTicked: Bool { cells["contactedAt"].string ?? "" != "" || has("contactedElsewhere") }
    var isReachable: Bool { unmarked["canWrite"].isNull ? cells["verdict"] == "dm" : unmarked["canWrite"] == "yes" }
}

/// The contract, written out: the view and the export could be wrong together.
private struct Filter {
    let only: [String]
    /// The name of a parameter that is true, or nothing.
    var tab: String
    let further: [String: String]

    static func all(since: String, hasSenderAndGroup: Bool) -> [Filter] {
        var answers = [[], ["dm"], ["non_dm", "unknown"], ["nonexistent", "protected", "suspended"]]
        var further = [[:], ["changedSince": since], ["flags": "doubtful"]]
        if hasSenderAndGroup {
            answers = [[], ["dm"], ["canWrite"], ["canWrite", "protected"], ["left"], ["canWrite", "new", "left"]]
            further.append(["leftSince": since])
        }
        return ["", "notContacted", "worklist", "contacted"].flatMap { tab in
            answers.flatMap { only in further.map { Filter(only: only, tab: tab, further: $0) } }
        }
    }

    var query: String {
        let parameters = further.merging(["only": only.joined(separator: ","), tab: "true"]) { $1 }
        return parameters.filter { $0 != "" && $1 != "" }.map { "\($0)=\($1)" }.sorted().joined(separator: "&")
    }

    var isForExportsToo: Bool {
        ["", "notContacted"].contains(tab) && further.keys.allSatisfy { $0 == "changedSince" }
    }

    func matches(_ row: Row) -> Bool {
        let (flags, answers) = (only.filter(["new", "left"].contains), only.filter { !["new", "left"].contains($0) })
        let hasAnswer = answers.contains { $0 == "canWrite" ? row.isReachable : $0 == row.cells["verdict"].string }
        let conditions = [
            answers.isEmpty || hasAnswer, flags.isEmpty || flags.contains(where: row.has),
            tab != "worklist" || row.isReachable, tab != "contacted" || row.isTicked || row.has("doNotContact"),
            further["flags"].map(row.has) ?? true,
            row.cells["changedAt"].string ?? "" >= further["changedSince"] ?? "",
            row.cells["leftAt"].string ?? "" >= further["leftSince"] ?? "",
        ]
        return !conditions.contains(false)
    }

    func kept(of rows: [Row]) -> [Row] {
        var accounts: Set<String> = []
        return rows.filter(keeps).filter { row in
            guard isForWriting, let id = row.cells["accountID"].string, id != "" else { return true }
            return accounts.insert(id).inserted
        }
    }

    private var isForWriting: Bool { ["notContacted", "worklist"].contains(tab) }

    private func keeps(_ row: Row) -> Bool {
        if !only.isEmpty || isForWriting {
            if row.has("doNotContact") || row.has("doubtful") && further["flags"] == nil { return false }
        }
        if isForWriting, row.isTicked { return false }
        return matches(row)
    }
}
