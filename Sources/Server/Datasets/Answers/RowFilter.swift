import AnswerRules
import Coordinator
import Foundation
import ShardMessages
import Tables
import Values

/// Which rows of an answer table are wanted, and who is left out of a list to write to.
///
/// This is the one place that has that rule. Exports, the console's views and `check` all ask it.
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
        fileprivate func match(_ row: RowSummary) -> Bool {
            let hasAnswer: Bool = verdicts.contains { $0 == row.verdict } || canWrite && row.canWrite == true
            return (hasAnswer || !asksForAnswers) && (flags.isEmpty || flags.contains(where: row.has))
        }
    }

    /// Why a row is left out.
    package enum Omission: Hashable, Sendable {
        case otherAnswer, marked, contacted, contactedElsewhere
        /// See ``RowSummary/hasUnknownWord``.
        case unknownWord
        /// It has one of ``RowFilter/unsureFlags``.
        case flagged(AnswerFlag)
        /// The list has an earlier row of its account.
        case repeated
    }

    /// With these flags, the answer may be wrong, or about somebody else.
    package static let unsureFlags: [AnswerFlag] = [.doubtful, .demo, .disputed, .unconfirmed, .conditional]

    /// The verdicts that `only` may name.
    package static let verdicts: [Verdict] = Service.Schema.verdict.verdicts

    package var only: Answers?
    /// Both are compared with the dates as they are shown, because one that an uploaded table states has no era.
    package var changedSince: Timestamp?, leftSince: Timestamp?
    /// A row must have all of these.
    package var flags: Set<AnswerFlag> = []
    /// A part of an own cell, in lower case.
    package var text: String?
    /// Keeps only the rows that the organiser can write to.
    package var reachable: Bool = false
    /// Leaves out those who are ticked in any dataset, or marked.
    package var notContacted: Bool = false
    /// Keeps only those whom `notContacted` leaves out.
    package var contacted: Bool = false

    package init(only: Answers? = nil) { self.only = only }

    /// The rows that a headline counts: the work list of the senders, with those who were contacted.
    package static let writable: RowFilter = RowFilter(only: Answers(AnswerColumn.canWrite.rawValue))

    // MARK: The rule

    /// Whether the rows are people to write to.
    package var isWorkList: Bool { only?.asksForAnswers == true || reachable || notContacted }

    /// Whether it may leave out rows that match. Even `only=new` has no marked or doubtful ones.
    var holdsRowsBack: Bool { only != nil || isWorkList }

    /// The first reason that applies to the row by itself; `nil` if there is none.
    func omission(of row: RowSummary) -> Omission? { matches(row) ? reasonNotToWrite(to: row) : .otherAnswer }

    /// The same for the next row of a list. With `notContacted`, a list has each account once.
    func omission(of row: RowSummary, after offered: inout OfferedAccounts) -> Omission? {
        omission(of: row) ?? (notContacted && offered.repeats(row) ? .repeated : nil)
    }

    /// Why the row is left out whatever its answer is. A flag that the filter asks for is no reason.
    func reasonNotToWrite(to row: RowSummary) -> Omission? {
        guard holdsRowsBack else { return nil }
        if row.has(.doNotContact) { return .marked }
        if isWorkList, row.hasUnknownWord { return .unknownWord }
        for flag in Self.unsureFlags where row.has(flag) && !flags.contains(flag) {
            if flag == .doubtful || isWorkList && !(flag == .conditional && row.isOwnCheck) { return .flagged(flag) }
        }
        guard notContacted else { return nil }
        return row.isContacted ? .contacted : row.has(.contactedElsewhere) ? .contactedElsewhere : nil
    }

    private func matches(_ row: RowSummary) -> Bool {
        if let only, !only.match(row) { return false }
        if reachable, !row.isReachable { return false }
        if contacted, !row.isContacted, !row.has(.contactedElsewhere), !row.has(.doNotContact) { return false }
        if let changedSince, row.changedAt.map({ $0 < changedSince.onCalendar }) ?? true { return false }
        if let leftSince, row.leftAt.map({ $0 <= leftSince.onCalendar }) ?? true { return false }
        return flags.isEmpty || flags.allSatisfy(row.has)
    }

    // MARK: For whole rows

    package func omission(of row: AnswerRow) -> Omission? {
        guard leavesRowsOut else { return nil }
        if let text, !text.isEmpty, !row.ownCells.contains(where: { $0.text.lowercased().contains(text) }) {
            return .otherAnswer
        }
        return omission(of: RowSummary(row))
    }

    package func omission(of row: AnswerRow, after offered: inout OfferedAccounts) -> Omission? {
        omission(of: row) ?? (notContacted && offered.repeats(row) ? .repeated : nil)
    }

    package func reasonNotToWrite(to row: AnswerRow) -> Omission? {
        leavesRowsOut ? reasonNotToWrite(to: RowSummary(row)) : nil
    }

    package func keeps(_ row: AnswerRow) -> Bool { omission(of: row) == nil }

    /// The row as the filtered table shows it; `nil` if it is left out.
    package func shown(_ row: AnswerRow) -> AnswerRow? {
        let shown: AnswerRow = leavesRowsOut ? row.withMergedValues : row
        return keeps(shown) ? shown : nil
    }

    // MARK: What it needs

    package var needsVerdicts: Bool { only?.asksForAnswers == true || changedSince != nil }

    package var leavesRowsOut: Bool {
        holdsRowsBack || contacted || changedSince != nil || leftSince != nil || !flags.isEmpty
            || text?.isEmpty == false
    }

    /// Refuses a filter by a column that the dataset lacks, because an empty table would look like an answer.
    package func requireColumns(in record: DatasetRecord) throws(Refusal) {
        if needsVerdicts, !record.questions.contains(.dm) {
            throw .conflict("this filter needs verdicts, and the dataset does not ask dm; leave the filter out")
        }
        if reachable, !record.questions.contains(.dm) {
            throw .conflict("a work list needs verdicts, and the dataset does not ask dm")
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

/// The accounts that a list has so far. It keeps a 64-bit hash of each, because a list can have millions.
package struct OfferedAccounts: Sendable {
    private var hashes: Set<Int> = []

    package init() {}

    /// Adds the row's account, and returns whether the list had it.
    package mutating func repeats(_ row: AnswerRow) -> Bool { repeats(row.accountHash) }

    package mutating func repeats(_ account: NamedAccount) -> Bool {
        repeats(account.accountID?.hashValue ?? account.screenName.withoutVariant.folded.hashValue)
    }

    mutating func repeats(_ row: RowSummary) -> Bool { repeats(row.accountHash) }

    private mutating func repeats(_ hash: Int?) -> Bool {
        guard let hash else { return false }
        return !hashes.insert(hash).inserted
    }
}
