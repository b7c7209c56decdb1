import CheckClient
import Testing

@Suite("A volunteer reports lists")
struct ListReportingTests {
    @Test("a long list is split, and a part is repeated until the cluster confirms it")
    func splitting() {
        var lists = ListWorld("ann", "bob")
        lists.write("Ann", 0..<1200)
        lists.write("bob", 0..<0)
        let first = lists.world.reports.first?.report
        lists.world.answer(VolunteerWorld.refusal("timeout", 504), to: .report)
        lists.pass(minutes: 10)
        lists.deliver()
        #expect(lists.reports.first == first && lists.reports.map(\.results.count) == [1, 1, 2])
        #expect(lists.parts == [0, 1, 2, 0] && lists.related == ListWorld.names(0..<1200))
        #expect(lists.outcomes == [.listed, .listed] && lists.world.volunteer.totals.accepted == 2)
    }

    @Test("a checker's counts go on the last part")
    func counts() throws {
        var lists = ListWorld("ann", "bob", "eve")
        let related: String = ListWorld.names(0..<600).map { #"{"screenName":"\#($0)"}"# }.joined(separator: ",")
        for text in [
            #"{"screenName":"ann","related":[\#(related)],"listSize":700,"hidden":90}"#,
            #"{"screenName":"bob","related":[],"listSize":2,"hidden":0}"#,
            #"{"screenName":"eve","outcome":"skipped","listSize":200000}"#,
        ] {
            lists.world.give(try #require(CheckerLine(text)).input(for: "a"))
        }
        lists.deliver()
        #expect(lists.counts == ["-/-", "700/90", "2/-", "200000/-"])
    }

    @Test("a checker may write parts and be silent between them for several lease lengths")
    func slowParts() {
        var lists = ListWorld("ann")
        lists.write("ann", 0..<600, number: 0, isLast: false)
        lists.pass(minutes: 45)
        #expect(lists.world.abandoned.isEmpty && lists.world.leaseRequests.isEmpty)
        lists.write("ann", 600..<601, number: 1)
        lists.deliver()
        #expect(lists.parts == [0, 1, 2] && lists.outcomes == [.listed])
    }

    @Test("a list with a missing or rejected part is never completed", arguments: [false, true])
    func gap(isRejected: Bool) {
        var lists = ListWorld("ann")
        lists.write("ann", 0..<3, number: 0, isLast: false)
        lists.write("ann", 3..<5, number: isRejected ? 1 : 2)
        if isRejected {
            #expect(lists.world.reports.first?.report.results.count == 1)
            let row = Receipt.Rejected(index: 0, screenName: "ann", reason: "conflictsWithEarlier")
            lists.world.answer(.received(Receipt(accepted: 0, rejected: [row], remaining: 1, state: "open")))
        }
        lists.deliver()
        #expect(lists.rows.isEmpty && lists.isReleased)
    }

    @Test("after a restart or a crash of the checker, the whole list follows the earlier parts")
    func crash() {
        var lists = ListWorld("ann", nextParts: ["ann": 3])
        lists.write("ann", 0..<100, number: 0, isLast: false)
        lists.world.endRun("a", failure: "signal 9")
        lists.pass(minutes: 1)
        lists.write("ann", 0..<150, number: 0)
        lists.deliver()
        #expect(lists.parts == [3, 4] && lists.outcomes == [.listed])
    }

    @Test("a list beyond maxConnections is skipped without being sent; the user's own name does not count")
    func tooLong() {
        var lists = ListWorld("ann", "u3", maxConnections: 10)
        for part in 0..<3 { lists.write("ann", part * 6..<part * 6 + 6, isLast: part == 2) }
        lists.write("u3", 0..<11)
        lists.deliver()
        #expect(lists.outcomes == [.skipped, .listed] && lists.related.count == 10)
        #expect(lists.world.notices.filter(\.isWarning) == [])
    }

    @Test(
        "rows have the fields of the interface",
        arguments: [
            #"{"complete":false,"outcome":"listed","part":2,"related":[{"screenName":"b"}],"screenName":"a"}"#,
            #"{"accountID":"7","outcome":"protected","screenName":"a"}"#,
        ])
    func coding(row: String) throws {
        #expect(try JSONCoding.encode(JSONCoding.decode(CheckResult.self, from: row.utf8)) == Array(row.utf8))
    }

    @Test("the direction follows from the service's name")
    func directions() {
        let names = ["followers-bluesky", "followings", "bsky-follows", "graph", "followers-of-friends"]
        #expect(names.map { ListDirection(service: $0) } == [.followers, .followings, .followings, nil, nil])
    }

    @Test("the demo graph has the same edges from both ends, and a heavy tail in each direction")
    func demoGraph() {
        func lists(_ direction: ListDirection) -> [String: Set<String>] {
            let rows = (0..<DemoGraph.size).map { DemoGraph.shared.result(for: "demo_\($0)", direction) }
            #expect(Set(rows.map(\.verdict)) == [.listed, .protected, .nonexistent, .suspended])
            return rows.filter { $0.verdict == .listed }.reduce(into: [:]) { lists, row in
                lists[row.screenName] = Set(row.list?.related.map(\.screenName) ?? [])
            }
        }
        let (followings, followers) = (lists(.followings), lists(.followers))
        for (one, other) in [(followings, followers), (followers, followings)] {
            let agrees = one.allSatisfy { name, list in list.allSatisfy { other[$0]?.contains(name) != false } }
            let sizes = one.values.map(\.count).sorted()
            #expect(agrees && sizes[sizes.count - 1] > 30 * sizes[sizes.count / 2])
        }
    }
}
