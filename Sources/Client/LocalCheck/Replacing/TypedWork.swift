import AnswerRules
import CheckClient
import Datasets
import ShardMessages
import Tables
import Values

/// What an answer table has that no check finds again: own columns and rows, marks, contacts and notes.
///
/// Each item is kept as a hash, so that a large table takes little memory.
struct TypedWork {
    private enum Kind: UInt8, CaseIterable {
        case mark, contact, note, word, column, cell, row
    }

    private struct Item {
        let kind: Kind
        /// An index into the headings, for a column or a cell.
        var column: Int16 = 0
        var line: UInt32 = 0
    }

    private static let namedColumns: Int = 5

    private let filter: RowFilter
    private var items: [Int: Item] = [:]
    /// Those in rows that the new table's filter would never have written. Such a table is no earlier list of its kind,
    /// and loses these whatever the source has.
    private var dropped: [Item] = []
    private var headings: [String] = []

    init(replacedUnder filter: RowFilter) { self.filter = filter }

    var isEmpty: Bool { items.isEmpty && dropped.isEmpty }

    /// Adds rows of the table that is replaced.
    mutating func add(_ rows: [TableRow], of layout: TableLayout) {
        let (work, records): (TypedWork, RecordColumns) = (
            TypedWork(replacedUnder: filter), RecordColumns(of: layout)
        )
        headings = layout.headings
        work.forEachItem(in: rows, of: layout, isSource: false) { key, item, row in
            if let row, !work.filterKeeps(row, records) {
                dropped.append(item)
            } else if items[key] == nil {
                items[key] = item
            }
        }
    }

    /// Forgets what rows of the new table's source have too.
    mutating func subtract(_ rows: [TableRow], of layout: TableLayout) {
        TypedWork(replacedUnder: filter).forEachItem(in: rows, of: layout, isSource: true) { key, _, _ in
            items[key] = nil
        }
    }

    /// What is left, in words.
    var phrases: [String] {
        let all: [Item] = Array(items.values) + dropped
        let columns: [Int16] = all.filter { $0.kind == .column }.map(\.column).sorted()
        return Kind.allCases.compactMap { kind -> String? in
            let found: [Item] = all.filter { $0.kind == kind && (kind != .cell || !columns.contains($0.column)) }
            guard let first = found.min(by: { ($0.line, $0.column) < ($1.line, $1.column) }) else { return nil }
            let place: String = "(\(found.count > 1 ? "the first in " : "")row \(first.line)"
            switch kind {
            case .mark: return "\(Wording.count(found.count, "mark")) doNotContact \(place))"
            case .contact: return "\(Wording.count(found.count, "contact")) \(place))"
            case .note: return "\(Wording.count(found.count, "note")) \(place))"
            case .word: return "\(Wording.count(found.count, "word")) in flags \(place))"
            case .row: return "\(Wording.count(found.count, "row")) of your own \(place))"
            case .column: return Self.phrase("column", naming: columns.map { headings[Int($0)] })
            case .cell:
                let heading: String = TableError.quoted(headings[Int(first.column)])
                return "\(Wording.count(found.count, "cell")) of your own \(place), under \(heading))"
            }
        }
    }

    /// Such as `the sheets "a", "b"`.
    static func phrase(_ noun: String, naming names: [String]) -> String {
        "the \(noun)\(names.count > 1 ? "s" : "") "
            + names.prefix(namedColumns).map(TableError.quoted).joined(separator: ", ")
            + (names.count > namedColumns ? " and \(names.count - namedColumns) more" : "")
    }

    private func filterKeeps(_ row: TableRow, _ records: RecordColumns) -> Bool {
        guard filter.leavesRowsOut else { return true }
        var answered = AnswerRow(ownCells: row.cells, answer: row.earlierAnswer, earlier: row.earlier)
        answered.answer?.flags.formUnion(row.lasting.marks)
        answered.reach = row.earlierReach ?? Reach()
        return filter.keeps(answered) && !(filter.notContacted && records.contact(in: row) != .no)
    }

    /// - Parameter isSource: a source gives everything, since it does not matter there who has written it.
    private func forEachItem(
        in rows: [TableRow], of layout: TableLayout, isSource: Bool, _ take: (Int, Item, TableRow?) -> Void
    ) {
        let records = RecordColumns(of: layout)
        let columns = OwnColumns(of: layout, isSource: isSource)
        let names: [String] = columns.names
        for column in columns.own where !layout.headings[column].isEmpty {
            take(names[column].hashValue, Item(kind: .column, column: Int16(clamping: column)), nil)
        }
        for row in rows {
            let account: String = (row.formerName ?? row.user?.screenName)?.folded ?? row.invalid?.value ?? ""
            func give(_ kind: Kind, _ text: String = "", in column: Int? = nil) {
                var hasher = Hasher()
                hasher.combine(kind)
                hasher.combine(account)
                hasher.combine(kind == .cell ? column.map { names[$0] } : nil)
                hasher.combine(text)
                take(
                    hasher.finalize(),
                    Item(kind: kind, column: Int16(clamping: column ?? 0), line: UInt32(clamping: row.line)), row)
            }
            if row.lasting.marks.contains(.doNotContact) { give(.mark) }
            if row.lasting.marks.contains(.contactedElsewhere) || isSource && records.contact(in: row) != .no {
                give(.contact)
            }
            for column in columns.own {
                let text: String = row.text(in: column).answerText
                guard !text.isEmpty else { continue }
                if records.contacts.contains(column) {
                    // A dataset writes a date in its own way.
                    let tick: Tick = row.tick(in: column)
                    if tick != .no {
                        give(.contact, tick.time(now: .never).flatMap { $0 > .never ? $0.text : nil } ?? text)
                    }
                } else if records.notes.contains(column) {
                    give(.note, text)
                } else {
                    give(.cell, text, in: column)
                }
            }
            let others: [String] = columns.otherFlags.flatMap {
                row.text(in: $0).split(separator: " ").map(String.init)
            }
            for word in row.lasting.words + others where AnswerFlag(rawValue: word) == nil { give(.word, word) }
            if !columns.isOfGroup || row.isTypedIn || row.earlierFlags.contains(.added) { give(.row) }
        }
    }
}
