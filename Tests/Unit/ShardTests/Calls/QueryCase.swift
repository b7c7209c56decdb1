import ShardMessages
import Values

enum QueryCase: CallCase {
    case authenticate, mayLease, mayRegister, mayUnregister, client, clients, activity, slots, openWork
    case lease, mayRenew, mayReport, leaseAsGranted, leases, users, user, events, counts, export, relations
    case job, account, past, dataset, audit, outbox, statistics, digest, appliedIndex, batchNames, standings,
        usedUpBudgets, mayGrant
    case personalData, liveLeases, lateLeases

    init(_ value: Query) {
        switch value {
        case .authenticate: self = .authenticate
        case .mayLease: self = .mayLease
        case .mayRegister: self = .mayRegister
        case .mayUnregister: self = .mayUnregister
        case .client: self = .client
        case .clients: self = .clients
        case .activity: self = .activity
        case .slots: self = .slots
        case .openWork: self = .openWork
        case .mayGrant: self = .mayGrant
        case .lease: self = .lease
        case .mayRenew: self = .mayRenew
        case .mayReport: self = .mayReport
        case .leaseAsGranted: self = .leaseAsGranted
        case .leases: self = .leases
        case .liveLeases: self = .liveLeases
        case .lateLeases: self = .lateLeases
        case .users: self = .users
        case .user: self = .user
        case .events: self = .events
        case .counts: self = .counts
        case .relations: self = .relations
        case .export: self = .export
        case .outbox: self = .outbox
        case .dataset: self = .dataset
        case .job: self = .job
        case .account: self = .account
        case .past: self = .past
        case .personalData: self = .personalData
        case .audit: self = .audit
        case .statistics: self = .statistics
        case .appliedIndex: self = .appliedIndex
        case .batchNames: self = .batchNames
        case .usedUpBudgets: self = .usedUpBudgets
        case .standings: self = .standings
        case .digest: self = .digest
        }
    }

    var samples: [Query] {
        let (client, lease, hash, pages) = (Sample.client, Sample.lease, Sample.hash, Sample.pages)
        return switch self {
        case .authenticate: [.authenticate(client, hash)]
        case .mayLease: Sample.reservations.map { .mayLease($0) }
        case .mayRegister: Sample.registrations.map { .mayRegister(client, $0) }
        case .mayUnregister: Sample.causes.map { .mayUnregister(client, by: $0) }
        case .client: Sample.clients.map { .client($0) }
        case .clients: pages.map { .clients($0) } + [.clients(pages[0], .sanctioned), .clients(pages[1], .compared)]
        case .activity:
            [
                .activity(client, from: nil, to: nil, pages[0]),
                .activity(client, from: Sample.moments[1], to: nil, pages[1]),
                .activity(client, from: nil, to: Timestamp(milliseconds: 0), pages[2]),
            ]
        case .slots: Sample.clients.map { .slots($0) }
        case .openWork: [.openWork]
        case .mayGrant:
            CommandCase.grant.samples.compactMap { if case .grant(let order) = $0 { .mayGrant(order) } else { nil } }
        case .lease: [.lease(lease, client, hash)]
        case .mayRenew: [.mayRenew(lease, client, hash)]
        case .mayReport:
            [
                .mayReport(lease, client, hash, rows: Sample.results, release: true),
                .mayReport(lease, client, hash, rows: [], release: false),
            ]
        case .leaseAsGranted: [.leaseAsGranted(lease, client)]
        case .leases: [.leases([], client), .leases([lease, lease], client)]
        case .liveLeases:
            [
                .liveLeases(LiveLeaseFilter(at: Sample.moment), pages[0]),
                .liveLeases(
                    LiveLeaseFilter(client: client, service: Sample.service, isSlow: false, at: Sample.moment), pages[2]
                ),
            ]
        case .lateLeases: [.lateLeases(at: Sample.moment, oldest: 0), .lateLeases(at: Sample.moment, oldest: 10)]
        case .users:
            TaskState.allCases.map { .users(UserFilter(service: .dmcheck, state: $0, prefix: ""), pages[0]) }
                + Lane.allCases.map { .users(UserFilter(service: Sample.service, lane: $0, prefix: "ab"), pages[1]) }
                + [.users(UserFilter(service: .dmcheck, possiblyRenamed: true), pages[2])]
        case .user: ([nil] + Sample.moments).map { .user(Sample.longName, asOf: $0) }
        case .events: pages.map { .events(Sample.longName, $0) }
        case .counts: [.counts(Sample.service)]
        case .relations:
            zip([RelationQuery.Scope.all, .from(Sample.longName), .to(Sample.longName)], pages).map {
                .relations(RelationQuery($0, RelationFilter(service: Sample.service, asOf: Sample.moment), $1))
            }
        case .export: pages.map { .export(.dmcheck, $0) }
        case .outbox: [.outbox(target: Sample.shard, after: UInt64.max, limit: 100)]
        case .job: [.job(JobID(proxy: 1)), .job(JobID(proxy: .max))]
        case .account: AccountSample.queries.map { .account($0) }
        case .past: DatasetSample.pastQueries.map { .past($0) }
        case .personalData: PersonalDataSample.queries.map { .personalData($0) }
        case .dataset: DatasetSample.queries.map { .dataset($0) }
        case .audit: RevertSample.queries.map { .audit($0) }
        case .statistics: [.statistics]
        case .digest: [.digest]
        case .appliedIndex: [.appliedIndex]
        case .batchNames: [.batchNames]
        case .usedUpBudgets: [.usedUpBudgets]
        case .standings: [.standings([]), .standings([DiscoverySample.parcel])]
        }
    }
}

