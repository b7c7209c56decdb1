import Coordinator
import Foundation
import NIOHTTP1
import Node
import SeededRandom
import TestConditions
import TestSupport
import Testing

/// `DMCHECK_YEARS` is the number of seeds.
@Suite("Twelve months of overlapping datasets", .needsRealNodes)
struct YearTests {
    @Test("after each month the tables, the views, the changes and the graphs equal the truth")
    func I14_year() async throws {
        try await Seeds.each(
            Int(Seeds.number("DMCHECK_YEARS") ?? 2), from: 1,
            failedOnce: [113, 125, 715_679_475, 1_265_180_092, 3_059_896_343, 3_957_098_016, 4_083_659_987]
        ) {
            let seen = try await live(months: 12, seed: $0).seen
            let wanted: Set = ["verdict", "name", "follow", "unfollow", "renamed", "asOf", "return", "foundByOthers"]
            try Seeds.requireActivity(wanted.isSubset(of: seen), "it lacks \(wanted.subtracting(seen))")
        }
    }

    @Test("a seed decides which accounts share a lease, and the order of the leases")
    func seedRepeats() async throws {
        let first = try await live(months: 2, seed: 1).leases
        let second = try await live(months: 2, seed: 1).leases
        #expect(first.count > 20)
        #expect(first == second)
    }

