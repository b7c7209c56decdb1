import Coding
import ShardStore

/// The first 64 bits of a name's keyed hash. It stands for the name wherever the text is not needed.
typealias NameKey = Int64

/// Some of the list numbers of one owner, as runs. A relation that never changes stays one run.
struct ListSet: Hashable {
    private(set) var runs: [Range<Int>] = []

    init() {}
    init(_ number: Int) { runs = [number..<number + 1] }

    func contains(_ number: Int) -> Bool { runs.contains { $0.contains(number) } }

    /// Adds a number that is above all others.
    mutating func append(_ number: Int) {
        let start = runs.last?.upperBound == number ? runs.removeLast().lowerBound : number
        runs.append(start..<number + 1)
    }

    mutating func remove(_ number: Int) {
        runs = runs.flatMap { $0.contains(number) ? [$0.lowerBound..<number, number + 1..<$0.upperBound] : [$0] }
        runs.removeAll(where: \.isEmpty)
    }

    /// Start and length of each run. A last length of 1 is left out, so the usual set takes one byte.
    var bytes: [UInt8] {
        let numbers = runs.flatMap { [$0.lowerBound, $0.count] }
        return numbers.dropLast(numbers.last == 1 ? 1 : 0).encodedRows()
    }

    init(bytes: [UInt8]) throws(CodingError) {
        var numbers = try [Int](encodedRows: bytes)[...]
        while let start = numbers.popFirst() {
            let count: Int = numbers.popFirst() ?? 1
            guard count > 0, max(start, count) <= Int32.max else { throw .malformed("lists") }
            runs.append(start..<start + count)
        }
    }
}

/// Says which lists of one owner contain one name.
struct RelationRow {
    var name: NameKey
    var owner: OwnerID
    /// The chunk with the text of the name.
    var chunk: Int
    var lists: ListSet
}

/// The text of some names that one list was the first to contain.
struct NameChunk {
    var owner: OwnerID
    var number: Int
    var list: Int
    /// An erased name leaves `nil`, so that cursors stay valid.
    var names: [ScreenName?]

    /// Names have 39 different characters. With a blank to end each name, three characters fit two bytes.
    private static let alphabet = Array(" abcdefghijklmnopqrstuvwxyz0123456789_-.".utf8)
    private static let digits = (0...UInt8.max).map { UInt16(alphabet.firstIndex(of: $0) ?? 0) }

    fileprivate var packedNames: [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(names.count * 16)
        for name in names {
            name?.ascii.withBytes { text.append(contentsOf: $0) }
            text.append(Self.alphabet[0])
        }
        // Padding is not followed by a blank, so it is not read as a name.
        while text.count % 3 != 0 { text.append(Self.alphabet[1]) }
        let digits = Self.digits
        var writer = ByteWriter(capacity: text.count)
        for start in stride(from: 0, to: text.count, by: 3) {
            var word: UInt16 = 0
            for index in start..<start + 3 { word = word * 40 + digits[Int(text[index])] }
            writer.byte(UInt8(word >> 8))
            writer.byte(UInt8(word & 0xFF))
        }
        return writer.bytes
    }

    fileprivate static func names(packed bytes: [UInt8]) throws(CodingError) -> [ScreenName?] {
        guard bytes.count.isMultiple(of: 2) else { throw .cutShort }
        var text: [UInt8] = []
        text.reserveCapacity(bytes.count / 2 * 3)
        for start in stride(from: 0, to: bytes.count - 1, by: 2) {
            let word = Int(bytes[start]) << 8 | Int(bytes[start + 1])
            guard word < 40 * 40 * 40 else { throw .malformed("names") }
            text.append(alphabet[word / 1600])
            text.append(alphabet[word / 40 % 40])
            text.append(alphabet[word % 40])
        }
        return text.split(separator: alphabet[0], omittingEmptySubsequences: false).dropLast().map {
            $0.isEmpty ? nil : ScreenName(stored: $0.withUnsafeBytes(ShortText.init))
        }
    }
}

/// The entries of all lists of this shard's users, readable from both ends.
///
/// `relations` is ordered by name and answers "whose lists contain this name". `related_names` is ordered by owner and
/// answers "who is in this user's lists". `related_accounts` holds account ids until discovery has passed them on.
struct RelationsTable {
    static let tables = """
        CREATE TABLE relations(
            name INTEGER NOT NULL, owner INTEGER NOT NULL, chunk INTEGER NOT NULL, lists BLOB NOT NULL,
            PRIMARY KEY(name, owner)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE related_names(
            owner INTEGER NOT NULL, chunk INTEGER NOT NULL, list INTEGER NOT NULL, names BLOB NOT NULL,
            PRIMARY KEY(owner, chunk)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE related_accounts(
            owner INTEGER NOT NULL, name INTEGER NOT NULL, list INTEGER NOT NULL, account TEXT NOT NULL,
            PRIMARY KEY(owner, name, list)
        ) STRICT, WITHOUT ROWID;
        """

