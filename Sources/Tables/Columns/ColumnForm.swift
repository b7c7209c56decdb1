import Values

/// The notation in which a column writes its accounts (its "form"), inferred from the first rows. A cell that does not
/// match this form is flagged as doubtful, or rejected as invalid.
///
/// On X almost every word is somebody's account name. If a title or a remark were looked up as a name, its row would
/// get the verdict of an unrelated account.
struct ColumnForm {
    enum Fit {
        case fits, doubtful, invalid
        /// A bare name among Bluesky handles. It is invalid, and the summary explains why.
        case lacksDomain
    }

    /// How a valid name is written, ordered from the strongest evidence of an account to the weakest. The last three
    /// styles are called "bare" names.
    private enum Style {
        /// A link, or `@name`.
        case marked
        case handle
        /// A name with an underscore, such as `old_gate`. Ordinary words and Bluesky handles have no underscores.
        case underscored
        case word
        /// `Journalists`, `PRESS`, `NGOs`
        case capitalised

        init(_ text: String, _ name: ScreenName) {
            let length: Int = name.folded.utf8.count
            let bytes = (text.utf8.count == length ? text[...] : WrittenName.trimmed(text) ?? "").utf8
            if bytes.count != length || name.isID {
                self = .marked
            } else if let sign = bytes.first(where: { !$0.isLetter && !$0.isDigit }) {
                self = sign == UInt8(ascii: "_") ? .underscored : .handle
            } else {
                let isMixedCase: Bool =
                    bytes.dropFirst().contains(where: \.isUppercase) && bytes.dropLast().contains(where: \.isLowercase)
                self = bytes.first?.isUppercase == true && !isMixedCase ? .capitalised : .word
            }
        }

        var isBare: Bool { self != .marked && self != .handle }
    }

    /// The part of the file that a row is in. An empty row may be followed by a title or by an unrelated table. That
    /// part ends at the next row that looks like an account.
    private enum Section { case top, list, belowGap, otherTable }

    /// What people and formulas write for "no account". An account with such a name is written with `@`.
    static let fillers: Set<String> = [
        "0", "deactivated", "deleted", "empty", "false", "inactive", "kein", "keine", "keiner", "keins", "link",
        "missing", "na", "nan", "nein", "nil", "no", "non", "none", "nope", "null", "pending", "private", "profile",
        "protected", "suspended", "tba", "tbc", "tbd", "todo", "true", "unbekannt", "undefined", "unknown", "xxx",
        "yes",
    ]
    /// One kind of cell clearly outnumbers another if it is this many times as frequent.
    private static let clearRatio: Int = 3
    /// A name with an underscore, such as `not_found`, must occur in this many rows to be treated as a possible remark.
    private static let manyRepeats: Int = 5
    private static let longestAbbreviation: Int = 3

    /// The platform that the heading names. An `X` in a heading can mean other things, as in `handle_x`, so it is
    /// ignored if most cells are Bluesky handles.
    private(set) var platform: Platform?
    private let column: Int
    private let firstLine: Int
    private let isDataset: Bool
    /// Whether this is a list of users with the heading `screenName`. Programs send such lists, and may mix the names
    /// of both platforms in one column.
    private let isFromProgram: Bool
    /// `false` for JSON objects, which have no title rows between them.
    private let mayHaveTitles: Bool
    /// The line numbers of the rows that end a group of several rows and are followed by an empty row. Such a row is
    /// not a title.
    private let groupEnds: Set<Int>
    private let hasRareGaps: Bool
    private let hasWideRows: Bool
    /// The columns that have a capitalised word above the first empty row. In any other column, such a word indicates
    /// the header of a new table.
    private let wordColumns: Set<Int>
    /// The number of links, `@names` and handles in the column, and how many of them are on Bluesky.
    private var strong: Int = 0, handles: Int = 0
    /// The names in those cells. They are also accepted where another row writes them as bare names.
    private var confirmed: Set<ScreenName> = []
    /// The number of different bare names in each style.
    private var underscored: Int = 0, words: Int = 0, capitalised: Int = 0
    /// Whether any name is written like `BBCNews` or `Old_Gate`. Then a capital letter is not unusual.
    private var hasMixedCase: Bool = false
    /// How many rows have each bare name, and the median of those counts.
    private var repeats: [ScreenName: Int] = [:], usualRepeats: Int = 1
    /// Whether cells with hyperlinks mostly display labels, such as `Profile` or a person's name, and not account
    /// names.
    private var hasLabels: Bool = false
    /// The names in the first rows that might be headings. They are also doubtful in any later row that repeats them.
    private var possibleHeadings: [ScreenName?] = []
    private var section: Section = .top

