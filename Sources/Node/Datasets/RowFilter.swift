import Checks
import Coordinator
import Foundation
import Tables

/// Which rows of an answer table are wanted.
package struct RowFilter: Sendable {
    /// The value of `only`. A row is kept if it has any of these answers.
    package struct Answers: Sendable {
        package let verdicts: [Verdict]
        package let canWrite: Bool

        /// The words that it may have, for a message.
        package static let words: String =
            (RowFilter.verdicts.map(\.name) + [AnswerColumn.canWrite.rawValue]).joined(separator: ", ")

        /// Reads a text such as `dm,unknown`; `nil` if it has another word.
        package init?(_ text: String) {
            let words: [String] = text.split(separator: ",", omittingEmptySubsequences: false).map {
                $0.trimmingCharacters(in: .whitespaces)
            }
            let names: [String] = words.filter { $0 != AnswerColumn.canWrite.rawValue }
            verdicts = names.compactMap { name in RowFilter.verdicts.first { $0.name == name } }
            canWrite = names.count < words.count
            guard verdicts.count == names.count else { return nil }
        }
    }

    /// The verdicts that `only` may name.
    package static let verdicts: [Verdict] = Service.Schema.verdict.verdicts

    package var only: Answers?
    var changedSince: Timestamp?
    /// A part of an own cell, in lower case.
    var text: String?

    package init(only: Answers? = nil) { self.only = only }

    package func keeps(_ row: AnswerRow) -> Bool { matches(row) && !dropsAsDoubtful(row) }

    /// The row as the filtered table shows it; `nil` if it is left out.
    func shown(_ row: AnswerRow) -> AnswerRow? {
        let leavesRowsOut: Bool = needsVerdicts || text?.isEmpty == false
        let shown: AnswerRow = leavesRowsOut ? row.withMergedValues : row
        return keeps(shown) ? shown : nil
    }

    /// Whether `only` leaves out a row that has a wanted answer, because that answer may be about a stranger.
    package func dropsAsDoubtful(_ row: AnswerRow) -> Bool {
        only != nil && row.flags.contains(.doubtful) && matches(row)
    }

    private func matches(_ row: AnswerRow) -> Bool {
        if let only, !only.verdicts.contains(where: { $0 == row.answer?.verdict }),
            !(only.canWrite && row.reach.canWrite == true)
        {
            return false
        }
        if let changedSince, row.lastChange.at.map({ $0 < changedSince }) ?? true { return false }
        guard let text, !text.isEmpty else { return true }
        return row.ownCells.contains { $0.text.lowercased().contains(text) }
    }

    var needsVerdicts: Bool { only != nil || changedSince != nil }

    /// Refuses a filter by a column that the dataset lacks, because an empty table would look like an answer.
    func requireColumns(in record: DatasetRecord) throws(Refusal) {
        if needsVerdicts, !record.questions.contains(.dm) {
            throw .conflict("this filter needs verdicts, and the dataset does not ask dm; leave the filter out")
        }
        if only?.canWrite == true, !record.hasSenders {
            throw .conflict(
                "canWrite needs a sender; name one with \"dmcheck dataset set \(record.name) --from ACCOUNT\"")
        }
    }
}
