import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1
import SeededRandom

/// Injects one step of the schedule into a cluster and undoes it.
struct Injector {
    let cluster: ChaosCluster
    let operate: Operator
    let board: Board
    let tools: FaultTools
    /// The number of members between membership changes.
    let size: Int
    /// The calls that clients made.
    let recorder: Recorder
    let journal: FaultJournal
    let undoActions: UndoActions
    let crawl: CrawlLoad
    let outreach: OutreachLoad

    /// - Parameter baseline: the state before the step, if its snapshots are to be counted.
    /// - Returns: its record, which is in the journal too.
    func perform(_ step: Schedule.Step, since baseline: Baseline?) async throws -> FaultRecord? {
        try await cluster.followAuthority()
        let running = await cluster.running.map(\.name)
        guard !running.isEmpty else { throw ChaosError.noNodeRuns }
        let kinds: [FaultKind] = [step.kind] + step.companions.map(\.kind)
        let misleadsCluster: Bool = kinds.contains(where: \.misleadsCluster)
        defer { outreach.resume() }
        if misleadsCluster { try await outreach.restForWrongClocks() }
        let volunteer: RealVolunteer? = misleadsCluster ? try await RealVolunteer(cluster, operate) : nil
        if let volunteer { await undoActions.add("dmcheck work") { volunteer.stop() } }
        let number = journal.begin(kinds)
        var endings: [String] = []
        try await withThrowingTaskGroup(of: String.self) { group in
            group.addTask { try await inject(step, number: number, among: running) }
            if let volunteer { group.addTask { try await volunteer.startSoon() } }
            for companion in step.companions {
                group.addTask {
                    try await Task.sleep(for: .seconds(companion.calm))
                    return try await inject(companion, number: number, among: running)
                }
            }
            for try await ending in group { endings.append(ending) }
        }
        if misleadsCluster { endings.append(await expectTrueTime(at: running)) }
        if let baseline { endings.append(await recordCost(since: baseline)) }
        if let volunteer { endings.append(try await volunteer.expectWork()) }
        await undoActions.forget()
        let ending: String = endings.joined(separator: "; ")
        cluster.runLog.say("  healed: \(ending)")
        return journal.end(ending)
    }

