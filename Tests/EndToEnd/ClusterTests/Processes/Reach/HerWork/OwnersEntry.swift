/// What an organiser has recorded about one person of a ``RandomWorld``, in any of the ways to write it down.
struct OwnersEntry: Hashable {
    enum Kind: Hashable {
        case refusal
        /// ``unknownWord`` in `flags`. She means a refusal, but dmcheck cannot know that.
        case unknownWord
        case contact
        case note(String)
        /// A cell in a column that she has added.
        case reply(String)
    }

    static let unknownWord: String = "refused"

    /// The part that all names of an account and its id have in common, such as `p12`.
    let person: String
    let kind: Kind

    init(_ person: String, _ kind: Kind) { (self.person, self.kind) = (person, kind) }

    static func person(named name: String) -> String {
        String(name.trimmingPrefix("did:plc:").prefix { $0 != "-" && $0 != "." })
    }

    var isRefusal: Bool { kind == .refusal || kind == .unknownWord }
    var isContactOrNote: Bool {
        if case .note = kind { true } else { kind == .contact }
    }
}

extension OwnersTable {
    /// The person of each row.
    var people: [String] { self["account"].map(OwnersEntry.person(named:)) }

    var entries: Set<OwnersEntry> { Set(rows.indices.flatMap(entries(inRow:))) }

    func entries(inRow row: Int) -> [OwnersEntry] {
        let person: String = OwnersEntry.person(named: self[row, "account"])
        return zip(headings, rows[row]).flatMap { Self.kinds(of: $1, under: $0) }.map { OwnersEntry(person, $0) }
    }

    private static func kinds(of cell: String, under heading: String) -> [OwnersEntry.Kind] {
        guard !cell.isEmpty else { return [] }
        switch heading.replacing("dmcheck_", with: "").lowercased().filter(\.isLetter) {
        case "donotcontact", "markedat": return [.refusal]
        case "contactedat", "contacted": return [.contact]
        case "note": return [.note(cell)]
        case "reply": return [.reply(cell)]
        case "flags", "why":
            let meanings: [String: OwnersEntry.Kind] = [
                "doNotContact": .refusal, OwnersEntry.unknownWord: .unknownWord,
            ]
            return cell.split(separator: " ").compactMap { meanings[String($0)] }
        default: return []
        }
    }
}
