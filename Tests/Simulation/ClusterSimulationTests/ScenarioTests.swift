import ClusterSimulation
import CrawlModel
import TestConditions
import Testing
import Values

@Suite("Seeded simulations of a cluster with volunteers, operators and failures", .longComputation)
struct ScenarioTests {
    /// The minimum activity of a run. With less, the absence of violations proves nothing.
    private struct Floor {
        var grants: Int
        var reports: Int
    }

    /// Runs one seed. A failure writes a trace to the folder `DMCHECK_TRACES`.
    ///
    /// - Parameter test: the name for the trace.
    private func run(
        _ scenario: Scenario, seed: UInt64, atLeast floor: Floor, test: String = #function
    ) throws -> Scenario.Result {
        let name = String(test.prefix { $0 != "(" })
        func fail(_ what: String) throws {
            let trace = try TraceFile.write(scenario, name: name, seed: seed).map { "; trace: \($0)" } ?? ""
            Issue.record("seed \(seed): \(what)\(trace)")
        }
        let result: Scenario.Result
        do { result = try scenario.run(seed: seed) } catch {
            try fail("the run cannot go on")
            throw error
        }
        if !result.violations.isEmpty {
            try fail("\(result.violations)")
        } else {
            try Seeds.requireActivity(
                result.grants >= floor.grants && result.reports >= floor.reports,
                "\(result.grants) leases and \(result.reports) results, but the minimum is \(floor)")
        }
        return result
    }

    @Test("one node: the invariants hold at every step")
    func invariantsHold() throws {
        try Seeds.each(8, from: 1) { seed in
            _ = try run(.oneNode, seed: seed, atLeast: Floor(grants: 10, reports: 50))
        }
    }

    @Test("one node: crashes in quick succession")
    func crashesOften() throws {
        try Seeds.each(6, from: 1001) { seed in
            var scenario = Scenario.oneNode
            scenario.failures.interval = 200...1_500
            scenario.latencies.slowWriteOneIn = 5
            scenario.shards = 1 + Int(seed % 4)
            scenario.length = .seconds(60)
            let result = try run(scenario, seed: seed, atLeast: Floor(grants: 2, reports: 15))
            try Seeds.requireActivity(result.counters.crashes > 5, "\(result.counters.crashes) crashes")
        }
    }

    @Test("one node: a disk that is often slow")
    func slowDisk() throws {
        try Seeds.each(2, from: 2001, failedOnce: [5_000_600]) { seed in
            var scenario = Scenario.oneNode
            scenario.latencies.slowWriteOneIn = 8
            _ = try run(scenario, seed: seed, atLeast: Floor(grants: 40, reports: 150))
        }
    }

    @Test("one node: two agreeing observations for a verdict")
    func redundancy() throws {
        try Seeds.each(2, from: 3001, failedOnce: [5_001_500]) { seed in
            var scenario = Scenario.oneNode
            scenario.redundancy = 2
            _ = try run(scenario, seed: seed, atLeast: Floor(grants: 80, reports: 250))
        }
    }

    /// Regression test (I10): leases that were renewed three times, or after their deadline, were never released. The
    /// leader counted them as failed attempts, and searched for them again with a time from 1970.
    @Test("one node: a client that renews often and then goes silent loses its leases")
    func silence() throws {
        try Seeds.each(1, from: 3, failedOnce: [1, 2]) { seed in
            _ = try run(.silence, seed: seed, atLeast: Floor(grants: 40, reports: 100))
        }
    }

    @Test("1 to 12 nodes in a shape that the seed draws, whose zones fail or are cut off")
    func I22_drawnShapes() throws {
        try Seeds.each(12, from: 1, failedOnce: [1_400_010, 2_622_297_220, 2_797_219_570]) { seed in
            let scenario = Scenario.drawnShape(seed: seed)
            print("seed \(seed): \(scenario.shape)")
            _ = try run(scenario, seed: seed, atLeast: Floor(grants: 5, reports: 20))
        }
    }

