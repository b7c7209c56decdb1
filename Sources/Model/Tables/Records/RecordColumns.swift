import Values

/// The values of `--refused` and `--contacted-column`. An empty list stands for an option that is not given.
package struct RecordPlaces: Hashable, Sendable {
    package static let nowhere: String = "none"
    static let everywhere: String = "all", sheetPrefix: String = "sheet:", anyText: String = "*"

    package var refused: [String], contacted: [String]
    /// Those of the file that this one replaces, if `refused` was named for that.
    package var earlierHeadings: [String]?
    /// Whether a work list would first ask about further places.
    package var areUnasked: Bool = false

    package init(refused: [String] = [], contacted: [String] = []) {
        self.refused = refused
        self.contacted = contacted
    }

    package var isEmpty: Bool { refused.isEmpty && contacted.isEmpty }
}

/// Where a list records refusals, contacts and notes: under dmcheck's own headings, and where its owner has said.
///
/// This is the one place that decides what counts. It guesses nothing. The indices are into ``TableLayout/headings``.
package struct RecordColumns: Sendable {
    /// One way in which rows have refused, or were contacted.
    struct Place: Sendable {
        enum Test: Equatable, Sendable {
            case tick
            /// In its `comparable` form.
            case value(String)
            case anyText
            case listed(Set<ScreenName>)
            case all
        }

        /// As `--refused` takes it.
        let name: String
        let test: Test
        var columns: [Int] = []
        /// Whether it is also about ``LastingCells/typedWords``.
        var hasTypedWords: Bool = false

        func has(_ row: TableRow) -> Bool {
            switch test {
            case .all: true
            case .tick: columns.contains { row.tick(in: $0).isYes }
            case .listed(let names): row.names.contains(where: names.contains)
            case .anyText: texts(in: row).contains { !$0.withoutBlanks.isEmpty }
            case .value(let value):
                texts(in: row).contains { text in
                    text.comparable == value || text.listedValues.contains { $0.comparable == value }
                }
            }
        }

        private func texts(in row: TableRow) -> [String] {
            let words: [String] = hasTypedWords ? row.lasting.typedWords : []
            return columns.map { row.text(in: $0) } + words + (words.count > 1 ? [words.joined(separator: " ")] : [])
        }
    }

    /// The headings of `dmcheck export --what do-not-contact`. Earlier releases did not write the last one.
    private static let ofExport: Set<String> = ["account", "accountid", "markedat", "donotcontact"]

    /// The columns whose headings begin with "do not contact", or else `markedAt` in an export of refusals.
    let marks: [Int]
    /// The columns `contactedAt` and `contacted`.
    package let contacts: [Int]
    /// The columns `note`.
    package let notes: [Int]
    /// Those columns, and the named places that the file has.
    let ofRefusals: [Place], ofContacts: [Place]
    /// The named places that it lacks.
    let missing: RecordPlaces
    private let accountColumn: Int
    /// Whether the table is nothing but an export of refusals. A row that was added to it needs no tick.
    private let isExport: Bool

    package init(of layout: TableLayout) {
        let words: [String] = layout.headings.map(Self.word(in:))
        let own: [Int] = words.indices.filter { $0 != layout.accountColumn }
        func columns(_ names: String...) -> [Int] { own.filter { names.contains(words[$0]) } }
        let named: [Int] = own.filter { words[$0].hasPrefix("donotcontact") || words[$0].hasPrefix("dontcontact") }
        let dates: [Int] = columns("markedat")
        accountColumn = layout.accountColumn
        isExport = !dates.isEmpty && words.allSatisfy(Self.ofExport.contains)
        marks = named.isEmpty && (isExport || words.contains("accountid")) ? dates : named
        contacts = columns("contactedat", "contacted")
        notes = columns("note")

        func places(_ usual: [Int], _ names: [String], _ find: (String) -> Place?) -> ([Place], missing: [String]) {
            let found: [(String, Place?)] = names.filter { $0 != RecordPlaces.nowhere }.map { ($0, find($0)) }
            let given: [Place] = found.compactMap(\.1)
            let others: [Place] = usual.filter { column in
                !given.contains { $0.test == .tick && $0.columns == [column] }
            }
            .map { Place(name: layout.headings[$0].typable, test: .tick, columns: [$0]) }
            return (others + given, found.filter { $0.1 == nil }.map(\.0))
        }
        var missing = RecordPlaces()
        (ofRefusals, missing.refused) = places(marks, layout.records.refused, layout.placeOfRefusals(named:))
        (ofContacts, missing.contacted) = places(contacts, layout.records.contacted, layout.placeInColumns(named:))
        // A dataset's export has no other sheet, but it has the marks that came from there.
        if layout.records.earlierHeadings != nil, !layout.shape.added.isEmpty, layout.notes.otherSheets.isEmpty {
            missing.refused.removeAll { $0.hasPrefix(RecordPlaces.sheetPrefix) }
        }
        self.missing = missing
    }

    /// The columns that have dmcheck's own headings.
    package var all: [Int] { (marks + contacts + notes).sorted() }
    package var hasContacts: Bool { !ofContacts.isEmpty }

    /// Whether the row's account was contacted. A date wins over a tick without one.
    package func contact(in row: TableRow) -> Tick {
        let found: [Place] = ofContacts.filter { $0.has(row) }
        guard !found.isEmpty else { return .no }
        let ticks: [Tick] = found.flatMap(\.columns).map(row.tick(in:))
        return ticks.first { if case .yes(.some) = $0 { true } else { false } } ?? .yes(at: nil)
    }

    /// Gives the mark `doNotContact` to the rows that have refused.
    func addMarks(to rows: inout [TableRow]) {
        for index in rows.indices where !rows[index].isBesideList && hasRefused(rows[index]) {
            rows[index].lasting.marks.insert(.doNotContact)
        }
    }

    private func hasRefused(_ row: TableRow) -> Bool {
        ofRefusals.contains { $0.has(row) } || isExport && marks.contains { row.text(in: $0).isEmpty }
            || row.cells.indices.contains { $0 != accountColumn && FlagCell.hasMark(in: row.cells[$0].text) }
    }

    /// The heading without dmcheck's prefix, letter case, spaces and punctuation.
    private static func word(in heading: String) -> String {
        var rest: Substring = heading.foldedHeading[...]
        while rest.hasPrefix(AnswerColumn.prefix) { rest = rest.dropFirst(AnswerColumn.prefix.count) }
        return String(rest.filter { !$0.isPunctuation })
    }
}

