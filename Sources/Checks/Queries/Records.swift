/// A user in a listing, as one service sees it.
public struct UserListItem: Hashable, Sendable {
    public var user: UserReference
    public var state: TaskState
    /// In which lane; `nil` when unmarked.
    public var lane: Lane?
    /// Attempts that were begun.
    public var attempt: Int
    /// Why the task failed, if it did.
    public var failure: TaskFailure?

    public init(user: UserReference, state: TaskState, lane: Lane?, attempt: Int, failure: TaskFailure? = nil) {
        self.failure = failure
        self.user = user
        self.state = state
        self.lane = lane
        self.attempt = attempt
    }
}

/// Everything known of a user.
public struct UserRecord: Hashable, Sendable {
    public var user: UserReference
    /// When the user was added.
    public var addedAt: Timestamp
    /// The current task of each service that marked the user.
    public var tasks: [TaskRecord]
    /// All verdicts (or those valid at the moment asked for), oldest first.
    public var verdicts: [VerdictRecord]
    /// A client found another account under the name: the user was possibly renamed, or the stored id is wrong.
    public var possiblyRenamed: Bool
    /// The mismatches reported since the id was last corrected. Empty unless `possiblyRenamed`.
    public var accountMismatches: [AccountMismatch]

    /// The current task of one service.
    public struct TaskRecord: Hashable, Sendable {
        public var service: ServiceName
        public var state: TaskState
        public var lane: Lane
        /// Attempts that were begun.
        public var attempt: Int
        /// Why it failed, if it did.
        public var failure: TaskFailure?
        public init(
            service: ServiceName, state: TaskState, lane: Lane, attempt: Int, failure: TaskFailure? = nil
        ) {
            self.failure = failure
            self.service = service
            self.state = state
            self.lane = lane
            self.attempt = attempt
        }
    }

    public init(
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
public struct AccountMismatch: Hashable, Sendable {
    public var account: AccountID
    public var client: ClientID
    public var lease: LeaseID
    /// When it was reported.
    public var at: Timestamp

    public init(account: AccountID, client: ClientID, lease: LeaseID, at: Timestamp) {
        self.account = account
        self.client = client
        self.lease = lease
        self.at = at
    }
}

/// A verdict with its period of validity and its sources.
public struct VerdictRecord: Hashable, Sendable {
    public var service: ServiceName
    public var verdict: Verdict
    /// Whether only clients that the user follows reported it.
    public var conditional: Bool
    /// When the verdict became valid.
    public var validFrom: Timestamp
    /// `nil` while the verdict is current.
    public var validTo: Timestamp?
    /// The clients whose observations made the verdict.
    public var clients: [ClientID]
    /// Their leases, in the order of `clients`.
    public var leases: [LeaseID]

    public init(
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
public struct EventRecord: Hashable, Sendable {
    public var at: Timestamp
    public var kind: String
    public var service: ServiceName?
    public var client: ClientID?
    public var lease: LeaseID?
    /// Further facts, as name and text, in a fixed order (`verdict`, `lane`, `attempt`, `reason`, `fault`, `count`,
    /// ...).
    public var details: [Detail]

    /// A named value.
    public struct Detail: Hashable, Sendable {
        public var name: String
        public var value: Value
        public init(name: String, value: Value) {
            self.name = name
            self.value = value
        }
    }

    public enum Value: Hashable, Sendable { case text(String), number(Int), flag(Bool) }

    public init(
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
public struct ShardCounts: Hashable, Sendable {
    /// Users that the service never marked.
    public var unmarked = 0
    /// Tasks that wait for a bucket.
    public var pending = 0
    /// Tasks in a bucket that waits for a lease.
    public var bucketed = 0
    /// Tasks under a live lease.
    public var leased = 0
    /// Tasks with a verdict.
    public var done = 0
    /// Tasks that failed; see ``TaskFailure``.
    public var failed = 0
    /// Users that were deleted and not added again.
    public var deleted = 0
    /// Users with an account mismatch, over all services.
    public var possiblyRenamed = 0
    /// Users by their current verdict.
    public var byVerdict: [VerdictCount] = []
    /// When the task that waits longest was marked.
    public var oldestWaiting: Timestamp?
    public init() {}
}

/// Totals of one shard.
public struct ShardStatistics: Hashable, Sendable {
    /// Users that are not deleted.
    public var users = 0
    /// All services together; users that no service marked are `unmarked`.
    public var tasks = ShardCounts()
    /// The counts of each service that has tasks.
    public var services: [ServiceCounts] = []
    /// Clients whose home this shard is, by state, in the order of ``ClientState``.
    public var clients: [ClientStateCount] = []
    public var leasesLive = 0
    /// The total since the shard was created.
    public var leasesGranted: UInt64 = 0
    /// The total of accepted report rows.
    public var resultsAccepted: UInt64 = 0
    /// When those rows were accepted.
    package var history = ResultHistory()

    /// The counts of one service.
    public struct ServiceCounts: Hashable, Sendable {
        public var service: ServiceName
        public var counts: ShardCounts
        public init(service: ServiceName, counts: ShardCounts) {
            self.service = service
            self.counts = counts
        }
    }

    /// How many clients are in one state.
    public struct ClientStateCount: Hashable, Sendable {
        public var state: ClientState
        public var count: Int
        public init(state: ClientState, count: Int) {
            self.state = state
            self.count = count
        }
    }
    public init() {}
}

/// One user of an export.
public struct ExportRow: Hashable, Sendable {
    public var user: UserReference
    public var state: TaskState
    /// The current verdict, conditional or not.
    public var verdict: Verdict?
    /// Whether the verdict holds only under a condition.
    public var conditional: Bool
    /// When the verdict became valid.
    public var validFrom: Timestamp?
    /// The clients whose observations made the verdict.
    public var clients: [ClientID]

    public init(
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