    @Test("three nodes without failures")
    func quiet() throws {
        try Seeds.each(2, from: 4001) { seed in
            let result = try run(.quiet, seed: seed, atLeast: Floor(grants: 50, reports: 200))
            #expect(result.cost.elections == 0, "seed \(seed)")
            #expect(result.cost.snapshots == 0, "seed \(seed)")
            #expect(result.counters.promisesTried == 1, "seed \(seed)")
        }
    }

    @Test("one, two or all of three nodes crash repeatedly")
    func crashes() throws {
        try Seeds.each(2, from: 5001) { seed in
            let result = try run(.crashes, seed: seed, atLeast: Floor(grants: 30, reports: 150))
            try Seeds.requireActivity(result.counters.crashes > 5, "\(result.counters.crashes) crashes")
            try Seeds.requireActivity(result.cost.snapshots > 0, "\(result.cost.snapshots) snapshots")
        }
    }

    @Test("nodes that crash, pause or are cut off for some seconds need no snapshot")
    func I19_shortAbsences() throws {
        try Seeds.each(2, from: 5501) { seed in
            let result = try run(.shortAbsences, seed: seed, atLeast: Floor(grants: 20, reports: 100))
            #expect(result.cost.snapshots == 0, "seed \(seed)")
            try Seeds.requireActivity(result.cost.elections > 0, "\(result.cost.elections) elections")
        }
    }

    @Test("three nodes with partitions and pauses")
    func partitions() throws {
        try Seeds.each(2, from: 6001) { seed in
            _ = try run(.partitions, seed: seed, atLeast: Floor(grants: 30, reports: 150))
        }
    }

    @Test("the node that leads the most groups is repeatedly crashed, paused or isolated")
    func leaders() throws {
        try Seeds.each(2, from: 6501) { seed in
            let result = try run(.leaders, seed: seed, atLeast: Floor(grants: 25, reports: 120))
            try Seeds.requireActivity(
                result.counters.leaderFailures > 5, "\(result.counters.leaderFailures) leader failures")
        }
    }

    @Test("short leases end on time and never early, with elections and volunteers that sleep")
    func shortLeases() throws {
        try Seeds.each(2, from: 6601) { seed in
            let result = try run(.shortLeases, seed: seed, atLeast: Floor(grants: 25, reports: 80))
            try Seeds.requireActivity(
                result.counters.leaderFailures > 2, "\(result.counters.leaderFailures) leader failures")
        }
    }

    /// Seed 2 is a regression test: a shard's only report is applied while its new leader reads the undelivered events.
    /// The report's event was then not delivered until the next change of leader.
    @Test("volunteers unregister and register while leaders change")
    func comingsAndGoings() throws {
        try Seeds.each(1, from: 1, failedOnce: [2, 4]) { seed in
            _ = try run(.comingsAndGoings, seed: seed, atLeast: Floor(grants: 20, reports: 60))
        }
    }

    @Test("clocks jump and drift")
    func clocks() throws {
        try Seeds.each(2, from: 7001) { seed in
            _ = try run(.clocks, seed: seed, atLeast: Floor(grants: 40, reports: 150))
        }
    }

    @Test("any or all clocks have a wrong date, and are corrected")
    func wrongDates() throws {
        try Seeds.each(4, from: 7501, failedOnce: [88_036]) { seed in
            let scenario = Scenario.wrongDates(nodes: seed.isMultiple(of: 2) ? 3 : 1)
            _ = try run(scenario, seed: seed, atLeast: Floor(grants: 20, reports: 100))
        }
    }

    @Test("nodes are added, removed and replaced under load")
    func changes() throws {
        try Seeds.each(2, from: 8001, failedOnce: [4]) { seed in
            let result = try run(.changes, seed: seed, atLeast: Floor(grants: 50, reports: 150))
            #expect(result.counters.joins == 5, "seed \(seed)")
            #expect(result.counters.removals == 2, "seed \(seed)")
        }
    }

    @Test("nodes lose their disks and return under their names, among crashes and partitions")
    func wipedDisks() throws {
        try Seeds.each(2, from: 8201) { seed in
            var scenario = Scenario.everything
            scenario.length = .seconds(30)
            scenario.changes = [.wipe, .wipe]
            let result = try run(scenario, seed: seed, atLeast: Floor(grants: 5, reports: 20))
            #expect(result.counters.joins == 4 && result.counters.removals == 2, "seed \(seed)")
        }
    }

