/// What an organiser has recorded about one person of a ``RandomWorld``, in any of the ways to write it down.
struct OwnersEntry: Hashable {
    enum Kind: Hashable {
        case refusal
        case contact
        case note(String)
        /// A cell in a column that she has added.
        case reply(String)
    }

    /// Her own word for a refusal in `flags`.
    static let ownWord: String = "refused"
    /// The columns of her registers, of which dmcheck knows no heading, and what they have for a record and for none.
    static let ownColumns: [(heading: String, yes: String, no: String, kind: Kind)] = [
        ("Ne pas contacter", "oui", "non", .refusal), ("Don't DM", "t", "f", .refusal),
        ("unsubscribed_at", "2020-02-03", "N/A", .refusal), ("status", "Opted out", "member", .refusal),
        ("Opt-out", "by phone", "0.0", .refusal), ("DM sent", "1.0", "0.0", .contact),
        ("progress", "messaged", "not contacted", .contact),
    ]

    /// The part that all names of an account and its id have in common, such as `p12`.
    let person: String
    let kind: Kind

    init(_ person: String, _ kind: Kind) { (self.person, self.kind) = (person, kind) }

    static func person(named name: String) -> String {
        String(name.trimmingPrefix("did:plc:").prefix { $0 != "-" && $0 != "." })
    }

    var isRefusal: Bool { kind == .refusal }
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
        if let own = OwnersEntry.ownColumns.first(where: { $0.heading == heading }) {
            return cell == own.yes ? [own.kind] : []
        }
        switch heading.replacing("dmcheck_", with: "").lowercased().filter(\.isLetter) {
        case "donotcontact", "markedat": return [.refusal]
        case "contactedat", "contacted": return [.contact]
        case "note": return [.note(cell)]
        case "reply": return [.reply(cell)]
        case "flags", "why":
            return cell.split(separator: " ").contains { $0 == "doNotContact" || $0 == OwnersEntry.ownWord }
                ? [.refusal] : []
        default: return []
        }
    }
}
