import Coding
import ShardMessages
import ShardStore
import Values

/// One shard's share of a dataset.
struct DatasetPart: NumberedRecord {
    /// The raw values are stored: never renumber them.
    enum State: UInt8, CodedByProxy {
        /// Rows are being uploaded.
        case filling = 0
        /// The accounts of its rows are being added.
        case adopting = 1
        case whole = 2
        /// The catalog has dropped the dataset, and its rows are being erased.
        case erasing = 3
        /// Only this record is left, so that late rows are refused.
        case erased = 4
    }

    var id: DatasetID
    var state: State = .filling
    var questions: [Question] = []
    /// While it is adopting: the first row whose account is not added yet.
    var nextRow: Int = 0
    var progress: DatasetProgress = DatasetProgress()
    var terms: DatasetTerms?
    /// The sum of its accounts' figures, unless that is empty.
    var figures: AccountFigures?
    /// Answers up to this time are stale, because a recheck was started.
    private(set) var staleUpTo: Timestamp?
    /// When the last period of its schedule began, and when the next one begins.
    var scheduledAt: Timestamp?
    var nextPeriod: Timestamp?
    /// The last pass.
    var pass: DatasetPass?
    /// Since when the dataset asks for details; `nil` if it does not. Leases granted since then request profiles.
    var detailsSince: Timestamp?
    /// Whether the dataset has ever had senders or a group, so that ``ReachTables`` may have rows for it.
    var hasPrivateData: Bool = false
    /// When this shard learnt that the group's last reading had finished.
    var groupReadAt: Timestamp?
    /// The time of the last private lease or report.
    var privateWorkAt: Timestamp?
    /// Only in the catalog's shard: the leases on senders and group, and the row numbers that new members have taken.
    var catalogLeases: [CatalogLease] = []
    var addedRows: Int = 0
    /// Whether ``FiledContacts`` may have rows for it.
    var hasFiledContacts: Bool = false
    /// That of the pass or the erasure that is under way, from state version 17 on.
    var walk: AccountWalk?

    var isDropped: Bool { state == .erasing || state == .erased }

    mutating func makeStale(upTo moment: Timestamp) { staleUpTo = max(staleUpTo ?? moment, moment) }

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            id: coder.field(1, \.id), state: coder.field(2, \.state), questions: coder.rows(3, \.questions),
            nextRow: coder.field(4, \.nextRow), progress: coder.field(5, \.progress),
            terms: coder.field(6, \.terms), figures: coder.field(7, \.figures), staleUpTo: coder.field(8, \.staleUpTo),
            scheduledAt: coder.field(9, \.scheduledAt), nextPeriod: coder.field(10, \.nextPeriod),
            pass: coder.field(11, \.pass), detailsSince: coder.field(12, \.detailsSince),
            hasPrivateData: coder.field(13, \.hasPrivateData), groupReadAt: coder.field(14, \.groupReadAt),
            privateWorkAt: coder.field(15, \.privateWorkAt), catalogLeases: coder.rows(16, \.catalogLeases),
            addedRows: coder.field(17, \.addedRows), hasFiledContacts: coder.field(18, \.hasFiledContacts),
            walk: coder.field(19, \.walk))
    }
}

/// One distinct account of one dataset.
struct DatasetAccount {
    var uid: Int64
    var dataset: DatasetID
    /// Always empty from state version 7 on. Before, it held the id of rows that had the user's name but a different
    /// id.
    var otherID: String = ""
    /// The first row that names it.
    var firstRow: Int
    var standing: Standing
}

/// The column `user` of a row.
struct RowUser: PackedRecord {
    var user: UserReference?
    var writtenName: ScreenName?
    var binding: RowBinding = .bound
    /// See ``DatasetRow/addedAt``.
    var addedAt: Timestamp?

    /// 0 for `unbound`, or the uid. A bound row stores nothing, as before state version 8, or -1 if `addedAt` follows.
    private var storedBinding: Int64? {
        switch binding {
        case .bound: addedAt == nil ? nil : -1
        case .unbound: 0
        case .known(let uid): uid
        }
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let user: UserReference? = try coder.next(\.user)
        let written: ScreenName? = try coder.trailing {
            $0.writtenName ?? ($0.storedBinding == nil ? nil : $0.user?.screenName)
        }
        let stored: Int64 = try coder.trailing(\.storedBinding) ?? -1
        return try Self(
            user: user, writtenName: written == user?.screenName ? nil : written,
            binding: stored < 0 ? .bound : stored == 0 ? .unbound : .known(uid: stored),
            addedAt: coder.trailing(\.addedAt))
    }
}