    @Test("copies take time while nodes crash, join and leave")
    func slowCopies() throws {
        try Seeds.each(1, from: 8101) { seed in
            var scenario = Scenario.crashes
            scenario.length = .seconds(30)
            scenario.changes = [.add, .remove]
            scenario.latencies.copy = 100...1_000
            scenario.latencies.transfer = 200...2_000
            let result = try run(scenario, seed: seed, atLeast: Floor(grants: 10, reports: 50))
            try Seeds.requireActivity(result.counters.transfers > 4, "\(result.counters.transfers) transfers")
        }
    }

    @Test("a node that knows no current member returns with a join token")
    func absence() throws {
        try Seeds.each(2, from: 8501) { seed in
            _ = try run(.absence, seed: seed, atLeast: Floor(grants: 30, reports: 150))
        }
    }

    @Test("a node that knows one current member returns")
    func halfAbsence() throws {
        try Seeds.each(2, from: 8551) { seed in
            _ = try run(.halfAbsence, seed: seed, atLeast: Floor(grants: 30, reports: 150))
        }
    }

    @Test("disks are full, fail, and damage files")
    func disks() throws {
        try Seeds.each(2, from: 8601) { seed in
            let result = try run(.disks, seed: seed, atLeast: Floor(grants: 30, reports: 200))
            try Seeds.requireActivity(result.counters.failedWrites > 0, "\(result.counters.failedWrites) failed writes")
            try Seeds.requireActivity(result.counters.damages > 0, "\(result.counters.damages) damages")
        }
    }

    @Test("messages between nodes are delayed or reordered, and connections are refused")
    func links() throws {
        try Seeds.each(2, from: 8701) { seed in
            _ = try run(.links, seed: seed, atLeast: Floor(grants: 30, reports: 200))
        }
    }

    @Test("volunteers misbehave, and one client floods a node")
    func misconduct() throws {
        try Seeds.each(2, from: 8801) { seed in
            let result = try run(.misconduct, seed: seed, atLeast: Floor(grants: 30, reports: 100))
            try Seeds.requireActivity(
                result.counters.forbiddenCalls > 5, "\(result.counters.forbiddenCalls) forbidden calls")
        }
    }

    /// The crawl itself fails if it has tested too little.
    @Test("relations, discovery, deletions and reverts survive failures")
    func crawl() throws {
        try Seeds.each(2, from: 10_001, failedOnce: [1_959_235_472, 700_055]) { seed in
            _ = try run(.crawl, seed: seed, atLeast: Floor(grants: 20, reports: 0))
        }
    }

    @Test("they also survive them with so many shards that discovery goes in rounds")
    func crawlInRounds() throws {
        try Seeds.each(1, from: 10_201) { seed in
            var scenario = Scenario.crawl
            scenario.shards = 24
            _ = try run(scenario, seed: seed, atLeast: Floor(grants: 20, reports: 0))
        }
    }

    @Test("they also survive changes of members and all other failures")
    func graphMoves() throws {
        try Seeds.each(1, from: 10_501) { seed in
            var scenario = Scenario.crawl
            scenario.failures = Scenario.everything.failures
            scenario.changes = Scenario.everything.changes
            _ = try run(scenario, seed: seed, atLeast: Floor(grants: 20, reports: 0))
        }
    }

    @Test("the graph is the true one after renames, deletions and a revert")
    func accounts() throws {
        try Seeds.each(2, from: 13_001) { seed in
            _ = try run(.accounts, seed: seed, atLeast: Floor(grants: 20, reports: 0))
        }
    }

    @Test("a revert withdraws what only its lists brought, and an undo brings it back")
    func inventions() throws {
        // With the two that failed, the liar's list is followed by an honest one that cannot end its relations.
        try Seeds.each(1, from: 910_002, failedOnce: [910_000, 910_001]) { seed in
            _ = try run(.inventions, seed: seed, atLeast: Floor(grants: 20, reports: 0))
        }
    }

