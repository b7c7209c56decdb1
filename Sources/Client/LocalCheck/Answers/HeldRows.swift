import Foundation
import Tables

/// The rows of a table, kept in memory if it is small enough.
///
/// An update goes through its table six times, and would otherwise spend most of its processor time on parsing.
struct HeldRows {
    private static let mostBytes: Int = 48 << 20
    /// Roughly what a row and its member take beside their texts.
    private static let bytesPerRow: Int = 2 << 10
    /// The rows of a larger file would not fit, so no memory is spent on trying.
    private static let mostFileBytes: Int = 8 << 20

    /// `nil` if the table is too large.
    private(set) var batches: [[InputRow]]?
    private var bytes: Int = 0

    init(ofFile path: String) {
        var status = stat()
        batches = stat(path, &status) == 0 && status.st_size <= Self.mostFileBytes ? [] : nil
    }

    mutating func append(_ rows: [TableRow]) {
        guard batches != nil else { return }
        for row in rows {
            let texts: [String] = row.cells.map(\.text) + (row.earlier?.details ?? [])
            bytes += texts.reduce(Self.bytesPerRow) { $0 + $1.utf8.count + MemoryLayout<Cell>.stride }
        }
        if bytes > Self.mostBytes { batches = nil } else { batches?.append(rows.map { InputRow(table: $0) }) }
    }
}
