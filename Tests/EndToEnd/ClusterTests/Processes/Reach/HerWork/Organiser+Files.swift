import Foundation
import LocalCluster
import Testing

// Her steps with spreadsheets and `check`.
extension Organiser {
    func stepWithFiles() async throws {
        switch draw(from: Array(0..<12)) {
        case 0...3:
            let name: String = try chance() ? drawTable() : newRegister()
            for kind in [.refusal, drawKind(), drawKind()] { try enter(kind, into: name) }
        case 4: try await write(drawOutput(), by: "check \(Self.sender)")
        case 5: try await checkAgain(drawTable())
        case 6, 7: try await update()
        case 8: try await makeWorkList(of: drawTable(), into: drawOutput())
        case 9, 10: try await leaveOut(drawTable(), drawTable())
        default: try await makeGraph(of: drawTable())
        }
    }

    /// One that has rows, and mostly one with entries.
    func drawTable() -> String {
        let names: [String] = kept.keys.sorted().filter { (try? table($0))?.rows.isEmpty == false }
        return draw(from: names + names.filter { kept[$0] != [] }.flatMap { [$0, $0] })
    }

    /// Mostly the name of a file that she has.
    func drawOutput() -> String {
        draw(from: [drawTable(), drawTable(), drawTable(), Self.workbook, fresh("table") + ".csv"])
    }

    private func drawKind() -> OwnersEntry.Kind {
        draw(from: [.refusal, .refusal, .contact, .contact, .note(fresh("Asked ")), .reply(fresh("Later "))])
    }

    func enter(_ kind: OwnersEntry.Kind, into name: String) throws {
        var table: OwnersTable = try self.table(name)
        let hasAnswers: Bool = !table.columns("canWrite").isEmpty
        let ways: [(heading: String, text: String)] =
            switch kind {
            case .refusal:
                [("doNotContact", "TRUE"), ("Do not contact", "x"), ("do-not-contact", "yes")]
                    + (hasAnswers
                        ? [("flags", "doNotContact"), ("flags", OwnersEntry.ownWord), ("why", "doNotContact")] : [])
            case .contact: [("contactedAt", "2020-01-30"), ("Contacted", "yes")]
            case .note(let text): [("note", text)]
            case .reply(let text): [("reply", text)]
            }
        let (heading, text): (String, String) = draw(from: ways)
        let column: String = heading.replacing(" ", with: "")
        let isShared: Bool = ["flags", "why"].contains(heading)
        guard let row = drawRow(of: table, where: { isShared || table[$0, column].isEmpty }) else { return }
        if table.columns(column).isEmpty { table.add(heading) { _ in "" } }
        table[row, column] = heading == "flags" ? (table.flags(row) + [text]).joined(separator: " ") : text
        try table.save(to: world.path(name))
        kept[name, default: []].insert(OwnersEntry(table.people[row], kind))
        note("she types \(text) under \(heading) for \(table.people[row]) into \(name)")
        lastChanged = name
    }

    private func checkAgain(_ name: String) async throws {
        let output: String = chance() ? name : drawOutput()
        let entries: Set<OwnersEntry> = try table(name).entries
        guard try await write(output, by: "check ~/\(name) \(Self.sender)") != nil else { return }
        kept[output, default: []].formUnion(entries)
        lastChanged = output
    }

    private func update() async throws {
        let name: String = chance() ? "followers.csv" : drawTable()
        if try await run("check \(Self.sender) --update ~/\(name)") != nil { lastChanged = name }
    }

    /// Without an output file, she must get the list, and nobody may be missing from it.
    func makeWorkList(of name: String, into output: String? = nil) async throws {
        let source: OwnersTable = try table(name)
        // The option is refused for a table that records no contacts.
        let notContacted: Bool = chance() && !(source.columns("contactedAt") + source.columns("contacted")).isEmpty
        let line: String = "check ~/\(name) \(Self.sender) --only canWrite\(notContacted ? " --not-contacted" : "")"
        let made: OwnersTable?
        if let output {
            made = try await write(output, by: line)
        } else {
            made = try await run(line, mayBeRefused: false).map(OwnersTable.init(text:))
        }
        guard let made else { return }
        if try judge(workList: made, by: knownEntries(in: source), notContacted: notContacted) { tally.fromFiles += 1 }

        let people: [String] = source.people
        let withRecords: Set<String> = Set(source.entries.map(\.person)).union(
            source.rows.indices.filter { source.flags($0).contains("contactedElsewhere") }.map { people[$0] })
        let free: [Int] = source.rows.indices.filter {
            isIdentified(row: $0, of: source) && canWrite(to: people[$0]) && !withRecords.contains(people[$0])
        }
        let missing: Set<String> = Set(free.map { people[$0] }).subtracting(made.people)
        try #require(missing == [], story)
    }

    /// A second campaign among her followers or in a new list, without the people of two files.
    private func leaveOut(_ first: String, _ second: String) async throws {
        let isOneOption: Bool = draw(from: [true, false, false])
        let list: String = isOneOption || chance() ? "" : "~/\(try newList())"
        let files: String = "--except ~/\(first) \(isOneOption ? "" : "--except") ~/\(second)"
        guard let text = try await run("check \(list) \(Self.sender) \(files) --only canWrite") else { return }
        let excluded: [OwnersEntry] = try [first, second].map(table).flatMap { table in
            table.rows.indices.filter { isIdentified(row: $0, of: table) }.map {
                OwnersEntry(table.people[$0], .refusal)
            }
        }
        if try judge(workList: OwnersTable(text: text), by: Set(excluded), notContacted: false) { tally.fromFiles += 1 }
    }

    private func makeGraph(of name: String) async throws {
        let output: String = chance() ? "follows.graphml" : drawTable()
        guard try await run("check ~/\(name) --ask dm,followings --graph ~/\(output)") != nil else { return }
        let graph: String = Files.lines(world.path(output)).joined()
        let hasRecords: Bool = ["Asked ", "Later ", "2020-01-30", "Opted out", "health"].contains { graph.contains($0) }
        try #require(!hasRecords, story)
        guard kept[output] == [] else { return }
        kept[output] = nil
        lastChanged = name
    }
}
