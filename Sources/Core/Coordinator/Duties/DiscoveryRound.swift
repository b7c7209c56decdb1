import DequeModule
import HashRing
import ShardMessages
import Values

/// Takes the names in new lists to their shards.
///
/// A shard with lists is a *source*, and a name's shard is a *target*. A source works on a *batch* of its lists at a time. One
/// attempt to finish the batch is a *pass*, and has a number. A *round* makes one pass for each source that this node leads.
///
///     the source     beginBatch      one entry    fixes which lists the pass takes
///                    read            no entry     their names
///     the targets    lookUp          no entry     which names need a change; for most, this is the end
///     shard 1        takeBudget      one entry    a grant: a share of `dailyBudget` for each target with new names
///     the targets    add             one each     adds, marks and counts them, and keeps a receipt
///     shard 1        returnBudget    one entry    what the additions have not used
///     the source     endPass         one entry    counts the names that were left out
///
/// The passes of a round share their look-ups and entries. A pass whose answer is lost drops out of the round.
///
/// Its batch then stays open, and so it does when this node dies. The source's leader takes it again, from `read` on, under
/// the same number. It gets the grant and the receipts that the first attempt has left, so nothing is added, charged or
/// counted twice. An earlier receipt may be for other names. So a pass that gets one does not finish the batch, and the
/// next pass looks the names up again.
struct DiscoveryRound: Duty {
    enum Stage { case beginBatch, read, lookUp, takeBudget, add, returnBudget, endPass }

    /// A call to a shard on behalf of some passes. An answer has one item for each.
    struct Step {
        let shard: ShardID
        let sources: [ShardID]
    }

    private enum Request {
        case query(Query)
        case command(DiscoveryCommand)
    }

    private typealias Call = (step: Step, request: Request)

    private let sources: [ShardID]
    private let chunksPerBatch: Int
    private var usedUpBudgets: [ServiceName] = []
    private var stage: Stage = .beginBatch
    /// The sources that have applied `beginBatch`.
    private var begun: Set<ShardID> = []
    private var passes: [ShardID: DiscoveryPass] = [:]
    private var window: FanOutWindow<Call> = FanOutWindow()
    private var hasProgressed: Bool = false

    init(sources: [ShardID], shards: Int) {
        self.sources = sources
        chunksPerBatch = Limits.chunksPerBatch(sources: sources.count, shards: shards)
    }

    mutating func begin(in node: inout NodeContext) { begin(.beginBatch, in: &node) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        take(reply, to: step)
        send(window.next(after: step.shard), in: &node)
        if window.isDone { beginNextStage(in: &node) }
    }

    private mutating func beginNextStage(in node: inout NodeContext) {
        switch stage {
        case .beginBatch: begin(.read, in: &node)
        case .read: begin(.lookUp, in: &node)
        case .lookUp: begin(.takeBudget, in: &node)
        case .takeBudget: begin(.add, in: &node)
        case .add: begin(.returnBudget, in: &node)
        case .returnBudget: begin(.endPass, in: &node)
        case .endPass: node.end(with: .discoveryRoundEnded(hasProgressed: hasProgressed))
        }
    }

    // MARK: What each stage asks

    private var calls: [Call] {
        switch stage {
        case .beginBatch:
            sources.map { (Step(shard: $0, sources: [$0]), .command(.beginBatch(chunks: chunksPerBatch))) }
        case .read:
            sources.map { (Step(shard: $0, sources: [$0]), .query(.batchNames)) }
                + [(Step(shard: .budgets, sources: []), .query(.usedUpBudgets))]
        case .lookUp:
            gather(\.batch.parcels, to: \.target, size: \.count, atMost: Limits.namesPerLookUp) {
                .query(.standings($0))
            }
        case .takeBudget:
            gather({ [$0.budgetRequest] }, to: { _ in .budgets }, size: \.shares.count) { .command(.takeBudget($0)) }
        case .add: gather(\.additions, to: \.names.target, size: \.names.count) { .command(.add($0)) }
        case .returnBudget:
            gather({ $0.budgetReturn.map { [$0] } ?? [] }, to: { _ in .budgets }) { .command(.returnBudget($0)) }
        case .endPass:
            sources.compactMap { source in
                passes[source]?.end.map { (Step(shard: source, sources: [source]), .command(.endPass($0))) }
            }
        }
    }

