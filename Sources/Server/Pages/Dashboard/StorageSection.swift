import API

extension HTML {
    /// The load on the database: the recent one of each node, and the cost of a user on the node that answers.
    static func storage(of members: [Cluster.Member], _ totals: WorkTotals) -> HTML {
        let recent: HTML = table(["node", "statements", "rows", "written", "fsyncs"], members) { member in
            guard let load = member.load else { return ["\(member.name)", "–", "–", "–", "–"] }
            return [
                "\(member.name)", "\(rate(load.statementsPerSecond))", "\(rate(load.rowsPerSecond))",
                "\(Wording.bytes(Int(load.bytesPerSecond)))", "\(rate(load.fsyncsPerSecond))",
            ]
        }
        let averages: HTML = tiles([
            ("statements a user", figure(totals.stats.databaseStatementsPerUser ?? 0)),
            ("rows a user", figure(totals.rowsPerUser)),
            ("bytes written a user", figure(totals.stats.databaseBytesPerUser ?? 0)),
            ("fsyncs a user", figure(totals.stats.fsyncsPerUser ?? 0)),
        ])
        return section(
            "Storage",
            """
            <p class="none">The load on each node's database, per second, in the last minute:</p>\(recent)\
            <p class="note">The averages of \(totals.stats.node ?? "this node") since it started, with imports and moves:</p>\
            \(averages)
            """)
    }
}
