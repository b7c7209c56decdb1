/// What one dataset of the ``Outreach`` must show, derived from the ``Town`` and from the calls that were made.
///
/// The rules are written a second time here, and share no code with the product's.
struct ExpectedDataset {
    typealias Sheet = OutreachAnswer.Sheet

    private struct Row {
        var isNew: Bool = false
        var hasLeft: Bool = false
        var groups: Set<Town.Group> = []
        /// The last answer that a change of `canWrite` is measured from.
        var canWrite: String = ""
        var changes: [(month: Int, change: String, to: String)] = []

        mutating func forgetAnswers() {
            canWrite = ""
            changes.removeAll { $0.change == "canWrite" }
        }
    }

    /// The work at the catalog that each recheck needs.
    enum Duty { case senders, groups }

    private static let reachColumns: [String] = ["canWrite", "why", "via", "followsYou", "youFollow"]

    let upload: OutreachCall.Upload
    let senders: [Int]
    private(set) var groups: [Town.Group]
    private var rows: [Int: Row] = [:]
    private var month: Int = 0
    private var hasLostSender: Bool = false

    /// What the volunteers have yet to report this month.
    var owed: Set<Duty> = [.senders]
    /// The readings whose end was sent this month. A second one takes the flag `new` away.
    var readings: Int = 0
    /// Until then, a copy of a recheck may arrive and count as a check of its own.
    var mayRecheckUntil: Duration = .seconds(-1)
    private var monthBegan: Duration = .zero

    init(name: String, senders: [Int], groups: [Town.Group], in town: Town) {
        self.senders = senders
        self.groups = groups
        let members = Set(groups.flatMap(town.listed)).sorted()
        upload = OutreachCall.Upload(
            name: "\(name)\(town.number)", title: town.title(of: groups[0]),
            senders: senders.map { town.profile($0).name }, sources: groups.map { town.address(of: $0, by: \.name) },
            rows: members.map(town.profile))
        for person in members { rows[person] = Row() }
        noteAnswers(in: town)
    }

    var name: String { upload.name }
    var people: [Int] { rows.keys.sorted() }
    /// Whether the last two checks are certainly those of this month and the last.
    var hasKnownPeriod: Bool { mayRecheckUntil < monthBegan }

    func canReadTies(in town: Town) -> Bool { !hasLostSender && senders.allSatisfy(town.isShown) }

    /// Members that no reading has reached yet.
    func membersWithoutRow(in town: Town) -> Set<Int> { Set(groups.flatMap(town.members)).subtracting(rows.keys) }

    // MARK: What happens to it

    mutating func recheck(in town: Town, deleted: Set<Int>, at now: Duration) {
        month += 1
        monthBegan = now
        owed = [.senders, .groups]
        readings = 0
        let listed = Set(groups.flatMap(town.listed)).subtracting(deleted)
        let isWhole = groups.allSatisfy { town.ending(of: $0) == .whole }
        for person in listed.union(rows.keys) {
            var row = rows[person] ?? Row()
            row.isNew = rows[person] == nil
            if listed.contains(person) {
                if row.isNew || row.hasLeft { row.changes.append((month, "joined", "")) }
                row.hasLeft = false
            } else if isWhole, town.isShown(person), !row.hasLeft {
                row.changes.append((month, "left", ""))
                row.hasLeft = true
            }
            row.groups = row.groups.filter { town.ending(of: $0) != .whole }
                .union(groups.filter { town.listed(in: $0).contains(person) })
            rows[person] = row
        }
        noteAnswers(in: town)
    }

    private mutating func noteAnswers(in town: Town) {
        guard canReadTies(in: town) else { return }
        for (person, var row) in rows {
            let answer = reach(of: person, in: town)[0]
            if answer.isEmpty { row.forgetAnswers() }
            if !row.canWrite.isEmpty, row.canWrite != answer { row.changes.append((month, "canWrite", answer)) }
            row.canWrite = answer
            rows[person] = row
        }
    }

    mutating func delete(_ person: Int) {
        rows[person] = nil
        if person == Town.host { groups.removeAll { $0 == .followers } }
        guard senders.contains(person) else { return }
        hasLostSender = true
        for other in people { rows[other]?.forgetAnswers() }
    }

