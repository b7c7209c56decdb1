import Cryptography
import ShardStore

extension ShardMachine {
    /// A digest of all tables, with rows in key order (I8). The `position` table is left out because it depends on
    /// commit timing, not on the log. O(size of the file).
    func digest() throws -> [UInt8] {
        try file.openTransaction()
        try flush()
        var hash = SHA256()
        let names = try file.connection.prepare(
            """
            SELECT name FROM (SELECT * FROM sqlite_schema UNION ALL SELECT * FROM sqlite_temp_schema)
            WHERE type = 'table' AND name NOT LIKE 'sqlite_%' ORDER BY name
            """)
        var tables: [String] = []
        while try names.next() { tables.append(names.text(0)) }
        for table in tables where table != "position" {
            // An empty new table is left out, so that an older program computes the same digest.
            guard
                try ShardSchema.isInEveryVersion(table)
                    || file.connection.number("SELECT EXISTS(SELECT 1 FROM \(table))") == 1
            else { continue }
            hash.update(Array(table.utf8))
            // Every table is walked along its primary key: that is the order in which SQLite stores it.
            let keys = try file.connection.prepare(
                "SELECT name FROM pragma_table_info('\(table)') WHERE pk > 0 ORDER BY pk")
            var order: [String] = []
            while try keys.next() { order.append("\"\(keys.text(0))\"") }
            let rows = try file.connection.prepare("SELECT * FROM \(table) ORDER BY \(order.joined(separator: ", "))")
            while try rows.next() {
                var row = PackedWriter(capacity: 256)
                for column in 0..<rows.columns {
                    switch rows.storageClass(column) {
                    case 1:
                        row.byte(1)
                        row.signed(rows.int(column))
                    case 5: row.byte(5)
                    default:
                        row.byte(4)
                        row.blob(rows.blob(column))
                    }
                }
                hash.update(row.bytes)
            }
        }
        return hash.finalize()
    }
}
