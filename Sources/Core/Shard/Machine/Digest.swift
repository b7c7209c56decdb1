import Coding
import Cryptography
import ShardMessages
import ShardStore

/// The digest of a shard that is too large to be read while other entries wait. The shard's file is frozen for it.
package struct DueDigest: Sendable {
    /// The index of the `digest` command.
    package let index: UInt64
    fileprivate let file: FrozenFile

    /// Reads the whole file. Call it from any thread that may block, and ``ShardMachine/thaw()`` afterwards.
    ///
    /// - Returns: `nil` if `goesOn` returned `false`.
    package func compute(while goesOn: () -> Bool) throws -> [UInt8]? {
        try digestOfTables(in: file.open(), while: goesOn)
    }
}

extension ShardMachine {
    /// A digest of all tables, with rows in key order. O(size of the file).
    func digest() throws -> [UInt8] {
        try file.openTransaction()
        try flush()
        do {
            return try digestOfTables(in: file.connection) { true } ?? []
        } catch StoreError.corrupt {
            // The applier reports the damage. Failing here would stop a single node, and again at every start.
            return []
        }
    }

    /// Applies the `digest` command. For a large file it returns nothing and sets ``dueDigest``, unless the file is frozen
    /// for another purpose. The tables are the same either way.
    func beginDigest() throws -> [UInt8] {
        guard try file.bytesOnDisk > Limits.digestBytesInApply else { return try digest() }
        guard !isFrozen else { return [] }
        dueDigest = DueDigest(index: applying, file: try freeze())
        try file.openTransaction()
        return []
    }
}

/// The `position` table is left out because it depends on commit timing, not on the log.
private func digestOfTables(in connection: Connection, while goesOn: () -> Bool) throws -> [UInt8]? {
    var hash = SHA256()
    let sql: StatementCache = StatementCache(connection)
    let tables: [String] = try sql.all(
        """
        SELECT name FROM (SELECT * FROM sqlite_schema UNION ALL SELECT * FROM sqlite_temp_schema)
        WHERE type = 'table' AND name NOT LIKE 'sqlite_%' ORDER BY name
        """
    ) { try $0[0] }
    for table in tables where table != "position" {
        // An empty new table is left out, so that an older program computes the same digest.
        guard try ShardSchema.isInEveryVersion(table) || connection.number("SELECT EXISTS(SELECT 1 FROM \(table))") == 1
        else { continue }
        hash.update(Array(table.utf8))
        // Every table is walked along its primary key: that is the order in which SQLite stores it.
        let keys: [String] = try sql.all("SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk", table) {
            try $0[0]
        }
        let order: String = keys.map { "\"\($0)\"" }.joined(separator: ", ")
        guard try hash.update(withRowsOf: "SELECT * FROM \(table) ORDER BY \(order)", in: sql, while: goesOn) else {
            return nil
        }
    }
    return hash.finalize()
}

extension SHA256 {
    /// Hashes the rows of a query. Calls `goesOn` after every ``Limits/rowsPerEntry`` rows, and stops with `false` if
    /// it returns `false`.
    fileprivate mutating func update(withRowsOf query: String, in sql: StatementCache, while goesOn: () -> Bool) throws
        -> Bool
    {
        var writer = ByteWriter(capacity: 1 << 15)
        var taken: Int = 0
        let isStopped: Bool? = try sql.scan(uncached: query) { row in
            for index in 0..<row.columnCount {
                let column: StoredColumn = row.column(index)
                switch column.storageClass {
                case .integer:
                    writer.byte(1)
                    writer.put(column.integer)
                case .null: writer.byte(5)
                case .real, .text, .blob:
                    writer.byte(4)
                    writer.put([UInt8](column.bytes))
                }
            }
            taken += 1
            guard taken.isMultiple(of: Limits.rowsPerEntry) else { return nil }
            writer.withBytes { update($0) }
            writer = ByteWriter(capacity: 1 << 15)
            return goesOn() ? nil : true
        }
        writer.withBytes { update($0) }
        return isStopped == nil
    }
}
