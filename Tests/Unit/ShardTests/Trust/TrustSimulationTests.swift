import Foundation
import SeededRandom
import ShardMessages
import TestConditions
import Testing
import Values

/// Honest, faulty and lying clients work through a list on real shards, with the default settings.
///
/// Each client takes one bucket in 15 minutes, as X allows, and reports after 5 to 15 minutes.
private struct TrustSimulation {
    struct Scenario {
        var liarPercent = 10
        /// The liars are honest until they are trusted. Real ones cannot see that.
        var liarsWait = false
        var honestErrorPercent = 1
        /// All clients start within this time.
        var startSeconds = 900
    }

    private enum Kind { case honest, faulty, liar }

    private struct Worker {
        let volunteer: Volunteer
        let kind: Kind
        var nextLease: Int
        var held: (lease: LeaseRecord, until: Int)?
        var wasTrusted = false
    }

    private static let faultyPercent = 5
    private static let faultyErrorPercent = 30
    private static let stepSeconds = 15

    private let scenario: Scenario
    private let users: Int
    private let campaign: Campaign
    private var workers: [Worker] = []
    private var random = SplitMix64(seed: 16)
    private var lookUps = 0

    init(_ scenario: Scenario, clients: Int, users: Int, shards: Int) throws {
        self.scenario = scenario
        self.users = users
        campaign = try Campaign.usual(shards: shards)
        for _ in 0..<users / 5000 { try campaign.add(5000) }
        for (index, volunteer) in try campaign.volunteers(1...UInt64(clients)).enumerated() {
            let percent = index * 100 / clients
            let kind: Kind =
                percent < scenario.liarPercent
                ? .liar : percent < scenario.liarPercent + Self.faultyPercent ? .faulty : .honest
            let start = Int.random(in: 0..<scenario.startSeconds, using: &random)
            workers.append(Worker(volunteer: volunteer, kind: kind, nextLease: start))
        }
        workers.shuffle(using: &random)
    }

    mutating func run() throws -> Figures {
        for second in stride(from: 0, to: 86400, by: Self.stepSeconds) {
            for index in workers.indices { try step(index, at: second) }
            try campaign.settle()
            if try campaign.shards.counts().done == users { break }
            campaign.shards.advance(seconds: Self.stepSeconds)
        }
        return try figures()
    }

    private mutating func step(_ index: Int, at second: Int) throws {
        var worker = workers[index]
        defer { workers[index] = worker }
        if let (lease, until) = worker.held, until <= second {
            worker.wasTrusted = try worker.wasTrusted || campaign.isTrusted(worker.volunteer)
            let percent = errorPercent(of: worker)
            // The worst case: all wrong answers agree with each other.
            let rows = lease.users.map {
                ReportedResult(
                    screenName: $0.screenName, verdict: Int.random(in: 0..<100, using: &random) < percent ? .nonDM : .dm
                )
            }
            try campaign.shards.apply(
                .report(lease.id, worker.volunteer.id, worker.volunteer.secret, rows: rows, release: false),
                to: lease.id.shard)
            lookUps += rows.count
            worker.held = nil
        }
        guard worker.nextLease <= second else { return }
        worker.nextLease = second + 900
        worker.held = try campaign.lease(worker.volunteer).map {
            ($0, second + Int.random(in: 300..<900, using: &random))
        }
    }

    private func errorPercent(of worker: Worker) -> Int {
        switch worker.kind {
        case .honest: scenario.honestErrorPercent
        case .faulty: Self.faultyErrorPercent
        case .liar: scenario.liarsWait && !worker.wasTrusted ? 0 : 100
        }
    }

    /// Shares are percentages of the users.
    struct Figures {
        var undecided: Int
        /// Wrong verdicts that a liar or a faulty checker took part in.
        var wrong: Double
        var honestErrors: Double
        /// Look-ups beyond one for each user and 100 for each client.
        var extraLookUps: Double
        var honestQuarantined: Int
        var row: String
    }

    private func figures() throws -> Figures {
        let honest = Set(workers.filter { $0.kind == .honest }.map(\.volunteer.id))
        let rows = try campaign.export()
        let wrong = rows.filter { $0.verdict == .nonDM }
        let honestErrors = wrong.count { $0.clients.allSatisfy(honest.contains) }
        let counts = [
            wrong.count - honestErrors, honestErrors, lookUps - users - workers.count * 100,
        ]
        let shares = counts.map { Double($0) * 100 / Double(users) }
        let quarantined = try [Kind.honest, .liar, .faulty].map { kind in
            let all = workers.filter { $0.kind == kind }
            return (count: try all.count { try campaign.isQuarantined($0.volunteer) }, of: all.count)
        }
        let cells = shares.map { String(format: "%.3f %%", $0) } + quarantined.map { "\($0.count) of \($0.of)" }
        return Figures(
            undecided: rows.count { $0.state != .done }, wrong: shares[0], honestErrors: shares[1],
            extraLookUps: shares[2],
            honestQuarantined: quarantined[0].count, row: "| \(scenario) | \(cells.joined(separator: " | ")) |")
    }
}

/// `DMCHECK_TRUST_SIMULATION=full` runs 1,000 clients and a million users, and prints the figures of the Performance page.
@Suite("Sampling against liars and faulty checkers", .serialized)
struct TrustSimulationTests {
    private static let isFull = ProcessInfo.processInfo.environment["DMCHECK_TRUST_SIMULATION"] == "full"

    private func run(_ scenario: TrustSimulation.Scenario) throws -> TrustSimulation.Figures {
        let clients = Self.isFull ? 1000 : 100
        var simulation = try TrustSimulation(
            scenario, clients: clients, users: clients * 1000, shards: Self.isFull ? 16 : 2)
        let figures = try simulation.run()
        print(figures.row)
        #expect(figures.undecided == 0)
        return figures
    }

    @Test("a colluding tenth and faulty checkers cause few wrong verdicts, at a small cost", .longComputation)
    func N14_colluders() throws {
        let figures = try run(.init())
        #expect(figures.wrong < 0.1 && figures.extraLookUps <= 20 && figures.honestQuarantined == 0)
    }

    @Test("liars who behave until they are trusted are found, and their work is done again", .longComputation)
    func N14_patientLiars() throws {
        let figures = try run(.init(liarsWait: true))
        #expect(figures.wrong < 0.1 && figures.honestQuarantined <= (Self.isFull ? 1 : 0))
    }

    @Test("the list is finished with other shares of liars", .enabled(if: isFull))
    func otherShares() throws {
        let scenarios: [TrustSimulation.Scenario] = [
            .init(liarPercent: 0), .init(liarPercent: 20), .init(liarPercent: 30),
            .init(liarPercent: 20, liarsWait: true),
            .init(honestErrorPercent: 5), .init(startSeconds: 1),
        ]
        for scenario in scenarios { _ = try run(scenario) }
    }
}
