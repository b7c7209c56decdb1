import Foundation
import NIOHTTP1
import Node
import SeededRandom
import TestSupport
import Testing

/// `DMCHECK_YEARS` is the number of seeds, and `DMCHECK_FIRST_SEED` the first.
@Suite("Twelve months of overlapping datasets")
struct YearTests {
    private static let seeds: Range<UInt64> = {
        let number = { ProcessInfo.processInfo.environment[$0].flatMap { UInt64($0) } }
        let first = number("DMCHECK_FIRST_SEED") ?? 1
        return first..<first + (number("DMCHECK_YEARS") ?? 3)
    }()

    @Test("after each month the tables, the changes and the graphs equal the truth", arguments: seeds)
    func I14_year(seed: UInt64) async throws {
        let scratch = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID())"
        try FileManager.default.createDirectory(atPath: scratch, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: scratch) }
        let clock = ManualClock()
        var year = Year(seed: seed)
        var folder = scratch + "/first"
        for month in 1...12 {
            // The node stops in the middle of the work, with leases out. Once it comes back from a backup.
            try await TestNode.run(in: folder, clock: clock) { node in
                try await year.begin(in: Office(node))
                guard month == 4 + seed % 6 else { return }
                let access = [
                    "--url", node.api.base, "--ca", folder + "/certs/ca.pem", "--token-file",
                    folder + "/operator.token",
                ]
                // A backup waits for timers of the node.
                let ticking = Task {
                    while (try? await node.api.call(.GET, "/healthz")) != nil { clock.advance(by: .milliseconds(5)) }
                }
                defer { ticking.cancel() }
                let run = try await CommandRun.of(["backup", "--out", scratch + "/backup"] + access, scratch: scratch)
                try #require(run.status == 0, "\(run.errorOutput)")
                folder = scratch + "/restored"
                _ = try Restore.run(scratch + "/backup", into: folder)
            }
            clock.advance(by: .seconds(3600))
            try await TestNode.run(in: folder, clock: clock) { try await year.finish(in: Office($0)) }
            clock.advance(by: .seconds(31 * 86_400))
        }
        #expect(year.seen.isSuperset(of: ["verdict", "name", "follow", "unfollow", "renamed", "asOf"]), "\(year.seen)")
    }
}

/// What an organiser does in a year, and what she must see.
private struct Year {
    private struct Dataset {
        let name: String
        let questions: [String]
        /// The cell, and whom it means. A name that nobody has means the first account that is found under it.
        var rows: [(cell: String, person: Int?)] = []
        var isRefreshed = false
        var earlier: [(at: String, people: Set<Int>, edges: Set<[Int]>)] = []

        var people: Set<Int> { Set(rows.compactMap(\.person)) }
        var header: String { name == "ids" ? "did" : "handle" }
    }

    private var random: SplitMix64
    private var sky = Sky(count: 30)
    private var datasets = [
        Dataset(name: "names", questions: ["dm", "followings"]), Dataset(name: "ids", questions: ["dm", "followers"]),
        Dataset(name: "monthly", questions: ["dm", "followings", "followers"]),
        Dataset(name: "small", questions: ["dm"]),
    ]
    private var monthStart = ""
    private let seed: UInt64
    /// What has occurred, so that the test cannot pass on empty tables.
    private(set) var seen: Set<String> = []

    init(seed: UInt64) {
        self.seed = seed
        random = SplitMix64(seed: seed)
    }

    // MARK: Doing

    mutating func begin(in office: Office) async throws {
        sky.passMonth(using: &random)
        monthStart = office.now
        for index in datasets.indices {
            let (name, roll) = (datasets[index].name, Int.random(in: 0..<6, using: &random))
            datasets[index].isRefreshed = true
            if sky.month == 1 || roll == 0 && name != "monthly" {
                if sky.month > 1 { try await office.call(.DELETE, "datasets/\(name)") }
                (datasets[index].rows, datasets[index].earlier) = ([], [])
                try await bring(index, more: 10, to: office)
            } else if roll == 1 {
                try await bring(index, more: 2, to: office)
            } else if name != "monthly" {
                datasets[index].isRefreshed = roll > 2
                if roll > 2 { try await office.call(.POST, "datasets/\(name)/rechecks", [:]) }
            }
        }
        try await office.work(in: &sky, leases: Int.random(in: 0..<12, using: &random))
    }

