import Tables
import Values

/// Tells the owner's columns of an answer table from those that dmcheck has written.
struct OwnColumns {
    /// The headings, in a form that is the same in a table and in its source.
    let names: [String]
    let own: [Int]
    /// The flags for other columns of accounts.
    let otherFlags: [Int]
    /// Whether the rows are the members of a group, which a check finds again.
    let isOfGroup: Bool

    /// - Parameter isSource: in a source, also what a group's pages have said counts as own.
    init(of layout: TableLayout, isSource: Bool) {
        let names: [String] = TableWriter.keys(for: layout.headings).map {
            $0.foldedHeading.replacing(AnswerColumn.prefix, with: "")
        }
        isOfGroup = !isSource && layout.isOfGroup && names[layout.accountColumn] == SourceFile.accountHeading
        let ofPages: [String] = isOfGroup ? [AnswerColumn.displayName, .bio, .groups].map(\.rawValue) : []
        // The answers for another column of accounts have its heading as their prefix.
        let stem: String = "_" + AnswerColumn.checkedAt.rawValue.lowercased()
        let prefixes: [String] = names.filter { $0.hasSuffix(stem) }.map { "\($0.dropLast(stem.count))_" }
        let others: Set<String> = Set(
            prefixes.flatMap { prefix in AnswerColumn.allCases.map { prefix + $0.rawValue.lowercased() } })
        self.names = names
        own = names.indices.filter {
            $0 != layout.accountColumn && !others.contains(names[$0])
                && !ofPages.contains(layout.headings[$0].replacing(AnswerColumn.prefix, with: ""))
        }
        otherFlags = layout.columnsWithMarks.filter {
            others.contains(names[$0]) && AnswerColumn.flags.isNamed(by: names[$0])
        }
    }
}