    let sql: StatementCache

    /// Returns `false` if the owner has the name already. `lists` are the bytes of a ``ListSet``.
    func insert(_ name: NameKey, of owner: OwnerID, chunk: Int, lists: [UInt8]) throws -> Bool {
        try sql.run("INSERT OR IGNORE INTO relations VALUES(?, ?, ?, ?)", name, owner, chunk, lists) == 1
    }

    func update(_ row: RelationRow) throws {
        try sql.run("UPDATE relations SET lists = ? WHERE name = ? AND owner = ?", row.lists.bytes, row.name, row.owner)
    }

    /// Deletes a row and its account ids. The caller erases the name from its chunk.
    func delete(_ name: NameKey, of owner: OwnerID) throws {
        try sql.run("DELETE FROM relations WHERE name = ? AND owner = ?", name, owner)
        try deleteAccounts(name, of: owner, lists: 0...Int.max)
    }

    func row(_ name: NameKey, of owner: OwnerID) throws -> RelationRow? {
        try sql.first("SELECT * FROM relations WHERE name = ? AND owner = ?", name, owner, read: Self.row)
    }

    /// The first row of a name, beginning at an owner. Known answers have negative numbers.
    func row(_ name: NameKey, from owner: OwnerID = OwnerID(rawValue: .min)) throws -> RelationRow? {
        try sql.first(
            "SELECT * FROM relations WHERE name = ? AND owner >= ? ORDER BY owner", name, owner, read: Self.row)
    }

    /// The last row of a name, ending at an owner.
    func row(_ name: NameKey, upTo owner: OwnerID) throws -> RelationRow? {
        try sql.first(
            "SELECT * FROM relations WHERE name = ? AND owner <= ? ORDER BY owner DESC", name, owner, read: Self.row)
    }

    private static func row(_ row: StoredRow) throws -> RelationRow {
        try RelationRow(name: row[0], owner: row[1], chunk: row.count(2), lists: ListSet(bytes: row[3]))
    }

    // MARK: Names

    /// The owner's first chunk that has at least this number.
    func chunk(of owner: OwnerID, from number: Int) throws -> NameChunk? {
        try sql.first(
            "SELECT * FROM related_names WHERE owner = ? AND chunk >= ? ORDER BY chunk", owner, number, read: Self.chunk
        )
    }

    /// The owner's last chunk that has at most this number.
    func chunk(of owner: OwnerID, upTo number: Int) throws -> NameChunk? {
        try sql.first(
            "SELECT * FROM related_names WHERE owner = ? AND chunk <= ? ORDER BY chunk DESC", owner, number,
            read: Self.chunk)
    }

    private static func chunk(_ row: StoredRow) throws -> NameChunk {
        try NameChunk(owner: row[0], number: row.count(1), list: row.count(2), names: NameChunk.names(packed: row[3]))
    }

    /// Writes a chunk, or deletes it if it has no name left.
    func save(_ chunk: NameChunk) throws {
        if chunk.names.allSatisfy({ $0 == nil }) {
            try sql.run("DELETE FROM related_names WHERE owner = ? AND chunk = ?", chunk.owner, chunk.number)
        } else {
            try sql.run(
                "REPLACE INTO related_names VALUES(?, ?, ?, ?)", chunk.owner, chunk.number, chunk.list,
                chunk.packedNames)
        }
    }

    // MARK: Account ids

    func keep(_ account: AccountID, of name: NameKey, in list: ListID) throws {
        try sql.run("REPLACE INTO related_accounts VALUES(?, ?, ?, ?)", list.owner, name, list.number, account.text)
    }

    /// Returns the account id that a list gave for a name. Deletes it and those of earlier lists.
    ///
    /// Lists agree by their names alone, and a wrong id would make every check of the user fail. So there is no id
    /// unless `witnesses` lists gave the same.
    func takeAccount(_ name: NameKey, in list: ListID, witnesses: Int) throws -> AccountID? {
        let given: [(list: Int, account: AccountID)] = try sql.all(
            "SELECT list, account FROM related_accounts WHERE owner = ? AND name = ? AND list <= ?",
            list.owner, name, list.number
        ) { try ($0[0], $0[1]) }
        try deleteAccounts(name, of: list.owner, lists: 0...list.number)
        guard let account = given.first(where: { $0.list == list.number })?.account else { return nil }
        return given.count { $0.account == account } >= witnesses ? account : nil
    }

    func deleteAccounts(_ name: NameKey, of owner: OwnerID, lists: ClosedRange<Int>) throws {
        try sql.run(
            "DELETE FROM related_accounts WHERE owner = ? AND name = ? AND list BETWEEN ? AND ?", owner, name,
            lists.lowerBound, lists.upperBound)
    }
}
