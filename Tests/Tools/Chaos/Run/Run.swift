import AsyncHTTPClient
import ChaosChecker
import CrawlModel
import Foundation
import LocalCluster
import NIOHTTP1

/// One run: starts a cluster, applies load and faults, heals, finishes the work and checks the history.
struct Run: Sendable {
    let program: String
    let folder: String
    let seed: UInt64
    let minutes: Double
    let size: Int
    let kinds: [FaultKind]
    let tools: FaultTools
    /// Timeout for the remaining work, in seconds.
    let patience: Double
    let shardMegabytes: Int?
    let runLog: RunLog

    private enum Ending: Sendable {
        case complete
        /// The cluster did not start.
        case nothing(String)
        case stopped(Int32)
    }

    /// Executes the run, writes its files and stops the nodes, even after a failure.
    ///
    /// - Parameter attended: whether standard input can stop the run.
    /// - Returns: the findings, and the signal that stopped the run, if any.
    func execute(attended: Bool) async throws -> (checked: CheckedHistory, signal: Int32?) {
        let cluster = ChaosCluster(
            program: program, folder: folder, network: tools.network, clocks: tools.clocks,
            shards: shardMegabytes == nil ? Limits.shards : Limits.largeShards,
            zones: size == Limits.nodesInZones ? Limits.zones : [], runLog: runLog)
        let runRecord = try RunRecord(folder: folder, runLog: runLog)
        let (board, undoActions) = (Board(), UndoActions())
        let ending = await ending(attended: attended) { try await proceed(cluster, runRecord, board, undoActions) }
        board.stop()
        var signal: Int32?
        switch ending {
        case .complete: break
        case .nothing(let why): runLog.incident("the run failed: \(why)")
        case .stopped(let number):
            runLog.incident("the run was stopped by a signal (\(number)): skipping repairs and the remaining work")
            signal = number
        }
        let checked = runRecord.check(seed: seed, shards: cluster.shards)
        let written = Result { try Artefacts(folder: folder).write(checked, log: runLog.all) }
        print(checked.lines.joined(separator: "\n"))
        let files = "timeline: \(folder)/timeline.html, \(folder)/timeline.txt; history: \(folder)/\(Artefacts.history)"
        print("\(files); logs: \(folder)/n*/log")
        await cluster.stopAll(within: signal == nil ? Limits.stopSeconds : Limits.hurriedStopSeconds)
        for failure in await undoActions.apply() { runLog.say(failure) }
        try written.get()
        return (checked, signal)
    }

    /// Waits until the run ends or a signal arrives. Work in progress can then start no node, and ends with this
    /// program.
    private func ending(attended: Bool, _ way: @escaping @Sendable () async throws -> Void) async -> Ending {
        let (endings, continuation) = AsyncStream.makeStream(of: Ending.self)
        Interruption.watch(attended: attended) { continuation.yield(.stopped($0)) }
        Task {
            do {
                try await way()
                continuation.yield(.complete)
            } catch {
                continuation.yield(.nothing("\(error)"))
            }
        }
        return await endings.first { _ in true } ?? .complete
    }
}

