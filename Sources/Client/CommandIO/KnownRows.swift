import CheckClient
import Tables
import Values

/// The rows of a file of users whose verdicts are known.
package struct KnownRows: Sendable {
    package private(set) var users: [(line: Int, user: KnownUser)] = []
    package private(set) var invalid: [Tables.InvalidRow] = []
    /// Whether any row has a verdict of its own.
    package private(set) var hasVerdicts: Bool = false

    private let fileName: String
    private let commonVerdict: String?

    /// Without a common verdict, each user gets that of its row.
    package init(fileName: String, commonVerdict: String?) {
        self.fileName = fileName
        self.commonVerdict = commonVerdict
    }

    package mutating func append(_ rows: [TableRow], layout: TableLayout) throws {
        let columns = layout.headings.indices.filter { Self.word(layout.headings[$0]) == "verdict" }
        for row in rows {
            if let rejected = row.invalid { invalid.append(rejected) }
            guard let user = row.user else { continue }
            guard columns.count <= 1 else {
                throw CommandFailure("\(fileName) has two columns named verdict; remove one")
            }
            let cell = columns.first.flatMap { row.cells.dropFirst($0).first }
            let given = Self.word(cell?.text ?? (columns.isEmpty ? row.earlier?.verdict : nil) ?? "")
            hasVerdicts = hasVerdicts || !given.isEmpty
            // A wrong known answer would count against honest clients.
            if let verdict = commonVerdict, !given.isEmpty, given != verdict {
                throw CommandFailure(
                    "line \(row.line) has another verdict than \(verdict); to use the file's verdicts, give --known verdict"
                )
            }
            let verdict = commonVerdict ?? Tables.InvalidRow.shown(given)
            let known = KnownUser(screenName: user.screenName.folded, accountID: user.accountID?.text, verdict: verdict)
            users.append((row.line, known))
        }
    }

    /// A text in lower case, without blanks.
    private static func word(_ text: String) -> String { text.filter { !$0.isWhitespace }.lowercased() }
}
