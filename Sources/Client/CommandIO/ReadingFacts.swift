import CheckClient
import Tables

extension FileReading {
    /// Where the accounts come from, and what is left out.
    package var sourceFacts: [(name: String, value: String)] {
        let facts: [(name: String, value: String?)] = [
            ("column of ids", idColumn.map(TableError.quoted)), ("sheet", sheet.map(TableError.quoted)),
            ("encoding", encoding),
        ]
        return facts.compactMap { fact in fact.value.map { (fact.name, $0) } } + omissionFacts
    }

    /// The sheets and ids that are not used, and the doubtful cells.
    package var omissionFacts: [(name: String, value: String)] {
        let others: String = otherSheets.map(TableError.quoted).joined(separator: ", ")
        let sheets: [(name: String, value: String)] =
            others.isEmpty ? [] : [("not read", "the rows of other sheets: \(others); --sheet chooses one")]
        return sheets + remarks.map { ("ids", $0) } + doubtFacts
    }

    /// The rows without an account. They are shown indented below the count of invalid rows.
    package var invalidFacts: [(name: String, value: String)] {
        let counts: [(name: String, count: Int)] = [("    empty cells", emptyCells), ("    no account", invalidCells)]
        return counts.filter { $0.count > 0 }.map { ($0.name, "\($0.count)") }
            + firstInvalid.map { ("      row \($0.line)", TableError.quoted($0.value)) }
    }

    /// The doubtful cells, and the hints on how the file was read.
    package var doubtFacts: [(name: String, value: String)] {
        let notes: [(name: String, value: String)] = (hints ?? []).map { ("note", $0) }
        guard let doubtfulCells, let firstDoubtful else { return notes }
        let cells: [String] = firstDoubtful.map { "row \($0.line) \(TableError.quoted($0.value))" }
        let more: String = doubtfulCells > cells.count ? ", ..." : ""
        let text: String =
            "\(doubtfulCells) \(doubtfulCells == 1 ? "cell" : "cells") may name a stranger: "
            + "\(cells.joined(separator: ", "))\(more); to confirm an account, write it as @name, without a link"
        return [("doubtful", text)] + notes
    }
}
