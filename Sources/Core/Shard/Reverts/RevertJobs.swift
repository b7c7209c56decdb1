import Coding
import ShardMessages
import ShardStore
import TrustRules
import Values

/// A pass over a client's leases in one shard.
private struct RevertJob: PackedRecord {
    /// The revert or undo to carry out. `nil` if the work is only distrusted: it still counts, and is checked again.
    var order: RevertOrder?
    var work: ClientWork
    /// The number of the last lease that was visited.
    var cursor: Int64 = 0
    var counts = WorkCounts()
    var isDone = false
    /// Whether one of the leases was for lists.
    var hasLists: Bool = false
    /// The progress of reviewing discovered users, which follows the pass over the leases if any shard had lists.
    var review: ListReview.Progress?

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            order: coder.next(\.order), work: coder.next(\.work), cursor: coder.next(\.cursor),
            counts: coder.next(\.counts), isDone: coder.next(\.isDone),
            hasLists: coder.trailing { $0.hasLists || $0.review != nil ? $0.hasLists : nil } ?? false,
            review: coder.trailing(\.review))
    }
}

/// A shard's durable jobs on the work of clients. They run in the order of their arrival, one step per log entry, so
/// any leader can continue them.
///
/// Finished jobs stay. They make a repeated order harmless, and they say whose work is distrusted.
final class RevertJobs: UsesTasks, UsesObservations, UsesChannels, UsesIdentities, UsesTrust {
    /// `turn` orders the unfinished jobs. `revert` is 0 for distrusted work.
    static let tables = """
        CREATE TABLE revert_jobs(
            client INTEGER NOT NULL, revert INTEGER NOT NULL, turn INTEGER, job BLOB NOT NULL,
            PRIMARY KEY(client, revert)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX revert_jobs_turn ON revert_jobs(turn) WHERE turn IS NOT NULL;
        CREATE INDEX leases_client ON leases(client);
        """

    private var hasJobs: Bool = false
    private let sql: StatementCache

    let stores: Stores

    init(stores: Stores) throws {
        self.stores = stores
        sql = stores.context.sql
        try lookAhead()
    }

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var reader: WorkReader { WorkReader(stores: stores) }
    private var redecision: Redecision { Redecision(stores: stores) }
    private var review: ListReview { ListReview(stores: stores) }

    var hasWork: Bool { hasJobs && !review.isWaiting }

    /// Starts a revert, or replaces it by its undo. A repeated order is answered with the progress.
    func start(_ order: RevertOrder) throws {
        guard let known = try find(order.work.client, order.id) else {
            // A revert never covers future reports, even if its period ends in the future.
            var work = order.work
            let end = Timestamp(milliseconds: context.now.milliseconds + 1)
            work.to = min(work.to ?? end, end)
            return try add(RevertJob(order: order, work: work))
        }
        guard known.order != order else {
            // After a restore, the home shard begins the review anew.
            var repeated: RevertJob = known
            if known.review != nil {
                repeated.review = nil
                repeated.isDone = true
            }
            return try report(repeated)
        }
        try add(RevertJob(order: order, work: known.work, counts: known.counts))
    }

    /// Starts a stage of the review, unless the revert was undone since.
    func start(_ stage: ReviewStage, of order: RevertOrder) throws {
        guard var job = try find(order.work.client, order.id), job.order == order else { return }
        job.review = ListReview.Progress(stage: stage)
        job.isDone = false
        try add(job)
    }

    /// Starts to queue the users again whose verdict rests only on distrusted work.
    func distrust(_ work: ClientWork) throws {
        var work = work
        if let earlier = try find(work.client, nil)?.work.from { work.from = work.from.map { min($0, earlier) } }
        try add(RevertJob(order: nil, work: work))
    }

    /// One bounded step of the oldest job.
    func step() throws {
        guard hasWork, var job = try oldest() else { return }
        if var progress = job.review, let order = job.order {
            job.isDone = try review.step(&progress, of: order.id)
            job.review = progress
        } else {
            let isInForce: Bool = job.order != nil && job.order?.undoneAt == nil
            let hadPrivateWork: Bool = try isInForce && ReachCalls(stores: stores).revertSome(of: job.work)
            if !hadPrivateWork { try visitLeases(for: &job) }
        }
        try sql.run(
            "UPDATE revert_jobs SET job = ?, turn = iif(?, NULL, turn) WHERE client = ? AND revert = ?", job.encoded(),
            job.isDone, job.work.client, job.order?.id.rawValue ?? 0)
        try report(job)
        if job.isDone { try lookAhead() }
    }

