import Values

/// The titles of a table's groups, as the column `groups` has them. A group is known by its position.
///
/// A stranger may have chosen a title. So it is made one line without the separator, and unlike every other title.
package struct GroupTitles: Hashable, Sendable {
    package static let separator: String = "; "
    /// In code points, before anything is added to tell two titles apart.
    package static let longestTitle: Int = 100

    package let all: [String]
    /// Every title by which an earlier table may name a group, because it was read with other groups then.
    private let byTitle: [String: Int]

    /// - Parameter groups: each with the title that the platform gave. An empty title is replaced by the group's label.
    package init(_ groups: [(kind: AccountGroup.Kind, title: String)]) {
        let plain: [String] = groups.map { Self.cleaned($0.title) ?? Self.cleaned($0.kind.label) ?? "" }
        // The key stays the same in whatever order the groups are given.
        let keyed: [String] = zip(plain, groups).map { title, group in
            group.kind.key.map { "\(title) (\($0.prefix(Self.longestTitle)))" } ?? title
        }
        var titles: [String] = []
        for (position, title) in plain.enumerated() {
            var unique: String = plain.count { $0 == title } > 1 ? keyed[position] : title
            while titles.contains(unique) { unique += " (\(position + 1))" }
            titles.append(unique)
        }
        all = titles
        byTitle = Dictionary([titles, keyed, plain].flatMap { zip($0, $0.indices) }) { first, _ in first }
    }

    /// The cell of an account in the groups at these positions.
    package func cell(where isNamed: (Int) -> Bool) -> String {
        all.indices.filter(isNamed).map { all[$0] }.joined(separator: Self.separator)
    }

    /// The titles in a cell.
    package static func titles(in cell: String) -> [String] {
        cell.unicodeScalars.split(separator: ";").map { String(Substring($0).withoutBlanks) }.filter { !$0.isEmpty }
    }

    /// `nil` if the title is that of no group here.
    package func position(of title: String) -> Int? {
        // A table has an apostrophe before a text that looks like a formula, and a spreadsheet may keep it.
        byTitle[title] ?? (title.hasPrefix("'") ? byTitle[String(title.dropFirst())] : nil)
    }

    /// The groups that a cell names.
    package func positions(in cell: String) -> Set<Int> { Set(Self.titles(in: cell).compactMap(position)) }

    /// `nil` if nothing visible remains.
    private static func cleaned(_ title: String) -> String? {
        let scalars: [Unicode.Scalar] = title.unicodeScalars.prefix(longestTitle).map { scalar in
            let isJoiner: Bool = (0x200C...0x200D).contains(scalar.value)
            return scalar == ";" ? "," : scalar.isBlank && !isJoiner ? " " : scalar
        }
        let words: [Unicode.Scalar] = Array(scalars.split(separator: " ").joined(separator: [" "]))
        let line: Substring = String(String.UnicodeScalarView(words)).withoutBlanks
        return line.isEmpty ? nil : String(line)
    }
}
