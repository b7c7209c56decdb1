import HashRing

/// A read-only request to one shard, answered from its applied state.
public enum Query: Hashable, Sendable {
    // Client store
    /// Whether the secret is that of a client that is registered here (and not unregistering).
    case authenticate(ClientID, SecretHash)
    /// Previews a reservation: a refusal, a replay, or the size of the possible grant.
    case mayLease(Reservation)
    /// Whether the registration would be accepted.
    case mayRegister(ClientID, Registration)
    /// The generation that an unregistration would end, or a refusal. A client may repeat the call while it is ending.
    case mayUnregister(ClientID, by: EndingCause)
    case client(ClientID)
    case clients(Page)
    case activity(ClientID, from: Timestamp?, to: Timestamp?, Page)
    /// The client's open slots.
    case slots(ClientID)
    /// The unfinished work that a new leader resumes.
    case openWork

    // Task store
    /// A live lease as its holder sees it, checked against client and secret.
    case lease(LeaseID, ClientID, SecretHash)
    /// Whether a renewal would move the deadline.
    case mayRenew(LeaseID, ClientID, SecretHash)
    /// Previews a report without changing anything.
    case mayReport(LeaseID, ClientID, SecretHash, rows: [ReportedResult], release: Bool)
    /// A lease as it was granted, regardless of its current state. Used for replays.
    case leaseAsGranted(LeaseID, ClientID)
    /// Those of the given leases that are live and belong to the client.
    case leases([LeaseID], ClientID)
    case users(UserFilter, Page)
    case user(ScreenName, asOf: Timestamp?)
    case events(ScreenName, Page)
    case counts(ServiceName)
    case export(ServiceName, Page)

    // The whole shard
    /// Events for `target` after number `after`.
    case outbox(target: ShardID, after: UInt64, limit: Int)
    case statistics
    case digest
}

/// A request for one page of a listing. Cursors are opaque outside this module.
public struct Page: Hashable, Sendable {
    /// The `next` cursor of the previous page; `nil` for the first page.
    public var after: [UInt8]?
    /// The maximum number of items.
    public var limit: Int

    public init(after: [UInt8]? = nil, limit: Int) {
        self.after = after
        self.limit = limit
    }
}

/// Which users to list; `nil` means any.
public struct UserFilter: Hashable, Sendable {
    /// The service whose tasks are shown.
    public var service: ServiceName
    /// Only those in this state.
    public var state: TaskState?
    /// Only those whose task is in this lane.
    public var lane: Lane?
    /// A name prefix in lower case.
    public var prefix: String?
    /// Only users with an account mismatch.
    public var possiblyRenamed: Bool

    public init(
        service: ServiceName, state: TaskState? = nil, lane: Lane? = nil, prefix: String? = nil,
        possiblyRenamed: Bool = false
    ) {
        self.possiblyRenamed = possiblyRenamed
        self.service = service
        self.state = state
        self.lane = lane
        self.prefix = prefix
    }
}

/// The result of a query.
public enum QueryResult: Hashable, Sendable {
    case refused(CheckRefusal)
    /// The caller is authenticated and the action is allowed.
    case authenticated
    /// The reservation would not be refused. Contains the preview of its answer.
    case mayLease(ReserveAnswer)
    /// The generation of the client's current registration.
    case registration(generation: UInt64)
    case client(ClientRecord)
    case clients(Listing<ClientRecord>)
    case activity(Listing<EventRecord>)
    case slots([SlotAsk])
    case openWork(OpenWork)
    case lease(LeaseRecord)
    case leases([LeaseRecord])
    case mayReport(ReportPreview)
    case users(Listing<UserListItem>)
    case user(UserRecord)
    case events(Listing<EventRecord>)
    case counts(ShardCounts)
    case export(Listing<ExportRow>)
    case outbox(first: UInt64, events: [OutboxEvent])
    case statistics(ShardStatistics)
    case digest([UInt8])
}

/// One page of a listing. `next` is `nil` on the last page. Other pages may also be short, or even empty.
public struct Listing<Item: Hashable & Sendable>: Hashable, Sendable {
    /// The items, in order.
    public var items: [Item]
    /// The cursor of the next page.
    public var next: [UInt8]?

    public init(items: [Item], next: [UInt8]?) {
        self.items = items
        self.next = next
    }
}

/// The unfinished work that a new leader resumes.
public struct OpenWork: Hashable, Sendable {
    /// A slot whose last ask has no committed outcome: to be fenced at its shard, then settled.
    public var undecided: [ClientSlot]
    /// Clients in the state *ending*, with the generation and the slots still open.
    public var ending: [Ending]
    /// Outbox heads by target.
    public var outbox: [OutboxHead]
    /// Whether a durable job waits.
    public var jobs: Bool
    /// The stored usage of the networks that belong to this shard.
    public var sources: [SourceRecord]

    /// A slot with its client.
    public struct ClientSlot: Hashable, Sendable {
        public var client: ClientID
        /// The ask that has no committed outcome.
        public var ask: SlotAsk
        public init(client: ClientID, ask: SlotAsk) {
            self.client = client
            self.ask = ask
        }
    }

    /// A client that is being unregistered.
    public struct Ending: Hashable, Sendable {
        public var client: ClientID
        /// The registration that is being ended.
        public var generation: UInt64
        /// Slots still to be cancelled.
        public var open: [SlotAsk]
        public init(client: ClientID, generation: UInt64, open: [SlotAsk]) {
            self.client = client
            self.generation = generation
            self.open = open
        }
    }

    public init(
        undecided: [ClientSlot], ending: [Ending], outbox: [OutboxHead], jobs: Bool, sources: [SourceRecord] = []
    ) {
        self.sources = sources
        self.undecided = undecided
        self.ending = ending
        self.outbox = outbox
        self.jobs = jobs
    }
}

/// The undelivered events of an outbox toward one target: numbers `first` to `last`, without gaps.
public struct OutboxHead: Hashable, Sendable {
    public var target: ShardID
    /// The first unacknowledged event.
    public var first: UInt64
    /// The last emitted event.
    public var last: UInt64

    public init(target: ShardID, first: UInt64, last: UInt64) {
        self.target = target
        self.first = first
        self.last = last
    }
}