    @Test("with sampled trust the work ends and a liar is contained")
    func trust() throws {
        try Seeds.each(2, from: 11_001) { seed in
            let result = try run(.trust, seed: seed, atLeast: Floor(grants: 30, reports: 100))
            try Seeds.requireActivity(result.counters.quarantines == 1, "the liar was not quarantined")
        }
    }

    @Test("with the default settings, only the invited take part, and a crew behind one address finishes")
    func I28_strangers() throws {
        try Seeds.each(2, from: 16_001) { seed in
            let result = try run(.strangers, seed: seed, atLeast: Floor(grants: 30, reports: 100))
            try Seeds.requireActivity(result.counters.quarantines == 1, "the liar was not quarantined")
        }
    }

    @Test("a liar is also contained while a root of trust comes and goes")
    func vouching() throws {
        try Seeds.each(1, from: 11_001, failedOnce: [1_458_405_987, 200_043]) { seed in
            let result = try run(.vouching, seed: seed, atLeast: Floor(grants: 30, reports: 100))
            try Seeds.requireActivity(result.counters.vouchings >= 2, "\(result.counters.vouchings) vouchings")
        }
    }

    @Test("every export of a dataset has each row once, in order")
    func datasets() throws {
        try Seeds.each(1, from: 12_001, failedOnce: [5_000_900]) { seed in
            let counters = try run(.datasets, seed: seed, atLeast: Floor(grants: 10, reports: 30)).counters
            try Seeds.requireActivity(counters.exports >= 5, "\(counters.exports) exports")
            let removed = counters.droppedDatasets + counters.abandonedUploads
            try Seeds.requireActivity(removed >= 2, "\(removed) dropped datasets and uploads")
        }
    }

    @Test("a dataset is done only with answers that meet its terms, and every order is carried out")
    func I14_terms() throws {
        try Seeds.each(2, from: 15_001, failedOnce: [883_234_866]) { seed in
            let steps = try run(.terms, seed: seed, atLeast: Floor(grants: 20, reports: 0)).counters.termSteps
            try Seeds.requireActivity(steps >= 200, "\(steps) steps")
        }
    }

    /// The outreach itself fails unless it has compared a whole season.
    @Test("members, canWrite, changes, notes and marks are the model's after each month, among failures")
    func outreach() throws {
        try Seeds.each(2, from: 14_001) { seed in
            let counters = try run(.outreach, seed: seed, atLeast: Floor(grants: 20, reports: 0)).counters
            print("outreach, seed \(seed): \(counters.outreach)")
            try Seeds.requireActivity(counters.crashes > 0, "\(counters.crashes) crashes")
        }
    }

    @Test("the work of an abandoned private lease waits for its deadline, and a late report is refused")
    func privateDeadlines() throws {
        try Seeds.each(1, from: 14_501) { seed in
            let result = try run(.calmOutreach, seed: seed, atLeast: Floor(grants: 20, reports: 0))
            let lateReports = result.counters.outreach.lateReports
            #expect(lateReports <= 2, "seed \(seed)")
            try Seeds.requireActivity(lateReports == 2, "\(lateReports) late reports")
        }
    }

    /// Seed 9002 is a regression test: three peers reject a clock that is ahead, and two of them then leave. The node
    /// trusted its clock again, became leader and stamped entries with a future time.
    @Test("all failures together")
    func everything() throws {
        try Seeds.each(2, from: 9003, failedOnce: [9002]) { seed in
            _ = try run(.everything, seed: seed, atLeast: Floor(grants: 30, reports: 100))
        }
    }

    @Test("equal seeds give equal runs")
    func repeats() throws {
        let floor = Floor(grants: 30, reports: 100)
        let first = try run(.everything, seed: 5, atLeast: floor)
        let second = try run(.everything, seed: 5, atLeast: floor)
        #expect(first.counters == second.counters)
        #expect(first.steps == second.steps)
        #expect(first.entries == second.entries)
        #expect(first.grants == second.grants)
        #expect(first.reports == second.reports)
    }
}
