import AnswerRules
import Coordinator
import Foundation
import ShardMessages
import Tables
import Values

/// Which rows of an answer table are wanted.
package struct RowFilter: Sendable {
    /// The value of `only`. A row is kept if it has any of these answers, and any of these flags.
    package struct Answers: Sendable {
        private static let allFlags: [AnswerFlag] = [.new, .left]

        package let verdicts: [Verdict]
        package let canWrite: Bool
        package let flags: Set<AnswerFlag>

        /// The words that it may have, for a message.
        package static let words: String =
            (RowFilter.verdicts.map(\.name) + [AnswerColumn.canWrite.rawValue] + allFlags.map(\.rawValue)).joined(
                separator: ", ")

        /// Reads a text such as `dm,unknown`; `nil` if it has another word.
        package init?(_ text: String) {
            let words = Set(
                text.split(separator: ",", omittingEmptySubsequences: false).map {
                    $0.trimmingCharacters(in: .whitespaces)
                })
            verdicts = RowFilter.verdicts.filter { words.contains($0.name) }
            canWrite = words.contains(AnswerColumn.canWrite.rawValue)
            flags = Set(Self.allFlags.filter { words.contains($0.rawValue) })
            guard verdicts.count + flags.count + (canWrite ? 1 : 0) == words.count else { return nil }
        }

        /// Whether it names a verdict or `canWrite`.
        package var asksForAnswers: Bool { canWrite || !verdicts.isEmpty }

        /// Judges the row as if it were not marked `doNotContact`.
        fileprivate func match(_ row: AnswerRow) -> Bool {
            let hasAnswer: Bool =
                verdicts.contains { $0 == row.answer?.verdict } || canWrite && row.platformReach.canWrite == true
            return (hasAnswer || !asksForAnswers) && (flags.isEmpty || !flags.isDisjoint(with: row.flags))
        }
    }

    /// Why a row is left out.
    enum Omission { case otherAnswer, marked, doubtful, contacted, contactedElsewhere }

    /// The verdicts that `only` may name.
    package static let verdicts: [Verdict] = Service.Schema.verdict.verdicts

    package var only: Answers?
    package var changedSince: Timestamp?
    /// A part of an own cell, in lower case.
    package var text: String?
    /// Leaves out those who are ticked in any dataset, or marked.
    package var notContacted: Bool = false

    package init(only: Answers? = nil) { self.only = only }

    package func keeps(_ row: AnswerRow) -> Bool { omission(of: row) == nil }

    /// The first reason that applies; `nil` if the row is kept.
    func omission(of row: AnswerRow) -> Omission? {
        guard leavesRowsOut else { return nil }
        guard matches(row) else { return .otherAnswer }
        if only != nil, row.flags.contains(.doNotContact) { return .marked }
        if notContacted, row.contact.isMarked { return .marked }
        if only != nil, row.flags.contains(.doubtful) { return .doubtful }
        guard notContacted else { return nil }
        return row.contact.note.contactedAt != nil ? .contacted : row.contact.flags.isEmpty ? nil : .contactedElsewhere
    }

    /// The row as the filtered table shows it; `nil` if it is left out.
    package func shown(_ row: AnswerRow) -> AnswerRow? {
        let shown: AnswerRow = leavesRowsOut ? row.withMergedValues : row
        return keeps(shown) ? shown : nil
    }

    /// Whether `only` leaves out a row that has a wanted answer, because that answer may be about a stranger.
    package func dropsAsDoubtful(_ row: AnswerRow) -> Bool {
        only != nil && row.flags.contains(.doubtful) && matches(row)
    }

    /// Whether `only` leaves out a row that has a wanted answer, because it is marked `doNotContact`.
    package func dropsAsMarked(_ row: AnswerRow) -> Bool {
        only != nil && row.flags.contains(.doNotContact) && matches(row)
    }

    private func matches(_ row: AnswerRow) -> Bool {
        guard only?.match(row) != false else { return false }
        // Dates are compared as they are shown, because one that an uploaded table states has no era.
        if let since = changedSince?.onCalendar, row.lastChange.at.map({ $0.onCalendar < since }) ?? true {
            return false
        }
        guard let text, !text.isEmpty else { return true }
        return row.ownCells.contains { $0.text.lowercased().contains(text) }
    }

    package var needsVerdicts: Bool { only?.asksForAnswers == true || changedSince != nil }
    package var leavesRowsOut: Bool { only != nil || changedSince != nil || notContacted || text?.isEmpty == false }

    /// Refuses a filter by a column that the dataset lacks, because an empty table would look like an answer.
    package func requireColumns(in record: DatasetRecord) throws(Refusal) {
        if needsVerdicts, !record.questions.contains(.dm) {
            throw .conflict("this filter needs verdicts, and the dataset does not ask dm; leave the filter out")
        }
        if only?.canWrite == true, !record.hasSenders {
            throw .conflict(
                "canWrite needs a sender; name one with \"dmcheck dataset set \(record.name) --from ACCOUNT\"")
        }
        if only?.flags.isEmpty == false, !record.hasGroup {
            throw .conflict(
                "new and left need a group; name one with \"dmcheck dataset set \(record.name) --source LINK\"")
        }
    }
}
