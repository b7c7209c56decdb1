import CSQLite

/// The current row of a query. Columns count from 0. It is valid only inside the closure that receives it.
@usableFromInline
package struct StoredRow {
    private struct ImpossibleValue: Error, CustomStringConvertible {
        let column: String

        var description: String { "`\(column)` has an impossible value" }
    }

    private let statement: OpaquePointer

    init(of statement: OpaquePointer) { self.statement = statement }

    /// Decodes a column as the type that the caller expects, or throws.
    @inlinable
    package subscript<Value: ColumnValue>(index: Int32) -> Value {
        get throws {
            guard let value = Value.read(column(index)) else { throw damage(at: index) }
            return value
        }
    }

    /// A number of things. It is not negative, and so small that no sum of such numbers overflows.
    package func count(_ index: Int32) throws -> Int {
        let value: Int64 = column(index).integer
        try require(0 <= value && value <= Int32.max, at: index)
        return Int(value)
    }

    /// Throws unless the column fits the rest of the row.
    package func require(_ isPossible: Bool, at index: Int32) throws {
        guard isPossible else { throw damage(at: index) }
    }

    package var columnCount: Int32 { sqlite3_column_count(statement) }

    @usableFromInline
    package func column(_ index: Int32) -> StoredColumn { StoredColumn(value: sqlite3_column_value(statement, index)) }

    @usableFromInline
    func damage(at index: Int32) -> any Error {
        ImpossibleValue(column: sqlite3_column_name(statement, index).map { String(cString: $0) } ?? "\(index)")
    }
}

/// One value of a ``StoredRow``, before it is decoded.
@usableFromInline
package struct StoredColumn {
    /// The raw values are SQLite's.
    package enum StorageClass: Int32 { case integer = 1, real, text, blob, null }

    fileprivate let value: OpaquePointer?

    package var storageClass: StorageClass { StorageClass(rawValue: sqlite3_value_type(value)) ?? .null }

    @usableFromInline
    package var isNull: Bool { sqlite3_value_type(value) == SQLITE_NULL }

    @usableFromInline
    package var integer: Int64 { sqlite3_value_int64(value) }

    /// A text or a blob, without a copy. `NULL` has no bytes.
    @usableFromInline
    package var bytes: UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: sqlite3_value_blob(value), count: Int(sqlite3_value_bytes(value)))
    }
}
