import Consensus
import Coordinator
import HashRing
import ShardMessages
import Values

/// A job for the log writer.
enum LogJob {
    case write(PersistTicket, GroupWrite)
    case compact(GroupKey, through: LogIndex, Configuration)
}

/// A shard's open state machine and its queue of jobs.
struct Applier {
    enum Job {
        case apply([CommittedEntry])
        case query(QueryID, Query, at: Timestamp)
        case open(generation: UInt64)
        case drop
        case takeSnapshot(TransferID)
    }

    /// `nil` if no file is open.
    var machine: (any SimulatedShard)?
    /// The generation of the open file.
    var generation: UInt64 = 0
    var jobs: [Job] = []
    /// Whether a turn is scheduled.
    var isBusy = false
    /// Whether the file is being copied. It has no checkpoints meanwhile.
    var isFrozen = false
}

/// The stand-in for a node's storage threads: the log writer and the shard appliers.
extension SimulatedNode {
    // MARK: Restoring at start

    /// Reads the disk and opens the shard files. If the node must not start, returns `nil`.
    func restore(into appliers: inout [ShardID: Applier]) throws -> RestoredNode? {
        if disk.isLogDamaged { return nil }
        var damage: [FoundDamage] = []
        var groups: [RestoredNode.Group] = []
        var summaries: [ShardID: ShardSummary] = [:]
        for (key, log) in disk.logs.sorted(by: { $0.key < $1.key }) {
            switch key {
            case .registry:
                let restored = log.restored(applied: disk.image?.applied ?? .zero)
                groups.append(
                    RestoredNode.Group(key: key, replica: log.replica, restored: restored, generation: 0))
            case .shard(let shard):
                let machine = try openFile(of: shard, generation: log.generation)
                guard checkAgainstLog(machine, log, of: shard) else { return nil }
                let name = ShardFileName(shard: shard, generation: log.generation)
                if machine.appliedIndex < log.base.index.rawValue { disk.files[name]?.damage = .shard }
                let opens: Bool = disk.files[name]?.damage != .shard
                appliers[shard] = Applier(machine: opens ? machine : nil, generation: log.generation)
                if opens {
                    summaries[shard] = try machine.summary()
                } else {
                    damage.append(FoundDamage(key, generation: log.generation, .unusable, detail: "it does not open"))
                }
                let restored = log.restored(applied: opens ? LogIndex(machine.appliedIndex) : log.base.index)
                groups.append(
                    RestoredNode.Group(
                        key: key, replica: log.replica, restored: restored, generation: log.generation))
            }
        }
        var node = RestoredNode(identity: identity, groups: groups, registry: disk.image, summaries: summaries)
        node.damage = damage
        return node
    }

    /// Opens the shard file of this generation, or creates an empty one.
    private func openFile(of shard: ShardID, generation: UInt64) throws -> any SimulatedShard {
        let name = ShardFileName(shard: shard, generation: generation)
        let contents = disk.files[name, default: ShardFileContents()]
        disk.files[name] = contents
        return try cluster.store.open(shard, on: identity.node, contents: contents.committed)
    }

    /// A shard file must contain all compacted entries, and no entry beyond the end of the log.
    /// Returns whether the node can start.
    private func checkAgainstLog(_ machine: any SimulatedShard, _ log: SimulatedLog, of shard: ShardID) -> Bool {
        let applied = machine.appliedIndex
        let matchesLog = applied >= log.base.index.rawValue && applied <= log.last.rawValue
        // A mismatch is expected on a damaged disk. On an intact disk it is a bug.
        if isDamaged {
            disk.isLogDamaged = applied > log.last.rawValue
            return !disk.isLogDamaged
        }
        if applied < log.base.index.rawValue {
            report("shard \(shard): the file ends at \(applied), but its log begins after \(log.base)")
        }
        if applied > log.last.rawValue {
            report("I2: shard \(shard): the file holds entry \(applied), but its log ends at \(log.last)")
        }
        return matchesLog
    }

    // MARK: Writing the log

