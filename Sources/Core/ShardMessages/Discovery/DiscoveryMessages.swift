import Coding
import HashRing
import Values

// The messages of discovery, in the order of a pass. The coordinator's `DiscoveryRound` sends them, and defines the terms.

/// The entries that discovery logs. Each is safe to repeat, also late and by a former leader.
package enum DiscoveryCommand: Hashable, Sendable, Coded {
    /// For the lists' shard: makes the next waiting lists its batch, unless it has one. It takes at most so many chunks.
    case beginBatch(chunks: Int)
    /// For the shard that keeps the budgets. A pass gets one grant, however often it asks.
    case takeBudget([BudgetRequest])
    /// For the names' shard. Only the first addition of a pass changes anything.
    case add([Addition])
    /// For the shard that keeps the budgets: closes these grants.
    case returnBudget([BudgetReturn])
    /// For the lists' shard.
    case endPass(PassEnd)

    private enum Tag: UInt8, CaseTag { case beginBatch = 1, takeBudget = 2, add = 3, returnBudget = 4, endPass = 5 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .beginBatch(let chunks): writer.put(Tag.beginBatch, chunks)
        case .takeBudget(let requests): writer.put(Tag.takeBudget, requests)
        case .add(let additions): writer.put(Tag.add, additions)
        case .returnBudget(let returns): writer.put(Tag.returnBudget, returns)
        case .endPass(let end): writer.put(Tag.endPass, end)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .beginBatch: self = try .beginBatch(chunks: reader.take())
        case .takeBudget: self = try .takeBudget(reader.take())
        case .add: self = try .add(reader.take())
        case .returnBudget: self = try .returnBudget(reader.take())
        case .endPass: self = try .endPass(reader.take())
        }
    }
}

/// One attempt to finish a shard's batch of lists. The shard numbers its passes, and has one at a time.
package struct PassID: Hashable, Sendable, PackedRecord {
    package var source: ShardID
    package var number: Int

    package init(source: ShardID, number: Int) {
        self.source = source
        self.number = number
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(source: coder.next(\.source), number: coder.next(\.number))
    }
}

// MARK: Reading and looking up

/// The names in a shard's batch.
package struct BatchNames: Hashable, Sendable, PackedRecord {
    package var pass: PassID
    /// In the order of the shards.
    package var parcels: [NameParcel]
    /// The service of the lists.
    package var service: ServiceName

    package init(pass: PassID, parcels: [NameParcel], service: ServiceName) {
        self.pass = pass
        self.parcels = parcels
        self.service = service
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(pass: coder.next(\.pass), parcels: coder.next(\.parcels), service: coder.next(\.service))
    }
}

/// The names of a batch that belong to one shard.
package struct NameParcel: Hashable, Sendable, PackedRecord {
    package var target: ShardID
    /// The service of the lists.
    package var service: ServiceName
    package var groups: [NameGroup]

    package init(target: ShardID, service: ServiceName, groups: [NameGroup]) {
        self.target = target
        self.service = service
        self.groups = groups
    }

    package var count: Int { groups.reduce(0) { $0 + $1.users.count } }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(target: coder.next(\.target), service: coder.next(\.service), groups: coder.next(\.groups))
    }
}

/// The names of a parcel that come from one list.
package struct NameGroup: Hashable, Sendable, PackedRecord {
    /// The list's position in the batch.
    package var list: Int
    /// The run and the depth in which the list reaches them.
    package var run: Int
    package var depth: Int
    package var users: [UserReference]

    package init(list: Int, run: Int, depth: Int, users: [UserReference]) {
        self.list = list
        self.run = run
        self.depth = depth
        self.users = users
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            list: coder.next(\.list), run: coder.next(\.run), depth: coder.next(\.depth), users: coder.next(\.users))
    }
}

/// What a found name means for its shard.
package enum NameStanding: UInt8, Hashable, Sendable, CaseIterable, CodedByProxy {
    case known, deleted
    /// It is no user yet, or lacks a task. That takes budget.
    case needsTask
    /// The list gives it a better path, brings back what a stop has withdrawn, or saves it from a revert. That takes no budget.
    case needsUpdate
    case needsBoth

    package init(needsTask: Bool, needsUpdate: Bool) {
        switch (needsTask, needsUpdate) {
        case (false, false): self = .known
        case (true, false): self = .needsTask
        case (false, true): self = .needsUpdate
        case (true, true): self = .needsBoth
        }
    }

    package var takesBudget: Bool { self == .needsTask || self == .needsBoth }
    package var hasUpdate: Bool { self == .needsUpdate || self == .needsBoth }
}

// MARK: The budget