/// The rows of all datasets in this shard.
///
/// The key of a row is `dataset << 32 | number`. `dataset_members` leads from a user to its rows, for erasure.
/// `dataset_accounts` has each account once, with the standing under which it is counted.
struct DatasetTables {
    static let tables: String = """
        CREATE TABLE dataset_parts(id INTEGER PRIMARY KEY, erased INTEGER NOT NULL, record BLOB NOT NULL) STRICT;
        CREATE TABLE dataset_rows(key INTEGER PRIMARY KEY, user BLOB NOT NULL, cells BLOB NOT NULL) STRICT;
        CREATE TABLE dataset_members(
            uid INTEGER NOT NULL, key INTEGER NOT NULL, PRIMARY KEY(uid, key)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE dataset_accounts(
            uid INTEGER NOT NULL, dataset INTEGER NOT NULL, other TEXT NOT NULL, first INTEGER NOT NULL,
            standing INTEGER NOT NULL, PRIMARY KEY(uid, dataset, other)
        ) STRICT, WITHOUT ROWID;
        """

    let sql: StatementCache

    private static let rowsPerDataset: Int = 1 << 32

    static func key(_ id: DatasetID, _ row: Int) -> Int {
        id.rawValue * rowsPerDataset + min(row, rowsPerDataset - 1)
    }

    static func row(withKey key: Int) -> (dataset: DatasetID, number: Int) {
        (DatasetID(rawValue: key / rowsPerDataset), key % rowsPerDataset)
    }

    // MARK: Parts

    func part(_ id: DatasetID) throws -> DatasetPart? {
        try sql.first("SELECT id, record FROM dataset_parts WHERE id = ?", id, read: Self.part)
    }

    /// Erased ones count too.
    func hasAnyPart() throws -> Bool { try sql.exists("SELECT 1 FROM dataset_parts") }

    func parts(includingErased: Bool) throws -> [DatasetPart] {
        try sql.all(
            "SELECT id, record FROM dataset_parts WHERE erased <= ? ORDER BY id", includingErased, read: Self.part)
    }

    private static func part(_ row: StoredRow) throws -> DatasetPart {
        let part: DatasetPart = try row.record(1)
        try row.require(part.id == row[0], at: 0)
        return part
    }

    func save(_ part: DatasetPart) throws {
        try sql.run(
            "REPLACE INTO dataset_parts VALUES(?, ?, ?)", part.id, part.state == .erased, part.encoded())
    }

    // MARK: Rows

    func insert(_ row: DatasetRow, into id: DatasetID) throws {
        try sql.run(
            "INSERT OR IGNORE INTO dataset_rows VALUES(?, ?, ?)", Self.key(id, row.number),
            RowUser(user: row.user, writtenName: row.writtenName, binding: row.user == nil ? .bound : row.binding)
                .encoded(), row.cells)
    }

    /// The rows that one step may handle, and the number of the row after them.
    func rows(of id: DatasetID, from first: Int, before end: Int = .max) throws -> (rows: [DatasetRow], next: Int?) {
        var rows: [DatasetRow] = []
        var bytes: Int = 0
        let next: Int? = try sql.scan(
            "SELECT key, user, cells FROM dataset_rows WHERE key BETWEEN ? AND ? ORDER BY key", Self.key(id, first),
            Self.key(id, .max)
        ) { found in
            let number: Int = try (found[0] as Int) % Self.rowsPerDataset
            guard number < end, rows.count < Limits.rowsPerEntry, bytes < Limits.datasetBytesPerStep else {
                return number
            }
            let stored: RowUser = try found.record(1)
            var row = try DatasetRow(number: number, user: stored.user, cells: found[2])
            row.writtenName = stored.writtenName
            row.binding = stored.binding
            row.addedAt = stored.addedAt
            rows.append(row)
            bytes += row.size
            return nil
        }
        return (rows, next)
    }

