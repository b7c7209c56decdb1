import HashRing
import SeededRandom
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Reverts against a model")
struct RevertModelTests {
    @Test(
        "after any mix of work, reverts and undos, the verdicts are those of the results that count", .longComputation,
        arguments: Array(1...9) + Array(19...24))
    func F11_model(seed: Int) throws {
        let run = try RevertRun(seed: UInt64(seed), redundancy: 1 + seed % 3, trust: seed > 18 ? .sampled : .off)
        for step in 1...300 {
            try run.step()
            if step.isMultiple(of: 10) { try run.compare() }
        }
        try run.finish()
        try run.replayWithRestarts()
    }
}

/// Random work on two shards, and a model that knows only each client's results.
private final class RevertRun {
    private struct Reported {
        var client: ClientID
        var verdict: Verdict
        var isConditional: Bool
        var at: Timestamp
    }

    private let shards: Shards
    private let redundancy: Int
    private let volunteers = (1...6).map { Volunteer($0) }
    private let users = (0..<24).map { "u\($0)" }
    private var random: SplitMix64
    private var held: [(Volunteer, LeaseRecord)] = []
    /// For each user, the results of each of its checks.
    private var checks: [String: [[Reported]]] = [:]
    /// The users whose unfinished check had results when they were rechecked.
    private var rechecked: Set<String> = []
    private var reverts: [(id: RevertID, client: ClientID, window: Range<Timestamp>)] = []
    /// For each user, its verdicts at earlier times.
    private var past: [String: [(at: Timestamp, verdicts: [Verdict])]] = [:]

    init(seed: UInt64, redundancy: Int, trust: ServiceSettings.Trust) throws {
        var settings = ServiceSettings()
        (settings.bucketSize, settings.redundancy, settings.coolDownSeconds) = (5, redundancy, 20)
        // No client is trusted or quarantined in so short a run, so sampling asks two for every user.
        (settings.trust, settings.trustAfter, settings.minimumAgreement) = (trust, 10_000, 0)
        self.redundancy = max(redundancy, trust == .sampled ? 2 : 1)
        shards = try Shards(2, seed: seed, settings: settings)
        random = SplitMix64(seed: ~seed)
        // Small windows split buckets.
        for volunteer in volunteers {
            try shards.register(volunteer, Capability(usersPerWindow: 2 * Int(volunteer.id.rawValue), windowSeconds: 1))
        }
        try shards.add(users)
        for user in users { checks[user] = [[]] }
    }

    private func below(_ limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }

    func step() throws {
        shards.advance(seconds: 2)
        let (volunteer, user) = (volunteers[below(volunteers.count)], users[below(users.count)])
        switch below(40) {
        case 0..<10: held += try shards.lease(volunteer).map { (volunteer, $0) }
        case 10..<22 where !held.isEmpty: try report()
        case 22..<26:
            if try shards.state(user) == .done { beginCheck(of: user) }
            if checks[user]?.last?.isEmpty == false { rechecked.insert(user) }
            try shards.checkAgain(user, lane: below(2) == 0 ? .urgent : .normal)
        case 26..<29: try revert(volunteer.id)
        case 29..<31 where !reverts.isEmpty:
            let id = reverts.remove(at: below(reverts.count)).id
            try shards.apply(.undoRevert(id), to: id.home)
        case 31:
            try shards.apply(.deleteUser(name(user)), to: shards.shard(of: name(user)))
            try shards.add([user])
            (checks[user], past[user]) = ([[]], [])
            rechecked.remove(user)
        default:
            try shards.deliverCarelessly()
            try runJobs { try shards.apply(.jobStep, to: shards.ids[below(2)]) }
        }
    }

    private func beginCheck(of user: String) {
        checks[user]?.append([])
        rechecked.remove(user)
    }

    /// An undo begins a new check for a user whose recheck is newer than the results that it brings back.
    private func runJobs(_ run: () throws -> Void) throws {
        let before = try rechecked.sorted().map { (user: $0, markings: try markings(of: $0)) }
        try run()
        for (user, earlier) in before where try markings(of: user) > earlier { beginCheck(of: user) }
    }

    private func markings(of user: String) throws -> Int {
        let found = try shards.query(.events(name(user), Page(limit: 1000)), of: shards.shard(of: name(user)))
        guard case .events(let events) = found else { return 0 }
        return events.items.count { $0.kind == "markedAgain" }
    }

