import CSQLite
import Foundation

/// A temporary SQLite file for a baseline, as durable as a node: WAL and `synchronous=FULL`.
final class Database {
    struct Failure: Error, CustomStringConvertible {
        let statement: String
        let code: Int32

        var description: String { "SQLite answered \(code) to: \(statement)" }
    }

    /// A prepared statement. It is valid as long as its database.
    struct Statement {
        fileprivate let handle: OpaquePointer

        func bind(_ position: Int32, _ value: Int) { sqlite3_bind_int64(handle, position, Int64(value)) }

        func bind(_ position: Int32, _ text: String) {
            // -1 is SQLITE_TRANSIENT: SQLite copies the text.
            sqlite3_bind_text(handle, position, text, -1, unsafeBitCast(-1, to: sqlite3_destructor_type.self))
        }

        func integer(_ column: Int32) -> Int { Int(sqlite3_column_int64(handle, column)) }

        /// Runs the statement and calls `row` for each row of its result.
        func run(_ row: (Statement) -> Void = { _ in }) throws {
            defer { sqlite3_reset(handle) }
            while true {
                switch sqlite3_step(handle) {
                case SQLITE_ROW: row(self)
                case SQLITE_DONE: return
                case let code: throw Failure(statement: String(cString: sqlite3_sql(handle)), code: code)
                }
            }
        }
    }

    private let path: String
    private let handle: OpaquePointer

    init(path: String) throws {
        var opened: OpaquePointer?
        let code = sqlite3_open_v2(path, &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nil)
        guard code == SQLITE_OK, let opened else { throw Failure(statement: "open", code: code) }
        self.path = path
        handle = opened
        try execute("PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL")
    }

    deinit {
        while let statement = sqlite3_next_stmt(handle, nil) { sqlite3_finalize(statement) }
        sqlite3_close_v2(handle)
        try? FileManager.default.removeItem(atPath: path)
    }

    var lastInsertedRow: Int { Int(sqlite3_last_insert_rowid(handle)) }

    func prepare(_ sql: String) throws -> Statement {
        var statement: OpaquePointer?
        let code = sqlite3_prepare_v3(handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &statement, nil)
        guard code == SQLITE_OK, let statement else { throw Failure(statement: sql, code: code) }
        return Statement(handle: statement)
    }

    func execute(_ sql: String) throws {
        let code = sqlite3_exec(handle, sql, nil, nil, nil)
        guard code == SQLITE_OK else { throw Failure(statement: sql, code: code) }
    }

    /// Moves everything into the main file and returns its size in bytes.
    @discardableResult
    func checkpoint() throws -> Int {
        try execute("PRAGMA wal_checkpoint(TRUNCATE)")
        return try FileManager.default.attributesOfItem(atPath: path)[.size] as? Int ?? 0
    }
}
