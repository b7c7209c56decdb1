import Values

/// Goes through the records of a file, and gathers all that is unclear about them into one refusal.
package struct RecordSurvey: Sendable {
    /// What the records are read for.
    package enum Use: Sendable {
        /// Only the marks are passed on.
        case answers
        /// Contacts count too, and no record may be missed.
        case records
        /// It also asks about the places that seem to hold records, unless the owner has named some.
        case workList
    }

    /// A place that seems to hold records.
    private struct Suspect: Sendable {
        let guess: RecordGuess
        let heading: String
        /// `nil` for a tick, and for a sheet.
        let value: String?
        var rows: Int = 0

        var name: String { heading + (value.map { "=" + $0 } ?? "") }
    }

    /// With more values than this, a column whose heading is suspect is named as a whole.
    private static let fewValues: Int = 5
    /// These have the words of strangers.
    private static let profileTexts: [AnswerColumn] = [.displayName, .bio, .groups]

    private let use: Use
    private var layout = TableLayout(headings: [], accountColumn: 0)
    /// The marked rows, by the name of their place. The name is empty for the word `doNotContact`.
    private var refusals: [String: Int] = [:]
    private var contacts: Int = 0
    private var suspects: [Suspect] = []
    /// The suspect headings that have only records below them, so that `=*` selects the right rows.
    private var isAllRecords: [String: Bool] = [:]
    /// The rows with each of the first ticks under a suspect heading.
    private var ticked: [String: [String: Int]] = [:]
    private var overlooked: OverlookedRefusals = OverlookedRefusals()
    /// The headings that have more suspect values than are kept.
    private var crowded: Set<String> = []
    /// The first values of each column of ticks, and the columns that have another text among them.
    private var values: [Int: [String]] = [:], unclear: [Int: RecordGuess] = [:]
    private var formula: (line: Int, column: Int)?
    /// The first of the rows that may have refused and have no readable account, and the number of all.
    private var unreadable: [Int: String] = [:], unreadableCount: Int = 0

    package init(for use: Use) { self.use = use }

    // MARK: Reading

    package mutating func add(_ rows: [TableRow], of layout: TableLayout) {
        self.layout = layout
        let records = RecordColumns(of: layout)
        let deciding: [(places: [RecordColumns.Place], guess: RecordGuess)] =
            [(records.ofRefusals, .refusal)] + (use == .answers ? [] : [(records.ofContacts, .contact)])
        if use == .workList { overlooked.add(rows, of: layout, by: records) }
        var ticks: [Int: RecordGuess] = [:]
        for (places, guess) in deciding {
            // Once she has said which text counts in a column, the others do not.
            let explained: [Int] = places.filter { $0.test != .tick }.flatMap(\.columns)
            for column in places.flatMap(\.columns) where !explained.contains(column) { ticks[column] = guess }
        }
        let formulaColumns: [Int] = use == .answers ? [] : deciding.flatMap(\.places).flatMap(\.columns)
        let suspectColumns: [(column: Int, guess: RecordGuess?)] = suspectColumns(beside: records)
        let sheets: [RecordColumns.Place] = suspectSheets
        for row in rows where !row.isBesideList {
            let cell: String = row.text(in: layout.accountColumn)
            // A repeated row of headings has text in every column.
            guard
                row.user != nil
                    || !AccountCell.isPlaceholder(cell.withoutBlanks) && cell != layout.headings[layout.accountColumn]
            else { continue }
            for (column, guess) in ticks where row.user != nil || guess == .refusal { read(column, of: row, as: guess) }
            if formula == nil, row.user != nil,
                let column = formulaColumns.first(where: { row.text(in: $0).hasPrefix("=") })
            {
                formula = (row.line, column)
            }
            let isContacted: Bool = use != .answers && records.contact(in: row) != .no
            if isContacted { contacts += 1 }
            var mayHaveRefused: Bool = row.lasting.marks.contains(.doNotContact)
            if mayHaveRefused {
                refusals[records.ofRefusals.first { $0.has(row) }?.name ?? "", default: 0] += 1
            } else if use == .workList {
                let isDue: Bool = !isContacted && row.user != nil
                for suspect in suspects(in: row, columns: suspectColumns, sheets: sheets)
                where asks(about: suspect.guess) && (suspect.guess == .refusal || isDue) {
                    note(suspect)
                    if suspect.guess == .refusal { mayHaveRefused = true }
                }
            }
            guard mayHaveRefused, row.user == nil, use != .answers else { continue }
            unreadableCount += 1
            if unreadable.count < TableLimits.shownColumns { unreadable[row.line] = cell }
        }
    }

    /// Adds what the same file has shown for another column of accounts.
    package mutating func merge(_ other: RecordSurvey) {
        suspects += other.suspects.filter { suspect in !suspects.contains { $0.name == suspect.name } }
        isAllRecords.merge(other.isAllRecords) { $0 && $1 }
        crowded.formUnion(other.crowded)
        unreadableCount += other.unreadableCount - other.unreadable.keys.count { unreadable[$0] != nil }
        unreadable.merge(other.unreadable) { own, _ in own }
    }

    private mutating func read(_ column: Int, of row: TableRow, as guess: RecordGuess) {
        let text: String = row.text(in: column)
        guard !text.isEmpty else { return }
        if unclear[column] == nil, row.tick(in: column) == .other {
            unclear[column] = guess
            values[column, default: []].insert(text, at: 0)
        } else if values[column]?.count ?? 0 <= TableLimits.shownColumns, values[column]?.contains(text) != true {
            values[column, default: []].append(text)
        }
    }

    private func asks(about guess: RecordGuess) -> Bool {
        use == .workList && (guess == .refusal ? layout.records.refused : layout.records.contacted).isEmpty
    }

    /// The owner's other columns, each with the guess about its heading.
    private func suspectColumns(beside records: RecordColumns) -> [(column: Int, guess: RecordGuess?)] {
        guard asks(about: .refusal) || asks(about: .contact) else { return [] }
        let known: [Int] = (records.ofRefusals + records.ofContacts).filter { $0.test == .tick }.flatMap(\.columns)
        return layout.headings.enumerated().filter { column, heading in
            column != layout.accountColumn && !known.contains(column)
                && !Self.profileTexts.contains { $0.isNamed(by: heading) }
        }.map { ($0.offset, RecordGuess(heading: $0.element)) }
    }

    private var suspectSheets: [RecordColumns.Place] {
        guard asks(about: .refusal) else { return [] }
        return layout.sheetLists.compactMap {
            layout.placeOfRefusals(named: RecordPlaces.sheetPrefix + $0.name.typable)
        }
    }

    private mutating func suspects(
        in row: TableRow, columns: [(column: Int, guess: RecordGuess?)], sheets: [RecordColumns.Place]
    ) -> [Suspect] {
        var found: [Suspect] = sheets.filter { $0.has(row) }.map {
            Suspect(guess: .refusal, heading: $0.name, value: nil)
        }
        if !row.lasting.typedWords.isEmpty {
            let (heading, words) = (AnswerColumn.flags.rawValue, row.lasting.typedWords.joined(separator: " "))
            isAllRecords[heading] = true
            found.append(Suspect(guess: .refusal, heading: heading, value: words.typable))
        }
        for (column, guess) in columns {
            let text: String = row.text(in: column)
            guard !text.isEmpty else { continue }
            var heading: String { layout.headings[column].typable }
            guard let guess else {
                found += RecordGuess.values(in: text).map {
                    Suspect(guess: $0.guess, heading: heading, value: $0.value)
                }
                continue
            }
            // The result of a formula without a saved value may be a tick.
            let (name, tick): (String, Tick) = (heading, text.hasPrefix("=") ? .someDay : Tick(text))
            isAllRecords[name] = isAllRecords[name] != false && tick != .no
            if tick.isYes, ticked[name]?.count ?? 0 <= Self.fewValues {
                ticked[name, default: [:]][text.typable, default: 0] += 1
            }
            if tick != .no {
                found.append(Suspect(guess: guess, heading: name, value: tick.isYes ? nil : text.typable))
            }
        }
        return found
    }

    private mutating func note(_ suspect: Suspect) {
        let value: String? = suspect.value?.comparable
        let others: [Int] = suspects.indices.filter { suspects[$0].heading == suspect.heading }
        if let known = others.first(where: { suspects[$0].value?.comparable == value }) {
            suspects[known].rows += 1
        } else if others.count < TableLimits.shownColumns || value == nil {
            suspects.append(Suspect(guess: suspect.guess, heading: suspect.heading, value: suspect.value, rows: 1))
        } else {
            crowded.insert(suspect.heading)
        }
    }

    // MARK: The result

    /// The places about which the owner is asked.
    package var question: RecordPlaces {
        func names(_ guess: RecordGuess) -> [String] { askedAbout.filter { $0.guess == guess }.map(\.name) }
        return RecordPlaces(refused: names(.refusal), contacted: names(.contact))
    }

    /// Whether there is such a place, or another sheet that may be one.
    package var hasQuestion: Bool {
        let sheets: [String] = layout.notes.otherSheets + [layout.notes.sheet].compactMap(\.self)
        return !question.isEmpty || !overlooked.faults(beside: []).isEmpty
            || asks(about: .refusal) && sheets.contains { RecordGuess(heading: $0) == .refusal }
    }

    private var askedAbout: [Suspect] {
        var asked: [Suspect] = []
        for suspect in suspects {
            let column: [Suspect] = suspects.filter { $0.heading == suspect.heading }
            if column.count <= Self.fewValues || isAllRecords[suspect.heading] != true {
                asked += column.count > 1 && suspect.value == nil ? byValue(suspect) : [suspect]
            } else if !asked.contains(where: { $0.heading == suspect.heading }) {
                let rows: Int = column.map(\.rows).reduce(0, +)
                asked.append(
                    Suspect(guess: suspect.guess, heading: suspect.heading, value: RecordPlaces.anyText, rows: rows))
            }
        }
        // A sheet that cannot be read whole may have anybody.
        let unread: [Suspect] = faultySheets.map {
            Suspect(guess: .refusal, heading: RecordPlaces.sheetPrefix + $0.name.typable, value: nil)
        }
        return asked + unread.filter { sheet in asks(about: .refusal) && !asked.contains { $0.name == sheet.name } }
    }

    /// Beside other text, each tick is named as a value. Then she can leave out any place, and the others still read the file.
    private func byValue(_ ticks: Suspect) -> [Suspect] {
        guard let values = ticked[ticks.heading], values.count <= Self.fewValues else { return [ticks] }
        return values.sorted { $0.key < $1.key }.map {
            Suspect(guess: ticks.guess, heading: ticks.heading, value: $0, rows: $1)
        }
    }

    private var faultySheets: [SheetList] {
        layout.sheetLists.filter { $0.fault != nil && $0.name != layout.notes.sheet }
    }

    /// What else keeps the records from being read, each with its remedy.
    package var faults: [(text: String, field: String)] {
        let missing: RecordPlaces = RecordColumns(of: layout).missing
        let columns: String = TableError.listing(layout.headings.map(TableError.quoted))
        let sheets: String = TableError.listing(layout.notes.otherSheets.map(TableError.quoted))
        var faults: [(text: String, field: String)] =
            (missing.refused.map { ($0, RecordGuess.refusal) } + missing.contacted.map { ($0, .contact) }).map {
                name, guess in
                let text: String =
                    "it lacks \(TableError.quoted(name)), which was named as the place of \(guess.noun); give "
                    + "\(guess.option) another place, or none. Its columns are \(columns)"
                return (text + (sheets.isEmpty ? "" : ", and its other sheets \(sheets)"), guess.field)
            }
        for (column, guess) in unclear.sorted(by: { $0.key < $1.key }) {
            let heading: String = layout.headings[column]
            let form: Substring = Remedy.word(heading)?.dropLast() ?? "\"HEADING"
            faults.append(
                (
                    "the column \(TableError.quoted(heading)) has text that is not yes, no or a date. Its values are "
                        + "\(TableError.listing(values[column, default: []].map(TableError.quoted))); name those that count with "
                        + "\(guess.option) \(form)=VALUE\", or any text with \(guess.option) \(form)=*\"", guess.field
                ))
        }
        if let (line, column) = formula {
            faults.append(
                (
                    "row \(line) has a formula without a saved value in the column \(TableError.quoted(layout.headings[column])), "
                        + "so it is not known who has refused or was contacted; open the workbook in a spreadsheet, save it, and "
                        + "give it again", RecordGuess.contact.field
                ))
        }
        for sheet in faultySheets {
            faults.append(
                ("the sheet \(TableError.quoted(sheet.name)) cannot be read whole: \(sheet.fault ?? "")", "refused"))
        }
        faults += overlooked.faults(beside: layout.records.refused).map { ($0, "refused") }
        guard unreadableCount > 0 else { return faults }
        let rows: [String] = unreadable.sorted { $0.key < $1.key }.map {
            "row \($0.key) \(TableError.quoted($0.value))"
        }
        let more: String = unreadableCount > rows.count ? " and \(unreadableCount - rows.count) more" : ""
        let text: String =
            "a refusal would mark nobody in \(rows.joined(separator: ", "))\(more), so another row or list could offer that "
            + "person; correct each such account, or empty its cell if there is none"
        return faults + [(text, "refused")]
    }

    /// The one refusal of the file; `nil` if its records are clear.
    ///
    /// - Parameter further: another fault, to be named with the others.
    package func refusal(also further: String? = nil) -> TableError? {
        let asked: [Suspect] = askedAbout
        var parts: [(text: String, field: String)] = [RecordGuess.refusal, .contact].compactMap { guess in
            let places: [String] = asked.filter { $0.guess == guess }.map {
                "\(TableError.quoted($0.name)) (\(Self.rows($0.rows))\(crowded.contains($0.heading) ? " or more" : ""))"
            }
            guard !places.isEmpty else { return nil }
            let text: String =
                "it may record \(guess.noun) in \(places.joined(separator: ", ")); name the places that do, or none, with "
            return (text + "\(guess.option) (over HTTP: \(guess.field)=)", guess.field)
        }
        parts += crowded.sorted().filter { isAllRecords[$0] != true }.map {
            (
                "\(TableError.quoted($0)) has more such values than are named here; tick those rows in a column",
                "refused"
            )
        }
        parts += faults + (further.map { [($0, RecordGuess.contact.field)] } ?? [])
        guard let first = parts.first else { return nil }
        var error = TableError(parts.map(\.text).joined(separator: ". Also, "), field: first.field)
        error.question = question
        return error
    }

    /// Where the refusals came from, or that the file had none.
    package var sourcesOfRefusals: String {
        let named: [String] = RecordColumns(of: layout).ofRefusals.map(\.name)
        let sources: [String] =
            named.map { "\(Self.rows(refusals[$0] ?? 0)) by \(TableError.quoted($0))" }
            + (refusals[""].map { ["\(Self.rows($0)) by the word doNotContact"] } ?? [])
        return sources.isEmpty ? "the file has none" : sources.joined(separator: ", ")
    }

    /// The same for contacts.
    package var sourcesOfContacts: String {
        let named: [String] = RecordColumns(of: layout).ofContacts.map { TableError.quoted($0.name) }
        return named.isEmpty ? "the file has none" : "\(Self.rows(contacts)) by \(named.joined(separator: ", "))"
    }

    private static func rows(_ count: Int) -> String { count == 1 ? "1 row" : "\(count) rows" }
}

extension RecordGuess {
    fileprivate var noun: String { self == .refusal ? "refusals" : "contacts" }
    fileprivate var option: String { self == .refusal ? "--refused" : "--contacted-column" }
    fileprivate var field: String { self == .refusal ? "refused" : "contactedColumn" }
}
