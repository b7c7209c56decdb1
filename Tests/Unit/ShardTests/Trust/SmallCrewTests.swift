import Foundation
import SeededRandom
import ShardMessages
import TestConditions
import Testing
import Values

/// A few volunteers work through a list on 16 shards, in rounds of a minute. The first may be vouched for, as
/// on Bluesky. Otherwise they work on X. Liars are wrong
/// in the same way, so they agree with each other. Everybody else is wrong in 1 % of cases.
private struct SmallCrew {
    enum Lying: CaseIterable {
        case always
        /// They begin two rounds early, and take three leases in each.
        case faster
        /// They begin once they are trusted. Real ones cannot see that.
        case late
        /// Only in large leases, because a small one might be a check.
        case choosy
        /// In 5 % of cases.
        case rarely
        /// In one whole lease, their third.
        case once
    }

    struct Cell: CustomTestStringConvertible {
        let volunteers: Int
        let liars: Int
        let users: Int
        let lying: Lying
        var hasRoot = true

        /// Whether the vouched volunteer pauses while it has done more than a fifth of the look-ups.
        var isRootScarce: Bool { hasRoot && users >= 20_000 && volunteers <= 12 }
        /// In percent of the users: the most wrong verdicts that liars may cause. Without a root, those without a flag.
        var wrongLimit: Double {
            switch lying {
            case .always, .faster: hasRoot ? 0.1 : 1
            case .late, .choosy: hasRoot ? 0.5 : 1
            case .once: hasRoot ? 0.2 : 0.4
            // Unchecked, they would spoil 1.7 to 2 %. They are seldom caught.
            case .rarely: hasRoot && users <= 2000 ? 1.8 : 2
            }
        }
        var testDescription: String { "\(volunteers) | \(liars) | \(lying) | \(users)" }
    }

    private let cell: Cell
    private let campaign: Campaign
    private let all: [Volunteer]
    private let liars: Set<ClientID>
    private var random: SplitMix64
    private var begun: Set<ClientID> = []
    private var reports: [ClientID: Int] = [:]
    private var users: Int
    /// Who has reported on each user, and whether it has lied.
    private var said: [ScreenName: [(client: ClientID, lied: Bool)]] = [:]
    /// For each honest volunteer: its results that met a lie.
    private var meetings: [ClientID: Int] = [:]
    private(set) var lookUps = (all: 0, root: 0)

    init(_ cell: Cell, seed: UInt64) throws {
        (self.cell, users) = (cell, cell.users)
        random = SplitMix64(seed: seed)
        campaign = try Campaign.usual(on: cell.hasRoot ? .bluesky : .x, seed: seed)
        for _ in 0..<cell.users / 1000 { try campaign.add(1000) }
        all = try campaign.volunteers(1...UInt64(cell.volunteers))
        liars = Set(all.suffix(cell.liars).map(\.id))
        if cell.hasRoot { try campaign.addRoot(all[0]) }
    }

    /// Whether each honest volunteer has met lies on 100 users, unless the liars are out.
    func isCompared() throws -> Bool {
        try all.allSatisfy { liars.contains($0.id) || meetings[$0.id, default: 0] >= 100 }
            || all.allSatisfy { try !liars.contains($0.id) || campaign.isQuarantined($0) }
    }

    /// Fast liars can finish a short list before the others have met them. Then more users come, up to 20,000.
    mutating func runUntilCompared() throws -> Bool {
        while try run() {
            guard try !isCompared(), users < 20_000 else { return true }
            for _ in 0..<2 { try campaign.add(1000) }
            users += 2000
        }
        return false
    }

    /// Returns whether the job has ended within half a day, which is before any user would fail.
    mutating func run() throws -> Bool {
        var round = 0
        while round < 720 {
            var leases: [(Volunteer, LeaseRecord)] = []
            for volunteer in all.shuffled(using: &random) {
                for _ in 0..<turns(of: volunteer, in: round) {
                    guard let lease = try campaign.lease(volunteer) else { break }
                    leases.append((volunteer, lease))
                }
            }
            for (volunteer, lease) in leases { try report(lease, by: volunteer) }
            try campaign.settle()
            let counts = try campaign.shards.counts(campaign.service)
            if counts.done == users { return true }
            // Without a root, two volunteers that disagree can only wait.
            if !cell.hasRoot, leases.isEmpty, try counts.done + (campaign.totals()?.awaitingThird ?? 0) == users,
                try all.count(where: { try !campaign.isQuarantined($0) }) < 3
            {
                return true
            }
            let minutes = leases.isEmpty ? 5 : 1
            campaign.shards.advance(seconds: 60 * minutes)
            round += minutes
        }
        return false
    }

    private func turns(of volunteer: Volunteer, in round: Int) -> Int {
        if cell.lying == .faster, liars.contains(volunteer.id) { return 3 }
        if cell.lying == .faster, round < 2, users == cell.users { return 0 }
        return volunteer == all[0] && cell.isRootScarce && lookUps.root * 5 > lookUps.all ? 0 : 1
    }

    private mutating func report(_ lease: LeaseRecord, by volunteer: Volunteer) throws {
        var percent = 1
        if liars.contains(volunteer.id) {
            if try cell.lying != .late || campaign.isTrusted(volunteer) { begun.insert(volunteer.id) }
            percent = cell.lying == .rarely ? 5 : begun.contains(volunteer.id) ? 100 : 0
            if cell.lying == .choosy, lease.users.count <= 32 { percent = 0 }
            reports[volunteer.id, default: 0] += 1
            if cell.lying == .once, reports[volunteer.id] != 3 { percent = 0 }
        }
        let rows = lease.users.map {
            ReportedResult(
                screenName: $0.screenName, verdict: Int.random(in: 0..<100, using: &random) < percent ? .nonDM : .dm)
        }
        try campaign.shards.apply(
            .report(lease.id, volunteer.id, volunteer.secret, rows: rows, release: false), to: lease.id.shard)
        for row in rows {
            let own = (client: volunteer.id, lied: liars.contains(volunteer.id) && row.verdict == .nonDM)
            for other in said[row.screenName] ?? [] where other.lied != own.lied {
                meetings[own.lied ? other.client : own.client, default: 0] += 1
            }
            said[row.screenName, default: []].append(own)
        }
        lookUps.all += rows.count
        if volunteer == all[0] { lookUps.root += rows.count }
    }