    /// The same for the rows with these numbers, which are in ascending order.
    func rows(of id: DatasetID, numbered numbers: [Int]) throws -> (rows: [DatasetRow], next: Int?) {
        var found: [DatasetRow] = []
        var bytes: Int = 0
        for number in numbers where (0..<Self.rowsPerDataset).contains(number) {
            guard found.count < Limits.rowsPerEntry, bytes < Limits.datasetBytesPerStep else { return (found, number) }
            guard let row = try rows(of: id, from: number, before: number + 1).rows.first else { continue }
            found.append(row)
            bytes += row.size
        }
        return (found, nil)
    }

    /// The number after that of the dataset's last row in this shard.
    func endOfRows(of id: DatasetID) throws -> Int {
        let last: Int? = try sql.value(
            "SELECT max(key) FROM dataset_rows WHERE key BETWEEN ? AND ?", Self.key(id, 0), Self.key(id, .max))
        return last.map { Self.row(withKey: $0).number + 1 } ?? 0
    }

    /// - Parameter uid: the row's user, if `dataset_members` may have an entry for the row.
    func deleteRow(_ number: Int, of id: DatasetID, uid: Int64?) throws {
        try sql.run("DELETE FROM dataset_rows WHERE key = ?", Self.key(id, number))
        try sql.run("DELETE FROM filed_contacts WHERE key = ?", Self.key(id, number))
        if let uid { try removeMember(uid, row: number, of: id) }
    }

    /// Deletes the dataset's first rows, as many as one step may. Returns whether any is left.
    func deleteSomeRows(of id: DatasetID) throws -> Bool {
        var (rows, bytes): (Int, Int) = (0, 0)
        let (first, last): (Int, Int) = (Self.key(id, 0), Self.key(id, .max))
        let kept: Int? = try sql.scan(
            "SELECT key, length(cells) FROM dataset_rows WHERE key BETWEEN ? AND ? ORDER BY key", first, last
        ) { row in
            guard rows < 4 * Limits.rowsPerEntry, bytes < 4 * Limits.datasetBytesPerStep else { return try row[0] }
            rows += 1
            bytes += try row.count(1)
            return nil
        }
        try sql.run("DELETE FROM dataset_rows WHERE key >= ? AND key < ?", first, kept ?? last + 1)
        try sql.run("DELETE FROM filed_contacts WHERE key >= ? AND key < ?", first, kept ?? last + 1)
        return kept != nil
    }

    func rowUser(_ number: Int, of id: DatasetID) throws -> RowUser? {
        try sql.first("SELECT user FROM dataset_rows WHERE key = ?", Self.key(id, number)) { try $0.record(0) }
    }

    func bindRow(_ number: Int, of id: DatasetID, _ binding: RowBinding) throws {
        try updateRow(number, of: id) { $0.binding = binding }
    }

    func updateRow(_ number: Int, of id: DatasetID, _ change: (inout RowUser) -> Void) throws {
        guard var stored = try rowUser(number, of: id) else { return }
        change(&stored)
        try sql.run("UPDATE dataset_rows SET user = ? WHERE key = ?", stored.encoded(), Self.key(id, number))
    }

    func unboundRows(of user: UserRow) throws -> [(dataset: DatasetID, number: Int)] {
        guard user.marks.contains(.unboundRows) else { return [] }
        return try rows(ofUser: user.uid).filter { try rowUser($1, of: $0)?.binding == .unbound }
    }

    /// Makes a row stand for the user with another key.
    func moveRow(_ number: Int, of id: DatasetID, to key: ScreenName) throws {
        try updateRow(number, of: id) { stored in
            let written: ScreenName? = stored.writtenName ?? stored.user?.screenName
            stored.user?.screenName = key
            stored.writtenName = written == key ? nil : written
        }
    }

    func moveRows(ofUser uid: Int64, to key: ScreenName) throws {
        for (id, number) in try rows(ofUser: uid) { try moveRow(number, of: id, to: key) }
    }

    func removeMember(_ uid: Int64, row: Int, of id: DatasetID) throws {
        try sql.run("DELETE FROM dataset_members WHERE uid = ? AND key = ?", uid, Self.key(id, row))
    }

    func removeMembers(_ uids: ClosedRange<Int64>, of id: DatasetID) throws {
        try sql.run(
            "DELETE FROM dataset_members WHERE uid BETWEEN ? AND ? AND key BETWEEN ? AND ?", uids.lowerBound,
            uids.upperBound, Self.key(id, 0), Self.key(id, .max))
    }