    /// Puts the items of all passes into as few calls as their sizes allow.
    private func gather<Item>(
        _ items: (DiscoveryPass) -> [Item], to target: (Item) -> ShardID, size: (Item) -> Int = { _ in 1 },
        atMost limit: Int = CommonLimits.rowsPerEntry, request: ([Item]) -> Request
    ) -> [Call] {
        var loads: [ShardID: [(sources: [ShardID], items: [Item], size: Int)]] = [:]
        for source in sources {
            for item in passes[source].map(items) ?? [] {
                let (shard, itemSize) = (target(item), max(1, size(item)))
                let hasRoom = loads[shard]?.last.map { $0.size + itemSize <= limit } ?? false
                var load = (hasRoom ? loads[shard]?.removeLast() : nil) ?? ([], [], 0)
                load.sources.append(source)
                load.items.append(item)
                load.size += itemSize
                loads[shard, default: []].append(load)
            }
        }
        return loads.sorted { $0.key < $1.key }.flatMap { shard, loads in
            loads.map { (Step(shard: shard, sources: $0.sources), request($0.items)) }
        }
    }

    // MARK: What each stage learns

    private mutating func take(_ reply: Reply, to step: Step) {
        switch stage {
        case .beginBatch: if case .outcome(.done) = reply { begun.insert(step.shard) }
        case .read:
            // Without a batch, the source has dropped lists that lead nowhere. More may wait behind them.
            if case .answer(.batchNames(nil)) = reply, begun.contains(step.shard) { hasProgressed = true }
            if case .answer(.batchNames(let batch?)) = reply { passes[step.shard] = DiscoveryPass(batch) }
            if case .answer(.usedUpBudgets(let services)) = reply { usedUpBudgets = services }
        case .lookUp:
            // The batch's other names go on. It stays open for these, so its source takes no further list meanwhile.
            guard case .answer(.standings(let answers)) = reply else { return }
            for (source, standings) in zip(step.sources, answers) { passes[source]?.standings[step.shard] = standings }
        case .takeBudget:
            guard case .outcome(.budgetGrants(let grants)) = reply else { return drop(step.sources) }
            for (source, grant) in zip(step.sources, grants) {
                guard let service = passes[source]?.batch.service else { continue }
                passes[source]?.take(grant, wasBudgetUsedUp: usedUpBudgets.contains(service))
            }
        case .add:
            guard case .outcome(.additionReceipts(let receipts)) = reply else { return drop(step.sources) }
            for (source, receipt) in zip(step.sources, receipts) { passes[source]?.receipts[step.shard] = receipt }
        case .returnBudget:
            guard case .outcome(.done) = reply else { return drop(step.sources) }
        case .endPass:
            guard case .outcome(.done) = reply, let end = passes[step.shard]?.end else { return }
            if end.finishesBatch || end.counts.contains(where: { $0.added > 0 }) { hasProgressed = true }
        }
    }

    private mutating func drop(_ sources: [ShardID]) {
        for source in sources { passes[source] = nil }
    }

    // MARK: Sending

    private mutating func begin(_ next: Stage, in node: inout NodeContext) {
        stage = next
        window = FanOutWindow(Dictionary(grouping: calls, by: \.step.shard).mapValues(Deque.init))
        send(window.next(after: nil), in: &node)
        if window.isDone { beginNextStage(in: &node) }
    }

    private func send(_ due: [(shard: ShardID, part: Call)], in node: inout NodeContext) {
        for (shard, call) in due {
            switch call.request {
            case .query(let query): node.ask(query, of: shard, then(call.step))
            case .command(let command): node.propose(.discovery(command), to: shard, then(call.step))
            }
        }
    }
}

/// Decides when a node's next ``DiscoveryRound`` begins. It has one at a time, and new lists gather meanwhile.
struct DiscoverySchedule: Sendable {
    private var timer: EarliestTimer = EarliestTimer()
    private var isRunning: Bool = false
    private var notBefore: Duration = .zero
    private var retryDelay: Duration = Limits.discoveryRetry.first

    /// Notes the summary of a shard that this node leads.
    mutating func note(_ summary: ShardSummary, in agenda: inout Agenda) {
        guard !isRunning, let due = summary.discoveryDue else { return }
        let delay = min(max(.zero, summary.time.duration(to: due)), Limits.longestGathering)
        timer.set(.discovery, at: max(notBefore, agenda.now.monotonic + delay), in: &agenda)
    }

    /// Begins a round if it is due. It also takes the waiting shards whose own time has not come, so that they share its calls.
    mutating func handleTimer(waiting: [ShardID], shards: Int, in agenda: inout Agenda) {
        guard timer.fire(at: agenda.now.monotonic), !isRunning, !waiting.isEmpty else { return }
        isRunning = true
        notBefore = agenda.now.monotonic + Limits.discoveryRound(shards: shards)
        agenda.start(DiscoveryRound(sources: waiting, shards: shards))
    }

    /// A round without progress waits for a shard that is away, or for budget that another node may return.
    mutating func endRound(hasProgressed: Bool, at now: Duration) {
        isRunning = false
        if !hasProgressed { notBefore = max(notBefore, now + retryDelay) }
        retryDelay = hasProgressed ? Limits.discoveryRetry.first : min(retryDelay * 2, Limits.discoveryRetry.longest)
    }
}