/// How many names one shard may mark in a pass.
package struct BudgetShare: Hashable, Sendable, PackedRecord {
    package var target: ShardID
    package var count: Int
    /// Whether the shard gets an addition even without budget.
    package var hasUpdates: Bool

    package init(target: ShardID, count: Int, hasUpdates: Bool) {
        self.target = target
        self.count = count
        self.hasUpdates = hasUpdates
    }

    package var isEmpty: Bool { count == 0 && !hasUpdates }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(target: coder.next(\.target), count: coder.next(\.count), hasUpdates: coder.next(\.hasUpdates))
    }
}

package struct BudgetRequest: Hashable, Sendable, PackedRecord {
    package var pass: PassID
    package var service: ServiceName
    package var shares: [BudgetShare]

    package init(pass: PassID, service: ServiceName, shares: [BudgetShare]) {
        self.pass = pass
        self.service = service
        self.shares = shares
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(pass: coder.next(\.pass), service: coder.next(\.service), shares: coder.next(\.shares))
    }
}

/// Names the shards that get an addition in a pass. Every leader of the pass gets the same grant, so none adds to another shard.
package struct BudgetGrant: Hashable, Sendable, PackedRecord {
    /// It is higher than the request's if a later pass has asked already.
    package var pass: Int
    package var shares: [BudgetShare]

    package init(pass: Int, shares: [BudgetShare]) {
        self.pass = pass
        self.shares = shares
    }

    package var total: Int { shares.reduce(0) { $0 + $1.count } }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(pass: coder.next(\.pass), shares: coder.next(\.shares))
    }
}

package struct BudgetReturn: Hashable, Sendable, PackedRecord {
    package var pass: PassID
    /// Such as for names that another list has brought first.
    package var unused: Int

    package init(pass: PassID, unused: Int) {
        self.pass = pass
        self.unused = unused
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(pass: coder.next(\.pass), unused: coder.next(\.unused))
    }
}

// MARK: Adding and counting

/// The names that need a change in one shard.
package struct Addition: Hashable, Sendable, PackedRecord {
    package var pass: PassID
    /// The shard's share of the budget.
    package var allowance: Int
    package var names: NameParcel

    package init(pass: PassID, allowance: Int, names: NameParcel) {
        self.pass = pass
        self.allowance = allowance
        self.names = names
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(pass: coder.next(\.pass), allowance: coder.next(\.allowance), names: coder.next(\.names))
    }
}

/// What the first addition of a pass has done.
package struct AdditionReceipt: Hashable, Sendable, PackedRecord {
    /// It is higher than the addition's if a later pass has added already.
    package var pass: Int
    package var counts: [ListCounts]
    /// Whether the present addition was ignored. The counts are then those of an earlier one, which may have had other names.
    package var isEarlier: Bool

    package init(pass: Int, counts: [ListCounts], isEarlier: Bool) {
        self.pass = pass
        self.counts = counts
        self.isEarlier = isEarlier
    }

    package var added: Int { counts.reduce(0) { $0 + $1.added } }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(pass: coder.next(\.pass), counts: coder.next(\.counts), isEarlier: coder.next(\.isEarlier))
    }
}

/// What became of names from one list of a batch.
package struct ListCounts: Hashable, Sendable, PackedRecord {
    /// The list's position in the batch.
    package var list: Int
    package var added: Int = 0
    package var known: Int = 0
    package var deleted: Int = 0
    package var overBudget: Int = 0

    package init(list: Int) { self.list = list }

    mutating func add(_ other: ListCounts) {
        added += other.added
        known += other.known
        deleted += other.deleted
        overBudget += other.overBudget
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var counts = try Self(list: coder.next(\.list))
        (counts.added, counts.known) = try (coder.next(\.added), coder.next(\.known))
        (counts.deleted, counts.overBudget) = try (coder.next(\.deleted), coder.next(\.overBudget))
        return counts
    }
}

package struct PassEnd: Hashable, Sendable, PackedRecord {
    package var pass: Int
    /// The next pass's number. It skips some if the shard was recovered from an older copy.
    package var nextPass: Int
    /// How many shards have a receipt of this pass.
    package var receipts: Int
    package var counts: [ListCounts]
    /// Whether every name is settled. Otherwise only `added` counts, and the next pass takes the same batch.
    package var finishesBatch: Bool

    package init(pass: Int, nextPass: Int, receipts: Int, counts: [ListCounts], finishesBatch: Bool) {
        self.pass = pass
        self.nextPass = nextPass
        self.receipts = receipts
        self.counts = counts
        self.finishesBatch = finishesBatch
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            pass: coder.next(\.pass), nextPass: coder.next(\.nextPass), receipts: coder.next(\.receipts),
            counts: coder.next(\.counts), finishesBatch: coder.next(\.finishesBatch))
    }
}

extension ShardID {
    /// The shard that keeps the budgets of the whole cluster.
    package static let budgets: ShardID = ShardID(index: 0)
}