    /// Starts one transaction with all queued jobs, unless one is in progress.
    func startWrite() {
        guard hanging != .log, let process, process.writesInProgress == 0, !process.writes.isEmpty else { return }
        process.writesInProgress = process.writes.count
        let isSlow = cluster.random.oneIn(cluster.latencies.slowWriteOneIn)
        let span = cluster.draw(isSlow ? cluster.latencies.slowWrite : cluster.latencies.write)
        // Without a limit, a slow write on a slow disk takes minutes and outlasts the repair of that disk.
        schedule(after: min(span * diskSlowdown, max(span, .seconds(5)))) { $0.finishWrite() }
    }

    private func finishWrite() {
        guard let count = process?.writesInProgress else { return }
        if writeFails() { return exitAfterFailedWrite("its log") }
        var last: PersistTicket?
        for job in process?.writes.prefix(count) ?? [] {
            if let ticket = write(job) { last = ticket }
        }
        process?.writes.removeFirst(count)
        process?.writesInProgress = 0
        if let last { feed([.persisted(last)]) }
        startWrite()
    }

    /// Makes one job durable.
    func write(_ job: LogJob) -> PersistTicket? {
        switch job {
        case .compact(let group, let index, let configuration):
            disk.compact(group, through: index, configuration)
            return nil
        case .write(let ticket, let write):
            if let state = write.hardState, let log = disk.logs[write.group], state.vote == log.replica,
                state.term > log.hardState.term
            {
                cluster.counters.elections += 1
            }
            var received = process?.received ?? [:]
            do throws(InvalidWrite) {
                try disk.write(write, received: &received)
            } catch {
                report(error.reason)
            }
            process?.received = received
            return ticket
        }
    }

    // MARK: Applying entries

    func enqueue(_ job: Applier.Job, to shard: ShardID) {
        guard let perByte = applyingByte, let process else { return makeReady(job, for: shard) }
        process.busyUntil = max(process.busyUntil, cluster.time)
        if case .apply(let entries) = job {
            process.busyUntil += perByte * entries.reduce(0) { $0 + ($1.command?.count ?? 0) }
        }
        schedule(after: process.busyUntil - cluster.time) { $0.makeReady(job, for: shard) }
    }

    private func makeReady(_ job: Applier.Job, for shard: ShardID) {
        process?.appliers[shard, default: Applier()].jobs.append(job)
        scheduleTurn(of: shard)
    }

    private func scheduleTurn(of shard: ShardID) {
        guard hanging != .shards, let applier = process?.appliers[shard], !applier.isBusy, !applier.jobs.isEmpty else {
            return
        }
        process?.appliers[shard]?.isBusy = true
        schedule(after: cluster.draw(cluster.latencies.turn)) { try $0.runTurn(of: shard) }
    }

    private func runTurn(of shard: ShardID) throws {
        process?.appliers[shard]?.isBusy = false
        var inputs: [Input] = []
        while let job = process?.appliers[shard]?.jobs.first {
            process?.appliers[shard]?.jobs.removeFirst()
            if let failure = meetDamage(in: job, of: shard) {
                inputs += failure
            } else if let input = try perform(job, on: shard) {
                inputs.append(input)
            }
            // Sometimes the remaining jobs wait for the next turn.
            if cluster.random.oneIn(4) { break }
        }
        scheduleTurn(of: shard)
        if cluster.random.oneIn(50) { try commit(shard, durably: false) }
        feed(inputs)
    }

    private func perform(_ job: Applier.Job, on shard: ShardID) throws -> Input? {
        switch job {
        case .open(let generation):
            if writeFails() {
                exitAfterFailedWrite("a new file of shard \(shard)")
                return nil
            }
            let machine = try openFile(of: shard, generation: generation)
            process?.appliers[shard]?.machine = machine
            process?.appliers[shard]?.generation = generation
            return .opened(shard, try machine.summary())
        case .drop:
            if let generation = process?.appliers[shard]?.generation {
                disk.files[ShardFileName(shard: shard, generation: generation)] = nil
            }
            process?.appliers[shard]?.machine = nil
            return nil
        case .apply, .query, .takeSnapshot:
            guard let machine = process?.appliers[shard]?.machine else {
                report("shard \(shard) has no open file for the job \(job)")
                return nil
            }
            return try perform(job, on: machine, of: shard)
        }
    }

