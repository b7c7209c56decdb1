import Consensus
import Coordinator
import HashRing
import Logging
import NIOCore
import NIOPosix
import Routes
import Shard
import ShardMessages
import ShardStore
import Synchronization
import Values

/// Runs the state machine of one shard. It applies entries in order and answers queries between them.
///
/// The apply transaction spans batches. It is committed every ``commitEvery`` entries and before a checkpoint. This is
/// safe because the log holds all entries, and a restart replays them.
actor ShardApplier {
    enum Job: Sendable {
        case apply([CommittedEntry])
        case query(QueryID, Query, at: Timestamp)
        /// Switch to the file of this generation, creating it if needed.
        case open(generation: UInt64)
        /// Close the file and delete it.
        case drop
        case checkpoint
        /// Verify the checksums of at least this many pages.
        case scrub(pages: Int)
        /// Write everything applied into a new file.
        case snapshot(TransferID, into: String)
    }

    /// Entries after which the apply transaction is committed: bounds what a restart replays and what a rollback holds.
    static let commitEvery = 512
    /// Entries after which the file is checkpointed out of turn. Replaying them takes less than half a second.
    static let checkpointEvery = 8000
    /// How long a follower's entries wait at most. All shards share the short round, so their thread wakes up once for
    /// many entries.
    private static let roundNanoseconds: (short: UInt64, long: UInt64) = (20_000_000, 200_000_000)
    /// The shards end their long rounds at so many different moments. Together they would hold up a leader on their thread.
    private static let phases: UInt64 = 16

    /// How often and for how long a backup checks whether an erasure has ended.
    private static let erasurePolls: (count: Int, pause: Duration) = (6000, .milliseconds(50))

    nonisolated let shard: ShardID
    private let folder: DataFolder
    private let keys: ShardKeys
    private let cluster: String
    private var generation: UInt64 = 0
    private nonisolated let mailbox = Mailbox<Job>()
    private nonisolated let backlog: Mutex<Backlog<CommittedEntry>> = Mutex(Backlog())
    private nonisolated let loop: any EventLoop
    private let observer: RuntimeObserver
    private let crashPoints: CrashPoints
    private let rules: any ShardRules
    private let memory: MemoryBudget
    /// The share of `memory` that the open file's page cache is limited to.
    private var cacheKiB: Int
    /// `nil` once it is closed.
    private var machine: ShardMachine?
    private var post: (@Sendable (Input) -> Void)?
    private var uncommitted = 0
    private var sinceCheckpoint: (entries: Int, bytes: Int) = (0, 0)
    /// Whether the coordinator knows how far the open file is durable. It compacts nothing before, and the log may still
    /// have entries that an earlier process kept for another node.
    private var hasCheckpointed: Bool = false
    private var failed = false
    /// Reads the frozen file, for a snapshot or a digest.
    private var reading: Task<Void, Never>?
    /// Ends the digest that is being computed.
    private var digest: DigestRun?

    /// Bytes of entries after which the file is checkpointed out of turn. The log keeps them in memory until then, so
    /// the limit follows the node's memory: half of the page cache, and at least 1 MiB.
    private var checkpointBytes: Int { max(1 << 20, cacheKiB * 1024 / 2) }

    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.executor.asUnownedSerialExecutor() }

    /// An applier without a file.
    init(
        shard: ShardID, folder: DataFolder, keys: ShardKeys, cluster: String, on loop: any EventLoop,
        observer: RuntimeObserver, crashPoints: CrashPoints, rules: any ShardRules, memory: MemoryBudget
    ) {
        self.shard = shard
        self.folder = folder
        self.keys = keys
        self.cluster = cluster
        self.loop = loop
        self.observer = observer
        self.crashPoints = crashPoints
        self.rules = rules
        self.memory = memory
        cacheKiB = memory.cacheKiB(of: shard)
    }

    /// Switches to the file of `generation`, deletes the previous one, and returns the shard's summary.
    func open(generation: UInt64, verifyingAllPages: Bool = false) throws -> ShardSummary {
        let before = self.generation
        digest?.cancel()
        machine = nil
        uncommitted = 0
        sinceCheckpoint = (0, 0)
        hasCheckpointed = false
        self.generation = generation
        if before != 0, before != generation {
            try ShardFolder.discard(shard: shard.rawValue, generation: before, in: folder.shards)
        }
        let opened = try ShardMachine(
            path: folder.shard(shard, generation: generation), shard: shard, keys: keys, cluster: cluster)
        if verifyingAllPages { try opened.file.scrub(pages: .max) }
        opened.follow(rules)
        try opened.file.limitCache(toKiB: cacheKiB)
        machine = opened
        return try opened.summary()
    }

    private func drop() throws {
        digest?.cancel()
        machine = nil
        uncommitted = 0
        sinceCheckpoint = (0, 0)
        guard generation != 0 else { return }
        try ShardFolder.discard(shard: shard.rawValue, generation: generation, in: folder.shards)
        generation = 0
    }

    /// Takes a snapshot for a transfer. A failure is not fatal: the disk may be full only briefly, and Raft retries.
    private func snapshot(_ transfer: TransferID, into path: String) {
        Task {
            var index: UInt64?
            do { index = try await snapshot(into: path) } catch { observer.snapshotFailed(of: shard, error) }
            post?(.snapshotTaken(transfer, index: index.map { LogIndex($0) }))
        }
    }

    /// From now on results go to `post`.
    func connect(_ post: @escaping @Sendable (Input) -> Void) { self.post = post }

    /// Queues a job. Jobs run in order, and after all entries that were deferred before them.
    nonisolated func put(_ job: Job) {
        applyDeferred()
        if mailbox.put(job) { scheduleWork() }
    }

    /// Gathers a follower's entries, which no request waits for.
    nonisolated func putDeferred(_ entries: [CommittedEntry], timedBy timer: any EventLoop) {
        let bytes: Int = entries.reduce(0) { $0 + ($1.command?.count ?? 0) }
        let latest: Backlog<CommittedEntry>.Turn = entries.map(Self.latestTurn).min() ?? .now
        guard let turn = backlog.withLock({ $0.add(entries, bytes: bytes, until: latest) }) else { return }
        guard turn != .now else { return applyDeferred() }
        let round: UInt64 = turn == .longRound ? Self.roundNanoseconds.long : Self.roundNanoseconds.short
        let phase: UInt64 = turn == .longRound ? UInt64(shard.index) % Self.phases * (round / Self.phases) : 0
        let end: UInt64 = ((NIODeadline.now().uptimeNanoseconds + phase) / round + 1) * round - phase
        timer.scheduleTask(deadline: .uptimeNanoseconds(end)) { self.applyDeferred() }
    }

    /// Elections depend on Raft's own entries. The steps of leases are many, and each is quickly applied. Another command may
    /// take long, or an operator may wait for it on every replica, as for a digest.
    private static func latestTurn(for entry: CommittedEntry) -> Backlog<CommittedEntry>.Turn {
        guard let command = entry.command else { return .now }
        return CommandEnvelope.isStepOfLease(command) ? .longRound : .shortRound
    }

    /// Queues the deferred entries as one job.
    nonisolated func applyDeferred() {
        // The lock is held until they are queued, so that no other thread queues later entries first.
        let mustWake: Bool = backlog.withLock { waiting in
            let entries: [CommittedEntry] = waiting.take()
            return !entries.isEmpty && mailbox.put(.apply(entries))
        }
        if mustWake { scheduleWork() }
    }

    /// Jobs that arrive during a turn wait for the next one. Otherwise a busy shard would keep the others of its thread
    /// waiting for as long as it gets jobs.
    private nonisolated func scheduleWork() {
        loop.execute {
            if self.assumeIsolated({ $0.mailbox.takeTurn($0.run) }) { self.scheduleWork() }
        }
    }

    private func run(_ job: Job) {
        guard !failed else { return }
        do { try perform(job) } catch {
            stop(after: error)
            if case .open = job { post?(.opened(shard, nil)) }
        }
    }

    /// Follows the budget as the node gains and loses replicas. Even an idle shard gets jobs, from the ``Checkpointer``.
    private func resizeCache() throws {
        let share = memory.cacheKiB(of: shard)
        guard share != cacheKiB else { return }
        cacheKiB = share
        try machine?.file.limitCache(toKiB: share)
    }

    private func perform(_ job: Job) throws {
        try resizeCache()
        switch job {
        case .apply(let entries): try apply(entries)
        case .query(let id, let query, let moment):
            var result: QueryResult?
            do { result = try machine?.query(query, at: moment) } catch {
                guard reportDamage(error, .failedRead, in: generation) else { throw error }
            }
            post?(.answered(id, result))
        case .open(let generation): post?(.opened(shard, try open(generation: generation)))
        case .drop: try drop()
        case .checkpoint: checkpoint()
        case .scrub(let pages): scrub(pages: pages)
        case .snapshot(let transfer, let path): snapshot(transfer, into: path)
        }
    }

    /// The file's state is unknown after a failed write. A damaged file can be replaced. Other errors end the process.
    private func stop(after error: any Error) {
        if reportDamage(error, .unusable, in: generation) {
            digest?.cancel()
            machine = nil
        } else {
            failed = true
            observer.fail(error)
        }
    }

    /// Tells the coordinator if the error is damage, and returns whether it is.
    @discardableResult
    private func reportDamage(_ error: any Error, _ severity: FoundDamage.Severity, in generation: UInt64) -> Bool {
        guard let detail = observer.noteDamage(error, of: .shard(shard)) else { return false }
        post?(.damaged(FoundDamage(.shard(shard), generation: generation, severity, detail: detail)))
        return true
    }

    /// An error other than damage, such as a lack of descriptors, only delays the check.
    private func scrub(pages: Int) {
        do { try machine?.file.scrub(pages: pages) } catch { reportDamage(error, .latent, in: generation) }
    }

    private func apply(_ entries: [CommittedEntry]) throws {
        // A replica that was dropped has nothing left to apply.
        guard let machine else { return }
        crashPoints.reach(.durable, entries)
        let batch = try machine.apply(entries.map { ($0.index.rawValue, $0.term.rawValue, $0.command) })
        crashPoints.reach(.applied, entries)
        uncommitted += entries.count
        sinceCheckpoint.entries += entries.count
        sinceCheckpoint.bytes += entries.reduce(0) { $0 + ($1.command?.count ?? 0) }
        observer.applied(shard, results: batch.results, statements: machine.statements, rows: machine.rows)
        if let due = machine.dueDigest.take() { compute(due, of: machine) }
        if batch.outcomes.contains(where: { if case .digest = $0.outcome { true } else { false } }) {
            scrub(pages: Checkpointer.scrubbedPages.thorough)
        }
        post?(.applied(shard, batch))
        if uncommitted >= Self.commitEvery {
            try machine.commit()
            uncommitted = 0
        }
        if sinceCheckpoint.entries >= Self.checkpointEvery || sinceCheckpoint.bytes >= checkpointBytes { checkpoint() }
    }

    /// Computes a digest while the shard keeps running.
    private func compute(_ due: DueDigest, of frozen: ShardMachine) {
        let run = DigestRun()
        let index = LogIndex(due.index)
        digest = run
        post?(.digesting(shard, index: index))
        reading = Task { [weak frozen, generation] in
            var bytes: [UInt8]?
            do { bytes = try await run.compute(due) } catch {
                if !reportDamage(error, .latent, in: generation) { observer.digestFailed(of: shard, error) }
            }
            frozen?.thaw()
            if digest === run {
                digest = nil
                reading = nil
            }
            post?(.digested(shard, index: index, bytes))
        }
    }

    /// Writes all applied entries durably to a new file while the shard keeps running. Concurrent calls run in turn, so
    /// each snapshot includes everything applied before its call. A running digest is cancelled, because the move of a
    /// shard may be urgent.
    ///
    /// - Parameter afterErasing: whether to wait until all deleted data is erased.
    /// - Returns: the snapshot's last index; `nil` if the replica is absent or was replaced during the copy.
    func snapshot(into path: String, afterErasing: Bool = false) async throws -> UInt64? {
        let copiedGeneration: UInt64 = generation
        do { return try await copyFile(into: path, afterErasing: afterErasing) } catch {
            reportDamage(error, .failedRead, in: copiedGeneration)
            throw error
        }
    }

    private func copyFile(into path: String, afterErasing: Bool) async throws -> UInt64? {
        var polls: Int = 0
        while try reading != nil || afterErasing && machine?.holdsDeletedData() == true {
            digest?.cancel()
            if let reading {
                await reading.value
            } else {
                polls += 1
                guard polls <= Self.erasurePolls.count else { return nil }
                try await Task.sleep(for: Self.erasurePolls.pause)
            }
        }
        guard !failed, let frozen = try machine?.freeze() else { return nil }
        let frozenGeneration = generation
        uncommitted = 0
        noteCheckpoint(frozen.index)
        let copy = Task { try await NIOThreadPool.singleton.runIfActive { try frozen.copy(into: path) } }
        let thawing = Task { [weak machine] in
            _ = await copy.result
            machine?.thaw()
            if digest == nil { reading = nil }
        }
        reading = thawing
        await thawing.value
        try await copy.value
        // The file may have been replaced or dropped during the copy.
        guard generation == frozenGeneration, machine != nil else {
            PrivateFile.remove(path)
            return nil
        }
        return frozen.index
    }

    /// Makes everything applied durable in the shard's file, so that the log may be compacted.
    private func checkpoint() {
        guard sinceCheckpoint.entries > 0 || !hasCheckpointed, !failed, let machine, !machine.isFrozen else { return }
        do {
            let durable = try machine.checkpoint()
            uncommitted = 0
            noteCheckpoint(durable)
        } catch {
            // If the commit has succeeded, the shard can continue with its write-ahead file.
            if machine.file.committedIndex == machine.appliedIndex, reportDamage(error, .failedRead, in: generation) {
                return
            }
            stop(after: error)
        }
    }

    private func noteCheckpoint(_ durable: UInt64) {
        sinceCheckpoint = (0, 0)
        hasCheckpointed = true
        observer.checkpointed()
        post?(.checkpointed(shard, durable: LogIndex(durable)))
    }

    /// Checkpoints and closes the file at a clean stop.
    func close() {
        applyDeferred()
        while mailbox.takeTurn(run) {}
        // Abandon a snapshot or digest in progress.
        digest?.cancel()
        machine?.thaw()
        checkpoint()
        machine = nil
    }
}
