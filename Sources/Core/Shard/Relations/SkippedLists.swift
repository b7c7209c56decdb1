import ShardMessages
import ShardStore
import Values

/// The owners whose current list was skipped, or is too long to be followed, with its length. The sum is what `maxConnections` costs.
struct SkippedLists {
    static let table: String = "CREATE TABLE skipped_lists(owner INTEGER PRIMARY KEY, size INTEGER NOT NULL) STRICT;"

    let sql: StatementCache
    let ledger: DiscoveryLedger

    func size(of owner: OwnerID) throws -> Int? {
        try sql.first("SELECT size FROM skipped_lists WHERE owner = ?", owner) { try $0.count(0) }
    }

    func first(from owner: OwnerID) throws -> OwnerID? {
        try sql.first("SELECT owner FROM skipped_lists WHERE owner >= ? ORDER BY owner", owner) { try $0[0] }
    }

    /// Whether any of them belongs to the service's crawl, and not only to a dataset. A seed has no row among the owners.
    func includeCrawl(ofService number: Int) throws -> Bool {
        try sql.scan(
            "SELECT owner FROM skipped_lists LEFT JOIN list_owners ON id = owner WHERE depth IS NOT ?",
            ListOwner.outsideCrawl
        ) { try ($0[0] as OwnerID).service == number ? true : nil } ?? false
    }

    /// - Parameter size: `nil` if the owner's list is not skipped.
    func set(_ size: Int?, of owner: OwnerID, in service: ServiceName) throws {
        let before: Int? = try self.size(of: owner)
        guard size != before else { return }
        try sql.run("DELETE FROM skipped_lists WHERE owner = ?", owner)
        if let size { try sql.run("INSERT INTO skipped_lists VALUES(?, ?)", owner, size) }
        try ledger.add((size ?? 0) - (before ?? 0), to: .skippedRelations, of: service)
    }
}
