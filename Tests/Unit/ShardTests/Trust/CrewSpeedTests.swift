import Foundation
import SeededRandom
import ShardMessages
import TestConditions
import Testing
import Values

/// Honest volunteers work through a list on 16 shards in virtual time, at the pace and with the leases of `work`.
///
/// On Bluesky, a node confirms. The time that a node needs for a request is left out.
private struct PacedCrew {
    struct Job: CustomTestStringConvertible {
        let volunteers: Int
        let accounts: Int
        var platform = Platform.bluesky
        var nodePace = 1.0
        /// On X: whether the first volunteer is vouched for.
        var isVouched = false
        /// How many times as long everything takes.
        var slowness = 1.0
        /// The share of the volunteers' look-ups that differ from the truth.
        var changed = 0.0

        var testDescription: String {
            "\(platform)\(isVouched ? ", vouched" : "") | \(volunteers) | \(accounts) | \(nodePace) | \(slowness) | \(changed)"
        }
        /// Accounts a second. On X, one request follows the other.
        var pace: Double { platform == .x ? 333 : 247.5 }
        var limit: Double { Double(accounts) / pace / Double(volunteers) }
    }

    private struct Worker {
        let volunteer: Volunteer
        let pace: Double
        let isNode: Bool
        var nextAsk = 0.0
        /// When its last request to the platform will have gone out.
        var free = 0.0
        var leases = 0
        var reports: [(at: Double, lease: LeaseID, users: [ScreenName])] = []
    }

    private static let step = 0.1, delay = 0.35, secondsAhead = 0.72, rowsPerReport = 60

    private let job: Job
    private let campaign: Campaign
    private var workers: [Worker]
    private var random = SplitMix64(seed: 1)
    private(set) var (seconds, lookUps) = (0.0, 0)

    init(_ job: Job) throws {
        self.job = job
        campaign = try Campaign.usual(on: job.platform)
        for start in stride(from: 0, to: job.accounts, by: 10_000) {
            try campaign.add(min(10_000, job.accounts - start))
        }
        workers = try campaign.volunteers(1...UInt64(job.volunteers)).map {
            Worker(volunteer: $0, pace: job.pace, isNode: false)
        }
        if job.isVouched { try campaign.addRoot(workers[0].volunteer) }
        guard job.platform == .bluesky else { return }
        let node = Volunteer(10_000)
        try campaign.shards.register(node, Capability(usersPerWindow: 1_000_000))
        try campaign.addRoot(node)
        workers.append(Worker(volunteer: node, pace: job.pace * job.nodePace, isNode: true))
    }

    /// Returns whether the job has ended within ten minutes.
    mutating func run() throws -> Bool {
        while try !isDone(), seconds < 600 {
            for index in workers.indices.shuffled(using: &random) {
                try report(index)
                try ask(index)
            }
            try campaign.settle()
            seconds += Self.step
            campaign.shards.now = Timestamp(
                milliseconds: campaign.shards.now.milliseconds + Int64(Self.step * job.slowness * 1000))
        }
        return try isDone()
    }

    private func isDone() throws -> Bool { try campaign.shards.counts(campaign.service).done == job.accounts }

    private mutating func ask(_ index: Int) throws {
        var worker = workers[index]
        defer { workers[index] = worker }
        let takesOne = job.platform == .x || worker.leases == 1 && !worker.isNode
        guard worker.nextAsk <= seconds, takesOne ? worker.reports.isEmpty : worker.free - Self.secondsAhead <= seconds
        else { return }
        let first: Int? = worker.leases > 0 || worker.isNode ? nil : job.platform == .x ? 5 : 25
        guard let lease = try campaign.lease(worker.volunteer, onlyConfirms: worker.isNode, maxUsers: first) else {
            worker.nextAsk = seconds + .random(in: 0.3...1, using: &random)
            return
        }
        worker.leases += 1
        lookUps += lease.users.count
        for start in stride(from: 0, to: lease.users.count, by: Self.rowsPerReport) {
            let users = lease.users[start...].prefix(Self.rowsPerReport).map(\.screenName)
            worker.free = max(worker.free, seconds) + Double(users.count) / worker.pace
            worker.reports.append((worker.free + Self.delay, lease.id, users))
        }
    }

    private mutating func report(_ index: Int) throws {
        let volunteer = workers[index].volunteer
        while let (at, lease, users) = workers[index].reports.first, at <= seconds {
            workers[index].reports.removeFirst()
            let changed = workers[index].isNode ? 0 : job.changed
            let rows = users.map {
                ReportedResult(
                    screenName: $0, verdict: Double.random(in: 0..<1, using: &random) < changed ? .nonDM : .dm)
            }
            try campaign.shards.apply(
                .report(lease, volunteer.id, volunteer.secret, rows: rows, release: false), to: lease.shard)
        }
    }
}

/// `DMCHECK_TRUST_SIMULATION=full` adds the large job of the Performance page.
@Suite("Each volunteer makes a job faster")
private struct CrewSpeedTests {
    static let isFull = ProcessInfo.processInfo.environment["DMCHECK_TRUST_SIMULATION"] == "full"

    static let jobs: [PacedCrew.Job] =
        [
            .init(volunteers: 4, accounts: 20_000), .init(volunteers: 64, accounts: 20_000, slowness: 5),
            .init(volunteers: 16, accounts: 20_000, changed: 0.01),
            .init(volunteers: 16, accounts: 8000, platform: .x, isVouched: true),
            .init(volunteers: 16, accounts: 40_000, nodePace: 0.2),
            .init(volunteers: 2, accounts: 2000, platform: .x), .init(volunteers: 64, accounts: 16_000, platform: .x),
        ] + (isFull ? [.init(volunteers: 100, accounts: 1_000_000)] : [])

    @Test("an honest crew repeats few look-ups, and its pace sets the time", .longComputation, arguments: jobs)
    func N14_honestCrew(_ job: PacedCrew.Job) throws {
        var crew = try PacedCrew(job)
        #expect(try crew.run())
        let (volunteers, accounts) = (Double(job.volunteers), Double(job.accounts))
        let lookUps = Double(crew.lookUps) / accounts
        print(
            "| \(job.testDescription) |",
            String(format: "%.1f s | %.2f | %.3f |", crew.seconds, crew.seconds / job.limit, lookUps))
        #expect(lookUps <= 1.08 + 60 * volunteers / accounts)
        // Each newcomer's sample costs the node two requests.
        #expect(job.accounts < 1_000_000 || crew.seconds <= 1.5 * job.limit)
        #expect(job.platform == .x || crew.seconds <= 1.4 * job.limit + 3 + 0.2 * volunteers / job.nodePace)
    }
}
