import HashRing
import SeededRandom
import Shard
import ShardMessages
import TestConditions
import Testing
import Values

/// A ``ConfirmedJob`` through faults of the node, an operator's orders, restores, and volunteers who come, lie and leave.
private struct WaitHistory {
    private static let ticks = 50

    private let job: ConfirmedJob
    private var random: SplitMix64
    /// Whether the node has one short outage, and no other fault. Newcomers must then never decide among themselves.
    private let isMild: Bool
    private var known: [Volunteer] = []
    private var nodes: Set<ClientID> = []
    private var faultEnds: [ConfirmedJob.Fault: Int] = [:]
    private var reverts: [RevertID] = []
    private var backup: [ShardID: [UInt8]] = [:]
    private var hasHadShortLists = false
    private(set) var violations: [String] = []

    init(seed: UInt64, version: UInt32) throws {
        random = SplitMix64(seed: seed)
        isMild = Int.random(in: 0..<4, using: &random) == 0
        job = try ConfirmedJob(
            accounts: .random(in: 10...70, using: &random), withLists: Int.random(in: 0..<3, using: &random) == 0,
            seed: seed, version: version)
        // They all register before any backup, which would otherwise forget some.
        for _ in 0..<Int.random(in: 1...5, using: &random) { known.append(try job.invite(atWork: false)) }
    }

    private mutating func happens(oneIn count: Int) -> Bool { Int.random(in: 0..<count, using: &random) == 0 }

    mutating func run() throws {
        if isMild { faultEnds[happens(oneIn: 2) ? .outage : .rateLimit] = .random(in: 1...16, using: &random) }
        for tick in 0..<Self.ticks {
            if !isMild, happens(oneIn: 8) { beginFault(at: tick) }
            job.faults = Set(faultEnds.filter { $0.value > tick }.keys)
            changeCrew()
            if happens(oneIn: 5) { try operate() }
            try job.tick()
            try audit()
        }
        job.faults = Set(faultEnds.filter { $0.value == .max }.keys)
        job.crew.removeAll { $0.conduct == .lying || happens(oneIn: 2) }
        try finish()
        try audit()
    }

    // MARK: What happens

    /// It lasts for seconds, for minutes, or for good.
    private mutating func beginFault(at tick: Int) {
        let kinds: [ConfirmedJob.Fault] =
            [.outage, .rateLimit, .shortLists, .account(job.names[0]), .account(job.names[1])]
            + job.services.map { .service($0) }
        guard let kind = kinds.randomElement(using: &random) else { return }
        faultEnds[kind] = [tick + 2, tick + 8, tick + 30, .max].randomElement(using: &random)
        if kind == .shortLists { hasHadShortLists = true }
    }

    /// Those with an even number lie: from the start in a mild history, and otherwise from any moment on.
    private mutating func changeCrew() {
        guard happens(oneIn: 3) || job.crew.isEmpty, let volunteer = known.randomElement(using: &random) else { return }
        let wasAtWork = job.crew.contains { $0.volunteer == volunteer }
        job.crew.removeAll { $0.volunteer == volunteer }
        guard !wasAtWork || happens(oneIn: 2) else { return }
        let lies = volunteer.id.rawValue.isMultiple(of: 2) && (isMild || happens(oneIn: 2))
        job.crew.append((volunteer, lies ? .lying : .honest))
    }

    private mutating func operate() throws {
        switch Int.random(in: 0..<7, using: &random) {
        case 0, 1: try job.raise(job.names.shuffled(using: &random).prefix(15))
        case 2:
            guard let client = (known + [job.node]).randomElement(using: &random) else { return }
            reverts.append(try job.shards.revert(client))
        case 3: if let revert = reverts.popLast() { try job.shards.undo(revert) }
        case 4:
            backup = try Dictionary(
                uniqueKeysWithValues: job.shards.ids.map { ($0, try job.shards.machine($0).snapshot()) })
        case 5 where !backup.isEmpty:
            // The copies of a backup are not from one moment.
            let present = job.shards.ids.randomElement(using: &random)
            try job.shards.restore(backup.filter { $0.key != present })
            try job.shards.finishJobs()
            try job.replaceNode()
            (backup, reverts) = ([:], [])
        default: if !isMild { try job.unregister(job.node, by: .operatorResets) }
        }
    }

    // MARK: What must hold

    /// Nobody orders a recheck here, so a verdict whose account waits or has failed is in doubt.
    private mutating func audit() throws {
        nodes.insert(job.node.id)
        for row in try job.export() {
            let isFlagged = !row.flags.isDisjoint(with: [.unconfirmed, .disputed])
            if row.verdict != nil, row.state != .done, !isFlagged { note("a verdict that is asked again has no flag") }
            if isMild, row.verdict == .dm, !isFlagged { note("newcomers have decided beside the node") }
            if row.state == .done, isFlagged, row.clients.last.map(nodes.contains) == true {
                note("a dispute has outlived the node's look-up")
            }
        }
    }

    private mutating func note(_ violation: String) {
        if !violations.contains(violation) { violations.append(violation) }
    }

    /// The dataset ends by itself, or after the steps that it names. Each of them must change something.
    private mutating func finish() throws {
        for _ in 0..<2 * known.count + 2 {
            if try job.run(seconds: 180) { break }
            let before = try job.progress()
            let steps = try job.services.map(job.step).filter { $0 != .wait }
            if !steps.isEmpty, job.faults.isEmpty, !hasHadShortLists {
                return note("a result waits beside a node that works")
            }

            if case .vouch(let share) = steps.first {
                try job.order(.vouch(share.client, .given), about: Volunteer(share.client.rawValue))
            } else if !steps.isEmpty || before.accounts(where: { $0.isWaiting && !$0.needsSecondClient }) > 0 {
                try checkAsOperator()
            }
            try job.run(seconds: 60)
            if try job.progress() == before { return note("the dataset waits, and \(steps) does not help") }
        }
        if try job.waiting() > 0 { note("the dataset's steps never end it") }
    }

    private func checkAsOperator() throws {
        let own = try job.invite(atWork: false)
        try job.order(.vouch(own.id, .given), about: own)
        try job.work(own)
        try job.shards.idle(seconds: Limits.returnedSeconds)
        try job.work(own)
    }
}

@Suite("Simulated waits for confirmations")
struct WaitSimulationTests {
    @Test("every dataset ends by itself or by its own advice, and no verdict in doubt is on a work list")
    func I30_histories() throws {
        try Seeds.each(12, from: 1) { seed in
            var history = try WaitHistory(seed: seed, version: StateVersion.newest)
            try history.run()
            #expect(history.violations == [])
        }
    }

    @Test("it finds the faults of state version 16", .enabled(if: Seeds.isLongRun))
    func I30_findsOldFaults() throws {
        var found: Set<String> = []
        for seed: UInt64 in 1...150 {
            var history = try WaitHistory(seed: seed, version: 16)
            try history.run()
            found.formUnion(history.violations)
        }
        print(found.sorted())
        #expect(found.contains("a verdict that is asked again has no flag"))
        #expect(found.contains("newcomers have decided beside the node"))
        #expect(found.contains { $0.hasPrefix("the dataset waits") })
    }
}
