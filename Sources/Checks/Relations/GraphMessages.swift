/// An operator's changes to lists. All but the last are steps of deleting a name.
package enum GraphCommand: Hashable, Sendable {
    /// Sets whether imports refuse the name. For the name's shard.
    case block(ScreenName, Bool)
    /// Deletes a name that need not be a user. For the name's shard.
    case remove(ScreenName)
    /// Takes the state of a name without waiting for its event.
    case adopt(NameState)
    /// Follows the lists again that `maxDepth` or `dailyBudget` has stopped. For every shard.
    case discover(ServiceName)
}

/// Whether a name is deleted. The name's shard decides it, and every shard keeps a copy.
package struct NameState: Hashable, Sendable {
    var key: NameKey
    /// Counts the changes, so that a late copy does not replace a newer one.
    var version: Int
    var isDeleted: Bool

    package init(key: Int64, version: Int, isDeleted: Bool) {
        self.key = key
        self.version = version
        self.isDeleted = isDeleted
    }
}

/// What shards tell each other about lists.
package enum GraphEvent: Hashable, Sendable {
    /// A service of schema `users` has tasks, so any shard may have lists from now on.
    case listsInUse
    case names([NameState])
    /// Entries of lists, for the shard of these users.
    case found([Finding])
    /// What became of entries, for the shard of their lists.
    case settled([Settlement])
    /// Asks the shard that keeps the service's budget.
    case budgetAsked(BudgetClaim)
    case budgetGranted(BudgetClaim, allowed: Int)

    package struct Finding: Hashable, Sendable {
        var origin: Origin
        var service: ServiceName
        /// The depth of the users.
        var depth: Int
        var users: [UserReference]
    }

    /// The list in which users were found.
    struct Origin: Hashable, Sendable {
        var list: ListID
        /// The list was followed before, so its marked and deleted names are already counted.
        var isRepeated: Bool
    }

    package struct Settlement: Hashable, Sendable {
        var origin: Origin
        /// `nil`: the users were discovered.
        var stop: DiscoveryStop?
        var count: Int
    }

    /// Consecutive candidates of one shard.
    package struct BudgetClaim: Hashable, Sendable {
        var service: ServiceName
        var first: Int
        var count: Int
    }

    /// The approximate number of rows that the event touches.
    var rows: Int {
        switch self {
        case .listsInUse, .budgetAsked: 1
        case .names(let states): states.count
        case .found(let findings): findings.reduce(0) { $0 + $1.users.count }
        case .settled(let settlements): settlements.count
        case .budgetGranted(let claim, _): claim.count
        }
    }
}

extension Sequence<OutboxEvent> {
    /// The first events that fit one log entry; at least one.
    package var fittingOneEntry: [OutboxEvent] {
        var events: [OutboxEvent] = []
        var rows = 0
        for event in self {
            if case .graph(let event) = event { rows += event.rows }
            guard rows <= Limits.rowsPerEntry || events.isEmpty else { break }
            events.append(event)
        }
        return events
    }
}

// MARK: Layouts: a byte for the case, then the fields in order

extension GraphCommand: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        switch self {
        case .block(let name, let isBlocked):
            writer.byte(1)
            name.pack(into: &writer)
            writer.flag(isBlocked)
        case .remove(let name):
            writer.byte(2)
            name.pack(into: &writer)
        case .adopt(let state):
            writer.byte(3)
            state.pack(into: &writer)
        case .discover(let service):
            writer.byte(4)
            service.pack(into: &writer)
        }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        switch reader.byte() {
        case 1: self = .block(try reader.screenName(), reader.flag())
        case 2: self = .remove(try reader.screenName())
        case 3: self = .adopt(try NameState(from: &reader))
        case 4: self = .discover(try reader.service())
        case let code: throw .malformed("graph command \(code)")
        }
    }
}

extension NameState: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.signed(key)
        writer.count(version)
        writer.flag(isDeleted)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(key: reader.signed(), version: try reader.tally(), isDeleted: reader.flag())
    }
}

extension GraphEvent: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        switch self {
        case .listsInUse: writer.byte(1)
        case .names(let states):
            writer.byte(2)
            states.pack(into: &writer)
        case .found(let findings):
            writer.byte(3)
            findings.pack(into: &writer)
        case .settled(let settlements):
            writer.byte(4)
            settlements.pack(into: &writer)
        case .budgetAsked(let claim):
            writer.byte(5)
            claim.pack(into: &writer)
        case .budgetGranted(let claim, let allowed):
            writer.byte(6)
            claim.pack(into: &writer)
            writer.count(allowed)
        }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        switch reader.byte() {
        case 1: self = .listsInUse
        case 2: self = .names(try [NameState](from: &reader))
        case 3: self = .found(try [Finding](from: &reader))
        case 4: self = .settled(try [Settlement](from: &reader))
        case 5: self = .budgetAsked(try BudgetClaim(from: &reader))
        case 6: self = .budgetGranted(try BudgetClaim(from: &reader), allowed: try reader.tally())
        case let code: throw .malformed("graph event \(code)")
        }
    }
}

extension GraphEvent.Origin: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.signed(list.owner.rawValue)
        writer.count(list.number)
        writer.flag(isRepeated)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        list = ListID(owner: OwnerID(rawValue: reader.signed()), number: try reader.tally())
        isRepeated = reader.flag()
    }
}

extension GraphEvent.Finding: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        origin.pack(into: &writer)
        service.pack(into: &writer)
        writer.count(depth)
        users.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            origin: try GraphEvent.Origin(from: &reader), service: try reader.service(), depth: try reader.tally(),
            users: try [UserReference](from: &reader))
    }
}

extension GraphEvent.Settlement: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        origin.pack(into: &writer)
        writer.flag(stop != nil)
        if let stop { writer.byte(stop.code) }
        writer.count(count)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        origin = try GraphEvent.Origin(from: &reader)
        if reader.flag() { stop = try reader.code() as DiscoveryStop }
        count = try reader.tally()
    }
}

extension GraphEvent.BudgetClaim: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        service.pack(into: &writer)
        writer.count(first)
        writer.count(count)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(service: try reader.service(), first: try reader.tally(), count: try reader.tally())
    }
}
