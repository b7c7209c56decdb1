import Coding
import ShardStore

/// The names and descriptions of all datasets, and the uploads under way. Only ``DatasetID/catalog`` has entries.
///
/// It alone decides which datasets exist. A method that ends one returns its id, and the caller tells all shards.
final class DatasetCatalog {
    /// An upload has `touched` and no `record`. A published dataset has a `record`, and may have `replaced` another.
    static let table: String = """
        CREATE TABLE dataset_catalog(
            id INTEGER PRIMARY KEY, name TEXT NOT NULL, touched INTEGER, replaced INTEGER, record BLOB
        ) STRICT;
        CREATE UNIQUE INDEX dataset_catalog_name ON dataset_catalog(name) WHERE record IS NOT NULL;
        """

    private let context: ShardContext
    private let sql: StatementCache
    /// When the upload that has been silent longest is abandoned.
    private(set) var nextExpiry: Timestamp?

    init(_ context: ShardContext, _ sql: StatementCache) throws {
        self.context = context
        self.sql = sql
        try noteExpiry()
    }

    func begin(_ name: DatasetName, replacing: Bool) throws -> DatasetID {
        let isTaken: Bool = try id(of: name) != nil
        guard replacing || !isTaken else { throw CheckRefusal.datasetExists }
        let entries: Int64 = try sql.first("SELECT count(*) FROM dataset_catalog") { $0.int(0) } ?? 0
        guard entries < Limits.datasets else { throw CheckRefusal.tooManyDatasets }
        // A dropped dataset leaves its part behind, so its id is not given again.
        let last: Int64? = try sql.first(
            """
            SELECT max(ifnull((SELECT max(id) FROM dataset_catalog), 0), ifnull((SELECT max(id) FROM dataset_parts), 0))
            """
        ) { $0.int(0) }
        let id = DatasetID(rawValue: Int(last ?? 0) + 1)
        try sql.run("INSERT INTO dataset_catalog VALUES(?, ?, ?, NULL, NULL)", id, name.text, context.now.milliseconds)
        try noteExpiry()
        return id
    }

    func keep(_ id: DatasetID) throws -> DatasetStep {
        let kept: Int = try sql.run(
            "UPDATE dataset_catalog SET touched = ? WHERE id = ? AND record IS NULL", context.now.milliseconds, id)
        guard kept == 1 else { throw CheckRefusal.unknownDataset }
        try noteExpiry()
        return DatasetStep()
    }

    /// Returns the dataset that it replaces, also when it is repeated.
    func publish(_ record: DatasetRecord, replacing: Bool) throws -> DatasetID? {
        let entry: (isUpload: Bool, replaced: Int64?)? = try sql.first(
            "SELECT record IS NULL, replaced FROM dataset_catalog WHERE id = ?", record.id
        ) { ($0.int(0) == 1, $0.optionalInt(1)) }
        guard let entry else { throw CheckRefusal.unknownDataset }
        guard entry.isUpload else { return entry.replaced.map { DatasetID(rawValue: Int($0)) } }
        let old: DatasetID? = try id(of: record.name)
        if let old {
            guard replacing else { throw CheckRefusal.datasetExists }
            try delete(old)
        }
        var record = record
        record.createdAt = context.now
        try sql.run(
            "UPDATE dataset_catalog SET name = ?, touched = NULL, replaced = nullif(?, 0), record = ? WHERE id = ?",
            record.name.text, old?.rawValue ?? 0, record.encoded(), record.id)
        try noteExpiry()
        return old
    }

    /// Returns `nil` if the upload was published.
    func abandon(_ id: DatasetID) throws -> DatasetID? {
        guard try !publishedIDs().contains(id) else { return nil }
        try delete(id)
        return id
    }

    func remove(_ name: DatasetName) throws -> DatasetID {
        guard let id = try id(of: name) else { throw CheckRefusal.unknownDataset }
        try delete(id)
        return id
    }

    /// Ends the uploads that have been silent for too long, for example because their node has crashed.
    func expire() throws -> [DatasetID] {
        guard let nextExpiry, nextExpiry <= context.now else { return [] }
        let due: Int64 = context.now.adding(seconds: -Limits.uploadSeconds).milliseconds
        let ids = try sql.all("SELECT id FROM dataset_catalog WHERE touched <= ? ORDER BY id", due, read: Self.id)
        for id in ids { try delete(id) }
        return ids
    }

    func delete(_ id: DatasetID) throws {
        try sql.run("DELETE FROM dataset_catalog WHERE id = ?", id)
        try noteExpiry()
    }

    private func noteExpiry() throws {
        let oldest: Int64? = try sql.first("SELECT min(touched) FROM dataset_catalog") { $0.optionalInt(0) } ?? nil
        nextExpiry = oldest.map { Timestamp(milliseconds: $0).adding(seconds: Limits.uploadSeconds) }
    }

    // MARK: Reading

    func record(named name: DatasetName) throws -> DatasetRecord? {
        try sql.first("SELECT record FROM dataset_catalog WHERE name = ? AND record IS NOT NULL", name.text) {
            try DatasetRecord(encoded: $0.blob(0))
        }
    }

    /// The next datasets by name, as far as one answer holds them.
    func records(after name: String, limit: Int) throws -> (records: [DatasetRecord], hasMore: Bool) {
        var records: [DatasetRecord] = []
        var bytes: Int = 0
        while let encoded = try sql.first(
            "SELECT record FROM dataset_catalog WHERE name > ? AND record IS NOT NULL ORDER BY name",
            records.last?.name.text ?? name, read: { $0.blob(0) })
        {
            guard records.count < max(1, limit), bytes < Limits.datasetBytesPerStep else { return (records, true) }
            records.append(try DatasetRecord(encoded: encoded))
            bytes += encoded.count
        }
        return (records, false)
    }

    func publishedIDs() throws -> [DatasetID] {
        try sql.all("SELECT id FROM dataset_catalog WHERE record IS NOT NULL ORDER BY id", read: Self.id)
    }

    func allIDs() throws -> [DatasetID] { try sql.all("SELECT id FROM dataset_catalog ORDER BY id", read: Self.id) }

    private func id(of name: DatasetName) throws -> DatasetID? {
        try sql.first("SELECT id FROM dataset_catalog WHERE name = ? AND record IS NOT NULL", name.text, read: Self.id)
    }

    private static func id(_ row: Statement) -> DatasetID { DatasetID(rawValue: Int(row.int(0))) }
}