    /// The cells of ``reachColumns`` for somebody without a mark.
    private func reach(of number: Int, in town: Town) -> [String] {
        let person = town.people[number]
        switch person.state {
        case .gone: return ["no", "gone", "", "", ""]
        case .optedOut: return ["", "optedOut", "", "", ""]
        case .shown: guard canReadTies(in: town) else { return ["", "", "", "", ""] }
        }
        let accepted = senders.filter {
            person.setting == .all || person.setting == .following && person.follows.contains($0)
        }
        let writers = accepted.filter { !person.blocks.contains($0) }
        let why =
            if !writers.isEmpty {
                person.setting == .all ? "open" : "followsYou"
            } else {
                person.setting == .nobody ? "closed" : accepted.isEmpty ? "notFollowing" : "blocked"
            }
        let follows = [person.follows, person.followedBy].map {
            $0.subtracting(person.blocks).isDisjoint(with: senders) ? "no" : "yes"
        }
        return [writers.isEmpty ? "no" : "yes", why, writers.map { town.profile($0).name }.joined(separator: " ")]
            + follows
    }

    // MARK: Comparing

    /// The first thing that is wrong with the sheet, apart from its ticks, notes and marks.
    func fault(in sheet: Sheet, of town: Town) -> OutreachViolation? {
        let ids = sheet.rows.map { $0["accountID"] ?? "" }
        let expected = people.map { town.profile($0).id }
        let filed = upload.rows.map(\.id).filter(expected.contains)
        guard ids.sorted() == expected.sorted(), ids.starts(with: filed) else {
            return OutreachViolation(.membership, "\(name) has the rows \(ids), and should have \(expected)")
        }
        if hasLostSender, sheet.title.contains(town.profile(Town.host).name) {
            return OutreachViolation(.deletion, "the title of \(name) is still '\(sheet.title)'")
        }
        for cells in sheet.rows {
            guard let person = town.person(cells["accountID"] ?? ""), let row = rows[person] else { continue }
            let fault =
                faultOfMembership(in: cells, of: person, row, town) ?? faultOfReach(in: cells, of: person, town)
                ?? faultOfChanges(in: sheet, of: town.profile(person).id, row)
            if let fault { return OutreachViolation(fault.rule, "in \(name), person \(person) \(fault.text)") }
        }
        let counts = ["yes", "no"].map { word in (word, sheet.rows.count { $0["canWrite"] == word }) }
        guard let stated = sheet.byCanWrite, stated != Dictionary(uniqueKeysWithValues: counts) else { return nil }
        return OutreachViolation(.canWrite, "\(name) counts \(stated), and its table has \(counts)")
    }

    private func faultOfMembership(in cells: [String: String], of person: Int, _ row: Row, _ town: Town)
        -> OutreachViolation?
    {
        let found = cells.flags.intersection(["new", "left", "added"])
        let expected: Set<String> =
            groups.isEmpty ? [] : row.hasLeft && town.isShown(person) ? ["left"] : row.isNew ? ["new"] : []
        guard found == expected || readings > 1 && found.isEmpty && expected == ["new"] else {
            return OutreachViolation(.membership, "is flagged \(found.sorted()), not \(expected.sorted())")
        }
        let titles = groups.filter(row.groups.contains).map(town.title).joined(separator: "; ")
        guard groups.count > 1, cells["groups"] ?? "" != titles else { return nil }
        return OutreachViolation(.membership, "is in the groups '\(cells["groups"] ?? "")', not '\(titles)'")
    }

    private func faultOfReach(in cells: [String: String], of person: Int, _ town: Town) -> OutreachViolation? {
        var expected = reach(of: person, in: town)
        if cells.flags.contains("doNotContact") { expected[..<3] = ["no", "doNotContact", ""] }
        let found = Self.reachColumns.map { cells[$0] ?? "(no column)" }
        return found == expected ? nil : OutreachViolation(.canWrite, "has \(found), not \(expected)")
    }

    private func faultOfChanges(in sheet: Sheet, of id: String, _ row: Row) -> OutreachViolation? {
        let periods = [("all", 0, sheet.history), ("the latest", month, hasKnownPeriod ? sheet.latest : nil)]
        // A month's change of `canWrite` and its move may be found in either order.
        let kinds = [["canWrite"]] + (groups.isEmpty ? [] : [["joined", "left"]])
        for case (let period, let first, let listed?) in periods {
            for kind in kinds {
                let found = listed.filter { $0.account == id && kind.contains($0.change) }
                let expected = row.changes.filter { $0.month >= first && kind.contains($0.change) }
                    .map { OutreachAnswer.Change(account: id, change: $0.change, to: $0.to) }
                guard found != expected else { continue }
                return OutreachViolation(.changes, "has \(found) among \(period) changes, not \(expected)")
            }
        }
        return nil
    }
}

extension [String: String] {
    /// The flags of a row of an answer table.
    var flags: Set<String> { Set((self["flags"] ?? "").split(separator: " ").map(String.init)) }
}