extension TableLayout {
    /// The other sheets that have rows, without those that were read for their refusals.
    package var unreadSheets: [String] {
        let named: [String] = records.refused.map(\.comparable)
        return notes.otherSheets.filter { !named.contains(RecordPlaces.sheetPrefix + $0.comparable) }
    }

    func placeOfRefusals(named name: String) -> RecordColumns.Place? {
        guard name != RecordPlaces.everywhere else { return .init(name: name, test: .all) }
        guard name.hasPrefix(RecordPlaces.sheetPrefix) else { return placeInColumns(named: name) }
        let sheet: String = String(name.dropFirst(RecordPlaces.sheetPrefix.count)).comparable
        guard sheet != notes.sheet?.comparable else { return .init(name: name, test: .all) }
        return sheetLists.first { $0.name.comparable == sheet }.map { .init(name: name, test: .listed($0.accounts)) }
    }

    /// A heading may itself have an equals sign, so each one is tried in turn.
    fileprivate func placeInColumns(named name: String) -> RecordColumns.Place? {
        func columns(_ heading: String) -> [Int] {
            let wanted: String = heading.comparable
            return headings.indices.filter { headings[$0].comparable == wanted }
        }
        if case let found = columns(name), !found.isEmpty { return .init(name: name, test: .tick, columns: found) }
        for sign in name.indices where name[sign] == "=" {
            let (heading, value) = (String(name[..<sign]), String(name[sign...].dropFirst()).comparable)
            let hasTypedWords: Bool =
                !shape.added.isEmpty
                && [AnswerColumn.flags, .why, .verdict, .canWrite].contains { $0.isNamed(by: heading) }
            guard !value.isEmpty, hasTypedWords || !columns(heading).isEmpty else { continue }
            return .init(
                name: name, test: value == RecordPlaces.anyText ? .anyText : .value(value), columns: columns(heading),
                hasTypedWords: hasTypedWords)
        }
        return nil
    }
}

extension TableRow {
    /// The text that the row shows in a column, which may come from a merged cell above.
    package func text(in column: Int?) -> String {
        guard let column else { return "" }
        return (mergedValues.first { $0.column == column }?.cell ?? cells.dropFirst(column).first)?.text ?? ""
    }

    /// What the row says in a column of ticks. A formula without a saved value counts as empty.
    package func tick(in column: Int) -> Tick {
        let text: String = text(in: column)
        return text.isEmpty || text.hasPrefix("=") ? .no : Tick(text)
    }

    /// All names under which the row knows its account, also `id:ID`.
    var names: [ScreenName] {
        guard let user else { return [] }
        let others: [ScreenName?] = [
            formerName, user.accountID.map { ScreenName(id: $0) }, earlier.flatMap { ScreenName($0.currentName) },
        ]
        return ([user.screenName] + others).compactMap { $0?.withoutVariant }
    }
}

extension String {
    /// What a cell has between commas or semicolons.
    var listedValues: [String] { split { $0 == "," || $0 == ";" }.map(String.init) }
}
