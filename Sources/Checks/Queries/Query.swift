import HashRing

/// A read-only request to one shard, answered from its applied state.
package enum Query: Hashable, Sendable {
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
    case relations(RelationQuery)
    case counts(ServiceName)
    case export(ServiceName, Page)

    // The whole shard
    case audit(AuditQuery)
    /// Events for `target` after number `after`.
    case outbox(target: ShardID, after: UInt64, limit: Int)
    case statistics
    case digest
}

/// A request for one page of a listing. Cursors are opaque outside this module.
package struct Page: Hashable, Sendable {
    /// The `next` cursor of the previous page; `nil` for the first page.
    package var after: [UInt8]?
    /// The maximum number of items.
    package var limit: Int

    package init(after: [UInt8]? = nil, limit: Int) {
        self.after = after
        self.limit = limit
    }
}

/// Which users to list; `nil` means any.
package struct UserFilter: Hashable, Sendable {
    /// The service whose tasks are shown.
    package var service: ServiceName
    /// Only those in this state.
    package var state: TaskState?
    /// Only those whose task is in this lane.
    package var lane: Lane?
    /// A name prefix in lower case.
    package var prefix: String?
    /// Only users with an account mismatch.
    package var possiblyRenamed: Bool

    package init(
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
package enum QueryResult: Hashable, Sendable {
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
    case relations(RelationPage)
    case events(Listing<EventRecord>)
    case counts(ShardCounts)
    case export(Listing<ExportRow>)
    case audit(AuditResult)
    case outbox(first: UInt64, events: [OutboxEvent])
    case statistics(ShardStatistics)
    case digest([UInt8])
}

/// One page of a listing. `next` is `nil` on the last page. Other pages may also be short, or even empty.
package struct Listing<Item: Hashable & Sendable>: Hashable, Sendable {
    /// The items, in order.
    package var items: [Item]
    /// The cursor of the next page.
    package var next: [UInt8]?

    package init(items: [Item], next: [UInt8]?) {
        self.items = items
        self.next = next
    }
}

/// The unfinished work that a new leader resumes.
package struct OpenWork: Hashable, Sendable {
    /// A slot whose last ask has no committed outcome: to be fenced at its shard, then settled.
    package var undecided: [ClientSlot]
    /// Clients in the state *ending*, with the generation and the slots still open.
    package var ending: [Ending]
    /// Outbox heads by target.
    package var outbox: [OutboxHead]
    /// Whether a durable job waits.
    package var jobs: Bool
    /// The stored usage of the networks that belong to this shard.
    package var sources: [SourceRecord]

    /// A slot with its client.
    package struct ClientSlot: Hashable, Sendable {
        package var client: ClientID
        /// The ask that has no committed outcome.
        package var ask: SlotAsk
        package init(client: ClientID, ask: SlotAsk) {
            self.client = client
            self.ask = ask
        }
    }

    /// A client that is being unregistered.
    package struct Ending: Hashable, Sendable {
        package var client: ClientID
        /// The registration that is being ended.
        package var generation: UInt64
        /// Slots still to be cancelled.
        package var open: [SlotAsk]
        package init(client: ClientID, generation: UInt64, open: [SlotAsk]) {
            self.client = client
            self.generation = generation
            self.open = open
        }
    }

    package init(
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
package struct OutboxHead: Hashable, Sendable {
    package var target: ShardID
    /// The first unacknowledged event.
    package var first: UInt64
    /// The last emitted event.
    package var last: UInt64

    package init(target: ShardID, first: UInt64, last: UInt64) {
        self.target = target
        self.first = first
        self.last = last
    }
}