    /// - Parameter mayHaveHeading: no header was found, or only a title, and the user has not named the header's row.
    init(
        _ rows: ArraySlice<Record>, column: Int, heading: Heading, mayHaveHeading: Bool, origin: ColumnPlan.Origin,
        purpose: ReadingOptions.Purpose
    ) {
        self.column = column
        firstLine = rows.first?.line ?? 0
        isDataset = purpose == .dataset
        isFromProgram = purpose == .users && heading.folded == "screenname"
        mayHaveTitles = origin != .objects
        groupEnds = Set(
            zip(rows.dropFirst(), rows.dropFirst(2)).filter { !$0.followsGap && $1.followsGap }.map(\.0.line))
        hasRareGaps = rows.count(where: \.followsGap) * 2 < rows.count
        hasWideRows = rows.count { $0.filled > 1 } * 3 >= rows.count * 2
        let firstBlock: ArraySlice<Record> = rows.prefix(TableLimits.titleRows).prefix {
            !$0.followsGap || $0.line == rows.first?.line
        }
        wordColumns = Set(firstBlock.flatMap { row in row.cells.indices.filter { CellShape(row[$0]) == .word } })
        let names: [ScreenName?] = rows.map { AccountCell.account(in: $0.account(at: column)) }
        let hasTitles: Bool = countStyles(of: rows, names)
        let isMostlyX: Bool = handles * 2 <= names.count { $0 != nil }
        platform = heading.platform == .x && !isMostlyX ? nil : heading.platform
        let known: Set<ScreenName?> = Set(names).subtracting([nil])
        hasLabels =
            zip(rows, names).count { $1 != nil && known.contains(ScreenName(typed: $0[column])) } * 2 < known.count
        findPossibleHeadings(in: rows, names, mayHaveHeading: mayHaveHeading, hasTitles: hasTitles)
    }

    private mutating func findPossibleHeadings(
        in rows: ArraySlice<Record>, _ names: [ScreenName?], mayHaveHeading: Bool, hasTitles: Bool
    ) {
        // Detect additional header rows: they have no number or date in the columns where every later row has one.
        let body: ArraySlice<Record> = rows.dropFirst(min(2, max(rows.count - 2, 1)))
        let numeric: [Int] = (body.first?.cells.indices ?? 0..<0).filter { index in
            body.count > 1 && body.allSatisfy { CellShape($0[index]).isNumeric }
        }
        possibleHeadings = zip(rows, names).prefix { row, _ in
            let shapes: [CellShape] = numeric.map { CellShape(row[$0]) }
            let hasText: Bool = shapes.contains { $0 != .empty } || numeric.first == 0
            return hasText && !shapes.contains(where: \.isNumeric)
        }.map(\.1)
        // If a title such as `Twitter accounts` was taken for the header, the real heading is among the first data
        // rows.
        possibleHeadings += names.prefix(mayHaveTitles ? 2 : 0).filter { name in
            name.map { $0.folded.utf8.allSatisfy(\.isLetter) && Heading($0.folded).isExact } ?? false
        }
        guard let first = rows.first, let name = names[0], mayHaveHeading || hasTitles else { return }
        let isOnlyWord: Bool =
            words == 1 && underscored >= Self.clearRatio || name.folded.isDigits || name.folded.utf8.count == 1
        if Style(first[column], name) == .capitalised ? areCapitalsRare : mayHaveHeading && isOnlyWord {
            possibleHeadings.append(name)
        }
    }