    /// Injects one fault and undoes it. Returns how it ended.
    ///
    /// - Parameter running: the nodes that ran before any fault of this step.
    private func inject(_ step: Schedule.Step, number: Int, among running: [String]) async throws -> String {
        var random = SplitMix64(seed: step.draw)
        let victim = await victim(of: step.kind, among: running, &random)
        let length = "for \(tenths(step.seconds)) s"
        let tell = { (words: String) in
            journal.tell(words)
            cluster.runLog.say("fault \(number) \(step.kind.rawValue): \(words)")
        }
        var ending = ""
        switch step.kind {
        case .kill, .killLeader:
            tell("kill -9 \(victim.text), down \(length)")
            ending = try await kill([victim.name], step.seconds)
        case .killMinority, .killMajority, .killAll:
            let count =
                [.killMinority: (running.count - 1) / 2, .killMajority: running.count / 2 + 1][step.kind]
                ?? running.count
            let names = Array(running.shuffled(using: &random).prefix(count)).sorted()
            tell("kill -9 \(names.joined(separator: ", ")) of \(running.count), down \(length)")
            ending = try await kill(names, step.seconds)
        case .pause, .pauseLeader:
            tell("SIGSTOP \(victim.text) \(length)")
            await cluster.pause(victim.name)
            try await Task.sleep(for: .seconds(step.seconds))
            await cluster.resume(victim.name)
            ending = await back([victim.name])
        case .restart:
            tell("SIGTERM and start of \(victim.text)")
            ending = try await restart(victim.name)
        case .rollingRestart:
            tell("SIGTERM and start of \(running.joined(separator: ", ")), one after the other")
            var parts: [String] = []
            for name in running { parts.append(try await restart(name)) }
            ending = parts.joined(separator: "; ")
        case .addNode:
            tell("a new node joins \(running.count)")
            ending = try await add()
        case .removeNode:
            tell("\(victim.text) is removed\(running.count <= size ? ", after another has come" : "")")
            if running.count <= size { ending = try await add() + "; " }
            ending += await remove(victim.name)
        case .wipeNode:
            tell("kill -9 \(victim.text), its disk is lost; a new node replaces it")
            ending = try await replace(victim.name)
        case .wipeAndReturn:
            tell("kill -9 \(victim.text), its disk is lost; it returns under its name")
            try await cluster.wipeAndStart(victim.name)
            ending = await back([victim.name]) + (await settled())
        case .cutOneWay, .cutTwoWays, .isolate, .isolateLeader:
            let cuts = cuts(step.kind, victim.name, running, &random)
            tell("cut \(cuts.map { "\($0.0) to \($0.1)" }.joined(separator: ", ")) \(length)")
            let (from, to) = try await cut(cuts, step.seconds)
            if step.kind == .isolate || step.kind == .isolateLeader {
                journal.isolated(FaultRecord.Isolation(node: victim.name, from: from, to: to))
            }
            ending = await back(Array(Set(cuts.flatMap { [$0.0, $0.1] })).sorted())
        case .volunteersDie, .lateSubmits, .strangers, .liars:
            let (misconduct, words) = misconduct(step.kind)
            tell("every volunteer \(words), \(length)")
            ending = try await misbehave(misconduct, step.seconds)
        case .damageLog, .damageShard:
            ending = try await damage(step.kind, victim.name, &random, tell)
        case .fullDisk:
            tell("the disk of \(victim.text) is full, \(length) and more")
            ending = try await fillDisk(of: victim.name, step.seconds)
        case .writeError:
            tell("all writes of \(victim.text) fail")
            ending = try await failWrites(of: victim.name)
        case .slowDisk:
            let rate = Int.random(in: Limits.slowWrites, using: &random)
            tell("the disk of \(victim.text) takes \(rate) writes a second, \(length)")
            ending = try await slowDisk(of: victim.name, rate, step.seconds)
        case .stutter:
            tell("\(victim.text) is paused and resumed several times a second, \(length)")
            ending = try await stutter(victim.name, step.seconds, &random)
        case .clockJump, .clockDrift:
            ending = try await moveClock(step, of: victim.name, &random, tell)
        case .clocksAhead, .clocksBehind, .someClocks, .clocksAtStart:
            ending = try await moveClocks(step, among: running, &random, tell)
        case .oldCertificate:
            let days = Int.random(in: Limits.certificateDays, using: &random)
            tell("\(victim.text) starts \(days) days ahead, when a certificate of today is due, \(length)")
            ending = try await ageCertificate(of: victim.name, days: days, step.seconds)
        case .rotateKeys:
            tell("the gossip keys change twice while \(victim.text) is down")
            ending = try await rotateKeys(without: victim.name)
        case .delay, .loss, .reorder:
            ending = try await disturb(step, victim.name, running, &random, tell)
        case .flood:
            tell("one client floods a node with \(Limits.floodAtOnce) parallel requests, \(length)")
            ending = await flood(step)
        case .killPromised:
            tell("kill -9 as many nodes as the status says that the cluster survives")
            ending = try await killAsPromised(among: running, after: journal.lastEnd, &random)
        case .closedPort:
            tell("no TCP reaches the peer port of \(victim.text)")
            ending = try await closePort(of: victim.name, among: running, &random)
        case .slowLink:
            tell("kill -9 \(victim.text), which misses a large import and returns behind a slow link")
            ending = try await catchUpSlowly(victim.name, among: running, &random)
        case .largePackets:
            tell("packets of more than \(Limits.largestPacketBytes) bytes vanish between \(victim.text) and all others")
            ending = try await dropLargePackets(of: victim.name, among: running, &random)
        case .killZone, .isolateZone:
            ending = try await loseZone(step, of: victim.name, &random, tell)
        case .deadAddress:
            ending = try await deadenAddress(of: victim.name, among: running, &random, tell)
        case .hangingLookUp:
            ending = try await hangLookUps(of: victim.name, among: running, &random, tell)
        case .absence:
            ending = try await stayAway(victim.name, among: running, &random, tell)
        case .calm:
            tell("nothing fails, \(length)")
            ending = try await watchCalm(for: step.seconds)
        case .overlap, .recoverShard, .restore: preconditionFailure("\(step.kind) is never a step of the schedule")
        }
        return ending
    }

