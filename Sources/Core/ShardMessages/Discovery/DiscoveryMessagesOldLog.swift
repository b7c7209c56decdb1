import Coding
import Values

// The events of discovery before state version 14. `OldLogDiscovery` says what they do.
extension GraphEvent {
    package struct Finding: Hashable, Sendable, PackedRecord {
        package var origin: Origin
        package var service: ServiceName
        /// The depth of the users.
        package var depth: Int
        package var users: [UserReference]

        package init(origin: Origin, service: ServiceName, depth: Int, users: [UserReference]) {
            self.origin = origin
            self.service = service
            self.depth = depth
            self.users = users
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                origin: coder.next(\.origin), service: coder.next(\.service), depth: coder.next(\.depth),
                users: coder.next(\.users))
        }
    }

    /// The list in which users were found.
    package struct Origin: Hashable, Sendable, PackedRecord {
        package var list: ListID
        /// The list was followed before, so its marked and deleted names are already counted.
        package var isRepeated: Bool

        package init(list: ListID, isRepeated: Bool) {
            self.list = list
            self.isRepeated = isRepeated
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(list: coder.next(\.list), isRepeated: coder.next(\.isRepeated))
        }
    }

    package struct Settlement: Hashable, Sendable, PackedRecord {
        package var origin: Origin
        /// `nil`: the users were discovered.
        package var stop: DiscoveryStop?
        package var count: Int

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(origin: coder.next(\.origin), stop: coder.next(\.stop), count: coder.next(\.count))
        }
    }

    /// Consecutive candidates of one shard.
    package struct BudgetClaim: Hashable, Sendable, PackedRecord {
        package var service: ServiceName
        package var first: Int
        package var count: Int

        package init(service: ServiceName, first: Int, count: Int) {
            self.service = service
            self.first = first
            self.count = count
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(service: coder.next(\.service), first: coder.next(\.first), count: coder.next(\.count))
        }
    }
}

extension [GraphEvent.Settlement] {
    /// Counts one name.
    package mutating func add(_ stop: DiscoveryStop?, of origin: GraphEvent.Origin) {
        if let last, last.origin == origin, last.stop == stop {
            self[count - 1].count += 1
        } else {
            append(GraphEvent.Settlement(origin: origin, stop: stop, count: 1))
        }
    }
}
