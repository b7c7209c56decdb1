import Coding
import ShardMessages
import ShardStore
import Values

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

    let contacts: ContactBook
    private let context: ShardContext
    private let sql: StatementCache
    /// The time at which the next inactive upload expires.
    private(set) var nextExpiry: Timestamp?

    init(_ context: ShardContext, _ sql: StatementCache) throws {
        self.context = context
        self.sql = sql
        contacts = ContactBook(context: context)
        try noteExpiry()
    }

    func begin(_ name: DatasetName, replacing: Bool) throws -> DatasetID {
        let isTaken: Bool = try id(of: name) != nil
        guard replacing || !isTaken else { throw CheckRefusal.datasetExists }
        let entries: Int64 = try sql.value("SELECT count(*) FROM dataset_catalog") ?? 0
        guard entries < Limits.datasets else { throw CheckRefusal.tooManyDatasets }
        let id = DatasetID(rawValue: try lastID().rawValue + 1)
        try sql.run("INSERT INTO dataset_catalog VALUES(?, ?, ?, NULL, NULL)", id, name.text, context.now)
        try noteExpiry()
        return id
    }

    func lastID() throws -> DatasetID {
        // A dropped dataset keeps its row in `dataset_parts`, so its id is never reused.
        let last: DatasetID? = try sql.value(
            """
            SELECT max(ifnull((SELECT max(id) FROM dataset_catalog), 0), ifnull((SELECT max(id) FROM dataset_parts), 0))
            """)
        return last ?? DatasetID(rawValue: 0)
    }

    func keep(_ id: DatasetID) throws -> DatasetStep {
        let kept: Int = try sql.run(
            "UPDATE dataset_catalog SET touched = ? WHERE id = ? AND record IS NULL", context.now, id)
        guard kept == 1 else { throw CheckRefusal.unknownDataset }
        try noteExpiry()
        return DatasetStep()
    }

    /// Counts every upload as active at that time.
    func keepUploads(from time: Timestamp) throws {
        try sql.run("UPDATE dataset_catalog SET touched = ? WHERE record IS NULL", time)
        try noteExpiry()
    }

    /// Makes an upload visible, and returns the id of the dataset that it replaces. Idempotent.
    func publish(_ record: DatasetRecord, replacing: Bool) throws -> DatasetID? {
        let entry: (isUpload: Bool, replaced: DatasetID?)? = try sql.first(
            "SELECT record IS NULL, replaced FROM dataset_catalog WHERE id = ?", record.id
        ) { try ($0[0], $0[1]) }
        guard let entry else { throw CheckRefusal.unknownDataset }
        guard entry.isUpload else { return entry.replaced }
        let previous: DatasetRecord? = try self.record(named: record.name)
        let old: DatasetID? = previous?.id
        var record: DatasetRecord = record
        if let previous {
            guard replacing else { throw CheckRefusal.datasetExists }
            try sql.run("DELETE FROM dataset_catalog WHERE id = ?", previous.id)
            if var terms = previous.terms {
                noteChecks(in: &terms)
                record.terms?.timeline = terms.timeline
            }
        }
        if context.version.includes(.reach) { record.terms?.noteChecks(scheduledAt: nil, by: context.clocks) }
        record.hasNotes = try contacts.hasNotes(in: record.name)
        record.createdAt = context.now
        try sql.run(
            "UPDATE dataset_catalog SET name = ?, touched = NULL, replaced = ?, record = ? WHERE id = ?",
            record.name.text, old, record.encoded(), record.id)
        try noteExpiry()
        return old
    }

    func change(_ name: DatasetName, by change: DatasetChange) throws -> (DatasetID, DatasetTerms) {
        guard var record = try record(named: name) else { throw CheckRefusal.unknownDataset }
        var terms: DatasetTerms = record.terms ?? DatasetTerms(takingOver: record.questions)
        noteChecks(in: &terms)
        terms.apply(change, at: context.now)
        noteChecks(in: &terms)
        record.terms = terms
        record.questions = terms.questions
        try save(record)
        return (record.id, terms)
    }

    func noteChangeOfNotes(in name: DatasetName) throws {
        guard var record = try record(named: name) else { return }
        record.hasNotes = try contacts.hasNotes(in: name)
        if !context.version.includes(.contacts) { record.noteEdits += 1 }
        try save(record)
    }

    func countEarlierNotes() throws {
        for record in try publishedRecords() { try contacts.countEarlierNotes(in: record.name) }
    }

    func save(_ record: DatasetRecord) throws {
        try sql.run("UPDATE dataset_catalog SET record = ? WHERE id = ?", record.encoded(), record.id)
    }

    /// Notes that a period of a dataset's schedule has begun. Only the catalog's shard has the record.
    func noteScheduledCheck(of id: DatasetID, at start: Timestamp, after previous: Timestamp?) throws {
        guard context.version.includes(.reach), var record = try record(id) else { return }
        for time in [previous, start] { record.terms?.noteChecks(scheduledAt: time, by: context.clocks) }
        try save(record)
    }

    private func noteChecks(in terms: inout DatasetTerms) {
        if context.version.includes(.reach) {
            terms.noteChecks(scheduledAt: terms.lastScheduled(at: context.now, by: context.clocks), by: context.clocks)
        }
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
        let wasPublished: Bool = try record(id) != nil
        let name: DatasetName? = try sql.value("SELECT name FROM dataset_catalog WHERE id = ?", id)
        try sql.run("DELETE FROM dataset_catalog WHERE id = ?", id)
        // An upload may have brought notes too. They stay if another version of the dataset is there.
        if let name, try wasPublished || !isInUse(name) {
            try contacts.erase(in: name)
            let lost: [DatasetName] = try lostNames()
            if lost.contains(name) { try context.store("lostDatasets", lost.filter { $0 != name }) }
        }
        try noteExpiry()
    }

    /// Ends a dataset of which a restore or a recovery has lost rows. Its notes wait for the next upload of that name.
    func deleteKeepingNotes(_ id: DatasetID) throws {
        guard let name = try record(id)?.name, try contacts.hasNotes(in: name) else { return try delete(id) }
        try context.store("lostDatasets", lostNames() + [name])
        try sql.run("DELETE FROM dataset_catalog WHERE id = ?", id)
    }

    private func lostNames() throws -> [DatasetName] { try context.load("lostDatasets") ?? [] }

    private func isInUse(_ name: DatasetName) throws -> Bool {
        try sql.exists("SELECT 1 FROM dataset_catalog WHERE name = ?", name) || lostNames().contains(name)
    }

    private func noteExpiry() throws {
        let oldest: Timestamp? = try sql.value("SELECT min(touched) FROM dataset_catalog")
        nextExpiry = oldest?.adding(seconds: Limits.uploadSeconds)
    }

    // MARK: Reading

    func record(named name: DatasetName) throws -> DatasetRecord? {
        try sql.first("SELECT record FROM dataset_catalog WHERE name = ? AND record IS NOT NULL", name.text) {
            try $0.record(0) as DatasetRecord
        }
    }

    /// A dataset's record; `nil` while the dataset is being uploaded.
    func record(_ id: DatasetID) throws -> DatasetRecord? {
        try sql.first("SELECT record FROM dataset_catalog WHERE id = ? AND record IS NOT NULL", id) {
            try $0.record(0) as DatasetRecord
        }
    }

    /// The name of a dataset, of an upload, or of a version that has just been replaced.
    func name(of id: DatasetID) throws -> DatasetName? {
        try sql.value("SELECT name FROM dataset_catalog WHERE id = ?1 OR replaced = ?1 ORDER BY id", id)
    }

    /// One page of the datasets, ordered by name.
    func records(after name: String, limit: Int) throws -> (records: [DatasetRecord], hasMore: Bool) {
        var records: [DatasetRecord] = []
        var bytes: Int = 0
        let hasMore: Bool? = try sql.scan(
            "SELECT record, name FROM dataset_catalog WHERE name > ? AND record IS NOT NULL ORDER BY name", name
        ) { row in
            guard records.count < max(1, limit), bytes < Limits.datasetBytesPerStep else { return true }
            let record: DatasetRecord = try row.record(0)
            try row.require(record.name.text == row[1], at: 1)
            records.append(record)
            bytes += row.column(0).bytes.count
            return nil
        }
        return (records, hasMore ?? false)
    }

    func publishedIDs() throws -> [DatasetID] {
        try sql.all("SELECT id FROM dataset_catalog WHERE record IS NOT NULL ORDER BY id", read: Self.id)
    }

    func publishedRecords() throws -> [DatasetRecord] {
        try sql.all("SELECT record FROM dataset_catalog WHERE record IS NOT NULL ORDER BY id") { try $0.record(0) }
    }

    func allIDs() throws -> [DatasetID] { try sql.all("SELECT id FROM dataset_catalog ORDER BY id", read: Self.id) }

    private func id(of name: DatasetName) throws -> DatasetID? {
        try sql.first("SELECT id FROM dataset_catalog WHERE name = ? AND record IS NOT NULL", name.text, read: Self.id)
    }

    private static func id(_ row: StoredRow) throws -> DatasetID { try row[0] }
}
