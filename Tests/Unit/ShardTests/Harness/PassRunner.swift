import HashRing
import ShardMessages
import Testing
import Values

/// A leader's attempt at one pass of discovery, a call at a time. The coordinator's `DiscoveryRound` makes the same calls.
final class PassRunner {
    private enum Next { case beginBatch, read, lookUp, takeBudget, add([Addition]), returnBudget, endPass, nothing }

    static let chunksPerBatch = 45

    private unowned let shards: Shards
    private let source: ShardID
    private var next = Next.beginBatch
    private var pass: DiscoveryPass?
    private var usedUpBudgets: [ServiceName] = []

    init(in shards: Shards, source: ShardID) {
        self.shards = shards
        self.source = source
    }

    var isDone: Bool { if case .nothing = next { true } else { false } }

    func run(steps: Int = .max) throws {
        for _ in 0..<steps {
            guard !isDone else { return }
            try step()
        }
    }

    private func step() throws {
        switch next {
        case .beginBatch:
            try shards.apply(.discovery(.beginBatch(chunks: Self.chunksPerBatch)), to: source)
            next = .read
        case .read:
            if case .batchNames(let batch?) = try shards.query(.batchNames, of: source) { pass = DiscoveryPass(batch) }
            if case .usedUpBudgets(let services) = try shards.query(.usedUpBudgets, of: .budgets) {
                usedUpBudgets = services
            }
            next = pass == nil ? .nothing : .lookUp
        case .lookUp:
            for parcel in pass?.batch.parcels ?? [] {
                guard case .standings(let found) = try shards.query(.standings([parcel]), of: parcel.target) else {
                    continue
                }
                pass?.standings[parcel.target] = found[0]
            }
            next = .takeBudget
        case .takeBudget:
            let request = try #require(pass).budgetRequest
            if case .budgetGrants(let grants) = try shards.apply(.discovery(.takeBudget([request])), to: .budgets) {
                pass?.take(grants[0], wasBudgetUsedUp: usedUpBudgets.contains(request.service))
            }
            let additions = try #require(pass).additions
            next = additions.isEmpty ? .returnBudget : .add(additions)
        case .add(let additions):
            let target = additions[0].names.target
            if case .additionReceipts(let receipts) = try shards.apply(.discovery(.add([additions[0]])), to: target) {
                pass?.receipts[target] = receipts[0]
            }
            next = additions.count == 1 ? .returnBudget : .add(Array(additions.dropFirst()))
        case .returnBudget:
            if let returned = pass?.budgetReturn {
                try shards.apply(.discovery(.returnBudget([returned])), to: .budgets)
            }
            next = .endPass
        case .endPass:
            try shards.apply(.discovery(.endPass(#require(pass?.end))), to: source)
            next = .nothing
        case .nothing: break
        }
    }
}

extension Shards {
    /// One step of each shard's jobs, and one pass for each shard with waiting lists.
    ///
    /// Some leaders are deposed in the middle of their pass. They go on at random later, even after a revert or a deletion.
    func stepJobs() throws {
        for id in ids where summaries[id]?.jobs == true { try apply(.jobStep, to: id) }
        for id in ids where summaries[id]?.discoveryDue != nil {
            let leader = PassRunner(in: self, source: id)
            let isDeposed = Int.random(in: 0..<3, using: &random) == 0
            try leader.run(steps: isDeposed ? Int.random(in: 2..<6 + ids.count, using: &random) : .max)
            formerLeaders.append(leader)
        }
        formerLeaders.removeAll(where: \.isDone)
        for leader in formerLeaders { try leader.run(steps: Int.random(in: 0..<2, using: &random)) }
    }
}
