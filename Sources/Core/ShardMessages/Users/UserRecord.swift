import Coding
import HashRing
import Values

/// Everything known of a user.
package struct UserRecord: Hashable, Sendable, PackedRecord {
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
    /// The name that the last check found, if it is not the user's key.
    package var currentName: ScreenName?
    /// Whether the cluster has lists.
    package var mayHaveRelations = false
    /// The shards that could not be asked for relations. The caller's node sets it.
    package var missingShards: Set<ShardID> = []
    /// The newest relations. The coordinator collects them from all shards.
    package var relations: [Relation] = []

    /// The current task of one service.
    package struct TaskRecord: Hashable, Sendable, PackedRecord {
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

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                service: coder.next(\.service), state: coder.next(\.state), lane: coder.next(\.lane),
                attempt: coder.next(\.attempt), failure: coder.next(\.failure))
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

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var record = try Self(
            user: coder.next(\.user), addedAt: coder.next(\.addedAt), tasks: coder.next(\.tasks),
            verdicts: coder.next(\.verdicts), possiblyRenamed: false)
        (record.possiblyRenamed, record.mayHaveRelations) = try coder.flags {
            ($0.possiblyRenamed, $0.mayHaveRelations)
        }
        record.accountMismatches = try coder.next(\.accountMismatches)
        if record.mayHaveRelations { record.depth = try coder.next(\.depth) }
        record.currentName = try coder.trailing(\.currentName)
        return record
    }

    /// Adds the verdicts of another user with the same id, so that the account has one history.
    package mutating func addHistory(of alias: UserRecord) {
        verdicts = (verdicts + alias.verdicts).enumerated()
            .sorted { ($0.element.validFrom, $0.offset) < ($1.element.validFrom, $1.offset) }.map(\.element)
        var following: [ServiceName: Timestamp] = [:]
        for index in verdicts.indices.reversed() {
            if let next = following[verdicts[index].service] {
                verdicts[index].validTo = min(verdicts[index].validTo ?? next, next)
            }
            if !verdicts[index].conditional { following[verdicts[index].service] = verdicts[index].validFrom }
        }
    }
}

/// An account id that a client reported for a user and that differs from the stored one.
package struct AccountMismatch: Hashable, Sendable, PackedRecord {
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

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            account: coder.next(\.account), client: coder.next(\.client), lease: coder.next(\.lease),
            at: coder.next(\.at))
    }
}

/// A verdict with its period of validity and its sources.
package struct VerdictRecord: Hashable, Sendable, PackedRecord {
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
    /// The details of the observation that made the verdict valid, without its note.
    package let details: ResultDetails

    package init(
        service: ServiceName, verdict: Verdict, conditional: Bool, validFrom: Timestamp, validTo: Timestamp?,
        clients: [ClientID], leases: [LeaseID], details: ResultDetails = ResultDetails()
    ) {
        self.service = service
        self.verdict = verdict
        self.conditional = conditional
        self.validFrom = validFrom
        self.validTo = validTo
        self.clients = clients
        self.leases = leases
        self.details = ResultDetails(note: nil, fields: details.fields)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let (service, verdict) = try (coder.next(\.service), coder.next(\.verdict))
        let (conditional, hasFields) = try coder.flags { ($0.conditional, $0.details.fields != nil) }
        return try Self(
            service: service, verdict: verdict, conditional: conditional, validFrom: coder.next(\.validFrom),
            validTo: coder.next(\.validTo), clients: coder.next(\.clients), leases: coder.next(\.leases),
            details: ResultDetails(note: nil, fields: coder.next(if: hasFields, \.details.fields)))
    }
}

/// One event in the trace of a user or the activity of a client. `kind` is camelCase; only what applies is set.
package struct EventRecord: Hashable, Sendable, PackedRecord {
    package var at: Timestamp
    package var kind: String
    package var service: ServiceName?
    package var client: ClientID?
    package var lease: LeaseID?
    /// Further facts, as name and text, in a fixed order (`verdict`, `lane`, `attempt`, `reason`, `fault`, `count`,
    /// ...).
    package var details: [Detail]

    /// A named value.
    package struct Detail: Hashable, Sendable, PackedRecord {
        package var name: String
        package var value: Value
        package init(name: String, value: Value) {
            self.name = name
            self.value = value
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(name: coder.next(\.name), value: coder.next(\.value))
        }
    }

    package enum Value: Hashable, Sendable, Coded {
        case text(String)
        case number(Int)
        case flag(Bool)
        /// A finite number that need not be whole.
        case real(Double)

        private enum Tag: UInt8, CaseTag { case text = 1, number = 2, flag = 3, real = 4 }

        package func write(to writer: inout ByteWriter) {
            switch self {
            case .text(let text): writer.put(Tag.text, text)
            case .number(let number): writer.put(Tag.number, Int64(number))
            case .flag(let flag): writer.put(Tag.flag, flag)
            case .real(let number): writer.put(Tag.real, number.bitPattern)
            }
        }

        package init(from reader: inout ByteReader) throws(CodingError) {
            switch try reader.take(Tag.self) {
            case .text: self = try .text(reader.take())
            case .number: self = try .number(Int(reader.take(Int64.self)))
            case .flag: self = try .flag(reader.take())
            case .real:
                let number = try Double(bitPattern: reader.take())
                guard number.isFinite else { throw .malformed("a number is not finite") }
                self = .real(number)
            }
        }
    }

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

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            at: coder.next(\.at), kind: coder.next(\.kind), service: coder.next(\.service),
            client: coder.next(\.client), lease: coder.next(\.lease), details: coder.next(\.details))
    }
}
