import Foundation
import LocalCluster
import Packing
import SeededRandom
import TestSupport
import Testing

/// Draws an organiser's steps, remembers what she has recorded where, and looks for it after each step.
///
/// A drawn command may be refused. Her own answers are for the sender `me.example`.
final class Organiser {
    struct Tally {
        var done: Int = 0, refused: Int = 0
        /// How often she has answered the question about her records.
        var answered: Int = 0
        /// The work lists that have offered some people, and had to leave out a refusal.
        var fromFiles: Int = 0, fromDatasets: Int = 0
    }

    static let sender: String = "--from me.example"
    static let workbook: String = "press.xlsx"

    let world: RandomWorld
    var computer: OwnComputer
    var tally: Tally = Tally()
    /// What each of her tables must still have.
    var kept: [String: Set<OwnersEntry>] = [:]
    /// `check` starts a node of its own, which takes too long to make each table's work list after each step.
    var lastChanged: String = "followers.csv"
    var cluster: NodeRecords = NodeRecords()
    /// This month's facts about each person.
    private(set) var truth: [String: JSON] = [:]
    private var random: SplitMix64
    private var lastNumber: Int = 0
    private var steps: [String] = []

    init(in world: RandomWorld, seed: UInt64) throws {
        self.world = world
        random = SplitMix64(seed: seed)
        computer = try OwnComputer("computer", in: world)
    }

    func live(months: Int, stepsPerMonth: Int) async throws {
        try await readTruth()
        try writeWorkbook()
        try await computer.startNode()
        try await write("followers.csv", by: "check \(Self.sender)", mayBeRefused: false)
        for kind in [OwnersEntry.Kind.refusal, .contact] { try enter(kind, into: "followers.csv") }
        try await add("followers.csv")
        let monthOfMove: Int = draw(from: Array(1...months))
        for month in 1...months {
            if month > 1 {
                note("a month passes")
                try await world.steer("/month")
                try await readTruth()
            }
            for _ in 0..<stepsPerMonth {
                if chance() { try await stepWithFiles() } else { try await stepAtNode() }
                try lookForLosses()
            }
            if try !table(lastChanged).rows.isEmpty { try await makeWorkList(of: lastChanged) }
            guard month == monthOfMove else { continue }
            if chance() { try await moveToNewCluster() } else { try await startInAnotherFolder() }
            try lookForLosses()
        }
        try await add(try newRegister(of: truth.keys.sorted()))
    }

    // MARK: Drawing

    func chance() -> Bool { Bool.random(using: &random) }
    func draw<Value>(from values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }

    /// A text that no other step uses.
    func fresh(_ stem: String) -> String {
        lastNumber += 1
        return "\(stem)\(lastNumber)"
    }

    /// Mostly somebody whom a work list would offer.
    func drawRow(of table: OwnersTable, where isFit: (Int) -> Bool = { _ in true }) -> Int? {
        let people: [String] = table.people
        let rows: [Int] = table.rows.indices.filter(isFit)
        return rows.isEmpty
            ? nil : draw(from: rows + rows.filter { canWrite(to: people[$0]) }.flatMap { [$0, $0, $0] })
    }

    // MARK: Doing

    func note(_ step: String) { steps.append(step) }

    /// The steps so far, for a failure.
    var story: Comment { Comment(rawValue: steps.joined(separator: "\n")) }

    /// Returns the command's output, or `nil` if it was refused. If it asks about her records, she names them all.
    @discardableResult
    func run(_ line: String, mayBeRefused: Bool = true) async throws -> String? {
        var run: CommandRun = try await computer.run(line)
        note(run.status == 0 ? line : "\(line)\n    \(run.status): \(run.errorOutput)")
        if let command = run.errorOutput.split(separator: "\n").first(where: { $0.hasPrefix("  dmcheck ") }) {
            run = try await computer.paste(String(command))
            note("she pastes the first command\n    \(run.status): \(run.errorOutput)")
            tally.answered += 1
        }
        // A refusal by the node ends with 1.
        try #require(run.status == 0 || mayBeRefused && [1, 2].contains(run.status), story)
        if run.status == 0 { tally.done += 1 } else { tally.refused += 1 }
        return run.status == 0 ? run.output : nil
    }

    /// Runs a command with `-o`. Returns the table that it has written, if any.
    @discardableResult
    func write(_ name: String, by line: String, mayBeRefused: Bool = true) async throws -> OwnersTable? {
        let isThere: Bool = Files.exists(world.path(name))
        guard try await run("\(line) -o ~/\(name)", mayBeRefused: mayBeRefused || isThere) != nil, name != Self.workbook
        else { return nil }
        kept[name] = kept[name] ?? []
        return try table(name)
    }

