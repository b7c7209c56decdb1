import Checks
import Coordinator
import HashRing
import Node
import Synchronization

/// A stand-in for the coordinator that knows one client and one operator. It records the requests that it gets.
final class StandInCoordinator: RequestPerforming {
    static let client = "7"
    static let clientSecret = String(repeating: "c", count: 43)
    static let operatorSecret = String(repeating: "o", count: 43)
    static let clientToken = "\(client).\(clientSecret)"
    static let operatorToken = "op-root.\(operatorSecret)"
    /// The age bound that it gives for stale reads.
    static let staleness = 7

    private let recorded = Mutex<[Request]>([])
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

    /// The received requests, in order.
    var requests: [Request] { recorded.withLock { $0 } }

    func perform(_ request: Request) async -> Result<Response, Refusal> {
        recorded.withLock { $0.append(request) }
        if case .awaitLeader = request {
            guard let winner = elected.withLock({ $0 }) else {
                return .failure(.unavailable(.notApplied, retryAfterSeconds: 1))
            }
            leader.withLock { $0 = winner }
            return .success(.done)
        }
        guard case .lease(_, let order) = request, order.waitSeconds > 0 else { return answer(request) }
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

    private func answer(_ request: Request) -> Result<Response, Refusal> {
        if case .stale(let read) = request { return answer(read).map { .stale($0, seconds: Self.staleness) } }
        guard let (caller, wanted) = request.callerAndRole else { return .success(open(request)) }
        guard let role = role(of: caller) else { return .failure(.unauthenticated) }
        guard wanted == .either || wanted == role else { return .failure(.forbidden("This call is not for you.")) }
        return response(to: request)
    }

    private func open(_ request: Request) -> Response {
        if case .register(let id, let registration, _) = request {
            return .registered(StandInRecords.client(id, registration.screenName), created: true)
        }
        return .readiness([])
    }

    private func response(to request: Request) -> Result<Response, Refusal> {
        let now = Timestamp(milliseconds: 1_767_225_600_000)
        let details = details.withLock { $0 }
        switch request {
        case .lease(_, let order):
            return .success(
                .leased(LeaseAnswer(requested: order.count, cap: 10, outstanding: 0, leases: [], retryAfterSeconds: 5)))
        case .leases: return .success(.leases(StandInRecords.leases))
        case .unknownLease, .showLease, .giveBack, .renew: return .failure(.leaseGone)
        case .report(_, _, let rows, _, _):
            var receipt = ReportReceipt()
            receipt.accepted = rows.count
            return .success(.reported(receipt))
        case .user(_, let name, _, _) where name.folded == "broken": return .failure(.internalError("a planted cause"))
        case .client(_, let id): return .success(.client(StandInRecords.client(id, "someone")))
        case .command(_, .revert, _), .command(_, .undoRevert, _):
            return .success(.outcome(.revert(StandInRecords.revert)))
        case .command: return .success(.outcome(.done))
        case .query(_, .audit(.revert), _): return .success(.found(.audit(.revert(StandInRecords.revert))))
        case .list(_, let listing, let page): return .success(self.page(page, of: listing.kind))
        case .countWork: return .success(.workCounts(WorkCounts()))
        case .query(_, .audit(.origin), _): return .success(.found(.audit(.origin(StandInRecords.origin(details)))))
        case .addUsers(_, let users, let mark, _):
            let isTaken = batchesLeft.withLock { left in
                left -= 1
                return left >= 0
            }
            guard isTaken else { return .failure(.unavailable(.notApplied, retryAfterSeconds: 1)) }
            var tally = UserTally()
            tally.added = users.count
            tally.marked = mark == nil ? 0 : users.count
            tally.accountMismatches = users.indices.filter { users[$0].screenName.folded == "renamed" }
            tally.added -= tally.accountMismatches.count
            return .success(.added(tally))
        case .addKnown: return .success(.added(UserTally()))
        case .user(_, let name, _, _):
            let record = name.folded == "known" ? StandInRecords.user(name, details) : nil
            return record.map { .success(.user($0)) } ?? .failure(.notFound("No such user."))
        case .relations, .exportRelations: return .success(.relations(Listing(items: [], next: nil)))
        case .mark, .markUnmarked: return .success(.marked(MarkTally()))
        case .queryOfAll(_, .job): return .success(.foundInAll([.job(JobProgress())]))
        case .recheck, .recheckOlder: return .success(.rechecked(RecheckTally()))
        case .counts, .statistics:
            if isLeaderless.withLock({ $0 }) { return .failure(.unavailable(.notApplied, retryAfterSeconds: 1)) }
            guard case .counts = request else {
                return .success(.statistics(ClusterStatistics(totals: ShardStatistics(), at: now)))
            }
            return .success(.counts(StandInRecords.counts))
        case .readRegistry: return .success(.registry(Registry(services: Self.services)))
        case .changeRegistry(_, .putService), .changeRegistry(_, .setServiceState):
            return .success(.service(Self.services[0], created: false))
        case .changeRegistry(_, .patchSettings): return .success(.settings(ClusterSettings()))
        case .createJoinToken: return .success(.joinToken(secret: Array(repeating: 7, count: 32), expiresAt: now))
        case .createInvite: return .success(.invite("invite", expiresAt: now))
        case .cluster: return .success(.cluster(StandInRecords.cluster))
        case .operators:
            return .success(
                .operators([
                    OperatorRecord(name: "ann", createdAt: now, lastUsedAt: nil, node: nil),
                    OperatorRecord(name: "root", createdAt: now, lastUsedAt: now, node: "n1"),
                ]))
        default: return .success(.done)
        }
    }

    private func page(_ page: PageRequest, of kind: ListingPlan.Kind) -> Response {
        func all<Item>(_ items: [Item]) -> Listing<Item> { Listing(items: items, next: nil) }
        let details = details.withLock { $0 }
        return switch kind {
        case .clients: .page([.clients(all(StandInRecords.clients))], next: [1, 2, 3])
        case .users: .page([.users(all(StandInRecords.listed))], next: nil)
        case .export:
            .page(
                [.export(StandInRecords.exportPage(page, details))], next: StandInRecords.exportPage(page, details).next
            )
        case .activity: .page([.activity(all([StandInRecords.event]))], next: nil)
        case .events: .page([.events(all([StandInRecords.event]))], next: nil)
        case .reverts: .page([.audit(.reverts(all([StandInRecords.revert])))], next: nil)
        case .observations: .page([.audit(.observations(all(StandInRecords.origin(details).observations)))], next: nil)
        default: .page([], next: nil)
        }
    }

    static let services = ["dmcheck", "other", "third"].compactMap { ServiceName($0) }.map {
        Service(name: $0, schema: .verdict, state: .active, settings: ServiceSettings())
    }
}

extension Request {
    /// The caller and the required role; `nil` for a request that anyone may make.
    fileprivate var callerAndRole: (Caller, Role)? {
        switch self {
        case .register, .readiness, .join: nil
        case .stale(let read): read.callerAndRole
        case .authenticate(let caller, let role): (caller, role)
        case .malformedReport(let caller), .lease(let caller, _), .leases(let caller), .showLease(let caller, _),
            .renew(let caller, _), .report(let caller, _, _, _, _), .giveBack(let caller, _), .unknownLease(let caller):
            (caller, .client)
        case .client(let caller, _), .unregister(let caller, _): (caller, .either)
        default:
            // All others are for operators, and have the caller as their first value.
            Mirror(reflecting: self).children.first
                .flatMap { $0.value as? Caller ?? Mirror(reflecting: $0.value).children.first?.value as? Caller }
                .map { ($0, .operator) }
        }
    }
}

extension LeaderTable.Leader {
    static let peer = remote(NodeID(rawValue: 2))
}
