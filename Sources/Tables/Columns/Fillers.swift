import Values

/// Words that people type where there is no account: `no`, `TBD`, `unknown`. Each is a valid name on X, and a stranger's.
///
/// An account of such a name is written with `@`.
struct Fillers {
    /// Whether most accounts of the column are written so that they can be nothing else.
    private let isAmongMarked: Bool
    private let isDataset: Bool
    private var repeated: Set<String> = []

    static let usual: Set<String> = [
        "deactivated", "deleted", "empty", "false", "inactive", "kein", "keine", "keiner", "keins", "link", "missing",
        "na", "nan", "nein", "nil", "no", "non", "none", "nope", "null", "pending", "private", "profile", "protected",
        "suspended", "tba", "tbc", "tbd", "todo", "true", "unbekannt", "undefined", "unknown", "xxx", "yes",
    ]

    init(_ rows: ArraySlice<Record>, column: Int, purpose: ReadingOptions.Purpose) {
        let texts: [String] = rows.map { $0.account(at: column) }
        var (marked, seen): ([String], Set<String>) = ([], [])
        for text in texts {
            guard let name = ScreenName(typed: text)?.folded else { continue }
            if CellShape(text).certainty == 2 {
                marked.append(name)
            } else if !seen.insert(name).inserted {
                repeated.insert(name)
            }
        }
        repeated.subtract(marked)
        isAmongMarked = marked.count > seen.subtracting(Self.usual).count
        isDataset = purpose == .dataset
    }

    func contains(_ text: String, _ name: ScreenName) -> Bool {
        guard isAmongMarked || isDataset, name.folded.utf8.allSatisfy(\.isLetter),
            text.withoutBlanks.utf8.allSatisfy(\.isLetter)
        else { return false }
        return Self.usual.contains(name.folded)
            || isAmongMarked
                && (name.folded.utf8.count <= AccountCell.longestAbbreviation || repeated.contains(name.folded))
    }
}
