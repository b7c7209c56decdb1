/// A user in a listing, as one service sees it.
package struct UserListItem: Hashable, Sendable {
    package var user: UserReference
    package var state: TaskState
    /// In which lane; `nil` when unmarked.
    package var lane: Lane?
    /// Attempts that were begun.
    package var attempt: Int
    /// Why the task failed, if it did.
    package var failure: TaskFailure?

    package init(user: UserReference, state: TaskState, lane: Lane?, attempt: Int, failure: TaskFailure? = nil) {
        self.failure = failure
        self.user = user
        self.state = state
        self.lane = lane
        self.attempt = attempt
    }
}

/// Everything known of a user.
package struct UserRecord: Hashable, Sendable {
    package var user: UserReference
    /// When the user was added.
    package var addedAt: Timestamp
    /// The current task of each service that marked the user.
    package var tasks: [TaskRecord]
    /// All verdicts (or those valid at the moment asked for), oldest first.
    package var verdicts: [VerdictRecord]
    /// A client found another account under the name: the user was possibly renamed, or the stored id is wrong.
    package var possiblyRenamed: Bool
    /// The mismatches reported since the id was last corrected. Empty unless `possiblyRenamed`.
    package var accountMismatches: [AccountMismatch]
    /// The user's distance from those that an operator marked; `nil` if it was not discovered and has no list.
    package var depth: Int?
    /// Whether the cluster has lists.
    package var mayHaveRelations = false
    /// The newest relations. The coordinator collects them from all shards.
    package var relations: [Relation] = []

    /// The current task of one service.
    package struct TaskRecord: Hashable, Sendable {
        package var service: ServiceName
        package var state: TaskState
        package var lane: Lane
        /// Attempts that were begun.
        package var attempt: Int
        /// Why it failed, if it did.
        package var failure: TaskFailure?
        package init(
            service: ServiceName, state: TaskState, lane: Lane, attempt: Int, failure: TaskFailure? = nil
        ) {
            self.failure = failure
            self.service = service
            self.state = state
            self.lane = lane
            self.attempt = attempt
        }
    }

    package init(
        user: UserReference, addedAt: Timestamp, tasks: [TaskRecord], verdicts: [VerdictRecord], possiblyRenamed: Bool,
        accountMismatches: [AccountMismatch] = []
    ) {
        self.user = user
        self.addedAt = addedAt
        self.tasks = tasks
        self.verdicts = verdicts
        self.possiblyRenamed = possiblyRenamed
        self.accountMismatches = accountMismatches
    }
}

/// An account id that a client reported for a user and that differs from the stored one.
package struct AccountMismatch: Hashable, Sendable {
    package var account: AccountID
    package var client: ClientID
    package var lease: LeaseID
    /// When it was reported.
    package var at: Timestamp

    package init(account: AccountID, client: ClientID, lease: LeaseID, at: Timestamp) {
        self.account = account
        self.client = client
        self.lease = lease
        self.at = at
    }
}

/// A verdict with its period of validity and its sources.
package struct VerdictRecord: Hashable, Sendable {
    package var service: ServiceName
    package var verdict: Verdict
    /// Whether only clients that the user follows reported it.
    package var conditional: Bool
    /// When the verdict became valid.
    package var validFrom: Timestamp
    /// `nil` while the verdict is current.
    package var validTo: Timestamp?
    /// The clients whose observations made the verdict.
    package var clients: [ClientID]
    /// Their leases, in the order of `clients`.
    package var leases: [LeaseID]

    package init(
        service: ServiceName, verdict: Verdict, conditional: Bool, validFrom: Timestamp, validTo: Timestamp?,
        clients: [ClientID], leases: [LeaseID]
    ) {
        self.service = service
        self.verdict = verdict
        self.conditional = conditional
        self.validFrom = validFrom
        self.validTo = validTo
        self.clients = clients
        self.leases = leases
    }
}

