import Coding
import ShardMessages
import ShardStore
import Values

/// The entries of lists as state versions 3 to 6 store them: by name alone.
///
/// `relations` is ordered by the name's key and says which lists of an owner contain it. `related_names` has the text,
/// by owner. `related_accounts` holds account ids until discovery has passed them on. From version 7 on, a chunk moves
/// to the tables of ``RelationsTable`` when it changes.
struct NamedRelations {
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
    let tombstones: Tombstones

    // MARK: Chunks

    /// The owner's first chunk in the range, or its last.
    ///
    /// - Parameter lastList: the number of the owner's last list, if it is known. Names first stored with that
    ///   list need no look-up.
    func chunk(of owner: OwnerID, in numbers: ClosedRange<Int>, isLast: Bool, lastList: Int?) throws -> EntryChunk? {
        func read(_ row: StoredRow) throws -> (EntryChunk, [ScreenName?]) {
            try (EntryChunk(owner: row[0], number: row.count(1), list: row.count(2)), NameText.names(packed: row[3]))
        }
        let text: StaticString =
            isLast
            ? "SELECT * FROM related_names WHERE owner = ? AND chunk BETWEEN ? AND ? ORDER BY chunk DESC"
            : "SELECT * FROM related_names WHERE owner = ? AND chunk BETWEEN ? AND ? ORDER BY chunk"
        guard
            case (var chunk, let names)? = try sql.first(
                text, owner, numbers.lowerBound, numbers.upperBound, read: read)
        else { return nil }
        for name in names {
            let lists: ListSet? =
                try chunk.list == lastList ? ListSet(chunk.list) : name.flatMap { try self.lists($0, owner) }
            chunk.entries.append(Self.entry(name, lists))
        }
        return chunk
    }

    /// The entry of a name, without reading its chunk.
    func entry(_ name: ScreenName, of owner: OwnerID) throws -> ListEntry { Self.entry(name, try lists(name, owner)) }

    private static func entry(_ name: ScreenName?, _ lists: ListSet?) -> ListEntry {
        guard let name, let lists else { return ListEntry() }
        return ListEntry(forms: [ListEntry.Form(name: name, lists: lists)])
    }

    private func lists(_ name: ScreenName, _ owner: OwnerID) throws -> ListSet? {
        try sql.first("SELECT lists FROM relations WHERE name = ? AND owner = ?", tombstones.key(name), owner) {
            try ListSet(bytes: $0[0])
        }
    }

    /// Writes what has changed. Every entry has at most one form, which has a name and no id.
    func save(_ chunk: EntryChunk, replacing stored: EntryChunk?) throws {
        var hasOtherNames: Bool = stored == nil
        for (index, entry) in chunk.entries.enumerated() where entry != stored?.entries[index] {
            if let form = entry.forms.first, let name = form.name {
                try sql.run(
                    "INSERT INTO relations VALUES(?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE SET lists = ?4",
                    tombstones.key(name), chunk.owner, chunk.number, form.lists.bytes)
            } else if let name = stored?.entries[index].forms.first?.name {
                try sql.run("DELETE FROM relations WHERE name = ? AND owner = ?", tombstones.key(name), chunk.owner)
                hasOtherNames = true
            }
        }
        if chunk.isEmpty {
            try sql.run("DELETE FROM related_names WHERE owner = ? AND chunk = ?", chunk.owner, chunk.number)
        } else if hasOtherNames {
            try sql.run(
                "REPLACE INTO related_names VALUES(?, ?, ?, ?)", chunk.owner, chunk.number, chunk.list,
                NameText.packed(chunk.entries.map { $0.forms.first?.name }))
        }
    }

    // MARK: Keys

    func hasChunks(of owner: OwnerID) throws -> Bool {
        try sql.exists("SELECT 1 FROM related_names WHERE owner = ?", owner)
    }

    func chunkNumber(with key: NameKey, of owner: OwnerID) throws -> Int? {
        try sql.first("SELECT chunk FROM relations WHERE name = ? AND owner = ?", key, owner) { try $0.count(0) }
    }

    /// The first place of a key from `start` on, or the last up to it.
    func place(of key: NameKey, from start: KeyPlace, backward: Bool) throws -> KeyPlace? {
        let text: StaticString =
            backward
            ? "SELECT owner, chunk FROM relations WHERE name = ? AND (owner, chunk) <= (?, ?) ORDER BY owner DESC"
            : "SELECT owner, chunk FROM relations WHERE name = ? AND (owner, chunk) >= (?, ?) ORDER BY owner"
        return try sql.first(text, key, start.owner, start.chunk) { try KeyPlace(owner: $0[0], chunk: $0.count(1)) }
    }

    // MARK: Account ids

    func keep(_ account: AccountID, of name: NameKey, in list: ListID) throws {
        try sql.run("REPLACE INTO related_accounts VALUES(?, ?, ?, ?)", list.owner, name, list.number, account.text)
    }

    /// The account id that a list gave for a name.
    ///
    /// Lists agree by their names alone, and a wrong id would make every check of the user fail. So there is no id
    /// unless `witnesses` lists gave the same.
    func account(of name: NameKey, in list: ListID, witnesses: Int) throws -> AccountID? {
        let given: [(list: Int, account: AccountID)] = try sql.all(
            "SELECT list, account FROM related_accounts WHERE owner = ? AND name = ? AND list <= ?",
            list.owner, name, list.number
        ) { try ($0[0], $0[1]) }
        guard let account = given.first(where: { $0.list == list.number })?.account else { return nil }
        return given.count { $0.account == account } >= witnesses ? account : nil
    }

    /// Returns that id, and deletes it and those of earlier lists.
    func takeAccount(_ name: NameKey, in list: ListID, witnesses: Int) throws -> AccountID? {
        let account = try account(of: name, in: list, witnesses: witnesses)
        try sql.run(
            "DELETE FROM related_accounts WHERE owner = ? AND name = ? AND list <= ?", list.owner, name, list.number)
        return account
    }

    /// Deletes the ids of a list, and those of earlier lists.
    func forgetAccounts(upTo list: ListID) throws {
        try sql.run("DELETE FROM related_accounts WHERE owner = ? AND list <= ?", list.owner, list.number)
    }

    /// Deletes the ids that wait for names which have left their lists.
    func forgetAccounts(in stored: EntryChunk, keeping chunk: EntryChunk) throws {
        guard try sql.exists("SELECT 1 FROM related_accounts WHERE owner = ?", chunk.owner) else { return }
        for (before, after) in zip(stored.entries, chunk.entries) where before != after {
            guard let form = before.forms.first, let key = form.name.map(tombstones.key) else { continue }
            let kept: ListSet = after.forms.first(where: form.isNamedLike)?.lists ?? ListSet()
            for list in form.lists.numbers where !kept.contains(list) {
                try sql.run(
                    "DELETE FROM related_accounts WHERE owner = ? AND name = ? AND list = ?", chunk.owner, key, list)
            }
        }
    }
}

/// The text of the names of one chunk. An erased name is `nil`.
private enum NameText {
    /// Names have 39 different characters. With a blank to end each name, three characters fit two bytes.
    private static let alphabet = Array(" abcdefghijklmnopqrstuvwxyz0123456789_-.".utf8)
    private static let digits = (0...UInt8.max).map { UInt16(alphabet.firstIndex(of: $0) ?? 0) }

    static func packed(_ names: [ScreenName?]) -> [UInt8] {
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

    static func names(packed bytes: [UInt8]) throws(CodingError) -> [ScreenName?] {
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
