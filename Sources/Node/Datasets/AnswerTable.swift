import Checks
import Coding
import Foundation
import Tables

import struct API.AccountProfile

/// One row of an answer table.
package struct AnswerRow: Sendable {
    /// As many as the dataset has headings.
    package let ownCells: [Cell]
    private(set) var look: RowLook?
    /// `nil` if the row names no account.
    package var answer: AccountAnswer?
    private let earlier: EarlierAnswer?
    private var lastProfile: AccountProfile?
    /// The users of its account.
    private(set) var users: [UserAddress] = []

    package init(
        ownCells: [Cell], answer: AccountAnswer?, earlier: EarlierAnswer? = nil, profile: AccountProfile? = nil
    ) {
        lastProfile = profile
        self.ownCells = ownCells
        self.answer = answer
        self.earlier = earlier
    }

    init(_ row: AnsweredRow, columns: Int) throws(CodingError) {
        let stored = try StoredCells(encoded: row.cells)
        let filled: [Cell] = stored.cells + repeatElement(Cell(""), count: max(0, columns - stored.cells.count))
        self.init(
            ownCells: filled, answer: row.answer, earlier: stored.earlier, profile: AccountProfile(stored: row.profile))
        (users, look) = (row.users, stored.look?.limited(to: columns))
    }

    /// `nil` for an account that is gone or has opted out, whatever an earlier check has found.
    package var profile: AccountProfile? { answer?.showsProfile == true ? lastProfile : nil }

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
    package let headings: [String]
    private let added: [AnswerColumn]

    package init(ownHeadings: [String], questions: [Question], hasDetails: Bool = false) {
        added = AnswerColumn.allCases.filter { column in
            switch column.condition {
            case .always: true
            case .asked(let question): questions.contains(question)
            case .details: hasDetails
            }
        }
        headings = ownHeadings + added.map { Self.heading($0.rawValue, beside: ownHeadings) }
    }

    init(of dataset: DatasetRecord) {
        self.init(ownHeadings: dataset.headings, questions: dataset.questions, hasDetails: dataset.hasDetails)
    }

    /// The heading of an added column. The owner's column keeps its own.
    static func heading(_ wanted: String, beside own: [String]) -> String {
        own.contains(wanted) ? heading(AnswerColumn.prefix + wanted, beside: own) : wanted
    }

    package var addedHeadings: [(column: AnswerColumn, heading: String)] {
        zip(added, headings.suffix(added.count)).map { ($0, $1) }
    }

    package func cells(of row: AnswerRow) -> [Cell] { row.ownCells + addedCells(of: row) }

    package func addedCells(of row: AnswerRow) -> [Cell] { Self.cells(added, of: row) }

    package static func cells(_ columns: [AnswerColumn], of row: AnswerRow) -> [Cell] {
        let (change, profile): ((at: Timestamp?, from: Verdict?), AccountProfile?) = (row.lastChange, row.profile)
        return columns.map { column in
            switch column {
            case .accountID: Cell(row.answer?.user.accountID?.text ?? "")
            case .currentName: Cell(row.answer?.currentName?.folded ?? "")
            case .verdict: Cell(row.answer?.verdict?.name ?? "")
            case .followings: cell(row.answer?.followings)
            case .followers: cell(row.answer?.followers)
            case .checkedAt: Cell(row.answer?.checkedAt?.text ?? "")
            case .changedAt: Cell(change.at?.text ?? "")
            case .previousVerdict: Cell(change.from?.name ?? "")
            case .flags: Cell(row.flags.text)
            case .displayName: Cell(profile?.displayName ?? "")
            case .bio: Cell(profile?.bio ?? "")
            case .followersCount: cell(profile?.followersCount)
            case .followingsCount: cell(profile?.followingsCount)
            case .postsCount: cell(profile?.postsCount)
            case .createdAt: Cell(profile?.createdAt.map { Timestamp($0).text } ?? "")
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