    private func perform(_ job: Applier.Job, on machine: any SimulatedShard, of shard: ShardID) throws -> Input? {
        switch job {
        case .apply(let entries): return .applied(shard, try apply(entries, to: machine, of: shard))
        case .query(let id, let query, let moment): return .answered(id, try machine.query(query, at: moment))
        case .takeSnapshot(let transfer): return try takeSnapshot(transfer, of: machine, shard)
        case .open, .drop: return nil
        }
    }

    /// Returns the result, unless the copy takes time.
    private func takeSnapshot(_ transfer: TransferID, of machine: any SimulatedShard, _ shard: ShardID) throws -> Input?
    {
        if diskFailure != nil || !hasRoomForSnapshot || cluster.failsByChance(oneIn: 20) {
            return .snapshotTaken(transfer, index: nil)
        }
        cluster.counters.copies += 1
        process?.snapshots[transfer] = try machine.contents()
        let (index, generation) = (LogIndex(machine.appliedIndex), process?.appliers[shard]?.generation)
        guard let span = cluster.latencies.copy else { return .snapshotTaken(transfer, index: index) }
        process?.appliers[shard]?.isFrozen = true
        schedule(after: cluster.draw(span)) { node in
            node.process?.appliers[shard]?.isFrozen = false
            let applier = node.process?.appliers[shard]
            let isSameFile = applier?.machine != nil && applier?.generation == generation
            node.feed([.snapshotTaken(transfer, index: isSameFile ? index : nil)])
        }
        return nil
    }

    /// Applies the entries one at a time, so that the auditor sees the events of each.
    private func apply(
        _ entries: [CommittedEntry], to machine: any SimulatedShard, of shard: ShardID
    ) throws -> AppliedBatch {
        var whole = AppliedBatch(outcomes: [], emitted: [], leases: [], summary: try machine.summary())
        for entry in entries {
            if entry.index.rawValue > machine.appliedIndex + 1 {
                report("shard \(shard): entry \(entry.index) is applied after \(machine.appliedIndex)")
            }
            let batch = try machine.apply([(entry.index.rawValue, entry.term.rawValue, entry.command)])
            cluster.onApply(shard, self, entry, batch)
            whole.outcomes += batch.outcomes
            whole.emitted += batch.emitted
            whole.credentials += batch.credentials
            whole.leases += batch.leases
            whole.summary = batch.summary
        }
        return whole
    }

    // MARK: Commits and checkpoints

    /// Commits the applied state, so that it survives a crash. With `durably` it also survives a power loss.
    private func commit(_ shard: ShardID, durably: Bool) throws {
        guard let applier = process?.appliers[shard], let machine = applier.machine else { return }
        if writeFails() { return exitAfterFailedWrite("shard \(shard)'s file") }
        let name = ShardFileName(shard: shard, generation: applier.generation)
        let contents = try machine.contents()
        disk.files[name]?.committed = contents
        if durably { disk.files[name]?.durable = contents }
    }

    /// Checkpoints all shards of the node at random intervals.
    func scheduleCheckpoint() {
        schedule(after: cluster.draw(cluster.latencies.checkpoint)) { node in
            let shards = node.process?.appliers.keys.sorted() ?? []
            for shard in shards {
                guard let applier = node.process?.appliers[shard], !applier.isFrozen, let machine = applier.machine
                else { continue }
                try node.commit(shard, durably: true)
                node.feed([.checkpointed(shard, durable: LogIndex(machine.appliedIndex))])
                if let found = node.damage(of: shard, .latent), node.cluster.random.oneIn(2) { node.feed([found]) }
            }
            node.scheduleCheckpoint()
        }
    }

    // MARK: A disk that hangs

    package enum Files: Sendable { case log, shards }

    func startWaitingJobs() {
        startWrite()
        for shard in cluster.allShards { scheduleTurn(of: shard) }
    }

    // MARK: Failed writes