    /// The first users in the range that have a row in the dataset.
    func members(of id: DatasetID, among uids: Range<Int64>) throws -> [Int64] {
        try sql.all(
            "SELECT DISTINCT uid FROM dataset_members WHERE uid >= ? AND uid < ? AND key BETWEEN ? AND ? ORDER BY 1 LIMIT ?",
            uids.lowerBound, uids.upperBound, Self.key(id, 0), Self.key(id, .max), AccountWalk.accountsPerStep
        ) { try $0[0] }
    }

    func addMember(_ uid: Int64, row: Int, of id: DatasetID) throws {
        try sql.run("INSERT OR IGNORE INTO dataset_members VALUES(?, ?)", uid, Self.key(id, row))
    }

    /// The rows of a user in all datasets.
    func rows(ofUser uid: Int64) throws -> [(dataset: DatasetID, number: Int)] {
        try sql.all("SELECT key FROM dataset_members WHERE uid = ? ORDER BY key", uid) {
            let key: Int = try $0[0]
            try $0.require(key >= 0, at: 0)
            return Self.row(withKey: key)
        }
    }

    // MARK: Accounts

    /// A user's entries in all datasets.
    func accounts(of uid: Int64) throws -> [DatasetAccount] {
        try sql.all("SELECT dataset, other, first, standing FROM dataset_accounts WHERE uid = ? ORDER BY 1, 2", uid) {
            try DatasetAccount(uid: uid, dataset: $0[0], otherID: $0[1], firstRow: $0[2], standing: $0[3])
        }
    }

    /// The first users in the range that are accounts of the dataset.
    func accounts(in id: DatasetID, among uids: Range<Int64>) throws -> [Int64] {
        try sql.all(
            "SELECT uid FROM dataset_accounts WHERE uid >= ? AND uid < ? AND dataset = ? AND other = '' ORDER BY 1 LIMIT ?",
            uids.lowerBound, uids.upperBound, id, AccountWalk.accountsPerStep
        ) { try $0[0] }
    }

    /// The first row of a user in a dataset, leaving aside rows with another id.
    func firstRow(of uid: Int64, in id: DatasetID, otherID: String = "") throws -> Int? {
        try sql.value(
            "SELECT first FROM dataset_accounts WHERE uid = ? AND dataset = ? AND other = ?", uid, id, otherID)
    }

    func contains(_ uid: Int64, in id: DatasetID) throws -> Bool { try firstRow(of: uid, in: id) != nil }

    func save(_ account: DatasetAccount) throws {
        try sql.run(
            "REPLACE INTO dataset_accounts VALUES(?, ?, ?, ?, ?)", account.uid, account.dataset, account.otherID,
            account.firstRow, account.standing)
    }

    func deleteAccounts(of uid: Int64, in id: DatasetID) throws {
        try sql.run("DELETE FROM dataset_accounts WHERE uid = ? AND dataset = ?", uid, id)
    }
}

/// The figures under which each account of a dataset is counted. An account without lists and old answers has no row.
struct FiguresTable {
    static let table: String = """
        CREATE TABLE dataset_figures(
            dataset INTEGER NOT NULL, uid INTEGER NOT NULL, reused INTEGER, figures BLOB NOT NULL,
            PRIMARY KEY(dataset, uid)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX dataset_figures_reused ON dataset_figures(dataset, reused) WHERE reused NOT NULL;
        """

    let sql: StatementCache

    /// Returns what was stored before.
    func replace(by figures: AccountFigures, of uid: Int64, in id: DatasetID) throws -> AccountFigures {
        let stored: AccountFigures? = try sql.first(
            "SELECT figures FROM dataset_figures WHERE dataset = ? AND uid = ?", id, uid
        ) { try $0.record(0) }
        guard figures != stored ?? AccountFigures() else { return figures }
        if figures == AccountFigures() {
            try sql.run("DELETE FROM dataset_figures WHERE dataset = ? AND uid = ?", id, uid)
        } else {
            try sql.run(
                "REPLACE INTO dataset_figures VALUES(?, ?, ?, ?)", id, uid, figures.oldestReused, figures.encoded())
        }
        return stored ?? AccountFigures()
    }

    func oldestReused(in id: DatasetID) throws -> Timestamp? {
        try sql.value("SELECT min(reused) FROM dataset_figures WHERE dataset = ? AND reused NOT NULL", id)
    }
}
