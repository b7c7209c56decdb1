import Checks
import Coordinator

/// The sections about progress: tasks, rates, verdicts, clients, services and discovery.
struct WorkOverview {
    let statistics: StatisticsReport
    /// The services that have tasks.
    let services: [ShardStatistics.ServiceCounts]
    /// Those of the question `dm` on all platforms. While it has no tasks, the tasks are those of the other services.
    let counts: ShardCounts
    let now: Timestamp

    var sections: [HTML] {
        let columns: [HTML] = [.section("Verdicts", verdicts), .section("Clients", clients)]
        return [
            "<section>\(progress)</section>", figures, "<div class=\"columns\">\(columns)</div>", byService, discovery,
        ]
    }

    private var byService: HTML {
        guard services.count > 1 else { return "" }
        let table = HTML.table(["service", "waiting", "leased", "done", "failed"], services) {
            [
                "\($0.service.text)", "\($0.counts.pending + $0.counts.bucketed)", "\($0.counts.leased)",
                "\($0.counts.done)", "\($0.counts.failed)",
            ]
        }
        return .section("Services", table)
    }

    private var discovery: HTML {
        let rows = services.compactMap { part in part.counts.discovery.map { (service: part.service, counts: $0) } }
            .filter { _, counts in counts.discovered > 0 || DiscoveryStop.allCases.contains { counts[$0] > 0 } }
        guard !rows.isEmpty else { return "" }
        let heads = ["service", "discovered"] + DiscoveryStop.allCases.map(Self.label)
        let table = HTML.table(heads, rows) { service, counts in
            let leftOut: [HTML] = DiscoveryStop.allCases.map { "\(counts[$0])" }
            return ["\(service.text)", "\(counts.discovered)"] + leftOut
        }
        let note = HTML.note(
            "The last four columns show what was left out. A name counts once for each list that has it.")
        return .section("Discovery", "\(table)\(note)")
    }

    private static func label(_ stop: DiscoveryStop) -> String {
        switch stop {
        case .maxDepth: "beyond maxDepth"
        case .dailyBudget: "over dailyBudget"
        case .alreadyMarked: "already marked"
        case .deleted: "deleted"
        }
    }

    private var marked: Int { counts.marked }

    /// One bar of all marked users, from done to waiting, with its legend.
    private var progress: HTML {
        let parts = [
            ("done", counts.done), ("failed", counts.failed), ("leased", counts.leased), ("bucketed", counts.bucketed),
            ("pending", counts.pending),
        ]
        let bar = parts.map { name, count -> HTML in
            "<i class=\"\(name)\" style=\"width:\(HTML.percent(count, of: marked))\"></i>"
        }
        let legend = parts.map { name, count -> HTML in
            "<li><i class=\"\(name)\"></i>\(name) <b>\(count)</b></li>"
        }
        let checked = counts.done + counts.failed
        return """
            <p class="share"><b>\(HTML.percent(checked, of: marked))</b> of \(marked) marked users checked\(timeLeft)</p>
            <div class="bar">\(bar)</div><ul class="legend">\(legend)</ul>
            """
    }

    /// The estimated time left at the current rate; empty if there is no estimate.
    private var timeLeft: String {
        let left = counts.pending + counts.bucketed + counts.leased
        let rate = statistics.rate.resultsPerSecond
        guard left > 0, rate > 0 else { return "" }
        return ", about \(HTML.duration(Double(left) / rate)) to go at this rate"
    }

    private var figures: HTML {
        let totals = statistics.statistics.totals
        let waiting = now.seconds(since: totals.tasks.oldestWaiting)
        return .tiles([
            ("results a second", HTML.rate(statistics.rate.resultsPerSecond)),
            ("leases a second", HTML.rate(statistics.rate.grantsPerSecond)),
            ("leases live", HTML.number(totals.leasesLive)),
            ("oldest waiting", waiting == 0 ? "none" : HTML.duration(waiting)),
            ("users", HTML.number(totals.users)), ("unmarked", HTML.number(counts.unmarked)),
            ("statements a user", HTML.figure(statistics.perUser(statistics.store.statements))),
            ("rows a user", HTML.figure(statistics.perUser(statistics.store.rows))),
            ("bytes written a user", HTML.figure(statistics.perUser(statistics.store.bytesWritten))),
            ("fsyncs a user", HTML.figure(statistics.perUser(statistics.store.fsyncs))),
        ])
    }

    private var verdicts: HTML {
        let total = counts.byVerdict.reduce(0) { $0 + $1.count }
        return HTML.shares(counts.byVerdict.map { ($0.verdict.name, $0.count, "done") }, of: total)
    }

    private var clients: HTML {
        let states = statistics.statistics.totals.clients
        let total = states.reduce(0) { $0 + $1.count }
        return HTML.shares(states.map { ($0.state.rawValue, $0.count, Self.colour($0.state)) }, of: total)
    }

    private static func colour(_ state: ClientState) -> String {
        switch state {
        case .active: "done"
        case .unregistered: "pending"
        case .throttled: "leased"
        case .quarantined: "failed"
        }
    }
}

extension ShardCounts {
    var marked: Int { pending + bucketed + leased + done + failed }
}
