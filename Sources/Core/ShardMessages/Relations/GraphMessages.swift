import Coding
import HashRing
import Values

/// An operator's changes to lists. The first three are steps of deleting a name.
package enum GraphCommand: Hashable, Sendable, Coded {
    /// Sets whether imports refuse the name, and the other names and the id of its deleted account.
    case block(ScreenName, Bool)
    /// Deletes a name that need not be a user. For the name's shard.
    case remove(ScreenName)
    /// Takes the state of a name without waiting for its event.
    case adopt(NameState)
    /// Follows the lists again that `maxDepth` or `dailyBudget` has stopped. For every shard. From state version 14 on, an
    /// operator begins a new run instead; see ``CrawlRuns``.
    case discover(ServiceName)
    /// The user with this key is no seed of the service any more. For the key's shard.
    case forgetSeed(ScreenName, ServiceName)
    /// `service discover` has gone over the stored lists, so the tasks that it has not reached are withdrawn. For every shard.
    case endWalk

    private enum Tag: UInt8, CaseTag {
        case block = 1, remove = 2, adopt = 3, discover = 4, forgetSeed = 5, endWalk = 6
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .block(let name, let isBlocked): writer.put(Tag.block, name, isBlocked)
        case .remove(let name): writer.put(Tag.remove, name)
        case .adopt(let state): writer.put(Tag.adopt, state)
        case .discover(let service): writer.put(Tag.discover, service)
        case .forgetSeed(let key, let service): writer.put(Tag.forgetSeed, key, service)
        case .endWalk: writer.put(Tag.endWalk)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .block: self = try .block(reader.take(), reader.take())
        case .remove: self = try .remove(reader.take())
        case .adopt: self = try .adopt(reader.take())
        case .discover: self = try .discover(reader.take())
        case .forgetSeed: self = try .forgetSeed(reader.take(), reader.take())
        case .endWalk: self = .endWalk
        }
    }
}

/// Whether a name or an id is deleted. Every shard keeps a copy.
package struct NameState: Hashable, Sendable, PackedRecord {
    package var key: NameKey
    /// Counts the changes, so that a late copy does not replace a newer one.
    package var version: Int
    package var isDeleted: Bool

    package init(key: Int64, version: Int, isDeleted: Bool) {
        self.key = key
        self.version = version
        self.isDeleted = isDeleted
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(key: coder.next(\.key), version: coder.next(\.version), isDeleted: coder.next(\.isDeleted))
    }
}

/// Events between shards about lists.
package enum GraphEvent: Hashable, Sendable, Coded {
    /// A service of schema `users` has tasks, so any shard may have lists from now on.
    case listsInUse
    case names([NameState])

    // Discovery before state version 14. Their types are in DiscoveryMessagesOldLog.swift.
    case found([Finding])
    case settled([Settlement])
    case budgetAsked(BudgetClaim)
    case budgetGranted(BudgetClaim, allowed: Int)

    /// The approximate number of rows that the event touches.
    package var rows: Int {
        switch self {
        case .listsInUse, .budgetAsked: 1
        case .names(let states): states.count
        case .found(let findings): findings.reduce(0) { $0 + $1.users.count }
        case .settled(let settlements): settlements.count
        case .budgetGranted(let claim, _): claim.count
        }
    }

    private enum Tag: UInt8, CaseTag {
        case listsInUse = 1, names = 2, found = 3, settled = 4, budgetAsked = 5, budgetGranted = 6
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .listsInUse: writer.put(Tag.listsInUse)
        case .names(let states): writer.put(Tag.names, states)
        case .found(let findings): writer.put(Tag.found, findings)
        case .settled(let settlements): writer.put(Tag.settled, settlements)
        case .budgetAsked(let claim): writer.put(Tag.budgetAsked, claim)
        case .budgetGranted(let claim, let allowed): writer.put(Tag.budgetGranted, claim, allowed)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .listsInUse: self = .listsInUse
        case .names: self = try .names(reader.take())
        case .found: self = try .found(reader.take())
        case .settled: self = try .settled(reader.take())
        case .budgetAsked: self = try .budgetAsked(reader.take())
        case .budgetGranted: self = try .budgetGranted(reader.take(), allowed: reader.take())
        }
    }
}

extension Sequence<OutboxEvent> {
    /// The first events that fit one log entry; at least one.
    package var fittingOneEntry: [OutboxEvent] {
        var events: [OutboxEvent] = []
        var rows = 0
        for event in self {
            rows += event.rows
            guard rows <= Limits.rowsPerEntry || events.isEmpty else { break }
            events.append(event)
        }
        return events
    }
}