    /// Counts the names of each style. Returns whether the column seems to have titles: a capitalised word that is
    /// alone in its row, below an empty row. Such words are not counted.
    private mutating func countStyles(of rows: ArraySlice<Record>, _ names: [ScreenName?]) -> Bool {
        var hasTitles: Bool = false
        for (row, name) in zip(rows, names) {
            advance(to: row)
            guard let name else { continue }
            let style = Style(row.account(at: column), name)
            if style.isBare, style != .capitalised, row[column].utf8.contains(where: \.isUppercase) {
                hasMixedCase = true
            }
            if !style.isBare {
                confirmed.insert(name)
                strong += 1
                if name.platform.definition.namesResemble == .domains { handles += 1 }
            } else if section == .belowGap || section == .otherTable {
                hasTitles = hasTitles || style == .capitalised && row.filled == 1
            } else if !Self.fillers.contains(name.folded) {
                repeats[name, default: 0] += 1
                guard repeats[name] == 1 else { continue }
                if style == .underscored { underscored += 1 }
                if style == .word { words += 1 }
                if style == .capitalised { capitalised += 1 }
            }
        }
        if repeats.count > 1 { usualRepeats = repeats.values.sorted()[(repeats.count - 1) / 2] }
        section = .top
        return hasTitles
    }

    /// Whether the column consists mainly of links, `@names` or handles, and not of bare names. A capitalised word has
    /// half the weight of other bare names, because it may be a title.
    private var isStrong: Bool {
        let lead: Int = 2 * (strong - underscored - words) - capitalised
        return lead > 0 || lead == 0 && strong > 1
    }
    private var areCapitalsRare: Bool { capitalised <= strong + underscored + words }

    /// Updates the current section. Call it for every row, in file order, before ``fit(of:in:wasDoubtful:)``.
    mutating func advance(to row: Record) {
        if row.followsGap, hasRareGaps, row.line > firstLine {
            section = .belowGap
        } else if section == .belowGap, !hasWideRows {
            section = .list
        }
        guard section != .list else { return }
        let text: String = row.account(at: column)
        let style: Style? = AccountCell.account(in: text).map { Style(text, $0) }
        if section == .belowGap, row.filled > 1, style?.isBare != false, beginsTable(row) {
            section = .otherTable
        } else if let style, style != .capitalised, !text.isDigits, section != .otherTable || style != .word {
            section = .list
        }
    }

    private func beginsTable(_ row: Record) -> Bool {
        let shapes: [CellShape] = row.cells.map { CellShape($0.text) }
        let hasNewHeading: Bool = shapes.indices.contains {
            $0 != column && shapes[$0] == .word && !wordColumns.contains($0)
        }
        return Heading(row[column]).isAboutOthers
            || hasNewHeading && !shapes.contains { $0.isNumeric || $0.certainty > 0 }
    }

    /// The text to read a cell's account from. If the column displays account names, the visible text takes precedence
    /// over the hyperlink, because a spreadsheet keeps the old link when the text is corrected.
    func account(in row: Record, at column: Int) -> String {
        guard !row.links.isEmpty, !hasLabels, let link = row.links[column], let shown = ScreenName(typed: row[column]),
            ScreenName(typed: link)?.platform == shown.platform, !Self.fillers.contains(shown.folded),
            !Heading(shown.folded).isExact
        else { return row.account(at: column) }
        return row[column]
    }

    /// Whether a syntactically valid name must be rejected in this column, even if its row has an id. This applies to
    /// placeholders for "no account", and to names of another platform than the heading's.
    func excludes(_ text: String, _ name: ScreenName, isNumber: Bool) -> Bool {
        if let platform, platform != name.platform { return CellShape(text) != .address && !name.isUnmistakable }
        guard isDataset || isStrong || isNumber || text == "0" && !isFromProgram else {
            return name.folded.utf8.count <= 4 && AccountCell.isPlaceholder(text.withoutBlanks)
        }
        return Self.fillers.contains(name.folded) && Style(text, name).isBare
    }

