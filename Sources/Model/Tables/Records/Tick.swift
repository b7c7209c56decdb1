import Values

/// What a cell says in a column that records contacts or refusals.
package enum Tick: Hashable, Sendable {
    case no
    case yes(at: Timestamp?)
    /// A date that could be two days.
    case someDay
    /// Any other text. It may mean yes as well as no.
    case other

    /// The one table of words for no and yes. It has those of spreadsheets, databases, R and pandas.
    private static let words: [String: Bool] = {
        let no: String = """
            no n f false 0 0.0 0,0 - – ☐ na n/a #n/a <na> nan nat none null \
            nein non não nao nee nie ne nej nei ei nem nu нет ні όχι falsch faux falso onwaar fałsz
            """
        let yes: String = """
            yes y t true 1 1.0 1,0 x ✓ ✔ ☑ ☒ ✅ \
            ja j oui sí si sì sim tak ano kyllä igen da да так ναι wahr vrai verdadero verdadeiro vero waar prawda
            """
        return Dictionary(
            uniqueKeysWithValues: no.split(separator: " ").map { (String($0), false) }
                + yes.split(separator: " ").map { (String($0), true) })
    }()

    package init(_ cell: String) {
        if let isYes = Self.answer(in: cell) {
            self = isYes ? .yes(at: nil) : .no
            return
        }
        switch CellDate(String(cell.withoutBlanks)) {
        case .time(let time): self = time.milliseconds > 0 ? .yes(at: time) : .someDay
        case .ambiguous: self = .someDay
        case .unreadable: self = .other
        }
    }

    /// Whether the cell says yes or no; `nil` if it has another text. An empty one says no.
    static func answer(in cell: String) -> Bool? {
        guard cell.utf8.count <= TableLimits.shownCharacters else { return nil }
        let word: String = cell.comparable
        return word.isEmpty ? false : words[word]
    }

    package var isYes: Bool { self != .no && self != .other }

    /// - Parameter now: the time of a tick without a certain date.
    package func time(now: Timestamp) -> Timestamp? {
        switch self {
        case .no: nil
        case .yes(let time): time ?? now
        case .someDay, .other: now
        }
    }
}

extension String {
    /// The text on one line, without the characters that a terminal would not show as they are.
    var typable: String {
        split(whereSeparator: \.isWhitespace).map { word in
            String(String.UnicodeScalarView(word.unicodeScalars.filter { String($0).shown() == String($0) }))
        }.joined(separator: " ")
    }

    /// The text without letter case, spaces and invisible characters.
    var comparable: String {
        guard utf8.contains(where: { $0 >= 0x7F }) else {
            return String(
                decoding: utf8.lazy.filter { $0 > .space }.map { $0.isLetter ? $0 | 0x20 : $0 }, as: UTF8.self)
        }
        return typable.filter { $0 != " " }.lowercased()
    }
}
