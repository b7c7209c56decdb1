import HashRing
import ShardMessages

/// Checks the order and the arithmetic of discovery's passes against what the shards have applied.
///
/// A pass has one grant. Each shard in it applies one addition, within its share. The grant is closed with exactly what
/// those have left, and only then does the pass end, with exactly what they have added.
package struct DiscoveryChecker {
    private struct Pass {
        var shares: [BudgetShare]
        /// By the shards that have applied their addition.
        var added: [ShardID: Int] = [:]
        var isClosed: Bool = false
        var hasEnded: Bool = false

        var granted: Int { shares.reduce(0) { $0 + $1.count } }
        var totalAdded: Int { added.values.reduce(0, +) }
        var isAnswered: Bool { shares.allSatisfy { added[$0.target] != nil } }
    }

    private let findings: Findings
    private var passes: [PassID: Pass] = [:]

    package init(_ findings: Findings) { self.findings = findings }

    package mutating func observe(_ command: DiscoveryCommand, _ outcome: Outcome, in shard: ShardID) {
        switch (command, outcome) {
        case (.takeBudget(let requests), .budgetGrants(let grants)):
            for (request, grant) in zip(requests, grants) { note(grant, for: request.pass.source) }
        case (.add(let additions), .additionReceipts(let receipts)):
            for (addition, receipt) in zip(additions, receipts) where !receipt.isEarlier {
                note(receipt, for: addition.pass, in: shard)
            }
        case (.returnBudget(let returns), .done):
            for returned in returns { note(returned) }
        case (.endPass(let end), .done): note(end, in: shard)
        // A shard refuses these until it has the state version.
        case (.beginBatch, _), (.takeBudget, _), (.add, _), (.returnBudget, _), (.endPass, _): break
        }
    }

    private mutating func note(_ grant: BudgetGrant, for source: ShardID) {
        let id = PassID(source: source, number: grant.pass)
        let pass = passes[id] ?? Pass(shares: grant.shares)
        require(pass.shares == grant.shares, id, "gets two different grants")
        passes[id] = pass
    }

    private mutating func note(_ receipt: AdditionReceipt, for id: PassID, in shard: ShardID) {
        guard let pass = passes[id], let share = pass.shares.first(where: { $0.target == shard }) else {
            return require(false, id, "adds to shard \(shard) without a share")
        }
        require(pass.added[shard] == nil, id, "adds to shard \(shard) twice")
        require(receipt.added <= share.count, id, "adds \(receipt.added) users with a share of \(share.count)")
        passes[id]?.added[shard] = receipt.added
    }

    private mutating func note(_ returned: BudgetReturn) {
        guard let pass = passes[returned.pass], !pass.isClosed else { return }
        require(pass.isAnswered, returned.pass, "returns budget that an addition may still use")
        let unused = pass.granted - pass.totalAdded
        require(
            returned.unused == unused, returned.pass, "returns \(returned.unused) of the budget instead of \(unused)")
        passes[returned.pass]?.isClosed = true
    }

    private mutating func note(_ end: PassEnd, in source: ShardID) {
        let id = PassID(source: source, number: end.pass)
        guard let pass = passes[id] else { return require(false, id, "ends without a grant") }
        guard !pass.hasEnded else { return }
        require(pass.isAnswered, id, "ends while an addition may still arrive")
        require(pass.isClosed || pass.granted == 0, id, "ends with an open grant")
        let counted = end.counts.reduce(0) { $0 + $1.added }
        require(counted == pass.totalAdded, id, "counts \(counted) added users instead of \(pass.totalAdded)")
        passes[id]?.hasEnded = true
    }

    private func require(_ holds: Bool, _ id: PassID, _ fault: @autoclosure () -> String) {
        if !holds { findings.report("discovery: pass \(id.number) of shard \(id.source) \(fault())") }
    }
}
