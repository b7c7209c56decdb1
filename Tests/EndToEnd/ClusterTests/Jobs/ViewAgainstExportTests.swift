import NIOHTTP1
import SeededRandom
import TestConditions
import TestSupport
import Testing

@Suite("The console's view and the export leave out the same rows", .needsRealNodes)
struct ViewAgainstExportTests {
    @Test("under every filter, after two months of changes, ticks and marks")
    func everyFilter() async throws {
        try await Seeds.each(2, from: 1) { seed in
            try await TestNode.run(shards: 2) { node in
                var (sky, random) = (Sky(count: 40), SplitMix64(seed: seed))
                let office = try await Office(node)
                let links = sky.people.compactMap(\.handle).map { "https://bsky.app/profile/\($0)" }
                // A link whose label names another account is doubtful.
                let doubtful = links.prefix(8).map { "[@somebody.example](\($0))" }
                for name in ["winter", "spring"] { try await office.add(name, links + doubtful + ["?"]) }
                try await office.work(in: &sky)
                office.pass(days: 30)
                let between = office.now
                sky.passMonth(using: &random)
                try await office.call(.POST, "datasets/spring/rechecks", [:])
                try await office.work(in: &sky)

                // The second round changes the copy that the first has made.
                for _ in 0..<2 {
                    for id in try await office.table("spring").compactMap({ $0["accountID"].string }) where id != "" {
                        let changes: [JSON] = [["contacted": true], ["contacted": false], ["doNotContact": true]]
                        let draw = Int.random(in: 0..<16, using: &random)
                        guard draw < 6 else { continue }
                        try await office.call(
                            .PUT, "datasets/\(draw < 3 ? "winter" : "spring")/notes/\(id)", changes[draw % 3])
                    }
                    try await compare(in: office, changedSince: between)
                }
            }
        }
    }

    private func compare(in office: Office, changedSince: String) async throws {
        let all = try await office.table("spring")
        func has(_ flag: String, _ row: JSON) -> Bool { row["flags"].string?.contains(flag) == true }
        try #require(all.contains { has("doubtful", $0) })
        try Seeds.requireActivity(all.contains { has("doNotContact", $0) }, "no mark")

        for only in ["", "dm", "non_dm", "dm,unknown", "nonexistent,protected,suspended"] {
            for notContacted in [false, true] {
                for since in ["", changedSince] {
                    let filter =
                        "notContacted=\(notContacted)" + (only == "" ? "" : "&only=\(only)")
                        + (since == "" ? "" : "&changedSince=\(since)")
                    let exported = try await office.lines("datasets/spring/export?format=ndjson&\(filter)")
                    #expect(
                        try await office.lines("datasets/spring/view?format=ndjson&\(filter)") == exported, "\(filter)")
                    let page = try await office.call(.GET, "datasets/spring/view?limit=200&\(filter)").json
                    #expect(page["rows"].array.map { $0["cells"][0] } == exported.map { $0["handle"] }, "\(filter)")
                    #expect(page["matching"].int == exported.count, "\(filter)")

                    // The contract, written out: both could be wrong together.
                    let expected = all.filter { row in
                        let isTicked = row["contactedAt"].string ?? "" != "" || has("contactedElsewhere", row)
                        let hasAnswer = only.split(separator: ",").contains { $0 == row["verdict"].string ?? "" }
                        return (only == "" || hasAnswer && !has("doNotContact", row) && !has("doubtful", row))
                            && !(notContacted && (isTicked || has("doNotContact", row)))
                            && row["changedAt"].string ?? "" >= since
                    }
                    #expect(exported == expected, "\(filter)")
                }
            }
        }
        let workList = try await office.lines("datasets/spring/export?format=ndjson&only=dm&notContacted=true")
        #expect(try await office.lines("datasets/spring/view?format=ndjson&worklist=true") == workList)
    }
}
