import Foundation
import LocalCluster
import TestSupport
import Testing

// Her steps with `start --open` and its datasets.
extension Organiser {
    /// What her node must know.
    struct NodeRecords {
        /// The contacts and notes of each dataset.
        var datasets: [String: Set<OwnersEntry>] = [:]
        var refusals: Set<OwnersEntry> = []
        /// Those whom she has deleted. The node keeps no name of them that it could export.
        var erased: Set<String> = []

        /// What a work list of this dataset must respect.
        func entries(for name: String) -> Set<OwnersEntry> {
            refusals.union(datasets[name] ?? []).union(
                datasets.values.joined().filter { $0.kind == .contact })
        }
    }

    func stepAtNode() async throws {
        guard !cluster.datasets.isEmpty else { return try await add(newList()) }
        let name: String = draw(from: cluster.datasets.keys.sorted())
        switch draw(from: Array(0..<12)) {
        case 0, 1: return try await add(chance() ? drawTable() : newRegister())
        case 2...5: try await record(in: name)
        case 6, 7: try await export(name, into: drawOutput())
        case 8: try await exportWorkList(of: name)
        case 9, 10: try await deletePerson(in: name)
        default: try await delete(name)
        }
        try await lookAtDatasets()
    }

    func add(_ file: String) async throws {
        let name: String = fresh("campaign")
        // The months pass only for the platform, so the node would reuse the answers of earlier ones.
        try await run("dataset add ~/\(file) --name \(name) \(Self.sender) --max-age 0", mayBeRefused: false)
        let isDone: Bool = try await poll(within: .seconds(120), every: .milliseconds(10)) {
            try await computer.get("datasets/\(name)").json["waiting"] == 0
        }
        try #require(isDone, story)
        let blocked: Set<String> = cluster.erased.intersection(cluster.refusals.map(\.person))
        let entries: Set<OwnersEntry> = knownEntries(in: try table(file)).filter { !blocked.contains($0.person) }
        cluster.refusals.formUnion(entries.filter { $0.kind == .refusal })
        cluster.datasets[name] = entries.filter { $0.kind == .contact }
        try await lookAtDatasets()
    }

    private func rows(of name: String) async throws -> OwnersTable {
        let answer: Answer = try await computer.get("datasets/\(name)/export?format=csv")
        try #require(answer.status == 200, story)
        return try OwnersTable(text: answer.text)
    }

    private func record(in name: String) async throws {
        let table: OwnersTable = try await rows(of: name)
        let withNote: Set<String> = Set(table.entries.filter(\.isContactOrNote).map(\.person))
        let people: [String] = table.people
        guard let row = drawRow(of: table, where: { !table[$0, "accountID"].isEmpty && !withNote.contains(people[$0]) })
        else { return }
        let text: String = fresh("Called")
        let ways: [(option: String, kind: OwnersEntry.Kind)] = [
            ("--do-not-contact", .refusal), ("--contacted", .contact), ("--text \(text)", .note(text)),
        ]
        let (option, kind): (String, OwnersEntry.Kind) = draw(from: ways)
        try await run("dataset note \(name) \(table[row, "accountID"]) \(option)", mayBeRefused: false)
        if kind == .refusal {
            cluster.refusals.insert(OwnersEntry(people[row], kind))
        } else {
            cluster.datasets[name, default: []].insert(OwnersEntry(people[row], kind))
        }
    }

    /// From now on the file is a part of her records.
    private func export(_ name: String, into file: String) async throws {
        guard let table = try await write(file, by: "dataset export \(name)", mayBeRefused: false) else { return }
        let identified: Set<String> = Set(table["accountID"].map(OwnersEntry.person(named:)))
        kept[file, default: []].formUnion(cluster.datasets[name, default: []])
        kept[file, default: []].formUnion(cluster.refusals.filter { identified.contains($0.person) })
        lastChanged = file
    }

    private func exportWorkList(of name: String) async throws {
        let notContacted: Bool = chance()
        let line: String = "dataset export \(name) --only canWrite\(notContacted ? " --not-contacted" : "")"
        guard let table = try await write(drawOutput(), by: line) else { return }
        _ = try judge(workList: table, by: cluster.entries(for: name), notContacted: notContacted)
    }

    /// Somebody asks to be erased, mostly after refusing. A second campaign then names them again.
    private func deletePerson(in name: String) async throws {
        let ids: [String] = try await rows(of: name)["accountID"].filter { !$0.isEmpty }
        let marked: [String] = ids.filter {
            cluster.refusals.contains(OwnersEntry(OwnersEntry.person(named: $0), .refusal))
        }
        guard !ids.isEmpty else { return }
        let id: String = draw(from: marked + marked + [draw(from: ids)])
        let person: String = OwnersEntry.person(named: id)
        try await run("users delete id:\(id)", mayBeRefused: false)
        cluster.erased.insert(person)
        cluster.datasets = cluster.datasets.mapValues { $0.filter { $0.person != person } }
        if chance() { try await add(newList(of: [person, "friend"])) }
    }

    private func delete(_ name: String) async throws {
        guard try await run("dataset delete \(name)") != nil else { return }
        let entries: Set<OwnersEntry> = cluster.datasets.removeValue(forKey: name) ?? []
        let lost: Set<OwnersEntry> = entries.filter(\.isContactOrNote)
        try #require(lost == [], story)
    }

    func startInAnotherFolder() async throws {
        note("she starts the node in another folder")
        try await computer.startNode()
        try await lookAtDatasets()
    }

    /// She keeps the refusals, in today's form or in that of 0.10.0, and perhaps a dataset.
    func moveToNewCluster() async throws {
        let text: String? = try await run("export --what do-not-contact", mayBeRefused: false)
        var refusals = try OwnersTable(text: text ?? "")
        if chance() { refusals.delete("doNotContact") }
        var files: [String] = refusals.rows.isEmpty ? [] : ["do-not-contact.csv"]
        try refusals.save(to: world.path("do-not-contact.csv"))
        kept["do-not-contact.csv"] = cluster.refusals.filter { !cluster.erased.contains($0.person) }
        if let name = cluster.datasets.keys.min(), chance() {
            files.append(fresh("kept") + ".csv")
            try await export(name, into: files[files.count - 1])
        }

        note("she takes a new computer")
        computer.switchOff()
        computer = try OwnComputer("new-computer", in: world)
        cluster = NodeRecords()
        try await computer.startNode()
        for file in files { try await add(file) }
    }

    /// Reads the views "All" and "To write" of every dataset.
    private func lookAtDatasets() async throws {
        var tables: [String: OwnersTable] = [:]
        for name in cluster.datasets.keys { tables[name] = try await rows(of: name) }
        for (name, all) in tables.sorted(by: { $0.key < $1.key }) {
            let lost: Set<OwnersEntry> = cluster.datasets[name, default: []].subtracting(all.entries)
            try #require(lost == [], "\(name), after\n\(story)")
            let answer: Answer = try await computer.get("datasets/\(name)/view?worklist=true&format=csv")
            try #require(answer.status == 200, "\(name): \(answer.text), after\n\(story)")
            let people: Set<String> = Set(all.people)
            let relevant: Set<OwnersEntry> = cluster.entries(for: name).filter { people.contains($0.person) }
            if try judge(workList: OwnersTable(text: answer.text), by: relevant, notContacted: true) {
                tally.fromDatasets += 1
            }
        }
    }
}