    /// Chooses the target: the busiest leader for faults that aim at a leader, otherwise any node.
    private func victim(of kind: FaultKind, among running: [String], _ random: inout SplitMix64) async -> (
        name: String, text: String
    ) {
        if [.killLeader, .pauseLeader, .isolateLeader].contains(kind), let view = await operate.view(),
            let member = view.members.filter({ running.contains($0.name) }).max(by: {
                ($0.leaders, $0.name) < ($1.leaders, $1.name)
            })
        {
            return (member.name, "\(member.name), which leads \(member.leaders) of \(view.shards.count) shards,")
        }
        let name = running[Int.random(in: running.indices, using: &random)]
        return (name, name)
    }

    private func kill(_ names: [String], _ seconds: Double) async throws -> String {
        for name in names { await cluster.kill(name) }
        try await Task.sleep(for: .seconds(seconds))
        for name in names { try await cluster.start(name) }
        return await back(names)
    }

    private func restart(_ name: String) async throws -> String {
        let took = await cluster.stop(name)
        try await cluster.start(name)
        return "\(name) ended in \(took.map(tenths) ?? "-") s, " + (await back([name]))
    }

    /// Waits until each of them serves again.
    func back(_ names: [String]) async -> String {
        let began = ContinuousClock.now
        for name in names {
            guard let node = await cluster.nodes[name] else { continue }
            if await !cluster.isReady(node.endpoint, within: Limits.readySeconds) {
                await cluster.incident("\(name) was not ready \(Int(Limits.readySeconds)) s after its fault")
            }
        }
        return "\(names.joined(separator: ", ")) ready after \(tenths((ContinuousClock.now - began) / .seconds(1))) s"
    }
}

extension Injector {
    func add(waits: Bool = true) async throws -> String {
        let began = ContinuousClock.now
        let names = try await cluster.join(1)
        let text = "\(names.joined(separator: ", ")) joined in \(tenths((ContinuousClock.now - began) / .seconds(1))) s"
        return waits ? text + (await settled()) : text
    }

    /// Replaces a node that lost its disk, as in the runbook: adds a new one and removes the old one.
    func replace(_ name: String) async throws -> String {
        await cluster.kill(name)
        await cluster.withdraw(name)
        return try await add(waits: false) + "; " + (await remove(name))
    }

    /// Rotates the keys twice, by removing two nodes, while one node is unreachable. That node then shares no key with
    /// the others.
    func rotateKeys(without name: String) async throws -> String {
        await cluster.kill(name)
        var parts: [String] = []
        for _ in 0..<2 {
            let passer = try await cluster.join(1)
            for new in passer { parts.append(await remove(new, waits: false)) }
        }
        try await cluster.start(name)
        parts.append(await back([name]))
        return parts.joined(separator: "; ") + (await settled())
    }

    /// - Parameter waits: whether to wait until the cluster has settled. It cannot settle while a member is down.
    func remove(_ name: String, waits: Bool = true) async -> String {
        await cluster.withdraw(name)
        await cluster.expectExit(name)
        let began = ContinuousClock.now
        let deadline = began + .seconds(Limits.settleSeconds)
        var last = "no answer"
        while ContinuousClock.now < deadline {
            // Removal is refused until the node's shards have a majority elsewhere, so retry.
            let reply = await operate.ask(.DELETE, "/v1/nodes/\(name)", within: 5)
            last = reply?.detail ?? last
            if let view = await operate.view(), !view.members.contains(where: { $0.name == name }) {
                await cluster.forget(name)
                let text = "\(name) removed in \(tenths((ContinuousClock.now - began) / .seconds(1))) s"
                return waits ? text + (await settled()) : text
            }
            // Removal is asynchronous, so poll.
            try? await Task.sleep(for: .milliseconds(500))
        }
        await cluster.incident("\(name) was not removed in \(Int(Limits.settleSeconds)) s; last answer: \(last)")
        await cluster.forget(name)
        return "\(name) not removed"
    }

