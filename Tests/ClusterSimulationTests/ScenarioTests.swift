import ClusterSimulation
import Testing

@Suite("Seeded simulations of a cluster with volunteers, operators and failures")
struct ScenarioTests {
    /// The minimum activity of a run. With less, the absence of violations proves nothing.
    private struct Floor {
        var grants: Int
        var reports: Int
    }

    /// Runs one seed. A failure says how to reproduce it, and writes a trace to the folder `DMCHECK_TRACES`.
    ///
    /// - Parameter test: the name for the trace.
    private func run(
        _ scenario: Scenario, seed: UInt64, atLeast floor: Floor, test: String = #function
    ) throws -> Scenario.Result {
        let name = String(test.prefix { $0 != "(" })
        let again = "DMCHECK_FIRST_SEED=\(seed) DMCHECK_SEEDS=1 swift test -c release --filter ScenarioTests/\(name)"
        func fail(_ what: String) throws {
            let trace = try TraceFile.write(scenario, name: name, seed: seed).map { "; trace: \($0)" } ?? ""
            Issue.record("seed \(seed): \(what)\n\(again)\(trace)")
        }
        let result: Scenario.Result
        do { result = try scenario.run(seed: seed) } catch {
            try fail("the run cannot go on")
            throw error
        }
        if !result.violations.isEmpty {
            try fail("\(result.violations)")
        } else if result.grants < floor.grants || result.reports < floor.reports {
            try fail("\(result.grants) leases and \(result.reports) results, but the minimum is \(floor)")
        }
        return result
    }

    @Test("one node: the invariants hold at every step", arguments: Seeds.some(8, from: 1))
    func invariantsHold(seed: UInt64) throws {
        _ = try run(.oneNode, seed: seed, atLeast: Floor(grants: 10, reports: 50))
    }

    @Test("one node: crashes in quick succession", arguments: Seeds.some(6, from: 1001))
    func crashesOften(seed: UInt64) throws {
        var scenario = Scenario.oneNode
        scenario.failures.interval = 200...1_500
        scenario.latencies.slowWriteOneIn = 5
        scenario.shards = 1 + Int(seed % 4)
        scenario.length = .seconds(40)
        let result = try run(scenario, seed: seed, atLeast: Floor(grants: 2, reports: 15))
        #expect(result.counters.crashes > 5, "seed \(seed)")
    }

    @Test("one node: a disk that is often slow", arguments: Seeds.some(2, from: 2001))
    func slowDisk(seed: UInt64) throws {
        var scenario = Scenario.oneNode
        scenario.latencies.slowWriteOneIn = 8
        _ = try run(scenario, seed: seed, atLeast: Floor(grants: 40, reports: 150))
    }

    @Test("one node: two agreeing observations for a verdict", arguments: Seeds.some(2, from: 3001))
    func redundancy(seed: UInt64) throws {
        var scenario = Scenario.oneNode
        scenario.redundancy = 2
        _ = try run(scenario, seed: seed, atLeast: Floor(grants: 80, reports: 250))
    }

    /// Regression test (I10): leases that were renewed three times, or after their deadline, were never released. The
    /// leader counted them as failed attempts, and searched for them again with a time from 1970.
    @Test(
        "one node: a client that renews often and then goes silent loses its leases", arguments: Seeds.some(2, from: 1))
    func silence(seed: UInt64) throws {
        _ = try run(.silence, seed: seed, atLeast: Floor(grants: 40, reports: 100))
    }

    @Test("three nodes without failures", arguments: Seeds.some(2, from: 4001))
    func quiet(seed: UInt64) throws {
        _ = try run(.quiet, seed: seed, atLeast: Floor(grants: 50, reports: 200))
    }

    @Test("one, two or all of three nodes crash repeatedly", arguments: Seeds.some(3, from: 5001))
    func crashes(seed: UInt64) throws {
        let result = try run(.crashes, seed: seed, atLeast: Floor(grants: 30, reports: 150))
        #expect(result.counters.crashes > 5, "seed \(seed)")
    }

    @Test("three nodes with partitions and pauses", arguments: Seeds.some(3, from: 6001))
    func partitions(seed: UInt64) throws {
        _ = try run(.partitions, seed: seed, atLeast: Floor(grants: 30, reports: 150))
    }

    @Test(
        "the node that leads the most groups is repeatedly crashed, paused or isolated",
        arguments: Seeds.some(2, from: 6501))
    func leaders(seed: UInt64) throws {
        let result = try run(.leaders, seed: seed, atLeast: Floor(grants: 25, reports: 120))
        #expect(result.counters.leaderFailures > 5, "seed \(seed)")
    }

    /// Seed 2 is a regression test: a shard's only report is applied while its new leader reads the undelivered events.
    /// The report's event was then not delivered until the next change of leader.
    @Test("volunteers unregister and register while leaders change", arguments: Seeds.some(2, from: 1))
    func comingsAndGoings(seed: UInt64) throws {
        _ = try run(.comingsAndGoings, seed: seed, atLeast: Floor(grants: 20, reports: 60))
    }

    @Test("clocks jump and drift", arguments: Seeds.some(2, from: 7001))
    func clocks(seed: UInt64) throws {
        _ = try run(.clocks, seed: seed, atLeast: Floor(grants: 40, reports: 150))
    }

