import CheckClient
import CommandIO

import enum Values.ProfileField

/// Writes what `users show --all` shows. The ties of others and the follows come last and page by page, because there may be millions.
struct PersonalDataOutput {
    private typealias Fact = (String, String)

    let name: String
    let client: ClusterClient

    func write(asJSON: Bool) async throws {
        let data: Verbatim<PersonalData> = try await client.send(Call.personalData(of: name).verbatim)
        if asJSON { try await writeJSON(data.json) } else { try await writeText(data.value) }
    }

    /// Writes the node's object, with the listings as two further members.
    private func writeJSON(_ data: JSONValue) async throws {
        Terminal.put(String(try data.line.dropLast()))
        try await writeMember("tiesOfOthers", .personalTies(of: name))
        try await writeMember("follows", .personalFollows(of: name))
        Terminal.output("}")
    }

    private func writeMember<Item>(_ member: String, _ listing: Call<Page<Item>>) async throws {
        Terminal.put(",\"\(member)\":[")
        var separator: String = "\n"
        for try await item in client.items(of: listing.verbatimItems()) {
            Terminal.put(separator + (try item.json.line))
            separator = ",\n"
        }
        Terminal.put("]")
    }

    private func writeText(_ data: PersonalData) async throws {
        let sections: [[Fact]] = [Self.facts(of: data)] + data.profiles.map(Self.facts) + data.rows.map(Self.facts)
        Terminal.output(sections.map { TextTable.facts($0) }.joined(separator: "\n\n"))
        if !data.events.isEmpty {
            var table = TextTable("TIME", "EVENT", "DETAILS")
            Terminal.output(([""] + table.lines(data.events.map(Event.cells))).joined(separator: "\n"))
        }

        try await writeTable(.personalTies(of: name), TextTable("DATASET", "ACCOUNT", "TIES AND CHANGES")) {
            [$0.dataset, $0.screenName, ($0.ties.map(\.words) + $0.changes.map(\.words)).joined(separator: "; ")]
        }
        let lists: [String: ListDirection] = try await client.listDirections()
        let table = TextTable("RELATION", "NAME", "ACCOUNT", "LISTED AS", "SERVICE", "WHEN")
        try await writeTable(.personalFollows(of: name), table) { Self.cells(of: $0, lists) }
    }

    /// Writes nothing if the listing is empty.
    private func writeTable<Item>(_ listing: Call<Page<Item>>, _ table: TextTable, cells: @escaping (Item) -> [String])
        async throws
    {
        var output = ListingOutput<Item>(json: false, table: table, cells: cells)
        var isEmpty: Bool = true
        for try await item in client.items(of: listing.verbatimItems()) {
            if isEmpty { Terminal.output("") }
            isEmpty = false
            try output.add(item)
        }
        if !isEmpty { output.end() }
    }

    private static func facts(of data: PersonalData) -> [Fact] {
        var facts: [Fact] = [
            ("names", data.names.isEmpty ? "-" : data.names.joined(separator: ", ")),
            ("account", data.accountID ?? "-"),
        ]
        facts += data.accountMismatches.map(\.fact) + data.tasks.map(\.fact) + data.verdicts.map(\.fact)
        for known in data.knownAnswers {
            facts.append(
                ("known answer", "\(known.service): \(known.verdict)\(known.accountID.map { ", account \($0)" } ?? "")")
            )
        }
        if data.doNotContact { facts.append(("do not contact", "yes")) }
        for contact in data.contacts {
            if let time = contact.contactedAt {
                let author: String = contact.contactedBy.map { ", by \($0)" } ?? ""
                facts.append(("contacted", "in \(contact.dataset), \(Wording.time(time))\(author)"))
            }
            if !contact.note.isEmpty { facts.append(("note", "in \(contact.dataset): \(contact.note)")) }
        }
        let roles: [String: String] = ["groupOwner": "owner of a group", "title": "named in a title"]
        return facts + data.roles.map { (roles[$0.role] ?? $0.role, "in \($0.dataset): \($0.text)") }
    }

    private static func facts(of profile: AccountProfile) -> [Fact] {
        [("profile", "")]
            + ProfileField.allCases.compactMap { field in profile.text(of: field).map { ("  \(field.rawValue)", $0) } }
    }

    private static func facts(of row: PersonalData.Row) -> [Fact] {
        let cells: [Fact] = zip(row.headings, row.cells).filter { !$1.isEmpty }.map { ("  \($0)", $1) }
        let ties: [Fact] = row.ties.map { ("  tie", $0.words) }
        let changes: [Fact] = row.changes.map { ("  change", $0.words) }
        return [("row in the dataset", row.dataset)] + cells + ties + changes
    }

    private static func cells(of follow: PersonalFollow, _ lists: [String: ListDirection]) -> [String] {
        let periods: [String] = follow.periods.map {
            "\(Wording.time($0.validFrom)) to \($0.validTo.map(Wording.time) ?? "now"), by \($0.client)"
        }
        return [
            Relation.verb(follow.direction, in: lists[follow.service]), follow.screenName, follow.accountID ?? "-",
            follow.listedAs.isEmpty ? "-" : follow.listedAs.joined(separator: " "), follow.service,
            periods.isEmpty ? "only in a list that does not count" : periods.joined(separator: "; "),
        ]
    }
}

extension PersonalData.Tie {
    fileprivate var words: String {
        let parts: [(holds: Bool, words: String)] = [
            (followsSender, "follows \(sender)"), (followedBySender, "is followed by \(sender)"),
            (blocked, "blocks or is blocked by \(sender)"),
        ]
        let found: [String] = parts.filter(\.holds).map(\.words)
        return found.isEmpty ? "no tie with \(sender)" : found.joined(separator: ", ")
    }
}

extension PersonalData.Change {
    fileprivate var words: String { "\(change) since \(Wording.time(at))" }
}
