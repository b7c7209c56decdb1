import Coding
import Consensus
import Coordinator
import HashRing
import NIOCore
import Routes
import ShardStore
import Wire

/// Writes all pending log data in one transaction of `node.db` with one fsync: group commit across all shards.
actor LogWriter {
    enum Job: Sendable {
        case write(PersistTicket, GroupWrite)
        case compact(GroupKey, through: LogIndex, Configuration)
        /// Empty the write-ahead file if nothing was written since the last such job.
        case checkpointIfIdle
        /// Verify the checksums of some pages.
        case scrub
    }

    private nonisolated let mailbox = Mailbox<Job>()
    private nonisolated let loop: any EventLoop
    /// `nil` once it is closed.
    private var log: NodeLog?
    private let observer: RuntimeObserver
    private let crashPoints: CrashPoints
    private var post: (@Sendable (Input) -> Void)?
    private let folder: DataFolder
    private var compactions: [GroupKey: (through: LogIndex, configuration: Configuration)] = [:]
    private var needsMaintenance = true
    private var failed = false

    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.executor.asUnownedSerialExecutor() }

    init(
        opening open: @Sendable () throws -> sending NodeLog, in folder: DataFolder, on loop: any EventLoop,
        observer: RuntimeObserver, crashPoints: CrashPoints
    ) throws {
        self.folder = folder
        self.loop = loop
        self.observer = observer
        self.crashPoints = crashPoints
        log = try open()
    }

    /// Sets the receiver of `.persisted` notifications.
    func connect(_ post: @escaping @Sendable (Input) -> Void) { self.post = post }

    /// Queues jobs. Writes are committed in order.
    nonisolated func put(_ jobs: [Job]) {
        if mailbox.put(contentsOf: jobs) { loop.execute { self.assumeIsolated { $0.work() } } }
    }

    /// Checkpoints and closes the log at a clean stop.
    func close() throws {
        defer { log = nil }
        if !failed { try log?.checkpoint() }
    }

    private func work() {
        while !failed, let log {
            let jobs = mailbox.takeAll()
            if jobs.isEmpty && compactions.isEmpty && !needsMaintenance { return }
            var writes: [GroupWrite] = []
            var last: PersistTicket?
            var checksIdleness = false
            for job in jobs {
                switch job {
                case .write(let ticket, let write):
                    writes.append(write)
                    last = ticket
                    crashPoints.reach(.proposed, write)
                case .compact(let group, let index, let configuration):
                    compactions[group] = (index, configuration)
                case .checkpointIfIdle: checksIdleness = true
                case .scrub: scrub(log)
                }
            }
            do {
                if let last {
                    let records = writes.map(LogCodec.encode)
                    for write in writes {
                        try place(write)
                        // A pending compaction is obsolete once the replica is replaced or installs a snapshot.
                        if write.create != nil || write.remove || write.install != nil {
                            compactions[write.group] = nil
                        }
                    }
                    try log.write(records)
                    needsMaintenance =
                        needsMaintenance || writes.contains { $0.remove || $0.install != nil || $0.create != nil }
                    observer.logged(
                        entries: records.reduce(0) { $0 + $1.records.count },
                        bytes: records.reduce(0) { $0 + $1.records.reduce(0) { $0 + $1.payload.count } },
                        figures: log.figures
                    )
                    post?(.persisted(last))
                } else if compactions.isEmpty {
                    needsMaintenance = try log.runMaintenance()
                } else {
                    try compactOne(of: log)
                    needsMaintenance = true
                }
                if checksIdleness { try log.checkpointIfIdle() }
            } catch {
                // After a failed commit the disk's state is unknown, so stop the process instead of retrying.
                failed = true
                observer.fail(error)
            }
        }
    }

    /// Verifies some pages of the log. Damage does not stop the node at once: it has its logs in memory, and keeps
    /// running until every group has a majority without it.
    private func scrub(_ log: NodeLog) {
        do { try log.scrub(pages: Checkpointer.scrubbedPages.regular) } catch {
            guard let detail = observer.noteDamage(error, of: .registry) else { return }
            post?(.damaged(FoundDamage(.registry, .latent, detail: detail)))
        }
    }

    /// Moves a received snapshot to its final path before the transaction that refers to it.
    private func place(_ write: GroupWrite) throws {
        guard let install = write.install, let path = install.path, case .shard(let shard) = write.group else { return }
        try ShardFolder.place(path, shard: shard.rawValue, generation: install.generation, in: folder.shards)
    }

    /// Deletes compacted entries, one group a turn, so that writes never wait long.
    private func compactOne(of log: NodeLog) throws {
        guard let group = compactions.keys.min(), let wanted = compactions.removeValue(forKey: group) else { return }
        let more = try log.compact(
            LogCodec.group(group), through: wanted.through.rawValue,
            configuration: wanted.configuration.encoded())
        if more { compactions[group] = wanted }
    }
}
