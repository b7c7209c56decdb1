import Coordinator
import ShardMessages
import Tables
import Values

/// What a work list needs to know about other rows than the one at hand.
extension DatasetAccess {
    /// Refuses a filter that the dataset cannot answer, or not safely.
    package func require(_ filter: RowFilter, fits record: DatasetRecord) async throws {
        try filter.requireColumns(in: record)
        guard filter.isWorkList, let first = record.rowsWithUnknownFlags.first,
            let last = record.rowsWithUnknownFlags.last
        else { return }
        var rows = DatasetRows(of: record, from: first, with: self)
        while rows.position ?? .max <= last, let page = try await rows.next(patiently: false) {
            for (_, row) in page where !row.flags.contains(.doNotContact) {
                guard let word = row.remarks.unknownFlag, let account = row.accountName else { continue }
                throw Refusal.conflict(
                    "row \(row.remarks.line) (\(account)) has the unknown word \(TableError.quoted(word)) in flags or "
                        + "above a tick, which may be a refusal, so there is no work list; if it is one, choose "
                        + "\"Do not contact\" for that row "
                        + "(\"dmcheck dataset note \(record.name) \(account) --do-not-contact\"); otherwise keep it under "
                        + "another heading, and load the corrected file (\"dmcheck dataset add FILE --name "
                        + "\(record.name) --replace\(record.hasGroup ? " --keep-source" : "")\")")
            }
        }
    }
}

extension AnswerCopy {
    /// For a listing that begins at row `first`: adds those accounts of these rows that its earlier pages have had.
    package nonisolated func addOffered(
        before first: Int, among rows: [DatasetRows.Row], by filter: RowFilter, to offered: inout OfferedAccounts,
        reading reader: DatasetRows
    ) async throws {
        for (_, row) in try await reader.rows(numbered: numbers(before: first, ofAccountsIn: rows)) {
            _ = filter.omission(of: row.withMergedValues, after: &offered)
        }
    }
}
