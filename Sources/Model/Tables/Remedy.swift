import Values

/// The last sentence of an error message about a file. It suggests the option, the command or the conversion with which
/// the file can be read.
package struct Remedy: Hashable, Sendable {
    /// The text that precedes the suggested options.
    package static let optionMark: String = ", use: "

    package let text: String
    /// The options with their values, as they are typed in a shell.
    private(set) var options: String?

    /// Whether the evidence for it is weak, so that any other remedy is better.
    var isGuess: Bool = false

    init(_ text: String) { self.text = text }

    init(if condition: String, use options: String) {
        text = "If \(condition)\(Self.optionMark)\(options)"
        self.options = options
    }

    /// What to do with the link to a group or to an online spreadsheet; `nil` for any other text.
    package init?(forLink link: String) {
        guard let plain = WrittenName.trimmed(link), let host = WrittenName.page(plain)?.host else { return nil }
        let address = String(plain.prefix { $0 != "?" && $0 != "#" })
        let followers: String = XPlatform.partialFollowers.reduce(address) {
            $0.replacing("/" + $1, with: "/followers")
        }
        if host == "docs.google.com" {
            text = "In Google Sheets, choose File > Download > .xlsx or CSV, and run: dmcheck check FILE"
        } else if let group = AccountGroup(address: followers) {
            text = "To read the \(group.label), run: dmcheck check \(followers)"
        } else {
            return nil
        }
    }

    /// Quotes user-supplied text as one shell argument; `nil` if the text is too long or is not safe in a shell.
    static func word(_ text: String) -> String? {
        let isSafe: Bool =
            text.utf8.count < 200 && text.allSatisfy { $0.isLetter || $0.isNumber || " ._-@:".contains($0) }
        return isSafe && !text.hasPrefix("-") ? "\"\(text)\"" : nil
    }
}

extension TableError {
    /// The options with which the description ends, if they would read the file.
    package var advisedOptions: String? { remedy?.options }
}

/// The errors for a file whose column of accounts is ambiguous.
extension ColumnChoice {
    /// The number of rows whose cells are searched for accounts within longer texts.
    private static let searchedRows: Int = 200

    func twoColumns(_ first: Column, _ second: Column) -> TableError {
        let labels: [String] = [first, second].sorted { $0.index < $1.index }.map(label)
        var error: TableError = unclear("two columns hold accounts, \(labels[0]) and \(labels[1])")
        error.rivalColumns = [first.index + 1, second.index + 1]
        return error
    }

    /// - Parameter option: the option whose value caused the error, if the user gave one.
    func unclear(_ cause: String, option: Option? = nil) -> TableError {
        let chooser: Option = option ?? .names
        let shown: [Column] = columns.filter { !$0.text.isEmpty || $0.shape.filled > 0 }
        return TableError(
            cause,
            advice:
                "; choose one with \(chooser.flag) HEADING or \(chooser.flag) NUMBER (over HTTP: \(chooser.rawValue)=). "
                + "The columns are: " + TableError.listing(shown.map(label)), field: option?.rawValue ?? "screenName",
            remedy: chooser == .ids
                ? Remedy(if: "the names are enough", use: "--id-column none") : remedy(among: columns))
    }

    /// The number of a column, with its heading or else its first cell.
    func label(_ column: Column) -> String {
        let text: String = hasHeader ? column.text : rows.lazy.map { $0[column.index] }.first { !$0.isEmpty } ?? ""
        return "\(column.index + 1) \(TableError.quoted(text))"
    }

    /// Suggests where else the accounts may be, if the chosen column has none.
    func remedy(insteadOf chosen: Int) -> Remedy? {
        columns.contains { $0.index == chosen && $0.shape.names > 0 }
            ? nil : remedy(among: columns.filter { $0.index != chosen })
    }

    private func remedy(among candidates: [Column]) -> Remedy? {
        func weight(_ column: Column) -> Int {
            let shape: ColumnShape = column.shape
            let isWeak: Bool =
                column.heading.isAboutOthers || column.meaning == .name && shape.isProse || !shape.isMostlyNames
            let byHeading: Int = isHeadedAsAccounts(column) ? 4 * shape.names : 0
            return byHeading + 8 * shape[.marked, .address, .certainID]
                + (isWeak ? 0 : shape.names + shape[.domain, .plain])
        }
        let best: Column? = candidates.filter { !$0.heading.isForeign && weight($0) > 0 }.max {
            weight($0) < weight($1)
        }
        var byColumn: Remedy? = best.map {
            Remedy(if: "the accounts are in column \(label($0))", use: "--column \($0.index + 1)")
        }
        if let best, best.shape[.marked, .address] > 0 || isHeadedAsAccounts(best) { return byColumn }
        byColumn?.isGuess = true
        if let path = nestedPath() { return Remedy(if: "the accounts are inside its JSON", use: "--column \(path)") }
        let texts: [String] = rows.prefix(Self.searchedRows).flatMap { $0.cells.map(\.text) }
        if let remedy = texts.lazy.compactMap(Remedy.init(forLink:)).first { return remedy }
        let hasMixedCells: Bool = texts.contains { text in
            CellShape(text) == .other
                && CellShape.ofWords(in: text).contains { $0.certainty == 2 || $0 == .plain && text.contains("_") }
        }
        guard hasMixedCells, best?.shape.isProse ?? true else { return byColumn }
        return Remedy(
            "Its cells have other text beside the accounts; give each account its own cell, as with Text to Columns in a spreadsheet, and save that as CSV"
        )
    }

    /// The path into the JSON values that leads to the most accounts, quoted as a shell argument.
    private func nestedPath() -> String? {
        var weights: [String: Int] = [:]
        for row in rows {
            for column in columns where [.openBrace, .openBracket].contains(row[column.index].utf8.first ?? 0) {
                for (path, weight) in NestedColumn.paths(to: row.cells[column.index], at: [column.text]) {
                    weights[path, default: 0] += weight * weight
                }
            }
        }
        // If the weights are equal, the path that is last in alphabetical order wins, so `handle` is preferred to
        // `did`.
        return weights.sorted { ($0.value, $0.key) > ($1.value, $1.key) }.lazy.compactMap { Remedy.word($0.key) }.first
    }
}