    func settled() async -> String {
        if let took = await cluster.settled() { return ", settled \(tenths(took)) s later" }
        await cluster.incident(
            "the cluster was not settled \(Int(Limits.settleSeconds)) s after a change of its members")
        return ", not settled"
    }
}

extension Injector {
    /// The volunteers' behaviour during this fault, and its description.
    func misconduct(_ kind: FaultKind) -> (Misconduct, String) {
        switch kind {
        case .volunteersDie: (.dying, "crashes during each report and restarts")
        case .lateSubmits: (.late, "keeps its results until the lease has expired")
        case .strangers: (.stranger, "reports under the leases of others")
        default: (.lying, "uses another client's id, and names leases and users that it was not given")
        }
    }

    func misbehave(_ misconduct: Misconduct, _ seconds: Double) async throws -> String {
        board.misconduct = misconduct
        defer { board.misconduct = nil }
        try await Task.sleep(for: .seconds(seconds))
        return "they behave correctly again"
    }

    /// The flood must be throttled, and other clients must keep most of their throughput.
    func flood(_ step: Schedule.Step) async -> String {
        await operate.renewInvite()
        var flood = Flood(caller: operate.caller, directory: operate.directory, seed: step.draw)
        guard await flood.register() else {
            await cluster.incident("the client for the flood could not register")
            return "the client could not register"
        }
        let began = Date().timeIntervalSince1970
        let answers = await flood.run(seconds: step.seconds)
        let (calm, flooded) = (acknowledged(began - step.calm, began), acknowledged(began, began + step.seconds))
        let sent = answers.values.reduce(0, +)
        // Twice the rate limit, because the token bucket starts full.
        let allowed = Double(2 * Limits.requestsPerSecond) * (step.seconds + 1)
        if Double(sent) > allowed, answers[429] == nil {
            await cluster.incident("a flood of \(sent) requests in \(tenths(step.seconds)) s was never refused")
        }
        let shares = "the others \(tenths(flooded)) acknowledgements a second (\(tenths(calm)) before)"
        if flooded < Limits.shareInFlood * calm { await cluster.incident("a flood of one client left \(shares)") }
        let shown = answers.sorted { $0.key < $1.key }.map {
            "\($0.value) \($0.key == 0 ? "unanswered" : "with \($0.key)")"
        }
        return "\(sent) requests, answered: \(shown.joined(separator: ", ")); \(shares)"
    }

    /// The acknowledged volunteer and operator calls per second in that period.
    private func acknowledged(_ from: Double, _ to: Double) -> Double {
        Double(recorder.all.count { $0.outcome == .done && (from..<to).contains($0.end) }) / (to - from)
    }
}

/// Actions that undo the active faults if the injector fails or is stopped. They may stop processes, but never start
/// one.
actor UndoActions {
    private var inForce: [(name: String, undo: @Sendable () async throws -> Void)] = []

    func add(_ name: String, _ undo: @escaping @Sendable () async throws -> Void) { inForce.append((name, undo)) }

    /// Drops the actions after the faults were undone.
    func forget() { inForce = [] }

    /// Undoes the active faults in reverse order. Returns a line for each failure.
    func apply() async -> [String] {
        var failures: [String] = []
        while let (name, undo) = inForce.popLast() {
            do {
                try await undo()
            } catch {
                failures.append("\(name) could not be undone: \(error)")
            }
        }
        return failures
    }
}