    private func report() throws {
        var (volunteer, lease) = held.remove(at: below(held.count))
        for _ in 0..<min(lease.users.count, 1 + below(6)) {
            let user = lease.users[below(lease.users.count)].screenName.folded
            let verdict: Verdict = volunteer.id.rawValue <= 2 || below(8) == 0 ? .dm : .nonDM
            let follows = verdict == .dm && below(6) == 0
            let outcome = try shards.report(volunteer, lease, verdict, only: [user], followsChecker: follows)
            lease.users.removeAll { $0.screenName.folded == user }
            guard case .reported(let receipt) = outcome, receipt.accepted == 1, let count = checks[user]?.count else {
                continue
            }
            checks[user]?[count - 1].append(
                Reported(client: volunteer.id, verdict: verdict, isConditional: follows, at: shards.now))
        }
        if lease.users.isEmpty || below(4) == 0 {
            try giveBack(volunteer, lease)
        } else {
            held.append((volunteer, lease))
        }
    }

    private func giveBack(_ volunteer: Volunteer, _ lease: LeaseRecord) throws {
        try shards.apply(.giveBack(lease.id, volunteer.id, volunteer.secret), to: lease.id.shard)
    }

    /// Half of the reverts run among the other steps. The rest run alone, so that their counts are known.
    private func revert(_ client: ClientID) throws {
        let window = shards.now.adding(seconds: -below(400))..<shards.now
        let work = ClientWork(client: client, from: window.lowerBound, to: window.upperBound)
        guard below(2) == 0 else { return reverts.append((try shards.startRevert(work), client, window)) }
        try runJobs(shards.finishJobs)
        let byUser = checks.values.map {
            $0.joined().count { $0.client == client && window.contains($0.at) && counts($0) }
        }
        let dryRun = try shards.dryRun(work)
        #expect(dryRun.observations == byUser.reduce(0, +) && dryRun.users == byUser.count { $0 > 0 })
        let id = try shards.startRevert(work)
        reverts.append((id, client, window))
        try runJobs(shards.finishJobs)
        #expect(try shards.progress(of: id).counts == dryRun)
    }

    private func counts(_ reported: Reported) -> Bool {
        !reverts.contains { $0.client == reported.client && $0.window.contains(reported.at) }
    }

    private func verdict(of check: [Reported]) -> Verdict? {
        var votes: [ClientID: Verdict] = [:]
        var verdict: Verdict?
        for reported in check where counts(reported) {
            votes[reported.client] = reported.isConditional ? nil : reported.verdict
            if !reported.isConditional, votes.values.count(where: { $0 == reported.verdict }) >= redundancy {
                verdict = reported.verdict
            }
        }
        return verdict
    }

    func compare() throws {
        try runJobs(shards.finishJobs)
        var byVerdict: [Verdict: Int] = [:]
        var states: [TaskState?] = []
        for user in users {
            let verdicts = checks[user, default: []].map(verdict(of:))
            let expected = Array(verdicts.compactMap(\.self).suffix(1))
            try #require(try shards.believed(user) == expected, "\(user)")
            try shards.expectPresentEqualsHistory(of: user)
            past[user, default: []].append((shards.now, expected))
            for verdict in expected { byVerdict[verdict, default: 0] += 1 }
            states.append(try shards.state(user))
            #expect(states.last != .done || verdicts[verdicts.count - 1] != nil, "\(user) is done without a verdict")
        }
        let counts = try shards.counts()
        let recount = [TaskState.pending, .bucketed, .leased, .done].map { state in states.count { $0 == state } }
        try #require([counts.pending, counts.bucketed, counts.leased, counts.done] == recount)
        try #require(try shards.usersByVerdict() == byVerdict)
    }

    /// Reverts all clients. New clients then finish the list, and the history stays unchanged.
    func finish() throws {
        for (volunteer, lease) in held { try giveBack(volunteer, lease) }
        for volunteer in volunteers { try shards.revert(volunteer) }
        #expect(try shards.usersByVerdict().isEmpty && shards.counts().done == 0)
        shards.advance(seconds: 50_000)
        for number in 0..<UInt64(redundancy) { try shards.checkAll(Volunteer(10 + number), .nonDM) }
        #expect(try shards.usersByVerdict() == [.nonDM: users.count] && shards.counts().done == users.count)
        for user in users {
            for (at, verdicts) in past[user, default: []] {
                #expect(try shards.user(user, asOf: at)?.verdicts.filter { !$0.conditional }.map(\.verdict) == verdicts)
            }
        }
    }

    func replayWithRestarts() throws { try shards.expectEqualReplicas { below(60) == 0 } }
}
