import CheckClient
import Tables

extension FileReading {
    /// The doubtful cells, and the hints on how the file was read.
    var doubtFacts: [(name: String, value: String)] {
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