    private func live(months: Int, seed: UInt64) async throws -> Year {
        let scratch = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID())"
        try FileManager.default.createDirectory(atPath: scratch, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: scratch) }
        let clock = ManualClock()
        var year = Year(seed: seed)
        var folder = scratch + "/first"
        var starts = SplitMix64(seed: ~seed)
        for month in 1...months {
            let began = clock.now().monotonic
            // The node stops in the middle of the work, with leases out. Once it comes back from a backup.
            try await TestNode.run(in: folder, clock: clock, seed: starts.next()) { node in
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
            // However long the backup took, the work goes on at the same time.
            let hours = Int((clock.now().monotonic - began) / .seconds(3600)) + 2
            clock.advance(by: began + .seconds(3600 * hours) - clock.now().monotonic)
            try await TestNode.run(in: folder, clock: clock, seed: starts.next()) {
                try await year.finish(in: Office($0))
            }
            clock.advance(by: .seconds(31 * 86_400))
        }
        return year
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
        var checkedIn: [Int] = []
        /// The graph as it was shown in each month since rows were last added.
        var earlier: [(at: String, edges: Set<[String]>, ids: [String: String])] = []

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

    /// The look-ups of each lease, in the order of the reports.
    var leases: [Set<String>] {
        let lookUps = sky.checks.flatMap { person, checks in
            checks.map { (time: $0.time, text: "\($0.question) \(person)") }
        }
        return Dictionary(grouping: lookUps, by: \.time).sorted { $0.key < $1.key }.map { Set($1.map(\.text)) }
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
                datasets[index] = Dataset(name: name, questions: datasets[index].questions, isRefreshed: true)
                try await bring(index, more: 10, to: office)
            } else if roll == 1 {
                try await bring(index, more: 2, to: office)
            } else if name != "monthly" {
                datasets[index].isRefreshed = roll > 2
                if roll > 2 { try await office.call(.POST, "datasets/\(name)/rechecks", [:]) }
            }
            if datasets[index].isRefreshed { datasets[index].checkedIn.append(sky.month) }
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
            datasets[index].earlier = []
            datasets[index].rows.append(old ?? (cell, isByID ? number : sky.owner(of: cell)))
        }
        let dataset = datasets[index]
        let every = dataset.name == "monthly" ? 30 * 86_400 : 0
        try await office.add(
            "\(dataset.name)?replace=true&everySeconds=\(every)&ask=\(dataset.questions.joined(separator: ","))",
            dataset.rows.map(\.cell), header: dataset.header)
    }

    mutating func finish(in office: Office) async throws {
        // The node keeps the tables that were viewed last.
        for dataset in datasets.prefix(2).reversed() { try await office.call(.GET, "datasets/\(dataset.name)/view") }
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
            try await checkChanges(of: datasets[index], byDefault: false, in: office, place)
            if datasets[index].checkedIn.count > 1 {
                try await checkChanges(of: datasets[index], byDefault: true, in: office, place + ", by default")
            }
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

    /// The verdicts that a row can have had: the person's, and those that its name had while it was nobody's. There is one
    /// such history, unless the person was looked up under several names that differ in this. No contract says which of
    /// them a row follows.
    private func verdictHistories(of person: Int) -> [[Sky.Check]] {
        (sky.missesByName[person] ?? ["": []]).values.map { misses in
            (misses.filter { $0.question == "dm" } + checks(of: person, "dm")).sorted { $0.number < $1.number }
        }
    }

    private mutating func checkTable(of dataset: Dataset, in office: Office, _ place: String) async throws {
        let (table, shown) = (try await office.table(dataset.name), try await office.show(dataset.name))
        try #require(table.map { $0[dataset.header].string } == dataset.rows.map(\.cell), "\(place)")
        #expect(try await office.lines("datasets/\(dataset.name)/view?format=ndjson") == table, "\(place)")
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
            let previous = verdictHistories(of: number).map { $0.last { $0.verdict != verdict }?.verdict ?? "" }
            #expect(previous.contains { found == [person.id, verdict, $0] }, "\(place): \(line)")
            for question in dataset.questions.dropFirst() {
                let list = checks(of: number).last?.isAbsent == true ? nil : checks(of: number, question).last?.list
                // Each blocked account is still counted if the list was read before it was blocked.
                let blocked = list?.count { sky.people[$0].isBlocked } ?? 0
                var counts: [Int?] = (0...blocked).map { hidden in list.map { $0.count - hidden } }
                // An absence can answer this question without a look-up. After the return, the row says that it has no list.
                let wasAway = checks(of: number).reversed().prefix { $0.question != question }.contains(
                    where: \.isAbsent)
                if wasAway, !dataset.isRefreshed, line["flags"].string?.contains("notChecked") == true {
                    counts = [nil]
                }
                #expect(
                    counts.contains(line[question].int),
                    "\(place): \(line)\n\(sky.histories(of: [line[dataset.header], line["currentName"]]))")
            }
            guard dataset.isRefreshed else { continue }
            #expect(line["checkedAt"].string ?? "" >= monthStart, "\(place): \(line)")
            guard person.state != .deactivated, let handle = person.handle else { continue }
            let isRenamed = dataset.name != "ids" && handle != row.cell
            #expect(line["currentName"].string == handle, "\(place): \(line)")
            #expect(line["flags"].string?.contains("renamed") == isRenamed, "\(place): \(line)")
            if isRenamed { seen.insert("renamed") }
        }
    }

    /// The pairs of a person's checks whose second is in this month, or by default between the dataset's last two checks.
    private func steps(
        of person: Int, for questions: [String], in dataset: Dataset, byDefault: Bool, among found: [Sky.Check]
    ) -> [(old: Sky.Check, new: Sky.Check)] {
        let all = zip(found, found.dropFirst()).map { (old: $0, new: $1) }
        guard byDefault else { return all.filter { $0.new.month == sky.month } }
        let months = Array(dataset.checkedIn.suffix(2))
        // A look-up that found nobody under the row's name has answered that check too.
        let misses = dataset.rows.filter { $0.person == person }.flatMap { sky.missesByName[person]?[$0.cell] ?? [] }
        let lookUps = found + checks(of: person) + misses
        let answers = months.map { month in
            questions.map { question in
                lookUps.filter { $0.question == question && $0.month >= month }.map(\.number).min() ?? .max
            }.max() ?? 0
        }
        return all.filter { ($0.new.number > answers[0] || $0.new.month >= months[1]) && $0.new.number <= answers[1] }
    }

    /// Whether the person has entered or left a list between these readings only by being away. The look-up nearest to the
    /// reading that lacks the person decides. A return between the readings is no follow either.
    private func isExplainedByAbsence(of person: Int, isFollow: Bool, from old: Int64, to new: Int64) -> Bool {
        let known = (sky.sightings[person] ?? []).filter { isFollow ? $0.time < new : $0.time > old }
        let lacking = isFollow ? old : new
        let nearest = known.min { abs($0.time - lacking) < abs($1.time - lacking) }
        let hasReturned = isFollow && known.contains { $0.isAway && $0.time > old }
        return nearest?.isAway == true || hasReturned
    }

    /// Whether the changes may call the person so. One that the dataset has just seen has its present handle.
    private func isName(_ label: String?, of person: Int, in dataset: Dataset) -> Bool {
        let isSeen =
            dataset.people.contains(person)
            || dataset.people.contains { member in
                sky.people[member].state == .active
                    && dataset.questions.dropFirst().contains { sky.list($0, of: member).contains(person) }
            }
        guard dataset.isRefreshed, isSeen, sky.people[person].state == .active, let handle = sky.people[person].handle
        else { return sky.people[person].labels.contains(label ?? "") }
        return label == handle
    }

    private mutating func checkChanges(of dataset: Dataset, byDefault: Bool, in office: Office, _ place: String)
        async throws
    {
        let query = byDefault ? "" : "&since=\(monthStart)"
        let table = try await office.lines("datasets/\(dataset.name)/changes?format=ndjson\(query)")
        seen.formUnion(table.compactMap { $0["change"].string })
        var follows: [(kind: String, pair: [Int])] = []
        for person in dataset.people {
            let own = table.filter { $0["accountID"].string == sky.people[person].id }
            func shown(_ kind: String) -> [[String?]] {
                own.filter { $0["change"].string == kind }.map { [$0["from"].string, $0["to"].string] }
            }
            func steps(_ questions: [String], _ found: [Sky.Check]) -> [(old: Sky.Check, new: Sky.Check)] {
                self.steps(of: person, for: questions, in: dataset, byDefault: byDefault, among: found)
            }
            let misnamed = own.filter { !isName($0["account"].string, of: person, in: dataset) }
            #expect(misnamed == [], "\(place)")
            let verdicts = verdictHistories(of: person).map {
                steps(["dm"], $0).filter { $0.old.verdict != $0.new.verdict }
            }
            if verdicts.joined().contains(where: { !dataset.checkedIn.contains($0.new.month) }), byDefault {
                seen.insert("foundByOthers")
            }
            let expected: [[[String?]]] = verdicts.map { $0.map { [$0.old.verdict, $0.new.verdict] } }
            #expect(expected.contains(shown("verdict")), "\(place): \(person)")
            let names = steps(dataset.questions, checks(of: person).filter { $0.name != nil })
                .map { [$0.old.name, $0.new.name] }
            #expect(shown("name") == names.filter { $0[0] != $0[1] }, "\(place): \(person)")
            for question in dataset.questions.dropFirst() {
                for (old, new) in steps([question], checks(of: person, question).filter { $0.list != nil }) {
                    let (before, after) = (old.list ?? [], new.list ?? [])
                    for other in before.symmetricDifference(after) where !sky.people[other].isBlocked {
                        let isFollow = after.contains(other)
                        // The list's owner was there for both readings, so its own absence in between explains nothing.
                        guard !isExplainedByAbsence(of: other, isFollow: isFollow, from: old.time, to: new.time) else {
                            if isFollow { seen.insert("return") }
                            continue
                        }
                        let pair = question == "followings" ? [person, other] : [other, person]
                        follows.append((isFollow ? "follow" : "unfollow", pair))
                    }
                }
            }
        }
        let rows = table.filter { $0["change"].string?.hasSuffix("follow") == true }
        let matches = rows.map { row in
            follows.filter { kind, pair in
                row["change"].string == kind && pair.contains { sky.people[$0].id == row["accountID"].string }
                    && isName(row["from"].string, of: pair[0], in: dataset)
                    && isName(row["to"].string, of: pair[1], in: dataset)
            }.map { "\($0.kind) \($0.pair)" }
        }
        for (row, found) in zip(rows, matches) {
            #expect(!found.isEmpty, "\(place): invented \(row)\n\(sky.histories(of: [row["from"], row["to"]]))")
        }
        let missing = Set(follows.map { "\($0.kind) \($0.pair)" }).subtracting(matches.joined())
        #expect(missing == [], "\(place): \(rows)")
        for pair in Dictionary(grouping: rows, by: { [$0["from"].string, $0["to"].string] }).values {
            let repeated = zip(pair, pair.dropFirst()).filter { $0["change"] == $1["change"] }
            #expect(repeated.isEmpty, "\(place): twice \(pair)")
        }
    }

    private mutating func checkGraphs(of index: Int, in office: Office, _ place: String) async throws {
        let dataset = datasets[index]
        func ids(_ edges: Set<[Int]>) -> Set<[String]> {
            Set(edges.filter { !$0.contains { sky.people[$0].isBlocked } }.map { $0.map { sky.people[$0].id } })
        }
        let blocked = Set(sky.people.filter(\.isBlocked).map(\.id))
        for (at, edges, names) in dataset.earlier.prefix(1) + dataset.earlier.dropFirst().suffix(1) {
            let graph = try await office.graph(dataset.name, "?asOf=\(at)")
            let kept = edges.filter { blocked.isDisjoint(with: $0) }
            #expect(graph.edges.symmetricDifference(kept) == [], "\(place), as of \(at)")
            // A blocked account's lists are erased. They may have been the only ones that showed who had a name.
            let neighbours = Set(edges.subtracting(kept).joined())
            let namesInDoubt = sky.people.filter { neighbours.contains($0.id) }.flatMap(\.labels)
            for (name, id) in names where kept.joined().contains(id) {
                let labels = sky.people.first { $0.id == id }?.labels ?? []
                let allowed = labels.isDisjoint(with: namesInDoubt) ? [name] : labels
                #expect(allowed.contains { graph.ids[$0] == id }, "\(place), as of \(at): \(name)")
            }
            seen.insert("asOf")
        }
        let graph = try await office.graph(dataset.name)
        datasets[index].earlier.append((office.now, graph.edges, graph.ids))
        guard dataset.isRefreshed else { return }
        var edges: Set<[Int]> = []
        for person in dataset.people where sky.people[person].state == .active {
            for question in dataset.questions.dropFirst() {
                let others = sky.list(question, of: person).filter { sky.people[$0].state == .active }
                edges.formUnion(others.map { question == "followings" ? [person, $0] : [$0, person] })
            }
        }
        #expect(graph.edges.symmetricDifference(ids(edges)) == [], "\(place)")
        for person in Set(edges.joined()).map({ sky.people[$0] }) where !person.isBlocked {
            if let handle = person.handle { #expect(graph.ids[handle] == person.id, "\(place): \(handle)") }
        }
        let inside = edges.filter { $0.allSatisfy(dataset.people.contains) }
        #expect(
            try await office.graph(dataset.name, "?within=true").edges.symmetricDifference(ids(inside)) == [],
            "\(place), within \(dataset.rows)")
    }
}
