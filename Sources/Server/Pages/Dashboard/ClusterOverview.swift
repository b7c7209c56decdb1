import API
import Foundation
import Values

/// The Cluster page: the status with its advice, the ring with its work, and the same facts in tables.
struct ClusterOverview {
    private let report: ClusterReport
    private var cluster: Cluster { report.cluster }

    init(_ cluster: Cluster) { report = ClusterReport(cluster) }

    static func page(_ visit: Visit) async throws -> DashboardPage {
        let overview: ClusterOverview = ClusterOverview(try await visit.ask(.cluster()))
        // The totals would wait for a missing leader, and hold the ring back just when it matters.
        let isServed: Bool = overview.cluster.shards.allSatisfy { $0.leader != nil }
        let work: Work = isServed ? try await Self.work(visit, overview.report.members) : Work(totals: .leaderMissing)
        let sections: [HTML] = [overview.ring(with: work.shards), work.leases] + overview.tables + [work.totals]
        return DashboardPage(title: "Cluster", labels: overview.labels, sections: sections)
    }

    /// The parts of the page that need every shard.
    private struct Work {
        var shards: HTML = ""
        var leases: HTML = ""
        let totals: HTML
    }

    private static func work(_ visit: Visit, _ members: [Cluster.Member]) async throws -> Work {
        var found: WorkTotals?
        let details: HTML = try await visit.ifAvailable {
            async let counts = visit.ask(.counts())
            let totals: WorkTotals = try await visit.source.totals(
                oldestLeases: visit.source.maySeeNames ? LeaseSections.oldestShown : 0)
            found = totals
            let work: WorkOverview = try await WorkOverview(totals, ofDM: counts)
            return "\(HTML.storage(of: members, totals))\(work.details(withReasons: visit.source.maySeeNames))"
        }
        guard let found else { return Work(totals: details) }
        let sections: LeaseSections = LeaseSections(visit: visit)
        return Work(shards: sections.shards(found), leases: await sections.oldest(found), totals: details)
    }

    /// For the first page, which is silent while all is well.
    var troubles: [HTML] {
        report.status == .healthy ? [] : [status, #"<a href="/dashboard/cluster">See the cluster</a>"#]
    }

    /// What keeps volunteers away from a cluster that may well be healthy.
    var warnings: [HTML] {
        let lines: [HTML] = report.warnings.map { "<p><strong>Warning:</strong> \($0).</p>" }
        return lines.isEmpty ? [] : ["<section id=\"warnings\" class=\"card\" role=\"alert\">\(lines)</section>"]
    }

    private var status: HTML { .pill(report.status.rawValue, report.status.colour) }

    private var labels: [HTML] {
        guard report.status == .healthy else { return [status] }
        let warnings: Int = report.warnings.count
        return [status, cluster.balanced ? .pill("balanced", "good") : .pill("not balanced", "busy")]
            + (warnings > 0 ? [.pill(Wording.count(warnings, "warning"), "bad")] : [])
    }

    private var tables: [HTML] {
        let heads: [String] = ["name", "version", "clock", "zone", "address"]
        let machines: HTML = .table(heads, report.members) { member in
            [
                "\(member.name)", "\(member.version ?? "–")", Self.clock(member),
                member.zone.isEmpty ? "–" : "\(member.zone)", "\(member.http)",
            ]
        }
        return [.section("Machines", machines), .section("Shards", shards)]
    }

    /// The status and the nodes stand beside the picture, so that it stays in its place when they change.
    private func ring(with work: HTML) -> HTML {
        let picture: RingPicture = RingPicture(report)
        let advice: HTML = report.advice.map { "<p><strong>What to do:</strong> \($0).</p>" } ?? ""
        let notes: [HTML] = (report.notes + [report.zoneTolerance].compactMap(\.self)).map { "<li>\($0)</li>" }
        let figures: HTML = .tiles([
            ("failures that it survives", cluster.survivesFailures.map(HTML.number) ?? "–"),
            ("state version", HTML.number(cluster.stateVersion)),
        ])
        let heads: [String] = ["node", "health", "shards", "leads", "arriving", "leaving", "on disk"]
        return """
            <section id="ring" class="card"><div class="verdict"><div class="diagnosis \(report.status.colour)">\
            <p role="status"><b>\(report.status.rawValue):</b> \(report.explanation)</p>\(advice)</div>\
            <div id="nodes">\(HTML.table(heads, report.members, row: row))</div><ul class="notes">\(notes)</ul>\(figures)</div>\
            <div class="drawn">\(picture.drawing)<div class="ring-key">\(picture.key)</div></div>\(work)</section>
            """
    }

    private func row(_ member: Cluster.Member) -> [HTML] {
        let health: String = ["alive": "good", "suspect": "busy"][member.health] ?? "bad"
        let state: HTML = member.state == "active" ? "" : " \(HTML.pill(member.state, "busy"))"
        let since: HTML = member.downSince.map { " <small>since \(HTML.time($0))</small>" } ?? ""
        return [
            "\(member.name)\(state)",
            "\(HTML.pill(member.diskStalled == true ? "disk stalled" : member.health, health))\(since)",
            "\(member.shards)", "\(member.leaders)", "\(report.arriving(at: member.name))",
            "\(report.leaving(member.name))", "\(member.bytesOnDisk.map(Wording.bytes) ?? "–")",
        ]
    }

    /// A member's clock offset. It is unknown for a dead member.
    private static func clock(_ member: Cluster.Member) -> HTML {
        guard !member.isGone else { return "–" }
        let offset: Int = Int(((member.clockOffsetSeconds ?? 0) * 1000).rounded())
        let text = "\(offset) ms"
        return abs(offset) > tolerableOffset ? HTML.pill(text, "bad") : "\(text)"
    }

    /// The clock offset in milliseconds above which a node gives up leadership (see the Protocols page).
    private static let tolerableOffset = 500

    /// What the ring shows, as text.
    private var shards: HTML {
        let table: HTML = .table(["shard", "state", "nodes", "term", "move"], cluster.shards) { shard in
            let state: ShardState = ShardState(shard)
            return [
                "<a href=\"#shard-\(shard.id)\">\(shard.id)</a>", .pill(state.meaning, state.colour),
                "\(report.holders(of: shard))", "\(shard.term)", "\(report.move(of: shard) ?? "–")",
            ]
        }
        return "<div id=\"shards\">\(table)</div>"
    }
}
