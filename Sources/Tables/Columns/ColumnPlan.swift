import Checks

/// What each column of a file means. Positions count the file's columns, the added ones of an answer table included.
struct ColumnPlan {
    /// Where the rows come from.
    enum Origin {
        case text
        case workbook
        /// JSON objects, whose keys are the headings.
        case objects
    }

    let origin: Origin
    /// The headings as written; `nil` for a file without a header.
    let header: [String]?
    /// The number of columns.
    let count: Int
    let names: Int
    /// The platform that the heading of the names stands for.
    let platform: Platform?
    /// Whether the column `names` has ids, and whether a spreadsheet has rounded them.
    let hasOnlyIDs: Bool
    let areOnlyIDsRounded: Bool
    private(set) var ids: Int?
    /// Whether a value that is no id makes its row invalid in a list of users.
    private(set) var areIDsStrict: Bool = false
    /// Whether a number in the column `ids` is enough for a row without a name, and whether those numbers are rounded.
    private(set) var believesNumbers: Bool = false
    private(set) var areIDsRounded: Bool = false
    let added: AddedColumns?
    /// Whether the added columns are surely about these names. An answer table does not say which column was checked.
    let areAnswersOwn: Bool
    /// The line of the first row below the titles and the header.
    let firstLine: Int

    /// Finds the header and the columns from the first rows of a text or a sheet.
    init(rows sample: [Record], origin: Origin, _ options: ReadingOptions) throws(TableError) {
        guard !sample.isEmpty else { throw .empty }
        let top: ArraySlice<Record> = sample.prefix(TableLimits.titleRows + 1)
        if let odd = top.first(where: { $0.cells.contains(where: \.text.hasEndlessMarks) }) {
            throw TableError("a letter on line \(odd.line) has thousands of accents; remove it")
        }
        let found = HeaderSearch(sample).find(column: options.column)
        var header = found.header.map { sample[$0].cells.map(\.text) }
        // Some programs fill every row up to the last column that they have.
        if let all = header, all.count > TableLimits.columns {
            header = Array(all[...(all.lastIndex { !$0.isEmpty } ?? 0)])
        }
        try self.init(
            header: header, rows: sample[found.body...], origin: origin, line: sample[found.header ?? 0].line, options)
    }

    /// Finds the columns from the first JSON objects.
    ///
    /// - Parameter isPage: the objects stood in a page of an API.
    init(keys: [String], rows sample: [Record], isPage: Bool, _ options: ReadingOptions) throws(TableError) {
        try self.init(header: keys, rows: sample[...], origin: .objects, line: 1, options)
        guard ids == nil, ["username", "screen_name"].contains(keys[names]) else { return }
        // An object of the X API has `id_str` in version 1. In version 2, its `id` is a text and no row number.
        if let exact = keys.firstIndex(of: "id_str") {
            (ids, believesNumbers) = (exact, true)
        } else if let bare = keys.firstIndex(of: "id") {
            let cells = sample.filter { !$0[bare].isEmpty }.map { $0.cells[bare] }
            let areTexts = cells.allSatisfy { $0.kind == .text }
            let areLong = cells.contains { $0.text.utf8.count > Self.rowNumberDigits }
            let isCounting = [0, 1].contains { first in zip(cells, first...).allSatisfy { Int($0.text) == $1 } }
            let isVersion1 = areLong && (keys.contains("name") || keys[names] == "screen_name")
            if areTexts ? isPage || !isCounting : isVersion1 { (ids, believesNumbers) = (bare, !isCounting) }
        }
    }

    private static let rowNumberDigits: Int = 6

    private init(header: [String]?, rows: ArraySlice<Record>, origin: Origin, line: Int, _ options: ReadingOptions)
        throws(TableError)
    {
        let widths = rows.lazy.map { ($0.cells.lastIndex { !$0.isBlank } ?? 0) + 1 }
        let count = header?.count ?? widths.max() ?? 1
        guard count <= TableLimits.columns else { throw .tooManyColumns(line: line) }
        let added = header.flatMap { AddedColumns($0, rows: rows) }
        let own = (0..<count).filter { added?.all.contains($0) != true }
        let choice = ColumnChoice(headings: header, indices: own, rows: rows, origin: origin, purpose: options.purpose)
        self.origin = origin
        self.header = header
        self.count = count
        self.added = added
        names = try choice.names(wanted: options.column)
        platform = choice.platform(of: names)
        areAnswersOwn = added != nil && !choice.hasRival(of: names)
        firstLine = rows.first?.line ?? .max
        hasOnlyIDs = choice.hasIDs(inColumn: names)
        areOnlyIDsRounded = hasOnlyIDs && choice.areRounded(inColumn: names)
        if !hasOnlyIDs, let found = try choice.ids(beside: names, isWanted: options.column != nil) {
            (ids, areIDsStrict) = found
            believesNumbers = choice.believesNumbers(inColumn: found.index, beside: names)
            areIDsRounded = choice.areRounded(inColumn: found.index)
        }
    }
}

/// The columns that an earlier answer table has besides its owner's.
struct AddedColumns {
    private let positions: [String: Int]
    let all: Set<Int>

    private static let prefix: String = "dmcheck_"
    private static let verdicts: Set<String> = ["", "dm", "non_dm", "protected", "suspended", "nonexistent", "unknown"]

    /// `nil` if the header is not that of an answer table.
    init?(_ header: [String], rows: ArraySlice<Record>) {
        func position(_ name: String) -> Int? {
            [Self.prefix + Self.prefix + name, Self.prefix + name, name].lazy.compactMap { header.lastIndex(of: $0) }
                .first
        }
        var positions: [String: Int] = [:]
        for name in ["accountID", "currentName", "checkedAt", "flags"] {
            guard let found = position(name) else { return nil }
            positions[name] = found
        }
        // A question that was not asked has no column. Then a column of that name is the owner's, and stands apart.
        func take(_ names: [String], after first: String, before last: String, orIf isMoved: (String, Int) -> Bool) {
            let places: [Int] = names.compactMap(position)
            for name in names {
                guard let found = position(name) else { continue }
                let start: Int? = (0..<found).last { !places.contains($0) }
                let end: Int? = (found..<header.count).first { !places.contains($0) }
                if header[found] != name || start == positions[first] || end == positions[last] || isMoved(name, found)
                {
                    positions[name] = found
                }
            }
        }
        take(["verdict", "followings", "followers"], after: "currentName", before: "checkedAt") { name, found in
            name == "verdict" && position("previousVerdict") != nil
                && rows.allSatisfy { Self.verdicts.contains($0[found]) }
        }
        let hasVerdict: Bool = positions["verdict"] != nil
        take(["changedAt", "previousVerdict"], after: "checkedAt", before: "flags") { _, _ in hasVerdict }
        self.positions = positions
        all = Set(positions.values)
    }

    func accountID(in record: Record) -> String { text("accountID", record) }

    func answer(in record: Record) -> EarlierAnswer {
        EarlierAnswer(
            verdict: text("verdict", record), checkedAt: text("checkedAt", record),
            changedAt: text("changedAt", record), previousVerdict: text("previousVerdict", record))
    }

    private func text(_ name: String, _ record: Record) -> String { positions[name].map { record[$0] } ?? "" }
}
