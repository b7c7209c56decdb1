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

    /// How a valid name is written, from the strongest evidence of an account to the weakest.
    private enum Style: Comparable {
        /// A link, or `@name`.
        case marked
        case handle
        /// A name with an underscore, such as `old_gate`. Ordinary words and Bluesky handles have no underscores.
        case underscored
        /// `BBCNews`, `jack99`
        case mixed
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
                let isCapitalised: Bool = bytes.first?.isUppercase == true && !isMixedCase
                self = isCapitalised ? .capitalised : bytes.allSatisfy(\.isLowercase) ? .word : .mixed
            }
        }

        var isBare: Bool { self >= .underscored }
    }

    /// One of the first rows. Without a name, it has the style of a word.
    private typealias Sample = (row: Record, name: ScreenName?, style: Style)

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
    /// How many times as frequent one kind of cell must be to clearly outnumber another, and to make that one rare.
    private static let clearRatio: Int = 3, rareRatio: Int = 6
    /// A name with an underscore, such as `not_found`, must occur in this many rows to be treated as a possible remark.
    private static let manyRepeats: Int = 5
    private static let longestAbbreviation: Int = 3, mostHeadingRows: Int = 3

    /// The platform that the heading names. An `X` in a heading can mean other things, as in `handle_x`, so it is
    /// ignored if most cells are Bluesky handles.
    private(set) var platform: Platform?
    /// Whether the heading names a platform. The owner has then said that the words are accounts, so neither their
    /// spelling nor their repetition is a reason for doubt.
    private let isPlatformNamed: Bool
    private let column: Int
    private let firstLine: Int
    private let isDataset: Bool
    /// Whether this is a list of users with the heading `screenName`. Programs send such lists, and may mix the names
    /// of both platforms in one column.
    private let isFromProgram: Bool
    /// `false` for JSON objects, which have no title rows between them.
    private let mayHaveTitles: Bool
    /// The line numbers of the rows that end a group of several rows. Such a row is not a title.
    private let groupEnds: Set<Int>
    private let hasRareGaps: Bool, hasWideRows: Bool
    private var pattern = RowPattern()
    /// The number of links, `@names` and handles in the column, and how many of them are on Bluesky.
    private var strong: Int = 0, handles: Int = 0
    /// The names in those cells. They are also accepted where another row writes them as bare names.
    private var confirmed: Set<ScreenName> = []
    /// The number of different bare names in each style.
    private var underscored: Int = 0, words: Int = 0, capitalised: Int = 0
    /// Whether a capital letter sets titles apart from names.
    private var areTitlesCapitalised: Bool = false
    /// How many rows have each bare name that is repeated, and the median of that count over all bare names.
    private var repeats: [ScreenName: Int] = [:], usualRepeats: Int = 1
    /// Whether cells with hyperlinks mostly display labels, such as `Profile` or a person's name, and not accounts.
    private let hasLabels: Bool
    /// Whether the links may be those that a new workbook got for its names. They are no evidence about the column.
    private let hasAddedLinks: Bool
    /// The names in the first rows that might be headings. They are also doubtful in any later row that repeats them.
    private var possibleHeadings: [ScreenName?] = []
    private var section: Section = .top

    /// - Parameters:
    ///   - headerRow: see ``ReadingChoices/headerRow``.
    ///   - isAnswered: whether the file is an answer table.
    init(of column: Int, in table: ColumnChoice, hasHeader: Bool, headerRow: String?, isAnswered: Bool = false) {
        let accounts: [ScreenName?] = table.rows.map { AccountCell.account(in: $0.account(at: column)) }
        let known: Set<ScreenName?> = Set(accounts).subtracting([nil])
        let shown: Int = zip(table.rows, accounts).count { $1 != nil && known.contains(ScreenName(typed: $0[column])) }
        hasLabels = shown * 2 < known.count
        hasAddedLinks = isAnswered && !hasLabels
        let rows: ArraySlice<Record> = hasAddedLinks ? table.rows.map { $0.withoutLink(at: column) }[...] : table.rows
        let heading: Heading = table.columns.first { $0.index == column }?.heading ?? Heading("")
        isPlatformNamed = heading.platform != nil
        self.column = column
        firstLine = rows.first?.line ?? 0
        isDataset = table.purpose == .dataset
        isFromProgram = table.purpose == .users && heading.folded == "screenname"
        mayHaveTitles = table.origin != .objects
        let ends: [Bool] = rows.dropFirst(2).map(\.followsGap) + [rows.endIndex < TableLimits.sampleRows]
        groupEnds = Set(zip(rows.dropFirst(), ends).filter { !$0.followsGap && $1 }.map(\.0.line))
        hasRareGaps = rows.count(where: \.followsGap) * 2 < rows.count
        hasWideRows = rows.count { $0.filled > 1 } * 3 >= rows.count * 2
        let samples: [Sample] = rows.map { row in
            let name: ScreenName? = AccountCell.account(in: row.account(at: column))
            return (row, name, name.map { Style(row.account(at: column), $0) } ?? .word)
        }
        // A header of a single cell may be only a title, if it has several words or an empty row below it.
        let headings: [String] = table.columns.map(\.text).filter { !$0.isEmpty }
        let mayBeTitle: Bool =
            mayHaveTitles && headings.count == 1 && heading.meaning != .screenName
            && (headings[0].withoutBlanks.contains(" ") || rows.first?.followsGap == true)
        learn(samples, in: table, under: (!hasHeader || mayBeTitle) && headerRow == nil ? nil : heading)
        areTitlesCapitalised =
            mayHaveTitles && !isPlatformNamed && capitalsMarkTitles(in: samples, headerRow: headerRow)
        let named: [Sample] = samples.filter { $0.name != nil }
        platform = heading.platform == .x && handles * 2 > named.count ? nil : heading.platform
    }

    /// Learns what the rows usually look like, and which words at the top are unlike them.
    ///
    /// - Parameter heading: `nil` if the column's heading may be among the rows.
    private mutating func learn(_ samples: [Sample], in table: ColumnChoice, under heading: Heading?) {
        let top: ArraySlice<Sample> = samples.prefix(Self.mostHeadingRows).prefix { row, name, style in
            let isWord: Bool = style >= .word || style == .underscored && heading == nil && row.line == firstLine
            return name == nil || Heading.isGenerated(row[column]) || isWord && !row[column].contains(where: \.isNumber)
        }
        // Titles are capitalised, and a second table comes below an empty row. Neither shows what is usual.
        let skipped: Int = min(top.count, max(samples.count - 2, 1))
        let body: [Sample] = samples.dropFirst(skipped).filter { $0.name != nil }
        let gap: Int = body.dropFirst().first { $0.row.followsGap && hasRareGaps }?.row.line ?? .max
        let weakest: Style = samples.count { $0.style == .capitalised } * 2 > samples.count ? .capitalised : .word
        let usual: [Record] = body.filter { $0.style < .word || $0.style <= weakest && $0.row.line < gap }.map(\.row)
        pattern.learn(usual, in: table.columns.filter { $0.index != column })
        countStyles(of: samples)
        for (index, (row, name, style)) in top.enumerated() {
            let isNext: Bool = index == possibleHeadings.count
            let isLikely: Bool = isNext && (heading?.isExact != true || style == .capitalised && !isPlatformNamed)
            let isUnlike: Bool = pattern.isUnlike(row, least: !mayHaveTitles ? .max : isLikely ? 1 : 2)
            let isAboveGap: Bool = hasRareGaps && samples.dropFirst(index + 1).first?.row.followsGap == true
            let isRare: Bool = body.count { $2 == style } * Self.rareRatio + skipped < body.count(where: \.style.isBare)
            let isSetApart: Bool =
                heading == nil && style >= .word && (isAboveGap && row.filled == 1 || isRare && !isPlatformNamed)
            // The words above a header are notes.
            let isHeader: Bool =
                heading == nil && isUnlike || name != nil && mayHaveTitles && Heading(row[column]).isExact
            if isHeader || isNext && (name == nil || isUnlike || isSetApart) {
                possibleHeadings = top[...index].map(\.name)
            }
        }
        guard let (_, name, style) = samples.first, let text = name?.folded else { return }
        let hasTitles: Bool = hasRareGaps && samples.contains { $0.followsGap && $0.filled == 1 && $2 == .capitalised }
        let isSymbol: Bool = heading == nil && (text.isDigits || text.utf8.count == 1)
        let isTitle: Bool = areCapitalsRare && (heading == nil && !isPlatformNamed || hasTitles)
        if style == .capitalised ? isTitle : isSymbol { possibleHeadings.append(name) }
    }

    /// Whether capitalised words stand out among lower-case names, or divide the list into groups from its first row.
    private func capitalsMarkTitles(in all: [Sample], headerRow: String?) -> Bool {
        let starts: [Int] = all.indices.filter { all[$0].style == .capitalised || all[$0].row[column].contains(" ") }
        let hasGaps: Bool = all.indices.contains { $0 != 1 && all[$0].row.followsGap }
        let isDivided: Bool = starts.first == 0 && !hasGaps && headerRow != ReadingChoices.noColumn
        // Among names like `BBCNews`, the words must all be in one case, and each must have two rows or more below it.
        let isAlike: Bool = Set(starts.map { all[$0].row[column].contains(where: \.isLowercase) }).count == 1
        return all.contains { $2.isBare && $2 < .word && $0[column].utf8.contains(where: \.isUppercase) }
            ? isDivided && isAlike && zip(starts, starts.dropFirst() + [all.count]).allSatisfy { $1 - $0 > 2 }
            : isDivided && areCapitalsRare || underscored + words >= max(Self.clearRatio, 2 * capitalised)
    }

    /// Counts the names of each style, without the words that may be titles or in another table.
    private mutating func countStyles(of samples: [Sample]) {
        for (row, name, style) in samples {
            advance(to: row)
            guard let name else { continue }
            if !style.isBare {
                confirmed.insert(name)
                strong += 1
                if name.platform.definition.namesResemble == .domains { handles += 1 }
            } else if section == .top || section == .list, !Self.fillers.contains(name.folded) {
                repeats[name, default: 0] += 1
                guard repeats[name] == 1 else { continue }
                if style == .underscored { underscored += 1 }
                if style == .mixed || style == .word { words += 1 }
                if style == .capitalised { capitalised += 1 }
            }
        }
        if repeats.count > 1 { usualRepeats = repeats.values.sorted()[(repeats.count - 1) / 2] }
        repeats = repeats.filter { $0.value > 1 }
        section = .top
    }

    /// Whether the column consists mainly of links, `@names` or handles, and not of bare names. A capitalised word has
    /// half the weight of other bare names, because it may be a title.
    private var isStrong: Bool {
        let lead: Int = 2 * (strong - underscored - words) - capitalised
        return lead > 0 || lead == 0 && strong > 1
    }
    private var bare: Int { underscored + words + capitalised }
    private var areCapitalsRare: Bool { capitalised <= strong + underscored + words }

    /// Updates the current section. Call it for every row, in file order, before ``fit(of:in:wasDoubtful:)``.
    mutating func advance(to row: Record) {
        if row.followsGap, hasRareGaps, row.line > firstLine {
            section = .belowGap
        } else if section == .belowGap, !hasWideRows {
            section = .list
        }
        guard section != .list else { return }
        let text: String = (hasAddedLinks ? row.withoutLink(at: column) : row).account(at: column)
        let style: Style? = AccountCell.account(in: text).map { Style(text, $0) }
        let mayBeHeader: Bool = section == .belowGap && row.filled > 1 && style?.isBare != false
        if mayBeHeader, Heading(text).isAboutOthers || style ?? .word >= .word && pattern.isHeader(row) {
            section = .otherTable
        } else if let style, style != .capitalised, !text.isDigits, section != .otherTable || style < .mixed {
            section = .list
        }
    }

    /// The text to read a cell's account from. If the column displays account names, the visible text takes precedence
    /// over the hyperlink, because a spreadsheet keeps the old link when the text is corrected.
    func account(in row: Record, at column: Int) -> String {
        let row: Record = hasAddedLinks ? row.withoutLink(at: column) : row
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
        let row: Record = hasAddedLinks && !wasDoubtful ? row.withoutLink(at: column) : row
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
        guard section != .otherTable, !possibleHeadings.contains(name) else { return .doubtful }
        let count: Int = repeats[name, default: 0]
        let isRepeated: Bool = !isPlatformNamed && count >= Self.clearRatio * usualRepeats
        guard style != .underscored else { return isRepeated && count >= Self.manyRepeats ? .doubtful : .fits }
        let mayBeShortHandle: Bool =
            handles > 1 && handles * Self.clearRatio >= bare && name.folded.utf8.allSatisfy(\.isLetter)
        return isRepeated || mayBeTitle(name, style, in: row) || mayBeShortHandle ? .doubtful : .fits
    }

    /// Whether a word among bare names may be the title of the rows below it.
    private func mayBeTitle(_ name: ScreenName, _ style: Style, in row: Record) -> Bool {
        guard section != .belowGap else { return row.filled == 1 || areCapitalsRare && !isPlatformNamed }
        guard style == .capitalised else { return style == .word && row.followsGap && pattern.isUnlike(row, least: 2) }
        let isNameUnlike: Bool = areTitlesCapitalised && bare > Self.clearRatio
        if row.filled > 1 { return mayHaveTitles && areCapitalsRare && pattern.isUnlike(row, orHalf: isNameUnlike) }
        // Nothing tells the plural `Writers` from the name `Reuters`. A needless doubt is better than a stranger's verdict.
        let isSpeltAsTitle: Bool = areTitlesCapitalised || !isPlatformNamed && name.folded.hasSuffix("s")
        return hasWideRows && areCapitalsRare || mayHaveTitles && isSpeltAsTitle && !groupEnds.contains(row.line)
    }

    /// Judges a bare name among links, `@names` or handles.
    private func fit(ofWeaker name: ScreenName, _ style: Style) -> Fit {
        // Lists of users have always been allowed to mix platforms, so a name in them is rejected only on clear
        // evidence.
        guard isDataset || style != .underscored && strong >= Self.clearRatio * max(words + underscored, 1) else {
            return .doubtful
        }
        guard handles * 2 <= strong else { return .lacksDomain }
        guard style == .underscored || !possibleHeadings.contains(name) else { return .invalid }
        // An imported user cannot be flagged as doubtful, so a list of users rejects a possible title in any row.
        let isTitle: Bool = style == .capitalised && (section == .top || !isDataset)
        let isRemark: Bool =
            name.folded.utf8.allSatisfy(\.isLetter)
            && (name.folded.utf8.count <= Self.longestAbbreviation || repeats[name] != nil)
        return (isTitle || isRemark) && strong > bare ? .invalid : .doubtful
    }
}

extension Record {
    /// The row without the link of a cell, unless the cell's text is only a label for it.
    fileprivate func withoutLink(at column: Int) -> Record {
        guard !links.isEmpty, let link = links[column], !Heading(self[column]).isExact else { return self }
        let text: Substring = self[column].withoutBlanks
        let isNoAccount: Bool = AccountCell.isPlaceholder(text) || ColumnForm.fillers.contains(text.lowercased())
        guard
            isNoAccount
                || ScreenName(typed: self[column]).map({ $0.platform == ScreenName(typed: link)?.platform }) == true
        else { return self }
        var row: Record = self
        row.links[column] = nil
        return row
    }
}
