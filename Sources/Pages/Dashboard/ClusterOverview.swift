import API
import Foundation
import Values

/// The cluster sections: a table of nodes and a compact grid of shards, because there may be a thousand.
struct ClusterOverview {
    let cluster: Cluster

    static func page(_ visit: Visit) async throws -> DashboardPage {
        async let work = visit.ifAvailable {
            async let counts = visit.ask(.counts())
            let totals: WorkTotals = try await visit.source.totals()
            return
                "\(HTML.section("Storage", Self.storage(totals)))\(try await WorkOverview(totals, ofDM: counts).details)"
        }
        let overview: ClusterOverview = ClusterOverview(cluster: try await visit.ask(.cluster()))
        return DashboardPage(
            title: "Cluster", labels: overview.status,
            sections: overview.sections + [try await work])
    }

    private static func storage(_ totals: WorkTotals) -> HTML {
        .tiles([
            ("statements a user", HTML.figure(totals.stats.databaseStatementsPerUser ?? 0)),
            ("rows a user", HTML.figure(totals.rowsPerUser)),
            ("bytes written a user", HTML.figure(totals.stats.databaseBytesPerUser ?? 0)),
            ("fsyncs a user", HTML.figure(totals.stats.fsyncsPerUser ?? 0)),
        ])
    }

    /// For the first page, which is silent while all is well.
    var troubles: [HTML] {
        guard !cluster.healthy || cluster.underReplicated > 0 else { return [] }
        let text: String = cluster.healthy ? "some data has too few copies" : "not healthy"
        return [.pill(text, cluster.healthy ? "busy" : "bad"), #"<a href="/dashboard/cluster">See the cluster</a>"#]
    }

    private var status: [HTML] {
        [
            .pill(cluster.healthy ? "healthy" : "not healthy", cluster.healthy ? "good" : "bad"),
            .pill(cluster.balanced ? "balanced" : "not balanced", cluster.balanced ? "good" : "busy"),
            cluster.underReplicated == 0 ? "" : .pill("\(cluster.underReplicated) under-replicated", "busy"),
            cluster.survivesFailures != 0 || cluster.members.count == 1 ? "" : .pill("survives no failure", "busy"),
        ]
    }

    private var sections: [HTML] {
        let figures: HTML = .tiles([
            ("nodes", HTML.number(cluster.members.count)),
            ("failures that it survives", cluster.survivesFailures.map(HTML.number) ?? "–"),
            ("shards that move", HTML.number(cluster.shards.count { $0.move != nil })),
            ("state version", HTML.number(cluster.stateVersion)),
        ])
        let heads = [
            "name", "state", "health", "version", "shards", "leads", "arriving", "leaving", "clock", "zone", "address",
        ]
        let members = cluster.members.sorted { $0.name.compare($1.name, options: .numeric) == .orderedAscending }
        return [figures, .section("Nodes", .table(heads, members, row: row)), .section("Shards", shards)]
    }

    private func row(_ member: Cluster.Member) -> [HTML] {
        let arriving = cluster.shards.count { $0.move?.to == member.name }
        let leaving = cluster.shards.count { shard in
            shard.replicas.contains { $0.node == member.name } && !shard.target.contains(member.name)
        }
        let health: String = ["alive": "good", "suspect": "busy"][member.health] ?? "bad"
        return [
            "\(member.name)", member.state == "active" ? "active" : .pill(member.state, "busy"),
            .pill(member.diskStalled == true ? "disk stalled" : member.health, health),
            "\(member.version ?? "–")", "\(member.shards)", "\(member.leaders)",
            "\(arriving)", "\(leaving)", Self.clock(member), member.zone.isEmpty ? "–" : "\(member.zone)",
            "\(member.http)",
        ]
    }

    /// A member's clock offset. It is unknown for a dead member.
    private static func clock(_ member: Cluster.Member) -> HTML {
        guard member.health != "dead" else { return "–" }
        let offset: Int = Int(((member.clockOffsetSeconds ?? 0) * 1000).rounded())
        let text = "\(offset) ms"
        return abs(offset) > tolerableOffset ? HTML.pill(text, "bad") : "\(text)"
    }

    /// The clock offset in milliseconds above which a node gives up leadership (see the Protocols page).
    private static let tolerableOffset = 500

    /// One cell per shard, with its leader and a tooltip with details, followed by the list of moves.
    private var shards: HTML {
        let cells = cluster.shards.map { shard -> HTML in
            let replicas = shard.replicas.map { "\($0.node) \($0.role), applied \($0.applied)" }
            return """
                <div class="\(Self.colour(shard))" title="term \(String(shard.term)); \(replicas.joined(separator: "; "))">\
                <b>\(shard.id)</b><span>\(shard.leader ?? "no leader")</span></div>
                """
        }
        let legend = [("good", "in place"), ("busy", "moving"), ("bad", "no leader")].map { colour, meaning -> HTML in
            "<li><i class=\"\(colour)\"></i>\(meaning) <b>\(cluster.shards.count { Self.colour($0) == colour })</b></li>"
        }
        return """
            <div class="cells">\(cells)</div><ul class="legend">\(legend)</ul>\(moves)
            """
    }

    private var moves: HTML {
        let moves = cluster.shards.compactMap { shard in shard.move.map { (shard.id, $0) } }
        guard !moves.isEmpty else { return "" }
        let lines = moves.prefix(Self.movesShown).map { shard, move -> HTML in
            let target = move.to.map { " to \($0)" } ?? ""
            let progress = move.percent.map { ", \($0) %" } ?? ""
            return "<li>\(shard) <b>\(move.stage)</b>\(target)\(progress)</li>"
        }
        let more: HTML = moves.count > lines.count ? "<li>and \(moves.count - lines.count) more</li>" : ""
        return "<ul class=\"legend\">\(lines)\(more)</ul>"
    }

    /// Maximum number of moves listed, so that the list takes only a few lines.
    private static let movesShown = 24

    private static func colour(_ shard: Cluster.Shard) -> String {
        guard shard.leader != nil else { return "bad" }
        return shard.move == nil ? "good" : "busy"
    }
}
