import Coordinator
import Foundation
import HashRing

/// The cluster sections: a table of nodes and a compact grid of shards, because there may be a thousand.
struct ClusterOverview {
    let cluster: ClusterView

    var status: [HTML] {
        [
            .pill(cluster.healthy ? "healthy" : "not healthy", cluster.healthy ? "good" : "bad"),
            .pill(cluster.balanced ? "balanced" : "not balanced", cluster.balanced ? "good" : "busy"),
            cluster.underReplicated == 0 ? "" : .pill("\(cluster.underReplicated) under-replicated", "busy"),
            cluster.survivesFailures > 0 || cluster.members.count == 1 ? "" : .pill("survives no failure", "busy"),
        ]
    }

    var sections: [HTML] {
        let heads = ["name", "state", "health", "shards", "leads", "arriving", "leaving", "clock", "zone", "address"]
        let members = cluster.members.sorted { $0.name.compare($1.name, options: .numeric) == .orderedAscending }
        return [.section("Nodes", .table(heads, members, row: row)), .section("Shards", shards)]
    }

    private func row(_ member: ClusterView.Member) -> [HTML] {
        let arriving = cluster.shards.count { $0.move?.to == member.id }
        let leaving = cluster.shards.count { shard in
            shard.replicas.contains { $0.node == member.id } && !shard.target.contains(member.id)
        }
        let state = member.state.rawValue
        return [
            "\(member.name)", member.state == .active ? "\(state)" : .pill(state, "busy"),
            .pill(member.isDiskStalled ? "disk stalled" : member.health.rawValue, Self.colour(member.health)),
            "\(member.shards)", "\(member.leaders)",
            "\(arriving)", "\(leaving)", Self.clock(member), member.zone.isEmpty ? "–" : "\(member.zone)",
            "\(member.http)",
        ]
    }

    private static func colour(_ health: ClusterView.Health) -> String {
        switch health {
        case .alive: "good"
        case .suspect: "busy"
        case .dead: "bad"
        }
    }

    /// A member's clock offset. It is unknown for a dead member.
    private static func clock(_ member: ClusterView.Member) -> HTML {
        guard member.health != .dead else { return "–" }
        let text = "\(member.clockOffsetMilliseconds) ms"
        return abs(member.clockOffsetMilliseconds) > tolerableOffset ? HTML.pill(text, "bad") : "\(text)"
    }

    /// The clock offset in milliseconds above which a node gives up leadership (see the Protocols page).
    private static let tolerableOffset = 500

    /// One cell per shard, with its leader and a tooltip with details, followed by the list of moves.
    private var shards: HTML {
        let names = Dictionary(cluster.members.map { ($0.id, $0.name) }) { first, _ in first }
        func name(_ node: NodeID) -> String { names[node] ?? "?" }
        let cells = cluster.shards.map { shard -> HTML in
            let replicas = shard.replicas.map { "\(name($0.node)) \($0.role.rawValue), applied \($0.applied)" }
            return """
                <div class="\(Self.colour(shard))" title="term \(String(shard.term)); \(replicas.joined(separator: "; "))">\
                <b>\(shard.id.description)</b><span>\(shard.leader.map(name) ?? "no leader")</span></div>
                """
        }
        let legend = [("good", "in place"), ("busy", "moving"), ("bad", "no leader")].map { colour, meaning -> HTML in
            "<li><i class=\"\(colour)\"></i>\(meaning) <b>\(cluster.shards.count { Self.colour($0) == colour })</b></li>"
        }
        return """
            <div class="cells">\(cells)</div><ul class="legend">\(legend)</ul>\(moves(name))
            """
    }

    private func moves(_ name: (NodeID) -> String) -> HTML {
        let moves = cluster.shards.compactMap { shard in shard.move.map { (shard.id, $0) } }
        guard !moves.isEmpty else { return "" }
        let lines = moves.prefix(Self.movesShown).map { shard, move -> HTML in
            let target = move.to.map { " to \(name($0))" } ?? ""
            let progress = move.percent.map { ", \($0) %" } ?? ""
            return "<li>\(shard.description) <b>\(move.stage.rawValue)</b>\(target)\(progress)</li>"
        }
        let more: HTML = moves.count > lines.count ? "<li>and \(moves.count - lines.count) more</li>" : ""
        return "<ul class=\"legend\">\(lines)\(more)</ul>"
    }

    /// Maximum number of moves listed, so that the list takes only a few lines.
    private static let movesShown = 24

    private static func colour(_ shard: ClusterView.Shard) -> String {
        guard shard.leader != nil else { return "bad" }
        return shard.move == nil ? "good" : "busy"
    }
}