    /// Brings the dataset's file again, with further rows. Those may repeat an account.
    private mutating func bring(_ index: Int, more: Int, to office: Office) async throws {
        for _ in 0..<more {
            let number = Int.random(in: sky.people.indices, using: &random)
            let (person, isByID) = (sky.people[number], datasets[index].name == "ids")
            guard !person.isBlocked, let cell = isByID ? person.id : person.handle else { continue }
            let old = datasets[index].rows.first { $0.cell == cell }
            datasets[index].rows.append(old ?? (cell, isByID ? number : sky.owner(of: cell)))
        }
        let dataset = datasets[index]
        let every = dataset.name == "monthly" ? 30 * 86_400 : 0
        try await office.add(
            "\(dataset.name)?replace=true&everySeconds=\(every)&ask=\(dataset.questions.joined(separator: ","))",
            dataset.rows.map(\.cell), header: dataset.header)
    }

    mutating func finish(in office: Office) async throws {
        try await office.work(in: &sky)
        for (name, person) in exchange(&sky.foundByName, with: []) {
            for index in datasets.indices {
                datasets[index].rows = datasets[index].rows.map {
                    $0.cell == name && $0.person == nil ? (name, person) : $0
                }
            }
        }
        if sky.month.isMultiple(of: 5) { try await blockSomebody(in: office) }
        for index in datasets.indices {
            datasets[index].rows.removeAll { $0.person.map { sky.people[$0].isBlocked } == true }
            let place = "seed \(seed), month \(sky.month), \(datasets[index].name)"
            try await checkTable(of: datasets[index], in: office, place)
            try await checkChanges(of: datasets[index], in: office, place)
            try await checkGraphs(of: index, in: office, place)
        }
    }

    /// Blocks a member of the monthly dataset that has only ever had one handle, which nobody else has had.
    private mutating func blockSomebody(in office: Office) async throws {
        let found = datasets[2].people.sorted().first { number in
            let person = sky.people[number]
            return person.state == .active && person.labels.count == 2 && person.handle != nil
                && sky.people.count { !$0.labels.isDisjoint(with: person.labels) } == 1
        }
        guard let found, let handle = sky.people[found].handle else { return }
        try await office.call(.DELETE, "users/\(handle)?block=true")
        sky.people[found].isBlocked = true
        try await office.work(in: &sky)
    }

    // MARK: Looking

    private func checks(of person: Int, _ question: String? = nil) -> [Sky.Check] {
        (sky.checks[person] ?? []).filter { question == nil || $0.question == question }
    }

    private mutating func checkTable(of dataset: Dataset, in office: Office, _ place: String) async throws {
        let (table, shown) = (try await office.table(dataset.name), try await office.show(dataset.name))
        try #require(table.map { $0[dataset.header].string } == dataset.rows.map(\.cell), "\(place)")
        let accounts = dataset.people.count + Set(dataset.rows.filter { $0.person == nil }.map(\.cell)).count
        #expect([shown["accounts"].int, shown["done"].int] == [accounts, accounts], "\(place): \(shown)")
        for (line, row) in zip(table, dataset.rows) {
            let found = ["accountID", "verdict", "previousVerdict"].map { line[$0].string ?? "" }
            guard let number = row.person else {
                #expect(found == ["", "nonexistent", ""], "\(place): \(line)")
                continue
            }
            let (person, verdicts) = (sky.people[number], checks(of: number, "dm").map(\.verdict))
            let verdict = dataset.isRefreshed ? person.verdict : verdicts.last ?? ""
            // A row's name may have been nobody's before it was this person's.
            let previous =
                [verdicts.last { $0 != verdict } ?? ""] + (sky.foundLate.contains(number) ? ["nonexistent"] : [])
            #expect(previous.contains { found == [person.id, verdict, $0] }, "\(place): \(line)")
            guard dataset.isRefreshed else { continue }
            #expect(line["checkedAt"].string ?? "" >= monthStart, "\(place): \(line)")
            guard person.state != .deactivated, let handle = person.handle else { continue }
            let isRenamed = dataset.name != "ids" && handle != row.cell
            #expect(line["currentName"].string == handle, "\(place): \(line)")
            #expect(line["flags"].string?.contains("renamed") == isRenamed, "\(place): \(line)")
            if isRenamed { seen.insert("renamed") }
        }
    }