enum QueryResultCase: CallCase {
    case refused, authenticated, mayLease, registration, client, clients, activity, slots, openWork
    case lease, leases, mayReport, users, user, events, counts, export, relations
    case job, account, past, dataset, audit, outbox, statistics, digest, appliedIndex, batchNames, standings,
        usedUpBudgets, mayGrant
    case personalData, liveLeases, lateLeases

    init(_ value: QueryResult) {
        switch value {
        case .refused: self = .refused
        case .authenticated: self = .authenticated
        case .mayLease: self = .mayLease
        case .registration: self = .registration
        case .client: self = .client
        case .clients: self = .clients
        case .activity: self = .activity
        case .slots: self = .slots
        case .openWork: self = .openWork
        case .mayGrant: self = .mayGrant
        case .lease: self = .lease
        case .leases: self = .leases
        case .liveLeases: self = .liveLeases
        case .lateLeases: self = .lateLeases
        case .mayReport: self = .mayReport
        case .users: self = .users
        case .user: self = .user
        case .events: self = .events
        case .counts: self = .counts
        case .relations: self = .relations
        case .export: self = .export
        case .outbox: self = .outbox
        case .dataset: self = .dataset
        case .job: self = .job
        case .account: self = .account
        case .past: self = .past
        case .personalData: self = .personalData
        case .audit: self = .audit
        case .statistics: self = .statistics
        case .appliedIndex: self = .appliedIndex
        case .batchNames: self = .batchNames
        case .usedUpBudgets: self = .usedUpBudgets
        case .standings: self = .standings
        case .digest: self = .digest
        }
    }

    var samples: [QueryResult] {
        switch self {
        case .refused: RefusalCase.allSamples.map { .refused($0) }
        case .authenticated: [.authenticated]
        case .mayLease: Sample.reserveAnswers.map { .mayLease($0) }
        case .registration: [.registration(generation: 0), .registration(generation: UInt64.max)]
        case .client: (Sample.clientRecords + [Sample.resetClient]).map { .client($0) }
        case .clients: Self.listings(Sample.clientRecords).map { .clients($0) }
        case .activity: Self.listings(Sample.events).map { .activity($0) }
        case .slots: [.slots([]), .slots(Sample.asks)]
        case .openWork:
            [.openWork(OpenWork(undecided: [], ending: [], outbox: [], jobs: false)), .openWork(Sample.openWork)]
        case .mayGrant:
            [
                .mayGrant(GrantPreview(.usual)),
                .mayGrant(GrantPreview(.none, coolDownEnd: Sample.moment)),
            ]
        case .lease: Sample.leases.map { .lease($0) }
        case .leases: [.leases([]), .leases(Sample.leases)]
        case .liveLeases: Self.listings([Self.liveLease]).map { .liveLeases($0) }
        case .lateLeases: [.lateLeases(LateLeases(slow: 3, oldest: [Self.liveLease]))]
        case .mayReport: ReceiptStateCase.allSamples.flatMap(Self.previews).map { .mayReport($0) }
        case .users: Self.listings(Sample.listItems).map { .users($0) }
        case .user: [.user(Sample.userRecord)]
        case .events: Self.listings(Sample.events).map { .events($0) }
        case .counts:
            [.counts(ShardCounts()), .counts(Sample.counts)] + DiscoverySample.withReasons.map { .counts($0) }
        case .relations: Self.listings([Sample.relation]).map { .relations(RelationPage($0, knowsName: true)) }
        case .export: Self.listings(Sample.exportRows).map { .export($0) }
        case .outbox: EventCase.allSamples.map { .outbox(first: .max, events: [$0]) } + [.outbox(first: 0, events: [])]
        case .job: [.job(nil), .job(JobProgress())]
        case .account: AccountSample.matches.map { .account($0) }
        case .past: [.past(DatasetSample.past)]
        case .personalData: [.personalData(PersonalDataResult()), .personalData(PersonalDataSample.result)]
        case .dataset: DatasetSample.results.map { .dataset($0) }
        case .audit: RevertSample.results.map { .audit($0) }
        case .statistics: [ShardStatistics(), Sample.statistics, Sample.withUnconfirmed].map { .statistics($0) }
        case .appliedIndex: [.appliedIndex(900)]
        case .usedUpBudgets: [.usedUpBudgets([]), .usedUpBudgets([Sample.service, .followings])]
        case .batchNames: [.batchNames(nil), .batchNames(DiscoverySample.batch)]
        case .standings: [.standings([[], NameStanding.allCases])]
        case .digest: [.digest([]), .digest([UInt8](0...255))]
        }
    }

    private static var liveLease: LiveLeaseRecord {
        let timing = LeaseTiming(grantedAt: Sample.moment, deadline: Sample.moment.adding(seconds: 60), reported: true)
        return LiveLeaseRecord(
            client: Sample.client, service: Sample.service, shard: Sample.shard, timing: timing, remaining: 180)
    }

    private static func previews(_ state: ReportReceipt.State) -> [ReportPreview] {
        [[], [0, 1, 1049]].map {
            ReportPreview(receipt: OutcomeCase.receipt(state), rows: $0, isOver: $0.isEmpty)
        }
    }

    private static func listings<Item>(_ items: [Item]) -> [Listing<Item>] {
        [Listing(items: items, next: nil), Listing(items: [], next: []), Listing(items: items, next: [1, 2])]
    }
}
