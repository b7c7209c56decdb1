import Values

/// A cell of the column `flags`. Its owner may have typed into it: the mark `doNotContact`, or any other word.
struct FlagCell {
    /// The flags that record contacts. A check cannot find them again, so it keeps them.
    static let marks: Set<AnswerFlag> = [.contactedElsewhere, .doNotContact]

    private(set) var known: Set<AnswerFlag> = []
    /// The words that dmcheck never writes.
    private(set) var otherWords: [String] = []

    init(_ text: String) {
        // A formula without a saved value is read as its text.
        guard !text.isEmpty, !text.hasPrefix("=") else { return }
        // Most cells have a single flag.
        if let flag = AnswerFlag(rawValue: text) {
            known = [flag]
            return
        }
        var spelt: [String] = []
        for word in text.split(whereSeparator: { $0.isWhitespace || $0 == "," || $0 == ";" }).map(String.init) {
            if let flag = AnswerFlag(rawValue: word) {
                known.insert(flag)
                continue
            }
            spelt.append(word.lowercased().filter(\.isLetter))
            if let mark = Self.marks.first(where: { $0.rawValue.lowercased() == spelt.last }) {
                known.insert(mark)
            } else {
                otherWords.append(word)
                if spelt[max(0, spelt.count - 3)...] == ["do", "not", "contact"] { known.insert(.doNotContact) }
            }
        }
    }

    /// Whether any text has the word `doNotContact`, in any letter case. An address that begins with it has not.
    static func hasMark(in text: String) -> Bool {
        let mark: String = AnswerFlag.doNotContact.rawValue
        guard text.utf8.count >= mark.utf8.count else { return false }
        // This runs for every cell, so the bytes are looked at first.
        var bytes: String = text
        let mayHave: Bool = bytes.withUTF8 { bytes in
            (0...bytes.count - mark.utf8.count).contains { start in
                bytes[start] | 0x20 == UInt8(ascii: "d")
                    && zip(bytes[start...], mark.utf8).allSatisfy { $0 | 0x20 == $1 | 0x20 }
            }
        }
        return mayHave
            && text.lowercased().split { !$0.isLetter && !"@.".contains($0) }.contains {
                $0 == mark.lowercased() || $0 == mark.lowercased() + "."
            }
    }
}

/// The cells among a row's answers that no check can find again. They stay, even if the row's account is corrected.
package struct LastingCells: Hashable, Sendable {
    /// `doNotContact`, from any column of flags or reasons in the row or from its ``RecordColumns``, and
    /// `contactedElsewhere`.
    package var marks: Set<AnswerFlag> = []
    /// The owner's words among the flags.
    package var words: [String] = []
    /// Those, and such words among the answers for another column of accounts.
    var typedWords: [String] = []
    /// As they are written.
    package var joinedAt: String = "", leftAt: String = "", groups: String = ""
}

extension EarlierAnswer {
    /// The flags that dmcheck knows. The marks count in any letter case, and commas may separate the words.
    package var knownFlags: Set<AnswerFlag> { FlagCell(flags).known }
}

extension TableRow {
    /// Whether its answer has the flag `contactedElsewhere`, or one of the ``TableLayout/columnsWithMarks`` has.
    package func isContactedElsewhere(alsoBy columns: [Int]) -> Bool {
        lasting.marks.contains(.contactedElsewhere)
            || columns.contains { $0 < cells.count && FlagCell(cells[$0].text).known.contains(.contactedElsewhere) }
    }

    /// The row without anything that tells of its marks, for a file that people pass on.
    ///
    /// - Parameter columns: see ``TableLayout/columnsWithMarks``.
    package func withoutMarks(in columns: [Int]) -> TableRow {
        var row: TableRow = self
        row.lasting = LastingCells()
        row.earlier?.flags = ""
        for column in columns where column < cells.count {
            let cell = FlagCell(cells[column].text)
            guard !cell.known.isDisjoint(with: FlagCell.marks) else { continue }
            row.cells[column] = Cell(cell.known.subtracting(FlagCell.marks).text)
        }
        return row
    }
}

extension TableLayout {
    /// Those of ``headings`` that have this name, also with dmcheck's prefix, and letter case and spaces aside.
    package func columns(headed name: String) -> [Int] {
        headings.indices.filter {
            headings[$0].foldedHeading.replacing(AnswerColumn.prefix, with: "") == name.lowercased()
        }
    }

    /// Those of ``headings`` that may tell of a mark, such as the answers for another column of accounts.
    package var columnsWithMarks: [Int] {
        headings.indices.filter { column in [AnswerColumn.flags, .why].contains { $0.isNamed(by: headings[column]) } }
    }
}
