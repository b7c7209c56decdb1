import API
import Foundation
import Values

/// Who holds what: the work of each shard, and tables of live leases.
struct LeaseSections {
    /// The rows of the Cluster page's table.
    static let oldestShown: Int = 10
    /// Enough to ask all shards of the largest cluster.
    private static let mostPages: Int = 8

    let visit: Visit

    /// It names nobody. All bars have the same scale.
    func shards(_ totals: WorkTotals) -> HTML {
        let shards: [ShardWork] = totals.shards
        let most: Int = shards.map { $0.waiting + $0.leased }.max() ?? 0
        let waiting: Int = shards.reduce(0) { $0 + $1.waiting }
        let leased: Int = shards.reduce(0) { $0 + $1.leased }
        let live: Int = totals.stats.leasesLive
        guard most + live > 0 else { return Self.work(.note("Nothing waits, and nothing is leased.")) }
        let cells: [HTML] = shards.map { shard -> HTML in
            let bar: HTML = .bar([("leased", shard.leased), ("bucketed", shard.waiting)], of: most)
            return """
                <li><div><a href="#shard-\(shard.id)">shard \(shard.id)</a> \(Self.slowLabel(shard.slow))</div>\(bar)\
                <small><span>\(shard.leased) leased,</span> <span>\(shard.waiting) waiting</span></small></li>
                """
        }
        let hint: HTML =
            live > 0 && !visit.source.maySeeNames ? #"<p class="note">Sign in to see who holds the leases.</p>"# : ""
        return Self.work(
            """
            <ul class="legend"><li><i class="leased"></i><b>\(leased)</b> leased, in \(live) \(live == 1 ? "lease" : "leases") \
            \(Self.slowLabel(totals.stats.leasesSlow ?? 0))</li><li><i class="bucketed"></i><b>\(waiting)</b> waiting</li></ul>\
            <ul class="cells" tabindex="0" aria-label="The work of each shard">\(cells)</ul>\(hint)
            """)
    }

    /// Empty unless there are leases, and the visitor may see their holders.
    func oldest(_ totals: WorkTotals) async -> HTML {
        guard visit.source.maySeeNames, totals.stats.leasesLive > 0 else { return "" }
        let title: String = "The oldest leases"
        let leases: [LiveLease] = totals.oldestLeases
        let names: VolunteerNames = await VolunteerNames(leases.map(\.client), visit)
        let hidden: Int = totals.stats.leasesLive - leases.count
        let more: HTML =
            hidden > 0 && leases.count == Self.oldestShown
            ? "<p class=\"note\">And \(hidden) more. “dmcheck lease list” shows them all.</p>" : ""
        return .section(title, id: "leases", "\(table(leases, holders: names))\(more)")
    }

    func held(by client: Client) async throws -> HTML {
        let content: HTML = try await visit.ifAvailable {
            guard client.statistics.bucketsHeld > 0 else { return .note("none") }
            let listing: Call<Page<LiveLease>> = .liveLeases(client: client.id)
            let all: [LiveLease] = try await visit.all(of: listing, pages: Self.mostPages).items
            let page: Page<LiveLease> = visit.page(of: all.sorted { $0.grantedAt < $1.grantedAt }, cursor: "leases")
            return await visit.linked(page, cursor: "leases") { table($0, holders: nil) }
        }
        return .section("Buckets that it holds", id: "leases", content)
    }

    /// - Parameter holders: `nil` on the holder's own page.
    private func table(_ leases: [LiveLease], holders: VolunteerNames?) -> HTML {
        let heads: [String] = ["state", "held for", "remaining", "deadline", "question", "shard"]
        let table: HTML = .table((holders == nil ? [] : ["volunteer"]) + heads, leases) { lease -> [HTML] in
            let age: String = Wording.duration(seconds: visit.now.date.timeIntervalSince(lease.grantedAt))
            let cells: [HTML] = [
                Self.state(of: lease), "\(age)", "\(lease.remaining)", .time(lease.deadline),
                "\(PlainWords.service(lease.service))", "\(lease.shard)",
            ]
            guard let holders else { return cells }
            return [holders.link(lease.client)] + cells
        }
        let meaning: HTML = """
            <p class="note">Slow: half of its time has passed without a report. Dead: past its deadline, so \
            another volunteer will get its accounts.</p>
            """
        return leases.contains { $0.slow || $0.state == "dead" } ? "\(table)\(meaning)" : table
    }

    private static func state(of lease: LiveLease) -> HTML {
        if lease.state == "dead" { return .pill(lease.slow ? "slow, dead" : "dead", "bad") }
        return lease.slow ? .pill("slow", "busy") : .pill(lease.state, "good")
    }

    private static func slowLabel(_ count: Int) -> HTML { count > 0 ? .pill("\(HTML.number(count)) slow", "busy") : "" }

    private static func work(_ content: HTML) -> HTML { "<div id=\"work\"><h2>Work by shard</h2>\(content)</div>" }
}
