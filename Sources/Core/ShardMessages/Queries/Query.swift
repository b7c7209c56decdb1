import Coding
import HashRing
import Values

/// A read-only request to one shard, answered from its applied state.
///
/// To add a query, add its case. The compiler then asks for each of its other parts, and all are in this file.
package indirect enum Query: Hashable, Sendable, Numbered {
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
    case clients(Page, ClientFilter? = nil)
    case activity(ClientID, from: Timestamp?, to: Timestamp?, Page)
    /// The client's open slots.
    case slots(ClientID)
    /// The unfinished work that a new leader resumes.
    case openWork

    // Users and their tasks
    /// Previews a grant. The order's lease and slot are ignored.
    case mayGrant(GrantOrder)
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
    case liveLeases(LiveLeaseFilter, Page)
    /// The number of leases that are slow at this time, and so many of the oldest ones.
    case lateLeases(at: Timestamp, oldest: Int)
    case users(UserFilter, Page)
    case user(ScreenName, asOf: Timestamp?)
    case events(ScreenName, Page)
    case relations(RelationQuery)
    case counts(ServiceName)
    case export(ServiceName, Page)
    case dataset(DatasetQuery)
    case job(JobID)
    case account(AccountQuery)
    case past(PastQuery)
    case personalData(PersonalDataQuery)
    /// The names in the lists that discovery works on in this shard.
    case batchNames
    /// What each of these found names means for this shard.
    case standings([NameParcel])
    /// The services whose budget is gone for today, with no open grant that could return any.
    case usedUpBudgets

    // The whole shard
    case audit(AuditQuery)
    /// Events for `target` after number `after`.
    case outbox(target: ShardID, after: UInt64, limit: Int)
    case statistics
    /// The index of the last applied entry. While it stays the same, so does every answer.
    case appliedIndex
    case digest

    private enum Tag: UInt8, CaseTag {
        case authenticate = 1, mayLease = 2, client = 3, clients = 4, activity = 5, slots = 6, openWork = 7
        case mayRegister = 8, mayUnregister = 9, lease = 20, leaseAsGranted = 21, leases = 22, users = 23
        case user = 24, events = 25, counts = 26, export = 27, mayRenew = 28, mayReport = 29, outbox = 40
        case statistics = 41, digest = 42, relations = 60, audit = 80, dataset = 90, job = 100, account = 110
        case past = 130, appliedIndex = 131, batchNames = 140, standings = 141, usedUpBudgets = 142, mayGrant = 143
        case personalData = 160, liveLeases = 170, lateLeases = 171
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .authenticate(let client, let secret): writer.message(Tag.authenticate, client, secret)
        case .mayLease(let reservation): writer.value(Tag.mayLease, reservation)
        case .mayRegister(let client, let registration):
            writer.message(Tag.mayRegister) {
                $0.field(1, client)
                $0.put(registration)
            }
        case .mayUnregister(let client, let cause):
            writer.message(Tag.mayUnregister) {
                $0.field(1, client)
                $0.put(cause)
            }
        case .client(let client): writer.value(Tag.client, client)
        case .clients(let page, let filter):
            writer.message(Tag.clients) {
                $0.put(page)
                $0.field(3, filter)
            }
        case .activity(let client, let from, let to, let page): writer.message(Tag.activity, client, from, to, page)
        case .slots(let client): writer.value(Tag.slots, client)
        case .openWork: writer.message(Tag.openWork)
        case .mayGrant(let order): writer.value(Tag.mayGrant, order)
        case .lease(let lease, let client, let secret): writer.message(Tag.lease, lease, client, secret)
        case .mayRenew(let lease, let client, let secret): writer.message(Tag.mayRenew, lease, client, secret)
        case .mayReport(let lease, let client, let secret, let rows, let release):
            writer.message(Tag.mayReport, lease, client, secret, rows.encodedRows(), release)
        case .leaseAsGranted(let lease, let client): writer.message(Tag.leaseAsGranted, lease, client)
        case .leases(let leases, let client):
            writer.message(Tag.leases) {
                $0.repeated(1, leases)
                $0.field(2, client)
            }
        case .liveLeases(let filter, let page): writer.message(Tag.liveLeases, filter, page)
        case .lateLeases(let now, let oldest): writer.message(Tag.lateLeases, now, oldest)
        case .users(let filter, let page):
            writer.message(Tag.users) {
                $0.put(filter)
                $0.field(5, page)
            }
        case .user(let name, let asOf): writer.message(Tag.user, name, asOf)
        case .events(let name, let page): writer.message(Tag.events, name, page)
        case .relations(let query): writer.value(Tag.relations, query)
        case .counts(let service): writer.value(Tag.counts, service)
        case .export(let service, let page): writer.message(Tag.export, service, page)
        case .dataset(let query): writer.value(Tag.dataset, query)
        case .job(let id): writer.value(Tag.job, id)
        case .account(let query): writer.value(Tag.account, query)
        case .usedUpBudgets: writer.message(Tag.usedUpBudgets)
        case .batchNames: writer.message(Tag.batchNames)
        case .standings(let parcels): writer.value(Tag.standings, parcels.encoded())
        case .past(let query): writer.value(Tag.past, query)
        case .personalData(let query): writer.value(Tag.personalData, query)
        case .audit(let query): writer.value(Tag.audit, query)
        case .outbox(let target, let after, let limit): writer.message(Tag.outbox, target, after, limit)
        case .appliedIndex: writer.message(Tag.appliedIndex)
        case .statistics: writer.message(Tag.statistics)
        case .digest: writer.message(Tag.digest)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let (tag, payload) = try reader.choice(Tag.self)
        switch tag {
        case .authenticate: self = try .authenticate(payload.field(1), payload.field(2))
        case .mayLease: self = try .mayLease(payload.value())
        case .mayRegister: self = try .mayRegister(payload.field(1), payload.value())
        case .mayUnregister: self = try .mayUnregister(payload.field(1), by: payload.value())
        case .client: self = try .client(payload.value())
        case .clients: self = try .clients(payload.value(), payload.field(3))
        case .activity:
            self = try .activity(payload.field(1), from: payload.field(2), to: payload.field(3), payload.field(4))
        case .slots: self = try .slots(payload.value())
        case .openWork: self = .openWork
        case .mayGrant: self = try .mayGrant(payload.value())
        case .lease: self = try .lease(payload.field(1), payload.field(2), payload.field(3))
        case .mayRenew: self = try .mayRenew(payload.field(1), payload.field(2), payload.field(3))
        case .mayReport:
            self = try .mayReport(
                payload.field(1), payload.field(2), payload.field(3), rows: payload.rows(4), release: payload.field(5))
        case .leaseAsGranted: self = try .leaseAsGranted(payload.field(1), payload.field(2))
        case .leases: self = try .leases(payload.repeated(1), payload.field(2))
        case .liveLeases: self = try .liveLeases(payload.field(1), payload.field(2))
        case .lateLeases: self = try .lateLeases(at: payload.field(1), oldest: payload.field(2))
        case .users: self = try .users(payload.value(), payload.field(5))
        case .user: self = try .user(payload.field(1), asOf: payload.field(2))
        case .events: self = try .events(payload.field(1), payload.field(2))
        case .relations: self = try .relations(payload.value())
        case .counts: self = try .counts(payload.value())
        case .export: self = try .export(payload.field(1), payload.field(2))
        case .dataset: self = try .dataset(payload.value())
        case .audit: self = try .audit(payload.value())
        case .job: self = try .job(payload.value())
        case .account: self = try .account(payload.value())
        case .past: self = try .past(payload.value())
        case .personalData: self = try .personalData(payload.value())
        case .usedUpBudgets: self = .usedUpBudgets
        case .batchNames: self = .batchNames
        case .standings: self = try .standings([NameParcel](encoded: payload.value()))
        case .outbox: self = try .outbox(target: payload.field(1), after: payload.field(2), limit: payload.field(3))
        case .appliedIndex: self = .appliedIndex
        case .statistics: self = .statistics
        case .digest: self = .digest
        }
    }
}

