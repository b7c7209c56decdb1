import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

// How the values that many tables share are stored in a column. Reading refuses what no program has written.

extension StoredRow {
    /// Decodes a column that holds an encoded record.
    func record<Record: Coded>(_ index: Int32) throws -> Record { try Record(encoded: self[index]) }
}

extension ShardID: ColumnProxy {}
extension Lane: ColumnProxy {}
extension Verdict: ColumnProxy {}
extension Standing: ColumnProxy {}
extension DatasetID: ColumnProxy {}
extension OwnerID: ColumnProxy {}
extension ReviewStage: ColumnProxy {}

extension ClientID: ColumnProxy {
    package var columnValue: UInt64 { rawValue }

    package init(columnValue: UInt64) { self.init(rawValue: columnValue) }
}

extension SlotID: ColumnProxy {
    package var columnValue: UInt64 { rawValue }

    package init(columnValue: UInt64) { self.init(rawValue: columnValue) }
}

extension Source: ColumnProxy {
    package var columnValue: UInt64 { rawValue }

    package init(columnValue: UInt64) { self.init(rawValue: columnValue) }
}

extension Timestamp: ColumnProxy {
    package var columnValue: Int64 { milliseconds }

    /// Refuses a time so far away that adding a duration could overflow.
    package init?(columnValue: Int64) {
        guard columnValue.magnitude < 1 << 62 else { return nil }
        self.init(milliseconds: columnValue)
    }
}

extension ServiceName: ColumnProxy {
    package var columnValue: String { text }

    package init?(columnValue: String) { self.init(columnValue) }
}

extension LeaseID: ColumnProxy {
    package var columnValue: [UInt8] { bytes }

    package init?(columnValue: [UInt8]) { self.init(bytes: columnValue) }
}

extension SecretHash: ColumnValue {
    package func bind(to parameters: inout StatementParameters) { bytes.bind(to: &parameters) }

    package static func read(_ column: StoredColumn) -> SecretHash? { SecretHash(Array(column.bytes)) }
}

extension ScreenName: ColumnValue {
    @usableFromInline
    package func bind(to parameters: inout StatementParameters) { folded.bind(to: &parameters) }

    @usableFromInline
    package static func read(_ column: StoredColumn) -> ScreenName? { checking(stored: ShortText(column.bytes)) }

    /// Checks only the characters of a usual name. A grant reads every name, and the full rule for a handle allocates.
    @inline(__always)
    static func checking(stored text: ShortText) -> ScreenName? {
        if text.isShortWord { return ScreenName(stored: text) }
        let others: Int =
            text.count - text.count(from: "a", through: "z") - text.count(from: "0", through: "9")
        guard text.count > 0,
            others == text.count(from: "_", through: "_") + text.count(from: "-", through: ".")
        else { return ScreenName(text).flatMap { $0.ascii == text ? $0 : nil } }
        return ScreenName(stored: text)
    }
}

/// A number where that keeps its digits, else text.
extension AccountID: ColumnValue {
    /// `nil` if a number would not keep its digits.
    var number: Int64? {
        let digits: String = text
        return digits.utf8.first != UInt8(ascii: "0") || digits == "0" ? Int64(digits) : nil
    }

    package func bind(to parameters: inout StatementParameters) {
        if let number { number.bind(to: &parameters) } else { text.bind(to: &parameters) }
    }

    package static func read(_ column: StoredColumn) -> AccountID? {
        switch column.storageClass {
        case .integer: AccountID(number: column.integer)
        case .text: AccountID(ShortText(column.bytes))
        case .real, .blob, .null: nil
        }
    }
}
