import AnswerRules
import Datasets
import Files
import Foundation
import ShardMessages
import Tables
import Values

/// One row's answers for one column of accounts, as they are written.
struct AnswerCells {
    /// What `--only` and `--except` decide about an answer. Of a row's answers, the highest counts.
    enum Choice: Int, Comparable, Codable {
        case unwanted
        /// The filter keeps the row, but this column has no account in it.
        case empty
        /// The answer is wanted, but one of its flags keeps it off a work list.
        case unsure
        case wanted, excepted

        static func < (lhs: Choice, rhs: Choice) -> Bool { lhs.rawValue < rhs.rawValue }
    }

    /// `nil` keeps the cell that the file has.
    let cells: [Cell?]
    /// The choice if the account were not marked.
    var choice: Choice
    /// The flag that makes the choice `unsure`.
    var unsureFlag: AnswerFlag?
    /// Whether `--only` or `--not-contacted` must leave the row out, whatever its answers are.
    let isMarked: Bool
    var isContacted: Bool = false
    /// Whether a look-up has found the account gone or opted out.
    var hidesProfile: Bool = false
    /// The account that the cells are about.
    var account: NamedAccount?
}

extension AnswerCells {
    /// Combines the answer with the cells that the check cannot renew.
    ///
    /// - Parameter keepsPlaces: whether the cells go into a copy of the file, where the earlier answers stand.
    init(_ answered: AnswerRow, to row: InputRow, in columns: [AnswerColumn], keepsPlaces: Bool, filter: RowFilter) {
        var cells: [Cell] = AnswerTable.cells(columns, of: answered)
        var unchanged: [Int] = []
        let keepsHistory: Bool = Self.keepsHistory(of: row.table.earlier, beside: answered)
        let lasting: LastingCells = row.table.lasting
        for (place, column) in columns.enumerated() {
            var kept: String?
            switch column {
            case .accountID: if cells[place].text.isEmpty { cells[place].text = row.roundedID?.text ?? "" }
            case .flags:
                cells[place].text = ([answered.flags.union(lasting.marks).text] + lasting.words).filter { !$0.isEmpty }
                    .joined(separator: " ")
            case .checkedAt: if answered.answer?.isUndated == true { kept = row.table.earlier?.checkedAt }
            case .changedAt: if keepsHistory { kept = row.table.earlier?.changedAt }
            case .previousVerdict: if keepsHistory { kept = row.table.earlier?.previousVerdict }
            case .joinedAt: if answered.joinedAt == .asWritten { kept = lasting.joinedAt }
            case .leftAt: if answered.leftAt == .asWritten { kept = lasting.leftAt }
            case .currentName, .verdict, .canWrite, .why, .via, .followsYou, .youFollow, .followings, .followers,
                .groups, .profile:
                break
            }
            guard let kept else { continue }
            cells[place] = Cell(column.condition == .group && !keepsPlaces ? CellDate(kept).time?.text ?? kept : kept)
            if keepsPlaces, !kept.isEmpty { unchanged.append(place) }
        }
        var written: [Cell?] = row.table.replacements(cells)
        for place in unchanged { written[place] = nil }
        // Marks and ticks count for the whole row, so they are applied when its columns of accounts come together.
        var choice: Choice = answered.answer == nil ? .empty : .wanted
        var unsureFlag: AnswerFlag?
        switch filter.omission(of: answered) {
        case nil, .marked, .unknownWord, .contacted, .contactedElsewhere, .repeated: break
        case .flagged(let flag): (choice, unsureFlag) = (.unsure, flag)
        case .otherAnswer: choice = .unwanted
        }
        self.init(
            cells: written, choice: choice, unsureFlag: unsureFlag,
            isMarked: filter.reasonNotToWrite(to: answered) == .marked, hidesProfile: answered.answer?.isAbsent == true,
            account: answered.answer?.user)
    }

    /// Whether the file has the last change of the verdict, in cells that are incomplete or cannot be read.
    private static func keepsHistory(of earlier: EarlierAnswer?, beside answered: AnswerRow) -> Bool {
        guard let earlier, earlier.onlyForID.isEmpty else { return false }
        return EarlierVerdict(earlier).keepsCells(beside: answered.answer?.verdict, lastChange: answered.lastChange)
    }
}

/// Holds a further column's answers in a temporary file, because the input is read for one column at a time.
final class AnswerQueue {
    private struct Stored: Codable {
        let texts: [String?]
        let numberColumns: [Int]
        let choice: AnswerCells.Choice
        let unsureFlag: String?
        let isMarked: Bool
        let isContacted: Bool
        let name: String?, id: String?
    }

    private let file: ScratchFile
    private var batches: ArraySlice<Range<Int>> = []
    private var loaded: ArraySlice<Stored> = []

    init(in folder: String) throws { file = try .nameless(in: folder) }

    func append(_ batch: [AnswerCells]) throws {
        let stored: [Stored] = batch.map { row in
            Stored(
                texts: row.cells.map { $0?.text },
                numberColumns: row.cells.indices.filter { row.cells[$0]?.kind == .number }, choice: row.choice,
                unsureFlag: row.unsureFlag?.rawValue, isMarked: row.isMarked, isContacted: row.isContacted,
                name: row.account?.screenName.folded, id: row.account?.accountID?.text)
        }
        let start: Int = file.size
        try file.write(Array(JSONEncoder().encode(stored)))
        batches.append(start..<file.size)
    }

    func next() throws -> AnswerCells {
        while loaded.isEmpty, let span = batches.popFirst() {
            loaded = try JSONDecoder().decode([Stored].self, from: Data(file.read(span.count, at: span.lowerBound)))[
                ...]
        }
        guard let row = loaded.popFirst() else { preconditionFailure("all columns of accounts have the same rows") }
        var cells: [Cell?] = row.texts.map { $0.map { Cell($0) } }
        for column in row.numberColumns { cells[column]?.kind = .number }
        let id: AccountID? = row.id.flatMap { AccountID($0) }
        let name: ScreenName? = row.name.flatMap { ScreenName($0) }
        return AnswerCells(
            cells: cells, choice: row.choice, unsureFlag: row.unsureFlag.flatMap(AnswerFlag.init(rawValue:)),
            isMarked: row.isMarked, isContacted: row.isContacted,
            account: name.map { NamedAccount(screenName: $0, accountID: id) })
    }
}