    private func visitLeases(for job: inout RevertJob) throws {
        let next = try reader.visitLeases(of: job.work, after: job.cursor) { lease in
            switch job.order {
            case let order? where order.undoneAt == nil: job.counts.add(try revert(lease, order.id, job.work))
            case let order?: try restore(lease, order.id, job.work)
            case nil: return try requeueUnconfirmed(lease, job.work)
            }
            if context.version.includes(.roots), lease.reported,
                context.schema(of: tasks.service(of: lease.first)) == .users
            {
                job.hasLists = true
            }
        }
        if let next { job.cursor = next } else { job.isDone = true }
    }

    /// Every order that has reached this shard.
    func orders() throws -> [RevertOrder] {
        try sql.all("SELECT job FROM revert_jobs ORDER BY client, revert", read: Self.job).compactMap(\.order)
    }

    // MARK: One lease

    private func revert(_ lease: Lease, _ id: RevertID, _ work: ClientWork) throws -> WorkCounts {
        let users = try reader.users(of: lease, in: work)
        let mark = RevertMark(
            period: RevertPeriod(revert: id, since: context.now), work: work,
            positions: users.compactMap { $0.observation == nil ? nil : $0.position })
        try redecision.apply(mark, to: lease, users: users)
        return reader.counts(of: users, in: work)
    }

    private func restore(_ lease: Lease, _ id: RevertID, _ work: ClientWork) throws {
        for var mark in try observations.revertMarks.all(of: lease)
        where mark.period.revert == id && mark.period.until == nil {
            mark.period.until = context.now
            try redecision.apply(mark, to: lease, users: reader.users(of: lease, in: work))
        }
    }

    private func requeueUnconfirmed(_ lease: Lease, _ work: ClientWork) throws {
        let marking = Marking(service: tasks.service(of: lease.first), lane: tasks.lane(of: lease.first))
        guard lease.reported, context.refusal(for: marking) == nil else { return }
        let crew: Crew = trust.statuses.crew(of: marking.service)
        let isCrewSmall: Bool =
            context.version.includes(.roots) && trust.statuses.crewSize(in: [marking.service]) < TrustLimits.countedCrew
        for user in try reader.users(of: lease, in: work)
        where user.observation != nil && user.current.rests(on: lease.id) {
            let others: [Observation] = try user.current.sources.filter { source in
                try source.client != lease.client && (!crew.hasRoot || crew.trusted.contains(source.client))
                    && !trust.statuses.contested.contains(source.client)
                    && find(source.client, nil)?.work.includes(source) != true
            }
            // A single client that agrees with a quarantined client may have made a mistake, so two confirmations are
            // needed.
            let needed: Int = (crew.hasRoot || isCrewSmall) && crew.quarantined.contains(lease.client) ? 2 : 1
            let isUnconfirmed: Bool = others.count < needed && !others.contains(where: \.row.isFinal)
            guard isUnconfirmed else { continue }
            try marker.repeatCheck(of: user.user, marking, origin: .doubt)
            // Its aliases show the same verdict, and need the flag too.
            if context.version.includes(.endingWaits) { identities.noteChange(of: user.user.uid) }
        }
    }

    // MARK: The table

    private func report(_ job: RevertJob) throws {
        guard let order = job.order else { return }
        if let stage = job.review?.stage {
            if job.isDone { channels.emit(.review(.finished(order, stage)), to: order.id.home) }
            return
        }
        if job.isDone, job.hasLists { channels.emit(.review(.wanted(order)), to: order.id.home) }
        channels.emit(.revert(.progress(order, job.counts, isDone: job.isDone)), to: order.id.home)
    }

    private func add(_ job: RevertJob) throws {
        try sql.run(
            """
            INSERT OR REPLACE INTO revert_jobs
            VALUES(?, ?, (SELECT coalesce(max(turn), 0) + 1 FROM revert_jobs WHERE turn IS NOT NULL), ?)
            """, job.work.client, job.order?.id.rawValue ?? 0, job.encoded())
        try lookAhead()
    }

    private func lookAhead() throws {
        let next: RevertJob? = try oldest()
        hasJobs = next != nil
        review.begin(next?.review?.stage)
    }

    private func oldest() throws -> RevertJob? {
        try sql.first("SELECT job FROM revert_jobs WHERE turn IS NOT NULL ORDER BY turn LIMIT 1", read: Self.job)
    }

    private static func job(_ row: StoredRow) throws -> RevertJob { try row.record(0) }

    private func find(_ client: ClientID, _ revert: RevertID?) throws -> RevertJob? {
        try sql.first(
            "SELECT job FROM revert_jobs WHERE client = ? AND revert = ?", client, revert?.rawValue ?? 0, read: Self.job
        )
    }
}
