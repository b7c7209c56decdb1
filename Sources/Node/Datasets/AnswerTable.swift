import Checks
import Coding
import Foundation
import Tables

/// One row of an answer table.
package struct AnswerRow: Sendable {
    /// As many as the dataset has headings.
    package let ownCells: [Cell]
    private(set) var look: RowLook?
    /// `nil` if the row names no account.
    package var answer: AccountAnswer?
    private let earlier: EarlierAnswer?
    /// The users of its account.
    private(set) var users: [UserAddress] = []

    package init(ownCells: [Cell], answer: AccountAnswer?, earlier: EarlierAnswer? = nil) {
        self.ownCells = ownCells
        self.answer = answer
        self.earlier = earlier
    }

    init(_ row: AnsweredRow, columns: Int) throws(CodingError) {
        let stored = try StoredCells(encoded: row.cells)
        let filled: [Cell] = stored.cells + repeatElement(Cell(""), count: max(0, columns - stored.cells.count))
        self.init(ownCells: filled, answer: row.answer, earlier: stored.earlier)
        (users, look) = (row.users, stored.look?.limited(to: columns))
    }

    package var flags: Set<AnswerFlag> { answer?.flags ?? [.invalid] }

    /// When the verdict last became another one, and what it was before. An earlier answer table counts as a check at
    /// its time.
    ///
    /// A row without a verdict keeps that table's verdict here, without a time. So it is not lost if the table is
    /// written over.
    package var lastChange: (at: Timestamp?, from: Verdict?) {
        let own: (at: Timestamp?, from: Verdict?) =
            answer?.previousVerdict == nil ? (nil, nil) : (answer?.since, answer?.previousVerdict)
        guard let earlier, let answer, ["", answer.user.accountID?.text].contains(earlier.onlyForID) else { return own }
        let stated: (at: Timestamp?, from: Verdict?) =
            (Timestamp(earlier.changedAt), Verdict(name: earlier.previousVerdict))
        guard let seed = Verdict(name: earlier.verdict) ?? (stated.at == nil ? stated.from : nil) else { return own }
        guard let verdict = answer.verdict else { return (nil, seed) }
        if let seededAt = Timestamp(earlier.checkedAt) {
            // The cluster has seen a change since, or knows nothing that is newer than the table.
            if let at = own.at, at > seededAt { return own }
            if verdict != seed, answer.checkedAt.map({ $0 < seededAt }) ?? false { return own }
        }
        if verdict != seed { return (answer.since, seed) }
        return stated.at == nil || stated.from == nil ? own : stated
    }
}

/// The columns of a dataset's answer table: the owner's, then the added ones.
package struct AnswerTable: Sendable {
    private enum Added: String, CaseIterable {
        case accountID, currentName, verdict, followings, followers, checkedAt, changedAt, previousVerdict, flags

        var question: Question? {
            switch self {
            case .verdict, .changedAt, .previousVerdict: .dm
            case .followings: .followings
            case .followers: .followers
            case .accountID, .currentName, .checkedAt, .flags: nil
            }
        }
    }

    package let headings: [String]
    private let added: [Added]

    package init(ownHeadings: [String], questions: [Question]) {
        added = Added.allCases.filter { $0.question.map(questions.contains) ?? true }
        headings = ownHeadings + added.map { Self.heading($0.rawValue, beside: ownHeadings) }
    }

    /// The heading of an added column. The owner's column keeps its own.
    static func heading(_ wanted: String, beside own: [String]) -> String {
        own.contains(wanted) ? heading("dmcheck_" + wanted, beside: own) : wanted
    }

    /// The headings of the added columns, each with its plain form.
    package var addedHeadings: [(plain: String, heading: String)] {
        zip(added, headings.suffix(added.count)).map { ($0.rawValue, $1) }
    }

    package func cells(of row: AnswerRow) -> [Cell] { row.ownCells + addedCells(of: row) }

    package func addedCells(of row: AnswerRow) -> [Cell] {
        let change: (at: Timestamp?, from: Verdict?) = row.lastChange
        return added.map { column in
            switch column {
            case .accountID: Cell(row.answer?.user.accountID?.text ?? "")
            case .currentName: Cell(row.answer?.currentName?.folded ?? "")
            case .verdict: Cell(row.answer?.verdict?.name ?? "")
            case .followings: Self.cell(row.answer?.followings)
            case .followers: Self.cell(row.answer?.followers)
            case .checkedAt: Cell(row.answer?.checkedAt?.text ?? "")
            case .changedAt: Cell(change.at?.text ?? "")
            case .previousVerdict: Cell(change.from?.name ?? "")
            case .flags: Cell(row.flags.text)
            }
        }
    }

    private static func cell(_ count: Int?) -> Cell { count.map { Cell(String($0), kind: .number) } ?? Cell("") }
}

/// Which rows of an answer table are wanted.
package struct RowFilter: Sendable {
    /// The verdicts that `only` may name.
    package static let verdicts: [Verdict] = Service.Schema.verdict.verdicts

    package var only: [Verdict]?
    var changedSince: Timestamp?
    /// A part of an own cell, in lower case.
    var text: String?

    package init(only: [Verdict]? = nil) { self.only = only }

    /// The verdicts of a text such as `dm,unknown`; `nil` if one is not a verdict.
    package static func verdicts(in text: String) -> [Verdict]? {
        let words: [Verdict?] = text.split(separator: ",", omittingEmptySubsequences: false).map { word in
            verdicts.first { $0.name == word.trimmingCharacters(in: .whitespaces) }
        }
        return words.contains(nil) ? nil : words.compactMap(\.self)
    }

    package func keeps(_ row: AnswerRow) -> Bool {
        if let only, !only.contains(where: { $0 == row.answer?.verdict }) { return false }
        if let changedSince, row.lastChange.at.map({ $0 < changedSince }) ?? true { return false }
        guard let text, !text.isEmpty else { return true }
        return row.ownCells.contains { $0.text.lowercased().contains(text) }
    }
}
