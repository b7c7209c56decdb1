import Tables

/// The cells of a file that say whether a row's account was contacted.
package struct ContactedCells: Sendable {
    private let columns: [Int]
    private let headings: [String]

    package init(in columns: [Int], headings: [String]) {
        self.columns = columns
        self.headings = headings
    }

    package func showContact(in row: TableRow) -> Bool {
        columns.contains { column in
            let text: String = ContactColumns.text(of: row, in: column).answerText
            return !Self.isFormula(text) && ContactColumns.Tick(text) != .notContacted
        }
    }

    /// - Throws: if an account's cell has the text of a formula, whose result may be yes as well as no.
    package func requireValues(in rows: [TableRow]) throws(TableError) {
        for row in rows where row.user != nil {
            for column in columns where Self.isFormula(ContactColumns.text(of: row, in: column)) {
                throw TableError(
                    "row \(row.line) has a formula without a saved value in the column "
                        + "\(TableError.quoted(headings[column])), so it is not known who was contacted; open the "
                        + "workbook in a spreadsheet, save it, and give it again", field: "contactedColumn")
            }
        }
    }

    private static func isFormula(_ text: String) -> Bool { text.hasPrefix("=") }
}
