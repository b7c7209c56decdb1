import Coordinator
import ShardMessages
import Tables
import Values

/// What a work list needs to know about other rows than the one at hand.
extension DatasetAccess {
    /// Refuses a filter that the dataset cannot answer, or not safely.
    package func require(_ filter: RowFilter, fits record: DatasetRecord) async throws {
        try filter.requireColumns(in: record)
        guard filter.isWorkList else { return }
        // A refusal holds in every dataset, and so does a word that may be one.
        for other in try await [record] + allRecords(patiently: false).filter({ $0.id != record.id }) {
            guard let (word, account, line) = try await unknownFlag(in: other) else { continue }
            throw Refusal.conflict(
                "row \(line) (\(account))\(other.id == record.id ? "" : " of the dataset \(other.name)") has the unknown "
                    + "word \(TableError.quoted(word)) in flags or above a tick, which may be a refusal, so there is no work "
                    + "list; if it is one, type doNotContact in its place, and otherwise keep it under another heading; then "
                    + "load the corrected file (\"dmcheck dataset add FILE --name \(other.name) --replace"
                    + "\(other.hasGroup ? " --keep-source" : "")\"), or else choose \"Do not contact\" for that row")
        }
    }

    /// The first word that may be a refusal, in a row that is not marked.
    func unknownFlag(in record: DatasetRecord) async throws -> (word: String, account: String, line: Int)? {
        guard let first = record.rowsWithUnknownFlags.first, let last = record.rowsWithUnknownFlags.last else {
            return nil
        }
        var rows = DatasetRows(of: record, from: first, with: self)
        while rows.position ?? .max <= last, let page = try await rows.next(patiently: false) {
            for (_, row) in page where !row.flags.contains(.doNotContact) {
                if let word = row.remarks.unknownFlag, let account = row.accountName {
                    return (word, account, row.remarks.line)
                }
            }
        }
        return nil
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