    private mutating func checkChanges(of dataset: Dataset, in office: Office, _ place: String) async throws {
        let table = try await office.lines("datasets/\(dataset.name)/changes?format=ndjson&since=\(monthStart)")
        var rows = table.map { line in ["change", "account", "from", "to"].map { line[$0].string ?? "" } }
        seen.formUnion(rows.map { $0[0] })
        // Somebody else may have a former handle of the person, so a row under the present one comes first.
        func take(_ kind: String, of person: Sky.Person, _ step: [String?]) {
            let fitting = rows.indices.filter {
                rows[$0][0] == kind && person.labels.contains(rows[$0][1]) && [rows[$0][2], rows[$0][3]] == step
            }
            let index = fitting.first { rows[$0][1] == person.handle } ?? fitting.first
            #expect(index != nil, "\(place): no \(kind) of \(person.labels) in \(table)")
            if let index { rows.remove(at: index) }
        }
        func steps(_ checks: [Sky.Check]) -> [(Sky.Check, Sky.Check)] {
            zip(checks, checks.dropFirst()).filter { $1.month == sky.month }
        }
        var follows: Set<[Int]> = []
        var unfollows: Set<[Int]> = []
        for person in dataset.people {
            for (old, new) in steps(checks(of: person, "dm"))
            where old.verdict != new.verdict && !sky.foundLate.contains(person) {
                take("verdict", of: sky.people[person], [old.verdict, new.verdict])
            }
            for (old, new) in steps(checks(of: person).filter { $0.name != nil }) where old.name != new.name {
                take("name", of: sky.people[person], [old.name, new.name])
            }
            for question in dataset.questions.dropFirst() {
                func pairs(_ others: Set<Int>) -> [[Int]] {
                    others.filter { !sky.people[$0].isBlocked }.map {
                        question == "followings" ? [person, $0] : [$0, person]
                    }
                }
                for (old, new) in steps(checks(of: person, question).filter { $0.list != nil }) {
                    let (before, after) = (old.list ?? [], new.list ?? [])
                    follows.formUnion(pairs(after.subtracting(before)))
                    let isThere = { other in
                        !["nonexistent", "protected"].contains(checks(of: other).last { $0.month > old.month }?.verdict)
                    }
                    unfollows.formUnion(pairs(before.subtracting(after).filter(isThere)))
                }
            }
        }
        let late = dataset.people.intersection(sky.foundLate).flatMap { sky.people[$0].labels }
        rows.removeAll { $0[0] == "verdict" && late.contains($0[1]) }
        // Two people may have had one handle, so rows are matched by their ends' labels and then counted.
        for (kind, pairs) in ["follow": follows, "unfollow": unfollows] {
            for pair in pairs {
                let (from, to) = (sky.people[pair[0]].labels, sky.people[pair[1]].labels)
                #expect(
                    rows.contains { $0[0] == kind && from.contains($0[2]) && to.contains($0[3]) },
                    "\(place): no \(kind) \(from) \(to)")
            }
            #expect(rows.count { $0[0] == kind } == pairs.count, "\(place): \(kind) \(rows)")
        }
        #expect(rows.allSatisfy { $0[0].hasSuffix("follow") }, "\(place): \(rows)")
    }

    private mutating func checkGraphs(of index: Int, in office: Office, _ place: String) async throws {
        let dataset = datasets[index]
        func ids(_ edges: Set<[Int]>) -> Set<[String]> {
            Set(edges.filter { !$0.contains { sky.people[$0].isBlocked } }.map { $0.map { sky.people[$0].id } })
        }
        if let (at, _, edges) = dataset.earlier.first(where: {
            $0.people.filter { !sky.people[$0].isBlocked } == dataset.people
        }) {
            let wrong = try await office.graph(dataset.name, "?asOf=\(at)").edges.symmetricDifference(ids(edges))
            #expect(wrong == [], "\(place), as of \(at): \(wrong)")
            seen.insert("asOf")
        }
        guard dataset.isRefreshed else { return }
        var edges: Set<[Int]> = []
        for person in dataset.people where sky.people[person].state == .active {
            for question in dataset.questions.dropFirst() {
                let others = sky.list(question, of: person).filter { sky.people[$0].state == .active }
                edges.formUnion(others.map { question == "followings" ? [person, $0] : [$0, person] })
            }
        }
        let graph = try await office.graph(dataset.name)
        #expect(graph.edges.symmetricDifference(ids(edges)) == [], "\(place)")
        for person in Set(edges.joined()).map({ sky.people[$0] }) where !person.isBlocked {
            if let handle = person.handle { #expect(graph.ids[handle] == person.id, "\(place): \(handle)") }
        }
        let inside = edges.filter { $0.allSatisfy(dataset.people.contains) }
        #expect(
            try await office.graph(dataset.name, "?within=true").edges.symmetricDifference(ids(inside)) == [],
            "\(place), within \(dataset.rows)")
        datasets[index].earlier.append((office.now, dataset.people, edges))
    }
}
