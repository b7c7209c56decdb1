import Tables
import Values

/// The owner's columns that a graph has. People pass graphs on, so it has only those that she names.
package enum GraphColumns {
    /// The columns that she may name: all but the accounts, and dmcheck's own for contacts, notes and refusals.
    static func offered(among headings: [String], accountColumn: Int) -> [Int] {
        let records: [Int] = RecordColumns(of: TableLayout(headings: headings, accountColumn: accountColumn)).all
        return headings.indices.filter { $0 != accountColumn && !records.contains($0) }
    }

    /// - Throws: if a wanted heading is not offered.
    package static func named(_ wanted: [String], among headings: [String], accountColumn: Int) throws(TableError)
        -> [Int]
    {
        // Commas separate the names, so a heading is named without its own.
        func key(_ heading: String) -> String { heading.foldedHeading.filter { $0 != "," } }
        let offered: [Int] = offered(among: headings, accountColumn: accountColumn)
        let known: [String] = (offered + [accountColumn]).filter(headings.indices.contains).map { key(headings[$0]) }
        if let odd = wanted.first(where: { !known.contains(key($0)) }) {
            let others: String = offered.prefix(20).map { TableError.quoted(headings[$0]) }.joined(separator: ", ")
            throw TableError(
                "a graph cannot have the column \(TableError.quoted(odd)), and never has contacts, notes or "
                    + "refusals; give --columns (over HTTP: columns=) some of \(others)", field: "columns")
        }
        return offered.filter { wanted.map(key).contains(key(headings[$0])) }
    }
}