/// The phases of a run.
extension Run {
    /// - Throws: if the cluster cannot be started. Later failures are recorded as incidents.
    func proceed(
        _ cluster: ChaosCluster, _ runRecord: RunRecord, _ board: Board, _ undoActions: UndoActions
    ) async throws {
        let operate = try await cluster.found()
        if let shardMegabytes { try await fill(operate, megabytes: shardMegabytes * Limits.largeShards) }
        // Nodes with zones join one by one, so that the oldest members share a zone.
        let batches = cluster.zones.isEmpty ? [size - 1] : Array(repeating: 1, count: size - 1)
        for count in batches { try await cluster.join(count) }
        guard let took = await cluster.settled() else { throw ChaosError.notSettled("the cluster was not settled") }
        runLog.say("\(size) nodes, settled after \(tenths(took)) s: \(tools.network.text)")
        try await configure(operate)
        let watch = Task { await cluster.watch() }
        let crawl = CrawlLoad(operate: operate, seed: seed)
        let outreach = OutreachLoad(operate: operate, seed: seed)
        let load = Task { await work(operate, cluster, runRecord.recorder, board, crawl, outreach) }
        let strangers: StrangerLoad = StrangerLoad(operate: operate, board: board, seed: seed)
        try await strangers.prepare()
        let campaign: Task<Void, Never> = Task { await strangers.run() }
        let datasets = Task {
            var load = DatasetLoad(operate: operate, board: board, seed: seed)
            return await load.run()
        }
        let injector = Injector(
            cluster: cluster, operate: operate, board: board, tools: tools, size: size, recorder: runRecord.recorder,
            journal: runRecord.faults, undoActions: undoActions, crawl: crawl, outreach: outreach)
        do {
            try await injectFaults(injector)
        } catch {
            runLog.incident("the injector stopped: \(error)")
        }
        crawl.end()
        outreach.end()
        await heal(injector)
        runRecord.faults.end("interrupted, then undone")
        board.end()
        runLog.say("the faults are over; finishing the remaining work")
        await drain(operate, injector) { crawl.isFinished && outreach.isFinished && strangers.isFinished }
        board.stop()
        await load.value
        await campaign.value
        runLog.say(await strangers.audit())
        datasets.cancel()
        let ledger = await DatasetLoad.finish(datasets.value, operate)
        for answer in board.wrongAnswers { await cluster.incident(answer) }
        runLog.say("the work is finished; reading the final state")
        await read(operate, runRecord, crawl.record, outreach.record, ledger)
        await recover(cluster, operate, runRecord)
        watch.cancel()
        await watch.value
        try await cluster.operate?.caller.http.shutdown()
    }

    /// Recoveries overwrite the nodes' data. So they are left out after a violation, which that data may explain.
    private func recover(_ cluster: ChaosCluster, _ operate: Operator, _ runRecord: RunRecord) async {
        guard kinds.contains(.recoverShard) || kinds.contains(.restore) else { return }
        let checked: CheckedHistory = runRecord.check(seed: seed, shards: cluster.shards)
        guard checked.violations.isEmpty else { return runLog.say("no recovery is tried, because of the violations") }
        var drill = RecoveryDrill(cluster: cluster, operate: operate, after: checked.history)
        do {
            try await cluster.followAuthority()
            if kinds.contains(.recoverShard) { try await drill.recoverShard() }
            if kinds.contains(.restore), runLog.incidents.isEmpty { try await drill.restore() }
        } catch {
            runLog.incident("the recovery stopped: \(error)")
        }
    }

    private func read(
        _ operate: Operator, _ runRecord: RunRecord, _ crawl: CrawlRecord, _ outreach: OutreachRecord,
        _ ledger: DatasetLedger
    ) async {
        do {
            var final = try await FinalStateReader(operate: operate).read(after: runRecord.recorder.all)
            final.crawl = crawl
            final.outreach = outreach
            final.datasets = ledger
            runRecord.setFinalState(final)
        } catch {
            runLog.incident("the final state was not read: \(error)")
        }
    }

    private struct ServiceSettings: Encodable {
        var bucketSize = Limits.bucketSize
        var leaseSeconds = Limits.leaseSeconds
        var graceSeconds = Limits.graceSeconds
        var maxLeaseSeconds = Limits.maxLeaseSeconds
        var coolDownSeconds = Limits.coolDownSeconds
        var epochSeconds = Limits.epochSeconds
        /// The checker expects every acknowledged result to become a verdict. ``StrangerLoad`` has spot checks.
        var trust: String = "off"
    }

    private struct ClusterSettings: Encodable {
        // Volunteers crash on purpose here, and must not be throttled for it.
        struct Malfunction: Encodable { var enabled = false }
        var registrationsPerMinutePerSource = 10_000
        // All volunteers call from this machine, and many never report.
        var unreportedUsersPerSource = 1_000_000
        var requestsPerSecondPerClient = Limits.requestsPerSecond
        var malfunction = Malfunction()
    }

    private func fill(_ operate: Operator, megabytes: Int) async throws {
        for batch in Ballast.batches(megabytes: megabytes) {
            let reply = await operate.ask(
                .POST, "/v1/users", body: ["users": batch.map { ["screenName": $0] }], patience: 30)
            guard reply?.outcome == .done else {
                throw ChaosError.notSettled("the ballast was refused: \(reply?.detail ?? "")")
            }
        }
        runLog.say("the shards have \(megabytes) MB in all")
    }

