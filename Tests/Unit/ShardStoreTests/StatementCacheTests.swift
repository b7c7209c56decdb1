import ShardStore
import Testing

@Suite("Running SQL")
struct StatementCacheTests {
    private let sql: StatementCache

    init() throws {
        sql = StatementCache(try Connection(path: nil))
        try sql.run("CREATE TABLE t(id INTEGER PRIMARY KEY, value ANY) STRICT")
        for id in 1...3 { try sql.run("INSERT INTO t VALUES(?, ?)", id, id * 100) }
    }

    private func stored<Value: ColumnValue>(_ value: Value) throws -> Value? {
        try sql.first("SELECT ?", value) { try $0[0] as Value }
    }

    @Test("values come back as they were bound")
    func roundTrip() throws {
        #expect(try stored(Int64.min) == .min)
        #expect(try stored(UInt64.max) == .max)
        #expect(try stored(true) == true)
        #expect(try stored("") == "")
        #expect(try stored("é") == "é")
        #expect(try stored([UInt8]()) == [])
        #expect(try stored(Int?.none) == .some(nil))
        #expect(try stored(Int?.some(0)) == 0)
    }

    @Test("a value outside its type is damage, and the error names the statement and the column")
    func impossibleValue() throws {
        let error = storeError { _ = try sql.all("SELECT value FROM t") { try $0[0] as UInt8 } }
        let detail = "a row of `SELECT value FROM t` cannot be read: `value` has an impossible value"
        #expect(error == .corrupt(file: "a database in memory", detail: detail))
    }

    @Test("a statement starts again after an early end, a damaged row or a refusal")
    func isReset() throws {
        func values<Value: ColumnValue>(as type: Value.Type, until last: Int = 0) throws -> [Value] {
            var values: [Value] = []
            _ = try sql.scan("SELECT value FROM t ORDER BY id") { row -> Bool? in
                values.append(try row[0])
                return values.count == last ? true : nil
            }
            return values
        }
        #expect(try values(as: Int.self, until: 1) == [100])
        #expect(throws: StoreError.self) { try values(as: UInt8.self) }
        #expect(try values(as: Int.self) == [100, 200, 300])

        func insert(_ id: Int) throws -> Int { try sql.run("INSERT INTO t VALUES(?, NULL)", id) }
        #expect(throws: StoreError.self) { try insert(1) }
        #expect(try insert(4) == 1)
    }

    @Test("a query can run again while its rows are read")
    func nested() throws {
        func paths(after id: Int) throws -> Int {
            try sql.all("SELECT id FROM t WHERE id > ?", id) { try paths(after: $0[0]) }.reduce(1, +)
        }
        #expect(try paths(after: 0) == 8)
    }

    @Test(
        "a damaged row of the node's log is an error",
        arguments: [
            "UPDATE records SET kind = 257", "UPDATE groups SET id = 65537 WHERE id = 1",
            "UPDATE groups SET log = -1 WHERE id = 1", "UPDATE groups SET base_index = -1", "PRAGMA user_version = -1",
        ])
    func damagedLog(_ damage: String) throws {
        let folder = try ScratchFolder("rows")
        let (path, group) = (folder.file("node.db"), GroupID(rawValue: 1))
        try foundedLog(path).write([LogWrite(group: group, records: records(1...3))])
        try Connection(path: path).execute(damage)
        let error = storeError {
            let log = try NodeLog(path: path)
            _ = try (log.groups(), log.records(of: group, from: 1))
        }
        guard case .corrupt = error else {
            Issue.record("damage, not \(String(describing: error))")
            return
        }
    }
}
