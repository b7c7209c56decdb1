import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1
import PacketFaults
import SeededRandom

// Faults that hold the status to its word: they read how many failures the cluster survives, and kill so many nodes.

extension Injector {
    /// A node that a lasting fault keeps from working. It is not asked, and not killed.
    struct Casualty {
        let name: String
        /// When the fault began.
        let since: Double
        /// What the status must not overlook, given the view that comes with it.
        let defect: (ClusterView) -> StatusReading.Defect?
    }

    /// Kills as many nodes as the cluster says that it survives. It must come to survive one.
    ///
    /// - Parameter lastFault: the time after which no fault began.
    func killAsPromised(among running: [String], after lastFault: Double, _ random: inout SplitMix64) async throws
        -> String
    {
        try await sleep(until: lastFault + StatusPromises.noticeSeconds)
        let nodes = running.shuffled(using: &random)
        guard let promise = await firstPromise(of: nodes[0], after: lastFault, within: Limits.readySeconds) else {
            await cluster.incident("\(nodes[0]) promised to survive no failure for \(Int(Limits.readySeconds)) s")
            return "nothing was promised"
        }
        let outcome = try await test(promise, among: nodes, &random)
        return outcome + "; " + (await back(running))
    }

    /// Lets no TCP reach the node's peer port. Gossip and the node's own connections still pass.
    func closePort(of name: String, among running: [String], _ random: inout SplitMix64) async throws -> String {
        let outcome = try await cluster.network.during(
            await paths(to: name, from: running),
            begin: { network, pair in try await network.closePort(from: pair.0, to: pair.1) },
            end: { network, pair in try await network.openPort(from: pair.0, to: pair.1) }
        ) { try await endure("no TCP had reached \(name)", at: name, among: running, &random) }
        return outcome + "; " + (await back(running))
    }

    /// Drops the large packets between the node and the others, as a link with a wrong MTU does.
    func dropLargePackets(of name: String, among running: [String], _ random: inout SplitMix64) async throws -> String {
        var conduct = Conduct()
        conduct.largestBytes = Limits.largestPacketBytes
        tools.fates?.behave(conduct, seed: random.next())
        let outcome = try await cluster.network.during(
            await paths(to: name, from: running).flatMap { [$0, ($0.1, $0.0)] },
            begin: { network, pair in try await network.divert(from: pair.0, to: pair.1) },
            end: { network, pair in try await network.straighten(from: pair.0, to: pair.1) }
        ) { try await endure("no large packet had reached \(name)", at: name, among: running, &random) }
        return outcome + "; " + (await back(running))
    }

    /// Lets the node miss more than its link can carry during the fault, and then starts it.
    func catchUpSlowly(_ name: String, among running: [String], _ random: inout SplitMix64) async throws -> String {
        guard let number = await cluster.nodes[name]?.number else { return "" }
        let killed = Date().timeIntervalSince1970
        await cluster.kill(name)
        for names in Ballast.batches(megabytes: Limits.backlogMegabytes) {
            let reply = await operate.ask(.POST, "/v1/users", body: Self.addition(of: names), patience: 30)
            guard reply?.outcome == .done else {
                throw ChaosError.failed("the import of a backlog", reply?.detail ?? "no answer")
            }
        }
        guard let missed = await operate.patientView()?.progress else {
            throw ChaosError.notSettled("no node answered")
        }
        let committed = Date().timeIntervalSince1970
        try await sleep(until: max(killed + Limits.absenceSeconds, committed + StatusPromises.noticeSeconds))

        await undoActions.add("the slow link of \(name)") { try? await Namespaces.restoreRate(to: number) }
        try await Namespaces.limitRate(to: number, bitsPerSecond: Limits.slowLinkBits)
        try await cluster.start(name)
        let casualty = Casualty(name: name, since: Date().timeIntervalSince1970) { view in
            // A replica is shown at 0 if its node's report is late. That says nothing about its log.
            let isBehind = view.replicas(behind: missed).contains { $0.node == name && $0.applied > 0 }
            return isBehind ? StatusReading.Defect(text: "\(name) had lacked entries", since: committed) : nil
        }
        try await sleep(until: casualty.since + StatusPromises.noticeSeconds)
        let outcome = try await holdToItsWord(despite: casualty, among: running, &random)
        try await Namespaces.restoreRate(to: number)
        return outcome + "; " + (await back(running))
    }