    private func configure(_ operate: Operator) async throws {
        let service = await operate.ask(.PUT, "/v1/services/dmcheck", body: ServiceSettings())
        let settings = await operate.ask(.PATCH, "/v1/settings", body: ClusterSettings())
        guard service?.outcome == .done, settings?.outcome == .done else {
            throw ChaosError.notSettled(
                "the settings were refused: \(service?.detail ?? "") \(settings?.detail ?? "")")
        }
    }

    /// Runs all clients until the board stops them.
    private func work(
        _ operate: Operator, _ cluster: ChaosCluster, _ recorder: Recorder, _ board: Board, _ crawl: CrawlLoad,
        _ outreach: OutreachLoad
    ) async {
        await withTaskGroup(of: Void.self) { group in
            for worker in Crawl.workers { group.addTask { await crawl.run(worker: worker, board) } }
            for worker in Outreach.workers { group.addTask { await outreach.run(worker: worker, board) } }
            for number in 1...Limits.volunteers {
                group.addTask {
                    var volunteer = Volunteer(
                        number: number, seed: seed, caller: operate.caller, directory: cluster.directory,
                        recorder: recorder, board: board)
                    await volunteer.run()
                }
            }
            group.addTask {
                var load = OperatorLoad(operate: operate, recorder: recorder, board: board, seed: seed)
                await load.run()
            }
        }
    }

    /// Injects faults until the time is up. Prints each fault's effect on the clients.
    private func injectFaults(_ injector: Injector) async throws {
        let (crawl, outreach) = (injector.crawl, injector.outreach)
        let deadline = ContinuousClock.now + .seconds(60 * minutes)
        let crawlEnd = Task {
            try await Task.sleep(for: .seconds(60 * minutes * Limits.crawlShare))
            crawl.end()
            outreach.end()
        }
        defer { crawlEnd.cancel() }
        if !kinds.contains(where: \.isScheduled) { try await Task.sleep(until: deadline) }
        for step in Schedule(seed: seed, kinds: kinds) {
            try await Task.sleep(until: min(deadline, ContinuousClock.now + .seconds(step.calm)))
            if ContinuousClock.now >= deadline || injector.board.isOver { break }
            let isCounted = step.kind.isShortAbsence && step.companions.isEmpty
            let baseline = isCounted ? await injector.baseline() : nil
            // The fault is meant to hit a revert that has just begun.
            crawl.requestRevert()
            try await Task.sleep(for: .milliseconds(step.draw % Limits.revertLeadMilliseconds))
            guard let fault = try await injector.perform(step, since: baseline) else { continue }
            // Late answers still count for this fault.
            let seen = Recovery(fault, injector.recorder.all, until: Date().timeIntervalSince1970)
            runLog.say("  clients: \(seen.summary)")
        }
    }

    /// Undoes the remaining faults and restarts all stopped nodes.
    private func heal(_ injector: Injector) async {
        let cluster = injector.cluster
        for failure in await injector.undoActions.apply() { await cluster.incident(failure) }
        for name in await cluster.names.sorted() { await cluster.checkFindings(of: name) }
        await cluster.recover()
        if let took = await cluster.settled() {
            runLog.say("healed: settled after \(tenths(took)) s")
        } else {
            await cluster.incident("the cluster was not settled \(Int(Limits.settleSeconds)) s after the last fault")
        }
    }

    /// Waits until three successive polls show no waiting task. The operator's last call may still be in progress.
    private func drain(_ operate: Operator, _ injector: Injector, until isFinished: () -> Bool) async {
        let deadline = ContinuousClock.now + .seconds(patience)
        var empty = 0
        while ContinuousClock.now < deadline {
            empty = await operate.counts()?.waiting == 0 ? empty + 1 : 0
            if empty >= 3, isFinished() { return }
            try? await Task.sleep(for: .milliseconds(500))
        }
        await injector.cluster.incident("the work had not ended \(Int(patience)) s after the last fault")
    }
}
