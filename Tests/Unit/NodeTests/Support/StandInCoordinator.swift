import Coordinator
import Datasets
import HashRing
import Routes
import ShardMessages
import Synchronization
import Testing
import Values

/// A stand-in for the coordinator that knows one client and one operator. It records the requests that it gets.
final class StandInCoordinator: CallPerforming {
    static let client = "7"
    static let clientSecret = String(repeating: "c", count: 43)
    static let operatorSecret = String(repeating: "o", count: 43)
    static let clientToken = "\(client).\(clientSecret)"
    static let operatorToken = "op-root.\(operatorSecret)"
    /// The age bound that it gives for stale reads.
    static let staleness = 7

    let registry: Registry
    private let recorded = Mutex<[any CoordinatorCall]>([])
    /// The shards have no leaders now.
    let isLeaderless = Mutex(false)
    /// Batches of users that it stores before it reports overload.
    let batchesLeft = Mutex(Int.max)
    /// The details of every result that it shows.
    let details = Mutex(ResultDetails(note: "seen"))
    /// The leader of the only shard.
    let leader = Mutex(LeaderTable.Leader.here)
    /// The leader after a call has waited for one; `nil` if the election fails.
    let elected = Mutex<LeaderTable.Leader?>(nil)
    private let waiting = Mutex<[CheckedContinuation<Void, Never>]>([])

    /// Each long poll as it begins.
    let longPolls = AsyncStream<Void>.makeStream()

    init() {
        registry = Registry(services: Self.services, stateVersion: StateVersion.newest)
    }

    /// The received requests, in order.
    var requests: [any CoordinatorCall] { recorded.withLock { $0 } }

    func perform(_ submission: Submission) async -> Result<AnyServed, Refusal> {
        let request = submission.call
        recorded.withLock { $0.append(request) }
        if request is LeaderWait {
            guard let winner = elected.withLock({ $0 }) else {
                return .failure(.unavailable(.notApplied, retryAfterSeconds: 1))
            }
            leader.withLock { $0 = winner }
            return .success(AnyServed(()))
        }
        guard let order = request as? LeaseOrder, order.waitSeconds > 0 else {
            return Result { () throws(Refusal) in
                try authorize(request, by: submission.caller)
                let answer = try typedAnswer(to: request)
                return AnyServed(answer, staleSeconds: submission.isStale ? Self.staleness : 0)
            }
        }
        longPolls.continuation.yield()
        await untilCancelled()
        return .failure(.timeout(.notApplied))
    }

