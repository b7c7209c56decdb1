import ShardMessages
import Values

/// Sample values for listings and views.
extension Sample {
    static let results =
        recordedVerdicts.map { ReportedResult(screenName: name("b"), verdict: $0) } + [
            ReportedResult(
                screenName: longName, accountID: AccountID("0012"), verdict: .suspended, followsChecker: true,
                checkedAt: Timestamp(milliseconds: -5), details: ResultDetails(note: "a note: äö"))
        ]

    static let listItems = TaskState.allCases.flatMap { state in
        ([nil] + Lane.allCases).map {
            UserListItem(
                user: users[0], state: state, lane: $0, attempt: 5, failure: state == .failed ? .noProvenClient : nil)
        }
    }

    static let exportRows = TaskState.allCases.flatMap { state in
        ([nil] + recordedVerdicts).map {
            ExportRow(
                user: users[2], state: state, verdict: $0, conditional: $0 == .dm,
                validFrom: $0 == .dm ? nil : moment, clients: $0 == nil ? [] : clients)
        }
    }

    static let nameState = NameState(key: .min, version: tally, isDeleted: true)

    static let relation = Relation(
        service: service, from: longName, to: name("b"), validFrom: moment, validTo: moments[2], client: client,
        lease: lease)

    static let userRecord = UserRecord(
        user: users[1], addedAt: moment,
        tasks: [UserRecord.TaskRecord(service: service, state: .failed, lane: .urgent, attempt: 4, failure: .attempts)],
        verdicts: recordedVerdicts.map {
            VerdictRecord(
                service: .dmcheck, verdict: $0, conditional: $0 == .dm, validFrom: moments[1],
                validTo: $0 == .dm ? nil : moment, clients: clients, leases: [lease])
        }, possiblyRenamed: true,
        accountMismatches: [AccountMismatch(account: accounts[0], client: client, lease: lease, at: moment)])

    private static let accounts = ["0012"].compactMap { AccountID($0) }

    static let events = [
        EventRecord(at: moment, kind: ""),
        EventRecord(
            at: moments[1], kind: "reported", service: service, client: client, lease: lease,
            // The bytes of this event were recorded before `real` existed.
            details: [DetailCase.text, .number, .flag].flatMap(\.samples).map {
                EventRecord.Detail(name: "näme", value: $0)
            }),
    ]

    static let counts: ShardCounts = {
        var counts = ShardCounts()
        counts.unmarked = 1
        counts.pending = 2
        counts.bucketed = 3
        counts.leased = 4
        counts.done = 5
        counts.failed = 6
        counts.deleted = tally
        counts.possiblyRenamed = 7
        counts.byVerdict = verdictCounts
        counts.oldestWaiting = moment
        return counts
    }()

    static let statistics: ShardStatistics = {
        var statistics = ShardStatistics()
        statistics.users = 1
        statistics.tasks = counts
        statistics.services = [ShardStatistics.ServiceCounts(service: service, counts: ShardCounts())]
        statistics.clients = ClientState.allCases.map { ShardStatistics.ClientStateCount(state: $0, count: 300) }
        statistics.leasesLive = 2
        statistics.leasesGranted = 3
        statistics.resultsAccepted = 4
        statistics.history.record(1, at: moment.adding(seconds: -600))
        statistics.history.record(3, at: moment)
        return statistics
    }()

    static let openWork = OpenWork(
        undecided: asks.map { OpenWork.ClientSlot(client: client, ask: $0) },
        ending: [OpenWork.Ending(client: client, generation: UInt64.max, open: asks)],
        outbox: [OutboxHead(target: shard, first: 0, last: UInt64.max)], jobs: true, sources: sources)

    static let sources = [
        SourceRecord(source: .local, use: SourceUse()),
        SourceRecord(
            source: Source(rawValue: UInt64.max),
            use: {
                var use = SourceUse()
                use.show(tally, at: moment)
                use.report(3, at: moment.adding(seconds: 600))
                return use
            }()),
    ]

    static let readiness = ReadinessMessage(ready: [
        ShardSummary.Readiness(service: .dmcheck, lane: .normal, buckets: 0),
        ShardSummary.Readiness(service: service, lane: .urgent, buckets: tally),
    ])
}

enum DetailCase: CallCase {
    case text, number, flag, real

    init(_ value: EventRecord.Value) {
        switch value {
        case .text: self = .text
        case .number: self = .number
        case .flag: self = .flag
        case .real: self = .real
        }
    }

    var samples: [EventRecord.Value] {
        switch self {
        case .text: [.text(""), .text("é")]
        case .number: [.number(Int.min), .number(Int.max)]
        case .flag: [.flag(true), .flag(false)]
        case .real: [.real(-0.5), .real(.greatestFiniteMagnitude)]
        }
    }
}