    /// Decides whether the next write fails.
    private func writeFails() -> Bool {
        switch diskFailure {
        case nil: false
        case .full: cluster.random.oneIn(3)
        case .failing: true
        }
    }

    /// After a failed write the contents of the disk are unknown, so the process exits and does not retry.
    private func exitAfterFailedWrite(_ file: String) {
        cluster.counters.failedWrites += 1
        cluster.onEvent("\(identity.name) cannot write \(file)")
        crash()
    }

    /// Decides whether the first write of a process succeeds, which stores the number of its start.
    func canWriteAtStart() -> Bool {
        guard diskFailure != nil, cluster.random.oneIn(2) else { return true }
        cluster.counters.failedWrites += 1
        cluster.onEvent("\(identity.name) cannot write, and does not start")
        return false
    }

    // MARK: Damaged files

    /// The input that reports the damage of the shard's open file, if it has any.
    private func damage(of shard: ShardID, _ severity: FoundDamage.Severity) -> Input? {
        guard let generation = process?.appliers[shard]?.generation,
            disk.files[ShardFileName(shard: shard, generation: generation)]?.damage != nil
        else { return nil }
        return .damaged(FoundDamage(.shard(shard), generation: generation, severity, detail: "a wrong checksum"))
    }

    /// Decides whether the job reads a damaged page. If so, returns what the applier reports instead of its result.
    private func meetDamage(in job: Applier.Job, of shard: ShardID) -> [Input]? {
        guard let failedRead = damage(of: shard, .failedRead) else { return nil }
        let fails: Bool = process?.appliers[shard]?.machine == nil || cluster.random.oneIn(3)
        switch job {
        case .takeSnapshot(let transfer): return [failedRead, .snapshotTaken(transfer, index: nil)]
        case .query(let id, _, _) where fails: return [failedRead, .answered(id, nil)]
        case .apply where fails && damagesEntries:
            process?.appliers[shard]?.machine = nil
            return damage(of: shard, .unusable).map { [$0] }
        case .apply, .query, .open, .drop: return nil
        }
    }

    /// Damages the files of a stopped node, or a page of a running one.
    package func damage(_ damage: Damage, of shard: ShardID? = nil) throws {
        guard process == nil || damage == .page, let shard = shard ?? randomShard(), let log = disk.logs[.shard(shard)]
        else { return }
        beginRepair()
        cluster.counters.damages += 1
        cluster.onEvent("\(identity.name) is damaged: \(damage) of shard \(shard)")
        let name = ShardFileName(shard: shard, generation: log.generation)
        switch damage {
        case .log: disk.isLogDamaged = true
        case .endOfLog:
            let applied = try openFile(of: shard, generation: log.generation).appliedIndex
            // A node detects lost entries at start only if a shard file has applied them. `loseEnd(of:)` covers the
            // other case.
            if applied > log.base.index.rawValue {
                disk.loseEntries(of: .shard(shard))
            } else {
                disk.isLogDamaged = true
            }
        case .shard, .page: disk.files[name]?.damage = damage
        case .wholeShard: disk.files[name] = ShardFileContents()
        case .endOfShard:
            let durable = disk.files[name]?.durable
            disk.files[name]?.committed = durable
        }
    }

    /// Removes everything after the shard's last checkpoint from both the log and the shard file. The node cannot
    /// detect this from its own disk.
    ///
    /// - Returns: The number of entries lost.
    package func loseEnd(of shard: ShardID) throws -> Int {
        guard process == nil, let log = disk.logs[.shard(shard)] else { return 0 }
        let name = ShardFileName(shard: shard, generation: log.generation)
        let durable = disk.files[name]?.durable
        disk.files[name]?.committed = durable
        let kept = LogIndex(try openFile(of: shard, generation: log.generation).appliedIndex)
        disk.loseEntries(of: .shard(shard), after: kept)
        beginRepair()
        return Int(log.last.rawValue - min(kept, log.last).rawValue)
    }

    private func randomShard() -> ShardID? {
        let shards = disk.logs.keys.sorted().compactMap { if case .shard(let shard) = $0 { shard } else { nil } }
        return shards.randomElement(using: &cluster.random)
    }
}