    /// Tests a cluster in which a fault has just cut off one node: the others must serve, and must notice it.
    private func endure(_ defect: String, at name: String, among running: [String], _ random: inout SplitMix64)
        async throws
        -> String
    {
        let began = Date().timeIntervalSince1970
        let casualty = Casualty(name: name, since: began) { _ in StatusReading.Defect(text: defect, since: began) }
        try await sleep(until: began + StatusPromises.degradedSeconds)
        let served = await requireWrites(at: running.filter { $0 != name }, &random)
        return served + "; " + (try await holdToItsWord(despite: casualty, among: running, &random))
    }

    /// The pairs of sender and receiver for everything that the others send to the node.
    func paths(to name: String, from running: [String]) async -> [(Int, Int)] {
        let nodes = await cluster.nodes
        guard let receiver = nodes[name]?.number else { return [] }
        return running.filter { $0 != name }.compactMap { nodes[$0] }.map { ($0.number, receiver) }
    }

    /// Requires that every shard takes a write through one of these nodes, which are a majority and well.
    func requireWrites(at names: [String], _ random: inout SplitMix64) async -> String {
        let trial = await writeToEveryShard(at: names, &random)
        journal.note(trial)
        return Self.words(for: trial)
    }

    private func holdToItsWord(despite casualty: Casualty, among running: [String], _ random: inout SplitMix64)
        async throws -> String
    {
        let others = running.filter { $0 != casualty.name }.shuffled(using: &random)
        let promise = await firstPromise(
            of: others[0], after: casualty.since, within: Limits.readingSeconds, defect: casualty.defect)
        guard let promise else { return "\(others[0]) promised to survive no failure" }
        return try await test(promise, among: others, &random)
    }

    /// Reads and records the node's status, until it says that the cluster survives a failure.
    private func firstPromise(
        of name: String, after lastFault: Double, within seconds: Double,
        defect: (ClusterView) -> StatusReading.Defect? = { _ in nil }
    ) async -> StatusReading? {
        guard let endpoint = await cluster.nodes[name]?.endpoint else { return nil }
        var promise: StatusReading?
        _ = await poll(within: .seconds(seconds), every: .milliseconds(300)) {
            let reply = await operate.send(.GET, "/v1/cluster", to: endpoint)
            guard let view = reply.decoded(ClusterView.self), let status = view.status,
                let failures = view.survivesFailures
            else { return false }
            let reading = StatusReading(
                node: name, time: reply.start, status: status, survivesFailures: failures, lastFault: lastFault,
                defect: defect(view))
            journal.note(reading)
            promise = failures > 0 ? reading : nil
            return promise != nil
        }
        return promise
    }

    /// Kills as many of the nodes as were promised, tries to write, and starts them again.
    private func test(_ promise: StatusReading, among nodes: [String], _ random: inout SplitMix64) async throws
        -> String
    {
        let victims = nodes.shuffled(using: &random).prefix(promise.survivesFailures).sorted()
        for name in victims { await cluster.kill(name) }
        var trial = await writeToEveryShard(at: nodes.filter { !victims.contains($0) }, &random)
        (trial.promise, trial.killed) = (promise, victims)
        journal.note(trial)
        for name in victims { try await cluster.start(name) }
        return "\(promise.node) said \(promise.status), survives \(promise.survivesFailures); kill -9 "
            + "\(victims.joined(separator: ", ")); \(Self.words(for: trial))"
    }

    private func writeToEveryShard(at names: [String], _ random: inout SplitMix64) async -> WriteTrial {
        let endpoints = await cluster.ordered.filter { names.contains($0.name) }.map(\.endpoint)
        guard !endpoints.isEmpty else { return WriteTrial(seconds: 0, failure: "no node was left to ask") }
        let body = Self.addition(of: Ballast.shortNames(Limits.trialUsers, series: random.next()))
        let began = ContinuousClock.now
        var attempts = 0
        while true {
            let reply = await operate.send(.POST, "/v1/users", to: endpoints[attempts % endpoints.count], body: body)
            attempts += 1
            let seconds = (ContinuousClock.now - began) / .seconds(1)
            if reply.outcome == .done { return WriteTrial(seconds: seconds, failure: nil) }
            if seconds >= Limits.trialSeconds, attempts >= Limits.trialAttempts {
                return WriteTrial(seconds: seconds, failure: reply.detail ?? "no answer")
            }
            try? await Task.sleep(for: .milliseconds(200))
        }
    }

    private static func addition(of names: [String]) -> [String: [Body.User]] { ["users": names.map(Body.User.init)] }

    private static func words(for trial: WriteTrial) -> String {
        "\(trial.failure == nil ? "every" : "not every") shard took a write within \(tenths(trial.seconds)) s"
    }

    /// Sleeps until a time in seconds since 1970.
    private func sleep(until time: Double) async throws {
        try await Task.sleep(for: .seconds(max(0, time - Date().timeIntervalSince1970) + Limits.timerMargin))
    }
}
