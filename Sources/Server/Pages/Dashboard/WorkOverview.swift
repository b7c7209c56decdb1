import API
import Foundation
import Values

/// The sections about progress: tasks, rates, services and discovery.
struct WorkOverview {
    private let totals: WorkTotals
    /// Those of the question `dm` on all platforms. While it has no tasks, the tasks are those of the other services.
    private var counts: Counts

    private var stats: Stats { totals.stats }
    private var services: [(name: ServiceName, counts: Counts)] { totals.services }

    init(_ totals: WorkTotals, ofDM counts: Counts) {
        (self.totals, self.counts) = (totals, counts)
        // A cluster that only reads lists would otherwise show no progress.
        guard marked == 0 else { return }
        for (name, part) in totals.services where !totals.servicesOfDM.contains(name) {
            for state in [\Counts.pending, \.bucketed, \.leased, \.done, \.failed] {
                self.counts[keyPath: state] += part[keyPath: state]
            }
        }
    }

    /// - Parameter withReasons: whether to say why work waits, which can name clients.
    func details(withReasons: Bool) -> [HTML] {
        [.section(heading, "\(progress)\(otherWork)\(figures)"), withReasons ? waiting : "", byService, discovery]
    }

    private var isAboutDM: Bool {
        services.contains {
            totals.servicesOfDM.contains($0.name) && $0.counts.unfinished + $0.counts.done + $0.counts.failed > 0
        }
    }
    private var heading: String { isAboutDM ? "Who accepts messages" : "Work" }

    /// The tasks of other questions that are not finished, while the bar leaves them out.
    private var otherTasks: Int {
        isAboutDM ? services.reduce(0) { $0 + (totals.servicesOfDM.contains($1.name) ? 0 : $1.counts.unfinished) } : 0
    }

    private var otherWork: HTML {
        otherTasks == 0 ? "" : "<p>Still open for other questions: \(otherTasks). See Services below.</p>"
    }

    private var waiting: HTML {
        let reasons: [HTML] = services.flatMap { $0.counts.waitingFor ?? [] }.map { "<p>\($0)</p>" }
        return reasons.isEmpty ? "" : .section("Why work waits", "\(reasons)")
    }

    private var byService: HTML {
        guard services.count > 1 else { return "" }
        let table = HTML.table(["service", "waiting", "leased", "done", "failed"], services) {
            [
                "\($0.name.text)", "\($0.counts.pending + $0.counts.bucketed)", "\($0.counts.leased)",
                "\($0.counts.done)", "\($0.counts.failed)",
            ]
        }
        return .section("Services", table)
    }

    private var discovery: HTML {
        let rows = services.compactMap { part in part.counts.discovery.map { (service: part.name, counts: $0) } }
            .filter { _, counts in
                counts.discovered > 0 || counts.skippedRelations != nil || counts.leftOut.values.contains { $0 > 0 }
            }
        guard !rows.isEmpty else { return "" }
        let heads = ["service", "discovered"] + Self.stops.map(\.label) + ["in skipped lists"]
        let table = HTML.table(heads, rows) { service, counts in
            let leftOut: [HTML] = Self.stops.map { "\(counts.leftOut[$0.name] ?? 0)" }
            return ["\(service.text)", "\(counts.discovered)"] + leftOut + ["\(counts.skippedRelations ?? 0)"]
        }
        let note = HTML.note(
            "The last five columns show what was left out. A name counts once for each list that has it.")
        return .section("Discovery", "\(table)\(note)")
    }

    /// Why discovery leaves a name out.
    private static let stops: [(name: String, label: String)] = [
        ("maxDepth", "beyond maxDepth"), ("dailyBudget", "over dailyBudget"), ("alreadyMarked", "already marked"),
        ("deleted", "deleted"),
    ]

    private var marked: Int { counts.unfinished + counts.done + counts.failed }

    /// One bar of all marked users, from done to waiting, with its legend.
    private var progress: HTML {
        let parts = [
            ("done", counts.done), ("failed", counts.failed), ("leased", counts.leased), ("bucketed", counts.bucketed),
            ("pending", counts.pending),
        ]
        let legend = parts.map { name, count -> HTML in
            "<li><i class=\"\(name)\"></i>\(name) <b>\(count)</b></li>"
        }
        let checked = counts.done + counts.failed
        return """
            <p class="share"><b>\(HTML.percent(checked, of: marked))</b> of \(marked) marked users checked\(timeLeft)</p>
            \(HTML.bar(parts, of: marked))<ul class="legend">\(legend)</ul>
            """
    }

    /// The estimated time left at the current rate; empty if there is no estimate.
    private var timeLeft: String {
        let left = counts.pending + counts.bucketed + counts.leased
        let rate = stats.resultsPerSecond
        guard left > 0, rate > 0, otherTasks == 0 else { return "" }
        return ", about \(Wording.duration(seconds: Double(left) / rate)) to go at this rate"
    }

    private var figures: HTML {
        let waiting: Double = stats.oldestWaitingSeconds ?? 0
        return .tiles([
            ("results a second", HTML.rate(stats.resultsPerSecond)),
            ("leases a second", totals.knowsGrantRate ? HTML.rate(stats.grantsPerSecond) : "–"),
            ("leases live", HTML.number(stats.leasesLive)),
            ("oldest waiting", waiting == 0 ? "none" : Wording.duration(seconds: waiting)),
            ("users", HTML.number(stats.users)), ("unmarked", HTML.number(counts.unmarked)),
        ])
    }
}
