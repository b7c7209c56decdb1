import Checks
import Foundation
import SeededRandom
import Testing

/// A few volunteers work through a list on 16 shards, in rounds of a minute. The first is vouched for. Liars are wrong
/// in the same way, so they agree with each other. Everybody else is wrong in 1 % of cases.
private struct SmallCrew {
    enum Lying: CaseIterable {
        case always
        /// They begin two rounds early, and take three leases in each.
        case faster
        /// They begin once they are trusted. Real ones cannot see that.
        case late
        /// In 5 % of cases.
        case rarely
    }

    struct Cell: CustomTestStringConvertible {
        let volunteers: Int
        let liars: Int
        let users: Int
        let lying: Lying

        /// Whether the vouched volunteer pauses while it has done more than a fifth of the look-ups.
        var isRootScarce: Bool { users >= 20_000 && volunteers <= 12 }
        var testDescription: String { "\(volunteers) | \(liars) | \(lying) | \(users)" }
    }

    private let cell: Cell
    private let campaign: Campaign
    private let all: [Volunteer]
    private let liars: Set<ClientID>
    private var random: SplitMix64
    private var begun: Set<ClientID> = []
    private(set) var lookUps = (all: 0, root: 0)

    init(_ cell: Cell, seed: UInt64) throws {
        self.cell = cell
        random = SplitMix64(seed: seed)
        campaign = try Campaign(shards: 16, seed: seed) {
            $0 = ServiceSettings()
            $0.trust = .sampled
        }
        for _ in 0..<cell.users / 1000 { try campaign.add(1000) }
        all = try campaign.volunteers(1...UInt64(cell.volunteers))
        liars = Set(all.suffix(cell.liars).map(\.id))
        try campaign.order(.vouch(all[0].id, .given), about: all[0])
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
            if try campaign.shards.counts().done == cell.users { return true }
            let minutes = leases.isEmpty ? 5 : 1
            campaign.shards.advance(seconds: 60 * minutes)
            round += minutes
        }
        return false
    }

    private func turns(of volunteer: Volunteer, in round: Int) -> Int {
        if cell.lying == .faster, liars.contains(volunteer.id) { return 3 }
        if cell.lying == .faster, round < 2 { return 0 }
        return volunteer == all[0] && cell.isRootScarce && lookUps.root * 5 > lookUps.all ? 0 : 1
    }

    private mutating func report(_ lease: LeaseRecord, by volunteer: Volunteer) throws {
        var percent = 1
        if liars.contains(volunteer.id) {
            if try cell.lying != .late || campaign.isTrusted(volunteer) { begun.insert(volunteer.id) }
            percent = cell.lying == .rarely ? 5 : begun.contains(volunteer.id) ? 100 : 0
        }
        let rows = lease.users.map {
            ReportedResult(
                screenName: $0.screenName, verdict: Int.random(in: 0..<100, using: &random) < percent ? .nonDM : .dm)
        }
        try campaign.shards.apply(
            .report(lease.id, volunteer.id, volunteer.secret, rows: rows, release: false), to: lease.id.shard)
        lookUps.all += rows.count
        if volunteer == all[0] { lookUps.root += rows.count }
    }

    /// The wrong verdicts that a liar has a part in, unless the vouched volunteer has erred too.
    func wrongVerdicts() throws -> Int {
        try campaign.export().count {
            $0.verdict == .nonDM && $0.clients.contains(where: liars.contains) && !$0.clients.contains(all[0].id)
        }
    }

    func honestInQuarantine() throws -> Int {
        try all.count { try !liars.contains($0.id) && campaign.isQuarantined($0) }
    }
}

/// `DMCHECK_TRUST_SIMULATION=full` runs every cell with 20 seeds, and prints the figures of the Performance page.
@Suite("A small crew with one vouched volunteer")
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
                    let isQuick: Bool = users == 2000 ? lying != .rarely : volunteers == 5 && lying == .late
                    guard isFull || isQuick else { continue }
                    cells.append(SmallCrew.Cell(volunteers: volunteers, liars: liars, users: users, lying: lying))
                }
            }
        }
        return cells
    }

    @Test("every job ends, no honest volunteer is quarantined, and liars cause few wrong verdicts", arguments: cells)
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
        if cell.lying != .rarely { #expect(shares[0] <= (cell.lying == .late ? 0.5 : 0.1)) }
    }
}