    private func untilCancelled() async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isCancelled = waiting.withLock { waiting in
                    if Task.isCancelled { return true }
                    waiting.append(continuation)
                    return false
                }
                if isCancelled { continuation.resume() }
            }
        } onCancel: {
            let woken = waiting.withLock { waiting in
                defer { waiting = [] }
                return waiting
            }
            for continuation in woken { continuation.resume() }
        }
    }

    private func role(of caller: Caller) -> Role? {
        switch caller {
        case .client(let id, let secret):
            id.description == Self.client && SecretHash(ofSecret: Self.clientSecret.utf8) == secret ? .client : nil
        case .operator("root", let secret): SecretHash(ofSecret: Self.operatorSecret.utf8) == secret ? .operator : nil
        default: nil
        }
    }

    private func authorize(_ call: any CoordinatorCall, by caller: Caller) throws(Refusal) {
        let wanted: Role? =
            switch call {
            case is RegistrationCall, is ReadinessCall, is JoinCall: nil
            case let call as AuthenticationCall: call.role
            case is LeaseOrder, is LeasesCall, is ReportCall, is any CallOnLease: .client
            case is ClientCall, is UnregisterCall: .either
            default: .operator
            }
        guard let wanted else { return }
        guard let role = role(of: caller) else { throw .unauthenticated }
        guard wanted == .either || wanted == role else { throw .forbidden("This call is not for you.") }
    }

    /// An answer of the wrong type would end the process, and with it all tests.
    private func typedAnswer<Call: CoordinatorCall>(to call: Call) throws(Refusal) -> any Sendable {
        let answer = try answer(to: call)
        guard answer is Call.Answer else {
            Issue.record("the stand-in has no answer for a \(Call.self)")
            throw .internalError("no answer")
        }
        return answer
    }

    private func answer(to call: any CoordinatorCall) throws(Refusal) -> any Sendable {
        let now = Timestamp(milliseconds: 1_767_225_600_000)
        let details = details.withLock { $0 }
        func all<Item>(_ items: [Item]) -> Listing<Item> { Listing(items: items, next: nil) }
        switch call {
        case let call as RegistrationCall:
            return Upserted(StandInRecords.client(call.client, call.registration.screenName), isNew: true)
        case is ReadinessCall: return [String]()
        case let order as LeaseOrder:
            return LeaseAnswer(requested: order.count, cap: 10, outstanding: 0, leases: [], retryAfterSeconds: 5)
        case is LeasesCall: return StandInRecords.leases
        case is any CallOnLease: throw .leaseGone
        case let call as ReportCall:
            var receipt = ReportReceipt()
            receipt.accepted = call.rows.count
            return receipt
        case let call as ClientCall: return StandInRecords.client(call.client, "someone")
        case is CommandCall<RevertRecord>, is QueryCall<RevertRecord>: return StandInRecords.revert
        case is CommandCall<DatasetStep>, is QueryCall<DatasetRecord?>:
            throw .internalError("there are no datasets here")
        case is QueryCall<(records: [DatasetRecord], hasMore: Bool)>:
            return (records: [DatasetRecord](), hasMore: false)
        case is QueryCall<[DatasetProgress?]>: return [DatasetProgress?]()
        case is QueryCall<[DatasetFigures]>: return [DatasetFigures]()
        case is QueryCall<[DatasetTally]>: return [DatasetTally]()
        case is WorkCountCall: return WorkCounts()
        case is QueryCall<VerdictOrigin>: return StandInRecords.origin(details)
        case let call as AddUsersCall: return try add(call.users, isMarked: call.marking != nil)
        case is AddKnownCall: return UserTally()
        case let call as UserCall:
            if call.name.folded == "broken" { throw .internalError("a planted cause") }
            guard call.name.folded == "known" else { throw .notFound("No such user.") }
            return StandInRecords.user(call.name, details)
        case let call as AccountCall: return AccountLocation(call.name)
        case is MarkCall: return MarkTally()
        case is RecheckCall: return RecheckTally()
        case is JobCall: return 0
        case is QueryCall<JobProgress?>: return JobProgress() as JobProgress?
        case is CountsCall, is QueryCall<ClusterStatistics>:
            if isLeaderless.withLock({ $0 }) { throw .unavailable(.notApplied, retryAfterSeconds: 1) }
            return call is CountsCall ? StandInRecords.counts : ClusterStatistics(totals: ShardStatistics(), at: now)
        case is RegistryReadCall: return registry
        case is RegistryCall<Upserted<Service>>: return Upserted(Self.services[0], isNew: false)
        case is RegistryCall<Service>: return Self.services[0]
        case is RegistryCall<ClusterSettings>: return ClusterSettings()
        case is TokenCall<[UInt8]>: return IssuedToken(secret: [UInt8](repeating: 7, count: 32), expiresAt: now)
        case is TokenCall<String>: return IssuedToken(secret: "invite", expiresAt: now)
        case is ClusterCall: return StandInRecords.cluster
        case is OperatorsCall:
            return [
                OperatorRecord(name: "ann", createdAt: now, lastUsedAt: nil, node: nil),
                OperatorRecord(name: "root", createdAt: now, lastUsedAt: now, node: "n1"),
            ]
        case is RelationsCall: return all([Relation]())
        case is ListingCall<ClientRecord>: return Listing(items: StandInRecords.clients, next: [1, 2, 3])
        case is ListingCall<LiveLeaseRecord>:
            let timing = LeaseTiming(grantedAt: now, deadline: now.adding(seconds: 60), reported: false)
            return all([
                LiveLeaseRecord(
                    client: ClientID(rawValue: 7), service: .dmcheck, shard: ShardID(index: 0), timing: timing,
                    remaining: 3)
            ])
        case is ListingCall<UserListItem>: return all(StandInRecords.listed)
        case let call as ListingCall<ExportRow>: return StandInRecords.exportPage(call.page, details)
        case is ListingCall<EventRecord>: return all([StandInRecords.event])
        case is ListingCall<RevertRecord>: return all([StandInRecords.revert])
        case is ListingCall<ObservationItem>: return all(StandInRecords.origin(details).observations)
        case is ListingCall<FollowPiece>: return all([FollowPiece]())
        case is ListingCall<AccountAnswer>: return all([AccountAnswer]())
        default: return ()
        }
    }

    private func add(_ users: [UserReference], isMarked: Bool) throws(Refusal) -> UserTally {
        let isTaken = batchesLeft.withLock { left in
            left -= 1
            return left >= 0
        }
        guard isTaken else { throw .unavailable(.notApplied, retryAfterSeconds: 1) }
        var tally = UserTally()
        tally.marked = isMarked ? users.count : 0
        tally.accountMismatches = users.indices.filter { users[$0].screenName.folded == "renamed" }
        tally.added = users.count - tally.accountMismatches.count
        return tally
    }

    static let services = ["dmcheck", "other", "third"].compactMap { ServiceName($0) }.map {
        Service(name: $0, schema: .verdict, state: .active, settings: ServiceSettings())
    }
}

private protocol CallOnLease {}

extension LeaseCall: CallOnLease {}

extension LeaderTable.Leader {
    static let peer = remote(NodeID(rawValue: 2))
}