    @Test("nodes are added, removed and replaced under load", arguments: Seeds.some(2, from: 8001))
    func changes(seed: UInt64) throws {
        let result = try run(.changes, seed: seed, atLeast: Floor(grants: 50, reports: 150))
        #expect(result.counters.joins == 5, "seed \(seed)")
        #expect(result.counters.removals == 2, "seed \(seed)")
    }

    @Test("copies take time while nodes crash, join and leave", arguments: Seeds.some(1, from: 8101))
    func slowCopies(seed: UInt64) throws {
        var scenario = Scenario.crashes
        scenario.length = .seconds(30)
        scenario.changes = [.add, .remove]
        scenario.latencies.copy = 100...1_000
        scenario.latencies.transfer = 200...2_000
        let result = try run(scenario, seed: seed, atLeast: Floor(grants: 10, reports: 50))
        #expect(result.counters.transfers > 4, "seed \(seed)")
    }

    @Test("a node that knows no current member returns with a join token", arguments: Seeds.some(2, from: 8501))
    func absence(seed: UInt64) throws {
        _ = try run(.absence, seed: seed, atLeast: Floor(grants: 30, reports: 150))
    }

    @Test("a node that knows one current member returns", arguments: Seeds.some(2, from: 8551))
    func halfAbsence(seed: UInt64) throws {
        _ = try run(.halfAbsence, seed: seed, atLeast: Floor(grants: 30, reports: 150))
    }

    @Test("disks are full, fail, and damage files", arguments: Seeds.some(2, from: 8601))
    func disks(seed: UInt64) throws {
        let result = try run(.disks, seed: seed, atLeast: Floor(grants: 30, reports: 200))
        #expect(result.counters.failedWrites > 0, "seed \(seed)")
        #expect(result.counters.damages > 0, "seed \(seed)")
        #expect(result.counters.removals >= result.counters.refusals, "seed \(seed)")
    }

    @Test(
        "messages between nodes are delayed or reordered, and connections are refused",
        arguments: Seeds.some(2, from: 8701))
    func links(seed: UInt64) throws { _ = try run(.links, seed: seed, atLeast: Floor(grants: 30, reports: 200)) }

    @Test("volunteers misbehave, and one client floods a node", arguments: Seeds.some(2, from: 8801))
    func misconduct(seed: UInt64) throws {
        let result = try run(.misconduct, seed: seed, atLeast: Floor(grants: 30, reports: 100))
        #expect(result.counters.forbiddenCalls > 5, "seed \(seed)")
    }

    /// The crawl itself fails if it has tested too little.
    @Test("relations, discovery, deletions and reverts survive failures", arguments: Seeds.some(2, from: 10_001))
    func crawl(seed: UInt64) throws { _ = try run(.crawl, seed: seed, atLeast: Floor(grants: 20, reports: 0)) }

    @Test("they also survive changes of members and all other failures", arguments: Seeds.some(1, from: 10_501))
    func graphMoves(seed: UInt64) throws {
        var scenario = Scenario.crawl
        scenario.failures = Scenario.everything.failures
        scenario.changes = Scenario.everything.changes
        _ = try run(scenario, seed: seed, atLeast: Floor(grants: 20, reports: 0))
    }

    @Test("the graph is the true one after renames, deletions and a revert", arguments: Seeds.some(2, from: 13_001))
    func accounts(seed: UInt64) throws { _ = try run(.accounts, seed: seed, atLeast: Floor(grants: 20, reports: 0)) }

    @Test(
        "a revert withdraws what only its lists brought, and an undo brings it back",
        arguments: Seeds.some(2, from: 13_001))
    func inventions(seed: UInt64) throws {
        _ = try run(.inventions, seed: seed, atLeast: Floor(grants: 20, reports: 0))
    }

    @Test("with sampled trust the work ends and a liar is contained", arguments: Seeds.some(2, from: 11_001))
    func trust(seed: UInt64) throws {
        let result = try run(.trust, seed: seed, atLeast: Floor(grants: 30, reports: 100))
        // With other seeds the liar may report too little to be quarantined.
        if seed == 11_001 { #expect(result.counters.quarantines == 1) }
    }

    @Test("the same holds while a root of trust comes and goes", arguments: Seeds.some(1, from: 11_001))
    func vouching(seed: UInt64) throws {
        #expect(try run(.vouching, seed: seed, atLeast: Floor(grants: 30, reports: 100)).counters.vouchings >= 2)
    }

    @Test("every export of a dataset has each row once, in order", arguments: Seeds.some(1, from: 12_001))
    func datasets(seed: UInt64) throws {
        let counters = try run(.datasets, seed: seed, atLeast: Floor(grants: 10, reports: 30)).counters
        print("datasets, seed \(seed): \(counters)")
        #expect(counters.exports >= 5 && counters.droppedDatasets + counters.abandonedUploads >= 2, "seed \(seed)")
    }

    /// Seed 9002 is a regression test: three peers reject a clock that is ahead, and two of them then leave. The node
    /// trusted its clock again, became leader and stamped entries with a future time.
    @Test("all failures together", arguments: Seeds.some(3, from: 9001))
    func everything(seed: UInt64) throws {
        _ = try run(.everything, seed: seed, atLeast: Floor(grants: 30, reports: 100))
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
