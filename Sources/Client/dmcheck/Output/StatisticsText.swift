import CheckClient
import CommandIO
import Values

/// What `dmcheck stats` prints for people.
package struct StatisticsText {
    private let stats: Stats
    private let members: [Cluster.Member]

    package init(_ stats: Stats, members: [Cluster.Member]) {
        self.stats = stats
        self.members = members
    }

    package var text: String {
        let reasons = (stats.waitingFor ?? []).map { $0.shown() }.joined(separator: "\n")
        let capacity = Wording.capacity(of: members)?.shown() ?? ""
        return [totals, recentLoad, averages, capacity, reasons].filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    private var totals: String {
        var facts = [
            (name: "users", value: "\(stats.users)"), (name: "tasks", value: Wording.tally(stats.tasksByState)),
            (name: "clients", value: Wording.tally(stats.clientsByState)),
            (name: "leases", value: "\(stats.leasesLive)" + slowLeases),
            (name: "grants", value: Wording.number(stats.grantsPerSecond) + " a second, in the last minute"),
            (name: "results", value: Wording.number(stats.resultsPerSecond) + " a second, in the last minute"),
        ]
        if let oldest = stats.oldestWaitingSeconds { facts.append(("longest wait", Wording.duration(seconds: oldest))) }
        return TextTable.facts(facts)
    }

    private var slowLeases: String {
        guard let slow = stats.leasesSlow, stats.leasesLive > 0 else { return "" }
        return ", \(slow) of them slow"
    }

    private var recentLoad: String {
        var table = TextTable("NODE", "STATEMENTS", "ROWS", "WRITTEN", "FSYNCS")
        let rows: [[String]] = members.map { member in
            guard let load = member.load else { return [member.name, "-", "-", "-", "-"] }
            return [
                member.name, Wording.number(load.statementsPerSecond), Wording.number(load.rowsPerSecond),
                Wording.bytes(Int(load.bytesPerSecond)), Wording.number(load.fsyncsPerSecond),
            ]
        }
        return (["the load on each node's database, per second, in the last minute:"] + table.lines(rows))
            .joined(separator: "\n")
    }

    private var averages: String {
        let perUser = [
            ("statements per user", stats.databaseStatementsPerUser), ("bytes per user", stats.databaseBytesPerUser),
            ("fsyncs per user", stats.fsyncsPerUser),
        ]
        let hasResults = stats.databaseStatementsPerUser != 0
        let facts: [(name: String, value: String)] = perUser.compactMap { name, value in
            value.map { (name, hasResults ? Wording.number($0) : "- (no results since this node started)") }
        }
        let node = stats.node?.shown() ?? "the answering node"
        return "the averages of \(node) since it started, with imports and moves:\n" + TextTable.facts(facts)
    }
}