/// The result of a query.
package indirect enum QueryResult: Hashable, Sendable, Numbered {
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
    case mayGrant(GrantPreview)
    case lease(LeaseRecord)
    case leases([LeaseRecord])
    case liveLeases(Listing<LiveLeaseRecord>)
    case lateLeases(LateLeases)
    case mayReport(ReportPreview)
    case users(Listing<UserListItem>)
    case user(UserRecord)
    case relations(RelationPage)
    case events(Listing<EventRecord>)
    case counts(ShardCounts)
    case export(Listing<ExportRow>)
    case dataset(DatasetResult)
    /// `nil` if the shard has no job with the id.
    case job(JobProgress?)
    case account(AccountMatches)
    case past(PastResult)
    case personalData(PersonalDataResult)
    /// `nil` if the shard has no batch.
    case batchNames(BatchNames?)
    /// One list for each parcel.
    case standings([[NameStanding]])
    case usedUpBudgets([ServiceName])
    case audit(AuditResult)
    case outbox(first: UInt64, events: [OutboxEvent])
    case statistics(ShardStatistics)
    case appliedIndex(UInt64)
    case digest([UInt8])

    private enum Tag: UInt8, CaseTag {
        case refused = 1, authenticated = 2, mayLease = 3, client = 4, clients = 5, activity = 6, slots = 7
        case openWork = 8, registration = 9, lease = 20, leases = 21, users = 22, user = 23, events = 24
        case counts = 25, export = 26, mayReport = 27, outbox = 40, statistics = 41, digest = 42, relations = 60
        case audit = 80, dataset = 90, job = 100, account = 110
        case past = 130, appliedIndex = 131, batchNames = 140, standings = 141, usedUpBudgets = 142, mayGrant = 143
        case personalData = 160, liveLeases = 170, lateLeases = 171
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .refused(let refusal): writer.value(Tag.refused, refusal)
        case .authenticated: writer.message(Tag.authenticated)
        case .mayLease(let answer): writer.value(Tag.mayLease, answer)
        case .registration(let generation): writer.value(Tag.registration, generation)
        case .client(let client): writer.value(Tag.client, client)
        case .clients(let listing): writer.value(Tag.clients, listing)
        case .activity(let listing): writer.value(Tag.activity, listing)
        case .slots(let slots): writer.value(Tag.slots, slots)
        case .openWork(let work): writer.value(Tag.openWork, work)
        case .mayGrant(let preview): writer.value(Tag.mayGrant, preview)
        case .lease(let lease): writer.value(Tag.lease, lease)
        case .leases(let leases): writer.value(Tag.leases, leases)
        case .liveLeases(let listing): writer.value(Tag.liveLeases, listing)
        case .lateLeases(let late): writer.value(Tag.lateLeases, late)
        case .mayReport(let preview): writer.value(Tag.mayReport, preview)
        case .users(let listing): writer.value(Tag.users, listing)
        case .user(let user): writer.value(Tag.user, user)
        case .relations(let page): writer.value(Tag.relations, page)
        case .events(let listing): writer.value(Tag.events, listing)
        case .counts(let counts): writer.value(Tag.counts, counts)
        case .export(let listing): writer.value(Tag.export, listing)
        case .dataset(let result): writer.value(Tag.dataset, result)
        case .job(let progress): writer.message(Tag.job, progress)
        case .account(let matches): writer.value(Tag.account, matches)
        case .usedUpBudgets(let services): writer.value(Tag.usedUpBudgets, services.encoded())
        case .batchNames(let names): writer.message(Tag.batchNames, names)
        case .standings(let standings): writer.value(Tag.standings, standings.encoded())
        case .past(let result): writer.value(Tag.past, result)
        case .personalData(let result): writer.value(Tag.personalData, result)
        case .audit(let result): writer.value(Tag.audit, result)
        case .outbox(let first, let events):
            writer.message(Tag.outbox) {
                $0.field(1, first)
                $0.repeated(2, events)
            }
        case .appliedIndex(let index): writer.value(Tag.appliedIndex, index)
        case .statistics(let statistics): writer.value(Tag.statistics, statistics)
        case .digest(let digest): writer.value(Tag.digest, digest)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let (tag, payload) = try reader.choice(Tag.self)
        switch tag {
        case .refused: self = try .refused(payload.value())
        case .authenticated: self = .authenticated
        case .mayLease: self = try .mayLease(payload.value())
        case .registration: self = try .registration(generation: payload.value())
        case .client: self = try .client(payload.value())
        case .clients: self = try .clients(payload.value())
        case .activity: self = try .activity(payload.value())
        case .slots: self = try .slots(payload.value())
        case .openWork: self = try .openWork(payload.value())
        case .mayGrant: self = try .mayGrant(payload.value())
        case .lease: self = try .lease(payload.value())
        case .leases: self = try .leases(payload.value())
        case .liveLeases: self = try .liveLeases(payload.value())
        case .lateLeases: self = try .lateLeases(payload.value())
        case .mayReport: self = try .mayReport(payload.value())
        case .users: self = try .users(payload.value())
        case .user: self = try .user(payload.value())
        case .relations: self = try .relations(payload.value())
        case .events: self = try .events(payload.value())
        case .counts: self = try .counts(payload.value())
        case .export: self = try .export(payload.value())
        case .dataset: self = try .dataset(payload.value())
        case .audit: self = try .audit(payload.value())
        case .job: self = try .job(payload.field(1))
        case .account: self = try .account(payload.value())
        case .past: self = try .past(payload.value())
        case .personalData: self = try .personalData(payload.value())
        case .usedUpBudgets: self = try .usedUpBudgets([ServiceName](encoded: payload.value()))
        case .batchNames: self = try .batchNames(payload.field(1))
        case .standings: self = try .standings([[NameStanding]](encoded: payload.value()))
        case .outbox: self = try .outbox(first: payload.field(1), events: payload.repeated(2))
        case .appliedIndex: self = try .appliedIndex(payload.value())
        case .statistics: self = try .statistics(payload.value())
        case .digest: self = try .digest(payload.value())
        }
    }
}

extension Query {
    package var needs: Needs {
        switch self {
        case .client, .activity: Needs(pendingEvents: true)
        case .users(let filter, _): Needs(service: filter.service)
        case .counts(let service), .export(let service, _), .account(.seed(_, let service)),
            .audit(.origin(_, let service, _)):
            Needs(service: service)
        case .liveLeases(let filter, _): Needs(service: filter.service)
        case .dataset(let query): query.needs
        case .past(let query): query.needs
        case .user, .events, .personalData, .appliedIndex, .batchNames, .standings, .usedUpBudgets, .mayGrant, .job,
            .account, .audit, .relations, .authenticate, .mayLease, .mayRegister, .mayUnregister, .clients, .slots,
            .openWork, .lease, .mayRenew, .mayReport, .leaseAsGranted, .leases, .outbox, .statistics, .digest,
            .lateLeases:
            Needs()
        }
    }
}
