import HashRing
import Values

/// What a leader knows during one pass over a batch of lists. It turns each step's answers into the next step's messages.
///
///     batch --> standings --> budgetRequest --> grant --> additions --> receipts --> budgetReturn, end
///
/// Several leaders may work on one pass, in turn or at once. They all get the same grant and the same receipts. So they all
/// return the same budget, and count the same additions.
package struct DiscoveryPass: Sendable {
    package let batch: BatchNames
    /// By the names' shard, one for each name of its parcel. A shard that could not tell is missing, or has none.
    package var standings: [ShardID: [NameStanding]] = [:]
    private var grant: BudgetGrant?
    private var wasBudgetUsedUp: Bool = false
    package var receipts: [ShardID: AdditionReceipt] = [:]

    package init(_ batch: BatchNames) { self.batch = batch }

    /// - Parameter wasBudgetUsedUp: whether today's budget was gone before the look-up, with no grant open. Only then is a name
    ///   left out for the budget. Otherwise another pass may return some, or may have added that name at a greater depth.
    package mutating func take(_ grant: BudgetGrant, wasBudgetUsedUp: Bool) {
        self.grant = grant
        self.wasBudgetUsedUp = wasBudgetUsedUp
    }

    /// It is sent even if no name needs a change, because a former leader may have got a grant for this pass.
    package var budgetRequest: BudgetRequest {
        let shares = batch.parcels.map { parcel in
            let found = standings[parcel.target] ?? []
            return BudgetShare(
                target: parcel.target, count: found.count(where: \.takesBudget),
                hasUpdates: found.contains(where: \.hasUpdate))
        }
        return BudgetRequest(pass: batch.pass, service: batch.service, shares: shares.filter { !$0.isEmpty })
    }

    /// One for each share. Even an empty one is needed: its receipt makes the shard ignore a former leader's late addition.
    package var additions: [Addition] {
        let parcels = Dictionary(batch.parcels.map { ($0.target, $0) }) { first, _ in first }
        return shares.map { share in
            let groups = parcels[share.target].map { divide($0, by: share).sent } ?? []
            let names = NameParcel(target: share.target, service: batch.service, groups: groups)
            return Addition(pass: batch.pass, allowance: share.count, names: names)
        }
    }

    /// `nil` if there is no grant to close, or while an addition may still use it.
    package var budgetReturn: BudgetReturn? {
        let granted = shares.reduce(0) { $0 + $1.count }
        guard granted > 0, isAnswered else { return nil }
        return BudgetReturn(pass: batch.pass, unused: max(0, granted - ownReceipts.reduce(0) { $0 + $1.added }))
    }

    /// `nil` while an addition may still arrive. A revert waits for the end of the batch, so none can overtake it.
    package var end: PassEnd? {
        guard let grant, isAnswered else { return nil }

        let sharesByTarget = Dictionary(shares.map { ($0.target, $0) }) { first, _ in first }
        let divisions = batch.parcels.map { divide($0, by: sharesByTarget[$0.target]) }
        var sums: [Int: ListCounts] = [:]
        for counts in divisions.flatMap(\.settled) + ownReceipts.flatMap(\.counts) {
            sums[counts.list, default: ListCounts(list: counts.list)].add(counts)
        }

        let latest = receipts.values.reduce(grant.pass) { max($0, $1.pass) }
        let areAdditionsApplied = latest == batch.pass.number && !receipts.values.contains(where: \.isEarlier)
        let waitsForBudget = !wasBudgetUsedUp && sums.values.contains { $0.overBudget > 0 }
        let coversAllNames = divisions.allSatisfy(\.coversAllNames)
        return PassEnd(
            pass: batch.pass.number, nextPass: latest + 1, receipts: ownReceipts.count,
            counts: sums.values.sorted { $0.list < $1.list },
            finishesBatch: areAdditionsApplied && coversAllNames && !waitsForBudget)
    }

    /// None if the grant is that of a later pass.
    private var shares: [BudgetShare] {
        guard let grant, grant.pass == batch.pass.number else { return [] }
        return grant.shares
    }

    private var isAnswered: Bool { shares.allSatisfy { receipts[$0.target] != nil } }
    private var ownReceipts: [AdditionReceipt] { receipts.values.filter { $0.pass == batch.pass.number } }

    /// A parcel's names: those that go to their shard, and the counts of the others.
    private struct Division {
        var sent: [NameGroup] = []
        var settled: [ListCounts] = []
        /// `false` if some names must wait for the next pass.
        var coversAllNames: Bool = true
    }

    private func divide(_ parcel: NameParcel, by share: BudgetShare?) -> Division {
        guard var found = standings[parcel.target]?[...], found.count == parcel.count else {
            return Division(coversAllNames: false)
        }
        let hasBudget = (share?.count ?? 0) > 0
        // An addition must fit one log entry, even if a client has chosen all names for one shard.
        var room = share == nil ? 0 : Limits.rowsPerEntry
        var division = Division()
        for group in parcel.groups {
            var sent = NameGroup(list: group.list, run: group.run, depth: group.depth, users: [])
            var counts = ListCounts(list: group.list)
            for (user, standing) in zip(group.users, found) {
                switch standing {
                case .known: counts.known += 1
                case .deleted: counts.deleted += 1
                case .needsTask where !hasBudget: counts.overBudget += 1
                case .needsTask, .needsUpdate, .needsBoth:
                    if room > 0 { sent.users.append(user) } else { division.coversAllNames = false }
                    room -= 1
                }
            }
            found = found.dropFirst(group.users.count)
            division.settled.append(counts)
            if !sent.users.isEmpty { division.sent.append(sent) }
        }
        return division
    }
}