    func table(_ name: String) throws -> OwnersTable { try OwnersTable(world.path(name)) }

    /// Writes a list of names, in which some people stand twice.
    func newList(of people: [String]? = nil) throws -> String {
        let name: String = fresh("list") + ".csv"
        let chosen: [String] = people ?? (0..<12).map { _ in draw(from: truth.keys.sorted()) }
        let lines: [String] = chosen.map { "\(truth[$0]?["handle"].string ?? ""),\(draw(from: ["city", "health"]))" }
        try Files.write(["account,desk"] + lines, to: world.path(name))
        kept[name] = []
        note("she writes \(name)")
        return name
    }

    /// Writes such a list with records under her own headings.
    func newRegister(of people: [String]? = nil) throws -> String {
        let name: String = try newList(of: people)
        for _ in 1...3 {
            let (heading, yes, no, kind) = draw(from: OwnersEntry.ownColumns)
            var table: OwnersTable = try self.table(name)
            guard let row = drawRow(of: table), !table.headings.contains(heading) else { continue }
            table.add(heading) { $0 == row ? yes : no }
            try table.save(to: world.path(name))
            kept[name, default: []].insert(OwnersEntry(table.people[row], kind))
            note("it has \(yes) under \(heading) for \(table.people[row])")
        }
        lastChanged = name
        return name
    }

    private func writeWorkbook() throws {
        func sheet(_ cells: [String]) -> String {
            let rows: String = cells.map { #"<row><c t="str"><v>\#($0)</v></c></row>"# }.joined()
            return "<worksheet><sheetData>\(rows)</sheetData></worksheet>"
        }
        let links: [String] = ["people", "budget"].map {
            #"<Relationship Id="\#($0)" Type="/worksheet" Target="\#($0).xml"/>"#
        }
        let bytes = Packing.zip([
            "xl/workbook.xml":
                #"<workbook><sheet name="people" r:id="people"/><sheet name="budget" r:id="budget"/></workbook>"#,
            "xl/_rels/workbook.xml.rels": "<R>\(links.joined())</R>",
            "xl/people.xml": sheet(["account", "friend.example"]), "xl/budget.xml": sheet(["printing", "120"]),
        ])
        try Data(bytes).write(to: URL(filePath: world.path(Self.workbook)))
    }

    // MARK: Looking

    private func readTruth() async throws {
        for (id, facts) in try await world.truth(from: "me.example") {
            truth[OwnersEntry.person(named: id.string ?? "")] = facts
        }
    }

    func canWrite(to person: String) -> Bool { truth[person]?["canWrite"] == "yes" }

    /// Whether a look-up finds the row's person. An old name without an id leads to nobody.
    func isIdentified(row: Int, of table: OwnersTable) -> Bool {
        guard table[row, "accountID"].isEmpty else { return true }
        let facts: JSON = truth[OwnersEntry.person(named: table[row, "account"])] ?? .null
        return facts["handle"].string == table[row, "account"] && facts["why"] != "gone"
    }

    /// The entries that dmcheck can connect with a person.
    func knownEntries(in table: OwnersTable) -> Set<OwnersEntry> {
        Set(table.rows.indices.filter { isIdentified(row: $0, of: table) }.flatMap(table.entries(inRow:)))
    }

    /// Returns whether the work list proves something.
    func judge(workList: OwnersTable, by entries: Set<OwnersEntry>, notContacted: Bool) throws -> Bool {
        let offered: [String] = workList.people
        let wronglyOffered: Set<OwnersEntry> = entries.filter {
            ($0.isRefusal || notContacted && $0.kind == .contact) && offered.contains($0.person)
        }
        try #require(wronglyOffered == [], story)
        try #require(!notContacted || Set(offered).count == offered.count, story)
        return !offered.isEmpty && entries.contains { $0.isRefusal && canWrite(to: $0.person) }
    }

    private func lookForLosses() throws {
        for (name, entries) in kept {
            let lost: Set<OwnersEntry> = entries.subtracting(try table(name).entries)
            try #require(lost == [], "\(name), after\n\(story)")
        }
        let workbook: Data = try Data(contentsOf: URL(filePath: world.path(Self.workbook)))
        let hasBudget: Bool = workbook.range(of: Data("budget.xml".utf8)) != nil
        try #require(hasBudget, story)
    }
}
