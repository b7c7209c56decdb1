import CSQLite
import Invariants

/// A compiled statement. Other modules reach it only through ``StatementCache``.
@usableFromInline
final class Statement {
    private let pointer: OpaquePointer
    /// Keeps the connection open while the statement exists.
    private let connection: Connection
    /// Whether its rows are being read.
    private(set) var isReading: Bool = false

    init(_ pointer: OpaquePointer, of connection: Connection) {
        self.pointer = pointer
        self.connection = connection
    }

    deinit { sqlite3_finalize(pointer) }

    // MARK: Binding

    @inlinable
    func bound<each Value: ColumnValue>(_ values: repeat each Value) throws(StoreError) -> Statement {
        var parameters: StatementParameters = beginBinding()
        for value in repeat each values { value.bind(to: &parameters) }
        try endBinding(parameters)
        return self
    }

    @usableFromInline
    func beginBinding() -> StatementParameters { StatementParameters(of: pointer) }

    @usableFromInline
    func endBinding(_ parameters: StatementParameters) throws(StoreError) {
        Invariant.check(parameters.count == sqlite3_bind_parameter_count(pointer), "every parameter gets a value")
        guard parameters.status == SQLITE_OK else { throw connection.failure(parameters.status) }
    }

    // MARK: Running

    /// Returns the number of changed rows.
    @usableFromInline
    func run() throws(StoreError) -> Int {
        _ = try hasRow()
        return connection.changes
    }

    @usableFromInline
    func hasRow() throws(StoreError) -> Bool {
        begin()
        defer { reset() }
        return try next() != nil
    }

    @inlinable
    func scan<End>(_ read: (StoredRow) throws -> End?) throws(StoreError) -> End? {
        begin()
        defer { reset() }
        while let row = try next() {
            do {
                if let end = try read(row) { return end }
            } catch {
                throw damage(error)
            }
        }
        return nil
    }

    @inlinable
    func first<Row>(_ read: (StoredRow) throws -> Row) throws(StoreError) -> Row? {
        try scan { row -> Row? in .some(try read(row)) }
    }

    @inlinable
    func value<Value: ColumnValue>() throws(StoreError) -> Value? {
        try first { row -> Value? in try row[0] } ?? nil
    }

    @inlinable
    func forEach(_ read: (StoredRow) throws -> Void) throws(StoreError) {
        _ = try scan { row -> Bool? in
            try read(row)
            return nil
        }
    }

    @inlinable
    func all<Row>(_ read: (StoredRow) throws -> Row) throws(StoreError) -> [Row] {
        var rows: [Row] = []
        try forEach { rows.append(try read($0)) }
        return rows
    }

    @usableFromInline
    func begin() {
        isReading = true
        connection.statements &+= 1
    }

    @usableFromInline
    func next() throws(StoreError) -> StoredRow? {
        let code: Int32 = sqlite3_step(pointer)
        if code == SQLITE_ROW { return StoredRow(of: pointer) }
        guard code == SQLITE_DONE else { throw connection.failure(code) }
        return nil
    }

    @usableFromInline
    func reset() {
        isReading = false
        sqlite3_reset(pointer)
    }

    /// The text of the statement names the table. It has no values, so the message has no personal data.
    @usableFromInline
    func damage(_ cause: any Error) -> StoreError {
        if let failure = cause as? StoreError { return failure }
        let text: String = String(cString: sqlite3_sql(pointer)).split(whereSeparator: \.isWhitespace)
            .joined(separator: " ")
        return .corrupt(file: connection.file, detail: "a row of `\(text)` cannot be read: \(cause)")
    }
}

/// The parameters of a statement. Each value takes the next one.
@usableFromInline
package struct StatementParameters {
    private let statement: OpaquePointer
    private(set) var count: Int32 = 0
    /// The last failure, or `SQLITE_OK`.
    private(set) var status: Int32 = SQLITE_OK

    fileprivate init(of statement: OpaquePointer) { self.statement = statement }

    @usableFromInline
    mutating func appendNull() { note(sqlite3_bind_null(statement, count + 1)) }

    @usableFromInline
    mutating func append(_ value: Int64) { note(sqlite3_bind_int64(statement, count + 1, value)) }

    @usableFromInline
    mutating func append(_ value: String) {
        var value: String = value
        let code: Int32 = value.withUTF8 { bytes in
            bytes.withMemoryRebound(to: CChar.self) {
                sqlite3_bind_text(statement, count + 1, $0.baseAddress, Int32($0.count), Self.transient)
            }
        }
        note(code)
    }

    @usableFromInline
    mutating func append(_ value: [UInt8]) {
        let code: Int32 = value.withUnsafeBytes {
            $0.isEmpty
                ? sqlite3_bind_zeroblob(statement, count + 1, 0)
                : sqlite3_bind_blob(statement, count + 1, $0.baseAddress, Int32($0.count), Self.transient)
        }
        note(code)
    }

    private mutating func note(_ code: Int32) {
        count += 1
        if code != SQLITE_OK { status = code }
    }

    /// `SQLITE_TRANSIENT`, which Swift does not import. It makes SQLite copy the value before the call returns.
    private static let transient: sqlite3_destructor_type = unsafeBitCast(-1, to: sqlite3_destructor_type.self)
}