    /// The wrong verdicts that a liar has a part in, unless the vouched volunteer has erred too.
    func wrongVerdicts() throws -> Int {
        try campaign.export().count {
            $0.verdict == .nonDM && $0.clients.contains(where: liars.contains) && !$0.clients.contains(all[0].id)
        }
    }

    /// In percent: the wrong verdicts of liars that carry no flag, and all flagged verdicts.
    func shares() throws -> (unflagged: Double, flagged: Double) {
        let rows = try campaign.export()
        let wrong = rows.count {
            $0.verdict == .nonDM && $0.flags.isEmpty && $0.clients.contains(where: liars.contains)
        }
        return (100 * Double(wrong) / Double(users), 100 * Double(rows.count { !$0.flags.isEmpty }) / Double(users))
    }

    func honestInQuarantine() throws -> Int {
        try all.count { try !liars.contains($0.id) && campaign.isQuarantined($0) }
    }
}

/// `DMCHECK_TRUST_SIMULATION=full` runs every cell with 20 seeds, and prints the figures of the Performance page.
@Suite("A small crew")
private struct SmallCrewTests {
    static let isFull = ProcessInfo.processInfo.environment["DMCHECK_TRUST_SIMULATION"] == "full"
    static let seeds = ProcessInfo.processInfo.environment["DMCHECK_SEEDS"].flatMap(UInt64.init) ?? (isFull ? 20 : 2)

    static let crews: [(volunteers: Int, liars: Int)] = [
        (2, 0), (3, 0), (3, 1), (5, 0), (5, 2), (12, 0), (12, 4), (40, 0), (40, 16),
    ]

    static var cells: [SmallCrew.Cell] {
        var cells: [SmallCrew.Cell] = []
        for users in [2000, 20_000] {
            for (volunteers, liars) in crews {
                for lying in SmallCrew.Lying.allCases where liars > 0 || lying == .always {
                    let isQuick: Bool = users == 2000 && (volunteers < 12 || lying == .faster)
                    guard isFull || isQuick else { continue }
                    cells.append(SmallCrew.Cell(volunteers: volunteers, liars: liars, users: users, lying: lying))
                }
            }
        }
        return cells
    }

    @Test(
        "every job ends, no honest volunteer is quarantined, and liars cause few wrong verdicts", .longComputation,
        arguments: cells)
    func N14_smallCrews(_ cell: SmallCrew.Cell) throws {
        var (wrong, lookUps, ofRoot) = (0, 0, 0)
        for seed in 1...Self.seeds {
            var crew = try SmallCrew(cell, seed: seed)
            #expect(try crew.run(), "seed \(seed)")
            #expect(try crew.honestInQuarantine() == 0, "seed \(seed)")
            wrong += try crew.wrongVerdicts()
            (lookUps, ofRoot) = (lookUps + crew.lookUps.all, ofRoot + crew.lookUps.root)
        }
        let shares = [wrong, lookUps, ofRoot].map { 100 * Double($0) / Double(cell.users) / Double(Self.seeds) }
        print("| \(cell.testDescription) |", shares.map { String(format: "%.3f %% |", $0) }.joined(separator: " "))
        #expect(shares[0] <= cell.wrongLimit)
    }

    @Test(
        "without a root, no honest volunteer is quarantined, and few wrong verdicts lack a flag", .longComputation,
        arguments: cells.filter { $0.liars > 0 && (isFull || $0.lying != .rarely) })
    func N14_withoutRoot(_ rooted: SmallCrew.Cell) throws {
        var cell = rooted
        cell.hasRoot = false
        var (unflagged, flagged, worst, compared) = (0.0, 0.0, 0.0, 0)
        for seed in 1...Self.seeds {
            var crew = try SmallCrew(cell, seed: seed)
            #expect(try crew.runUntilCompared(), "seed \(seed)")
            #expect(try crew.honestInQuarantine() == 0, "seed \(seed)")
            let shares = try crew.shares()
            if try crew.isCompared() { compared += 1 }
            worst = max(worst, shares.unflagged)
            (unflagged, flagged) = (unflagged + shares.unflagged, flagged + shares.flagged)
        }
        let shares = [unflagged, worst * Double(Self.seeds), flagged].map {
            String(format: "%.3f %% |", $0 / Double(Self.seeds))
        }
        print("| no root | \(cell.testDescription) |", shares.joined(separator: " "), "\(compared) |")
        #expect(unflagged / Double(Self.seeds) <= cell.wrongLimit)
        if cell.lying == .always || cell.lying == .faster { #expect(compared == Self.seeds && worst <= 1) }
    }

    /// Among 40, the vouched one settles the disputes about the victim's old errors just after liars have outvoted it.
    @Test(
        "rare differences from the vouched volunteer do not keep a victim of late liars in quarantine",
        .longComputation,
        arguments: [5, 40])
    func N14_victimWithErrors(volunteers: Int) throws {
        var crew = try SmallCrew(
            .init(volunteers: volunteers, liars: volunteers * 2 / 5, users: 20_000, lying: .late), seed: 6)
        #expect(try crew.run() && crew.honestInQuarantine() == 0)
    }
}