    /// Decides whether a name matches the column's form, for a row that has no reliable id.
    ///
    /// - Parameter wasDoubtful: an earlier answer table flags the row as doubtful. The flag is kept, because the
    ///   neighbouring rows that caused the doubt may since have been removed.
    func fit(of name: ScreenName, in row: Record, wasDoubtful: Bool = false) -> Fit {
        let text: String = account(in: row, at: column)
        let other: String? =
            row.links[column]
            ?? WrittenName.markdownLink(text[...]).flatMap { $0.label.hasPrefix("@") ? String($0.label) : nil }
        if let linked = other.flatMap(ScreenName.init(typed:)) {
            // The owner may have replaced the text with a placeholder such as "none", and left the old link in the
            // cell.
            let shown: String = row[column].withoutBlanks.lowercased()
            let isWithdrawn: Bool = !hasLabels && Self.fillers.contains(shown) && !Heading(shown).isExact
            return linked == name && !isWithdrawn ? .fits : .doubtful
        }
        guard !isFromProgram else { return .fits }
        let style = Style(text, name)
        guard style.isBare else {
            // Among accounts on X, a rare domain name is more probably a web site.
            return style == .handle && strong > 2 * Self.clearRatio * max(handles, 1) && !name.isUnmistakable
                ? .doubtful : .fits
        }
        guard !confirmed.contains(name) else { return .fits }
        guard !wasDoubtful else { return .doubtful }
        if isStrong, style != .underscored || strong >= Self.clearRatio * underscored {
            return fit(ofWeaker: name, style)
        }
        let count: Int = repeats[name, default: 0]
        let isRepeated: Bool = count >= Self.clearRatio * usualRepeats
        guard style != .underscored else { return isRepeated && count >= Self.manyRepeats ? .doubtful : .fits }
        let mayBeShortHandle: Bool =
            handles > 1 && handles * Self.clearRatio >= repeats.count && name.folded.utf8.allSatisfy(\.isLetter)
        let isOutsideList: Bool = section == .otherTable || possibleHeadings.contains(name)
        return isRepeated || mayBeTitle(name, style, in: row) || mayBeShortHandle || isOutsideList ? .doubtful : .fits
    }

    /// Whether a word among bare names may be the title of the rows below it.
    private func mayBeTitle(_ name: ScreenName, _ style: Style, in row: Record) -> Bool {
        guard section != .belowGap else { return row.filled == 1 || areCapitalsRare }
        guard style == .capitalised, row.filled == 1 else { return false }
        if hasWideRows, areCapitalsRare { return true }
        // In a plain list, only spelling distinguishes a title from a name. A capitalised word may be a title if it is
        // a plural, or if the other names are in lower case.
        let isListInLowerCase: Bool = areCapitalsRare && !hasMixedCase && underscored + words > Self.clearRatio
        return mayHaveTitles && !groupEnds.contains(row.line) && (name.folded.hasSuffix("s") || isListInLowerCase)
    }

    /// Judges a bare name among links, `@names` or handles.
    private func fit(ofWeaker name: ScreenName, _ style: Style) -> Fit {
        // Lists of users have always been allowed to mix platforms, so a name in them is rejected only on clear
        // evidence.
        guard isDataset || style != .underscored && strong >= Self.clearRatio * max(words + underscored, 1) else {
            return .doubtful
        }
        guard handles * 2 <= strong else { return .lacksDomain }
        guard !possibleHeadings.contains(name) else { return .invalid }
        // An imported user cannot be flagged as doubtful, so a list of users rejects a possible title in any row.
        let isTitle: Bool = style == .capitalised && (section == .top || !isDataset)
        let isRemark: Bool =
            name.folded.utf8.allSatisfy(\.isLetter)
            && (name.folded.utf8.count <= Self.longestAbbreviation || repeats[name, default: 0] > 1)
        return (isTitle || isRemark) && strong > repeats.count ? .invalid : .doubtful
    }
}
