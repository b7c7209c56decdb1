import Coding
import HashRing
import Values

/// A request to a user shard to grant a bucket.
package struct GrantOrder: Hashable, Sendable, NumberedRecord {
    /// The id of the new lease. It makes the order idempotent.
    package var lease: LeaseID
    package var client: ClientID
    /// The hash that later calls on the lease are checked against.
    package var secret: SecretHash
    package var service: ServiceName
    package var lane: Lane
    /// Users that the client's window still allows, at least 1.
    package var allowance: Int
    /// The shard that receives the lease's events.
    package var home: ShardID
    /// The slot that asked.
    package var slot: SlotID
    /// The order is void once the shard's time has passed this.
    package var notAfter: Timestamp
    /// Whether the client has finished a bucket and reported a conclusive result. Only then does an expiry count as an
    /// attempt of the users.
    package var isProven: Bool
    /// The ``Source/network`` that the client asks from.
    package var network: Source
    /// Whether the client looks accounts up by their ids.
    package var isByID: Bool
    /// The length that the client has asked for.
    package var seconds: Int?
    /// Whether the client takes only users whose results wait for a confirmation. Unless it is vouched for, it gets none:
    /// it could otherwise seek out the results of its accomplices.
    package var onlyConfirms: Bool = false

    package init(
        lease: LeaseID, client: ClientID, secret: SecretHash, service: ServiceName, lane: Lane, allowance: Int,
        home: ShardID, slot: SlotID, notAfter: Timestamp, isProven: Bool, network: Source = .local,
        isByID: Bool = false
    ) {
        self.lease = lease
        self.client = client
        self.secret = secret
        self.service = service
        self.lane = lane
        self.allowance = allowance
        self.home = home
        self.slot = slot
        self.notAfter = notAfter
        self.isProven = isProven
        self.network = network
        self.isByID = isByID
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var order = try Self(
            lease: coder.field(1, \.lease), client: coder.field(2, \.client), secret: coder.field(3, \.secret),
            service: coder.field(4, \.service), lane: coder.field(5, \.lane), allowance: coder.field(6, \.allowance),
            home: coder.field(7, \.home), slot: coder.field(8, \.slot), notAfter: coder.field(9, \.notAfter),
            isProven: coder.field(10, \.isProven), network: coder.field(70, \.network),
            isByID: coder.field(110, \.isByID))
        order.seconds = try coder.field(120, \.seconds)
        order.onlyConfirms = try coder.field(130, \.onlyConfirms)
        try coder.require(order.seconds.map { (1...Int(Int32.max)).contains($0) } ?? true, "seconds of a lease")
        return order
    }
}

/// What a shard would make of a ``GrantOrder``. It says nothing about any bucket.
package struct GrantPreview: Hashable, Sendable, NumberedRecord {
    /// A number is never reused.
    package enum Work: UInt8, Hashable, Sendable, CodedByProxy {
        /// The order would be refused, and change nothing else.
        case none = 0
        case usual = 1
        /// It would end the client's cool-downs, and get users that the client has given back.
        case givenBack = 2
    }

    package var work: Work
    /// If a cool-down keeps the client from all users that wait: when it can get the first of them.
    package var coolDownEnd: Timestamp?

    package init(_ work: Work, coolDownEnd: Timestamp? = nil) {
        self.work = work
        self.coolDownEnd = coolDownEnd
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(coder.field(1, \.work), coolDownEnd: coder.field(2, \.coolDownEnd))
    }
}

/// A lease and the deadline that the leader saw: a renewal in between makes the command a no-op for it.
package struct LeaseDeadline: Hashable, Sendable, NumberedRecord {
    package var lease: LeaseID
    /// The deadline that the leader saw.
    package var deadline: Timestamp

    package init(lease: LeaseID, deadline: Timestamp) {
        self.lease = lease
        self.deadline = deadline
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(lease: coder.field(1, \.lease), deadline: coder.field(2, \.deadline))
    }
}

/// A cool-down or a throttle: a rule that keeps a client from waiting work until a known time.
package struct Restriction: Hashable, Sendable, PackedRecord {
    package var client: ClientID
    /// The service of a cool-down; `nil` for a throttle, which applies to all services.
    package var service: ServiceName?
    /// For a cool-down: the waiting users that the client does not get.
    package var users: Int
    /// When the client can get work again.
    package var until: Timestamp

    package init(client: ClientID, service: ServiceName? = nil, users: Int, until: Timestamp) {
        self.client = client
        self.service = service
        self.users = users
        self.until = until
    }

    /// The most cool-downs, and the most throttles, that one shard reports. It bounds the size of the statistics.
    package static let mostReported: Int = 100

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            client: coder.next(\.client), service: coder.next(\.service), users: coder.next(\.users),
            until: coder.next(\.until))
    }
}