/// One event in the trace of a user or the activity of a client. `kind` is camelCase; only what applies is set.
package struct EventRecord: Hashable, Sendable {
    package var at: Timestamp
    package var kind: String
    package var service: ServiceName?
    package var client: ClientID?
    package var lease: LeaseID?
    /// Further facts, as name and text, in a fixed order (`verdict`, `lane`, `attempt`, `reason`, `fault`, `count`,
    /// ...).
    package var details: [Detail]

    /// A named value.
    package struct Detail: Hashable, Sendable {
        package var name: String
        package var value: Value
        package init(name: String, value: Value) {
            self.name = name
            self.value = value
        }
    }

    package enum Value: Hashable, Sendable { case text(String), number(Int), flag(Bool) }

    package init(
        at: Timestamp, kind: String, service: ServiceName? = nil, client: ClientID? = nil, lease: LeaseID? = nil,
        details: [Detail] = []
    ) {
        self.at = at
        self.kind = kind
        self.service = service
        self.client = client
        self.lease = lease
        self.details = details
    }
}

/// Tasks of one service in one shard.
package struct ShardCounts: Hashable, Sendable {
    /// Users that the service never marked.
    package var unmarked = 0
    /// Tasks that wait for a bucket.
    package var pending = 0
    /// Tasks in a bucket that waits for a lease.
    package var bucketed = 0
    /// Tasks under a live lease.
    package var leased = 0
    /// Tasks with a verdict.
    package var done = 0
    /// Tasks that failed; see ``TaskFailure``.
    package var failed = 0
    /// Users that were deleted and not added again.
    package var deleted = 0
    /// Users with an account mismatch, over all services.
    package var possiblyRenamed = 0
    /// Users by their current verdict.
    package var byVerdict: [VerdictCount] = []
    /// When the task that waits longest was marked.
    package var oldestWaiting: Timestamp?
    /// Set for one service, if the cluster has lists.
    package var discovery: DiscoveryCounts?
    package init() {}
}

/// Totals of one shard.
package struct ShardStatistics: Hashable, Sendable {
    /// Users that are not deleted.
    package var users = 0
    /// All services together; users that no service marked are `unmarked`.
    package var tasks = ShardCounts()
    /// The counts of each service that has tasks.
    package var services: [ServiceCounts] = []
    /// Clients whose home this shard is, by state, in the order of ``ClientState``.
    package var clients: [ClientStateCount] = []
    package var leasesLive = 0
    /// The total since the shard was created.
    package var leasesGranted: UInt64 = 0
    /// The total of accepted report rows.
    package var resultsAccepted: UInt64 = 0
    /// When those rows were accepted.
    package var history = ResultHistory()
    package var trust = TrustTotals()

    /// The counts of one service.
    package struct ServiceCounts: Hashable, Sendable {
        package var service: ServiceName
        package var counts: ShardCounts
        package init(service: ServiceName, counts: ShardCounts) {
            self.service = service
            self.counts = counts
        }
    }

    /// How many clients are in one state.
    package struct ClientStateCount: Hashable, Sendable {
        package var state: ClientState
        package var count: Int
        package init(state: ClientState, count: Int) {
            self.state = state
            self.count = count
        }
    }
    package init() {}
}

/// One user of an export.
package struct ExportRow: Hashable, Sendable {
    package var user: UserReference
    package var state: TaskState
    /// The current verdict, conditional or not.
    package var verdict: Verdict?
    /// Whether the verdict holds only under a condition.
    package var conditional: Bool
    /// When the verdict became valid.
    package var validFrom: Timestamp?
    /// The clients whose observations made the verdict.
    package var clients: [ClientID]

    package init(
        user: UserReference, state: TaskState, verdict: Verdict?, conditional: Bool, validFrom: Timestamp?,
        clients: [ClientID]
    ) {
        self.user = user
        self.state = state
        self.verdict = verdict
        self.conditional = conditional
        self.validFrom = validFrom
        self.clients = clients
    }
}
