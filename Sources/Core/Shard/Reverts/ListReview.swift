import Coding
import HashRing
import ShardMessages
import Values

/// Finds out which discovered users only reverted lists name, in the stages of ``ReviewStage``.
///
/// Nothing stores which lists have brought a user, because that would cost a write for each relation. So a revert of
/// lists, and its undo, reads all lists once. O(relations). Discovery pauses meanwhile.
struct ListReview: UsesChannels, UsesGraph {
    /// How far a shard is.
    struct Progress: PackedRecord {
        let stage: ReviewStage
        /// The next owner to read; `nil` when nothing is left.
        var owner: OwnerID? = OwnerID(rawValue: 0)
        var chunk: Int64 = 0

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(stage: coder.next(\.stage), owner: coder.next(\.owner), chunk: coder.next(\.chunk))
        }
    }

    /// The entries that one step has read, by their shards.
    private struct Mail {
        var listed: [ServiceName: [ShardID: [UserReference]]] = [:]
        /// Those of valid lists that lead nowhere. They speak only for the ids.
        var identified: [ShardID: [UserReference]] = [:]
    }

    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }

    /// Says which stage the shard works on, if any.
    func begin(_ stage: ReviewStage?) { graph.ledger.isPaused = stage == .doubting || stage == .claiming }

    /// Whether names are under way. A doubt must not overtake the discovery of its user, nor a claim the doubt.
    var isWaiting: Bool { graph.ledger.isPaused && (graph.passes.listsInBatch > 0 || graph.ledger.flow.inFlight > 0) }

    /// One bounded step. Returns whether the stage is finished in this shard.
    func step(_ progress: inout Progress, of revert: RevertID) throws -> Bool {
        guard progress.stage != .withdrawing else { return try withdrawals.step(of: revert) }
        var mail = Mail()
        var rows: Int = 0
        while rows < Limits.rowsPerEntry, let next = progress.owner {
            guard let owner = try graph.lists.firstOwner(from: next) else {
                progress.owner = nil
                break
            }
            // An owner may have been deleted between two steps.
            let job: GraphJob = GraphJob(
                kind: .followList, subject: owner.id.rawValue, cursor: owner.id == next ? progress.chunk : 0)
            let chunk: Int64? = try read(owner, job, in: progress.stage, into: &mail, &rows)
            (progress.owner, progress.chunk) = (chunk == nil ? owner.id.next : owner.id, chunk ?? 0)
        }
        let doubter: RevertID? = progress.stage == .doubting ? revert : nil
        for (service, parts) in mail.listed.sorted(by: { $0.key < $1.key }) {
            for (shard, users) in parts.sorted(by: { $0.key < $1.key }) {
                channels.emit(.review(.listed(users, service, doubtedBy: doubter)), to: shard)
                graph.ledger.flow.inFlight += users.count
            }
        }
        for (shard, users) in mail.identified.sorted(by: { $0.key < $1.key }) {
            channels.emit(.review(.identified(users)), to: shard)
            graph.ledger.flow.inFlight += users.count
        }
        return progress.owner == nil && mail.listed.isEmpty && mail.identified.isEmpty
    }

    /// Sorts an owner's next entries by their shards. Returns the next chunk, or `nil` after the last.
    private func read(
        _ owner: ListOwner, _ job: GraphJob, in stage: ReviewStage, into mail: inout Mail, _ rows: inout Int
    )
        throws -> Int64?
    {
        rows += 1
        guard owner.lists > 0, owner.depth != ListOwner.outsideCrawl,
            try stage == .claiming || graph.lists.hasRevertedLease(owner.id),
            let history = try ListHistory(owner, in: lists)
        else { return nil }
        let (listing, identifying) = try numbersOfLists(of: owner, history, in: stage)
        defer { rows += owner.lists * Limits.rowsPerListHistory }
        guard !listing.isEmpty || !identifying.isEmpty else { return nil }
        return try graph.visitChunks(of: job, &rows) { chunk in
            for form in chunk.entries.lazy.flatMap(\.forms) {
                guard let name = form.name ?? form.account.map({ ScreenName(id: $0) }) else { continue }
                let user = UserReference(screenName: name, accountID: form.account)
                if listing.contains(where: form.lists.contains) {
                    mail.listed[history.service.name, default: [:]][context.shard(of: name), default: []].append(user)
                } else if form.account != nil, identifying.contains(where: form.lists.contains) {
                    mail.identified[context.shard(of: name), default: []].append(user)
                }
            }
        }
    }

    /// The owner's lists that a stage reads: those whose users it doubts or claims, and those of which it claims only the ids.
    private func numbersOfLists(of owner: ListOwner, _ history: ListHistory, in stage: ReviewStage) throws
        -> (listing: [Int], identifying: [Int])
    {
        var numbers: (listing: [Int], identifying: [Int]) = ([], [])
        for number in 1...owner.lists {
            let id = ListID(owner: owner.id, number: number)
            let state = try graph.lists.list(id)?.state
            guard state == .followed || state == .interrupted, try history.counts(number) == (stage == .claiming) else {
                continue
            }
            // A list may have been followed before `maxDepth` was lowered.
            let ignoresDepth = stage == .doubting && context.version.includes(.discoveryPasses)
            let isWithinDepth = try ignoresDepth || !graph.ledger.hasStop(.maxDepth, on: id)
            if stage == .claiming, context.version.includes(.taskReasons), state != .followed || !isWithinDepth {
                numbers.identifying.append(number)
            } else if isWithinDepth {
                numbers.listing.append(number)
            }
        }
        return numbers
    }

    /// Takes the events that are not about the stages.
    func take(_ event: ReviewEvent, from source: ShardID) throws {
        switch event {
        case .listed(let users, let service, let revert):
            try withdrawals.take(users, of: service, doubtedBy: revert)
            channels.emit(.review(.taken(users.count)), to: source)
        case .identified(let users):
            try withdrawals.claimIDs(of: users)
            channels.emit(.review(.taken(users.count)), to: source)
        case .taken(let count): graph.ledger.flow.inFlight = max(0, graph.ledger.flow.inFlight - count)
        case .budgetReturned(let service, let count): try graph.ledger.refund(count, to: service)
        case .wanted, .begin, .finished: break
        }
    }
}
