import Consensus
import Coordinator
import HashRing
import ShardMessages
import Values

/// An unreliable volunteer.
///
/// It takes leases, reports them fully or partly, renews them, gives them back and sometimes abandons them. It retries
/// lost calls, unregisters and registers again, and reports under leases that it does not hold. The adversary can also
/// make it misbehave on purpose: see ``Misconduct``.
final class Volunteer: SimulatedActor {
    /// A lease that the volunteer believes it holds.
    private struct HeldLease {
        var id: LeaseID
        var users: [ScreenName]
        var since: Duration
    }

    /// The remaining renewals of an abandoned lease.
    private struct RenewalPlan {
        var renewals: Int
        /// The time of the next renewal. It may be after the deadline, when the lease already counts as dead.
        var next: Duration
    }

    private enum Action {
        case register
        /// `held` are its leases before the call. A later lease may belong to a registration that overtook the answer.
        case unregister(held: [LeaseID])
        case lease(Reservation.Key?)
        case leases
        case report(LeaseID, [ReportedResult])
        case giveBack(LeaseID)
        case renew(LeaseID)
        /// A report under a lease that has ended or belongs to another client.
        case strayReport(Blackboard.Lease, [ReportedResult])
        case forbidden(ForbiddenCall)
    }

    /// Milliseconds between two renewals. A lease lasts 5 s, plus 2 s of grace.
    private static let renewalPause = 300...6_500
    /// It hangs up early on one in this many calls.
    private static let hangUpOneIn = 10
    /// The age at which a lease must have expired: 5 s of lease, 2 s of grace and a margin.
    private static let certainlyExpired = Duration.seconds(8)

    let id: ClientID
    private let secret: SecretHash
    private let service: ServiceName
    private let findings: Findings
    /// The results that the cluster has acknowledged.
    private(set) var acknowledged: [(name: ScreenName, lease: LeaseID, verdict: Verdict)] = []
    /// When set, it only takes leases and reports them in full.
    var isSteady = false
    /// When set, it makes no more calls.
    var isStopped = false
    /// When set, every verdict that it reports is wrong.
    var lies = false
    /// The network that it calls from.
    var source = Source.local
    /// The length and size of the leases that it asks for; `nil`: the service's.
    var wish: (seconds: Int, users: Int)?
    var invite: String?
    /// When set, it asks only for results that wait for a confirmation, as a node's own volunteer does.
    var onlyConfirms: Bool = false

    private var held: [HeldLease] = []
    /// Leases that it renews a few times and never reports on, like a slow client that then crashes.
    private var abandoned: [LeaseID: RenewalPlan] = [:]
    /// The last few leases that it knows have ended.
    private var ended: [Blackboard.Lease] = []
    private let blackboard: Blackboard
    private let unregisterOneIn: Int
    private let abandonOneIn: Int
    private var isRegistered = false
    /// Whether it ever asked to unregister. Such a call may take effect without being answered.
    private var hasEverUnregistered = false
    private var pending: [RequestID: Action] = [:]
    private var retry: Action?
    private var keys = 0
    /// The users of each lease whose grant it has seen.
    private var granted: [LeaseID: Set<ScreenName>] = [:]

    init(
        id: ClientID, secret: SecretHash, service: ServiceName = .dmcheck, blackboard: Blackboard, unregisterOneIn: Int,
        abandonOneIn: Int, findings: Findings
    ) {
        self.blackboard = blackboard
        self.unregisterOneIn = unregisterOneIn
        self.abandonOneIn = abandonOneIn
        self.id = id
        self.secret = secret
        self.service = service
        self.findings = findings
    }

    private var caller: Caller { .client(id, secret) }

    // MARK: Choosing the next action

    func act(as number: Int, in cluster: SimulatedCluster) {
        guard !isStopped else { return }
        defer {
            cluster.wake(
                number, after: .milliseconds(Int.random(in: 5...(isSteady ? 60 : 400), using: &cluster.random)))
        }
        guard pending.count < 2 else { return }
        if let retry {
            self.retry = nil
            return send(retry, as: number, in: cluster)
        }
        send(choose(in: cluster), as: number, in: cluster)
    }

    private func choose(in cluster: SimulatedCluster) -> Action {
        guard isRegistered else {
            // A client that has just unregistered may still report on an old lease.
            guard !isSteady, cluster.random.oneIn(2), let lease = ended.last else { return .register }
            return .strayReport(lease, lease.users.map { result(for: $0) })
        }
        if !isSteady {
            if let misconduct = blackboard.misconduct, let action = choose(misconduct, in: cluster) { return action }
            if cluster.random.oneIn(unregisterOneIn) {
                hasEverUnregistered = true
                return .unregister(held: held.map(\.id))
            }
            if cluster.random.oneIn(30) { return .leases }
            if cluster.random.oneIn(30), let lease = strayLease(in: cluster) {
                return .strayReport(lease, lease.users.map { result(for: $0) })
            }
            if let lease = held.randomElement(using: &cluster.random)?.id {
                if cluster.random.oneIn(12) { return .giveBack(lease) }
                if cluster.random.oneIn(12) { return .renew(lease) }
            }
            if let lease = nextRenewal(in: cluster) { return .renew(lease) }
        }
        if let lease = held.randomElement(using: &cluster.random), isSteady || !cluster.random.oneIn(3) {
            let isPart = !isSteady && cluster.random.oneIn(3)
            let users = isPart ? Array(lease.users.prefix(max(1, lease.users.count / 2))) : lease.users
            return .report(lease.id, users.map { result(for: $0) })
        }
        if isSteady, pending.values.contains(where: { if case .lease = $0 { true } else { false } }) { return .leases }
        keys += 1
        let isKeyed = isSteady || !cluster.random.oneIn(6)
        return .lease(isKeyed ? Reservation.Key(key: "\(id)-\(keys)", body: [1]) : nil)
    }

    /// Returns an abandoned lease whose next renewal is due.
    private func nextRenewal(in cluster: SimulatedCluster) -> LeaseID? {
        let due = abandoned.filter { $0.value.renewals > 0 && $0.value.next <= cluster.time }
        guard let lease = due.keys.min(), let plan = due[lease] else { return nil }
        abandoned[lease] = RenewalPlan(
            renewals: plan.renewals - 1, next: cluster.time + cluster.draw(Self.renewalPause))
        return lease
    }

    private func strayLease(in cluster: SimulatedCluster) -> Blackboard.Lease? {
        (ended + blackboard.leases.filter { $0.client != id }).randomElement(using: &cluster.random)
    }

    /// The verdict depends only on the name, so honest volunteers agree about a user.
    static func truth(about name: ScreenName) -> Verdict {
        let sum = name.folded.utf8.reduce(0) { $0 &+ Int($1) }
        let verdicts = Service.Schema.verdict.verdicts
        return verdicts[sum % verdicts.count]
    }

    private func result(for name: ScreenName) -> ReportedResult {
        let truth = Self.truth(about: name)
        let lie: Verdict = truth == .dm ? .suspended : .dm
        return ReportedResult(screenName: name, verdict: lies ? lie : truth)
    }

    // MARK: Sending

    private func send(_ action: Action, as number: Int, in cluster: SimulatedCluster) {
        let request: AnyRequest =
            switch action {
            case .register:
                RegistrationCall(
                    client: id,
                    registration: Registration(
                        screenName: "volunteer_\(id)", secret: secret,
                        capability: Capability(usersPerWindow: 1_000_000), invited: false),
                    invite: invite
                ).by(.nobody)
            case .unregister: UnregisterCall(client: id).by(caller)
            case .lease(let key): order(key).by(caller)
            case .leases: LeasesCall().by(caller)
            case .report(let lease, let rows):
                ReportCall(lease: lease, rows: rows, release: !isSteady && cluster.random.oneIn(10)).by(caller)
            case .strayReport(let lease, let rows): ReportCall(lease: lease.id, rows: rows).by(caller)
            case .giveBack(let lease): LeaseCall.giveBack(lease).by(caller)
            case .renew(let lease): LeaseCall.renew(lease).by(caller)
            case .forbidden(let forbidden): request(for: forbidden)
            }
        guard let id = cluster.submit(request, by: number) else { return }
        pending[id] = action
        if !isSteady, cluster.random.oneIn(Self.hangUpOneIn) { hangUp(on: id, in: cluster) }
        if case .forbidden = action { cluster.counters.forbiddenCalls += 1 }
        if case .report = action, blackboard.misconduct == .dying, !isSteady { crash(soonAfter: id, in: cluster) }
    }

    private func order(_ key: Reservation.Key?) -> LeaseOrder {
        var order = LeaseOrder(
            service: service, count: 1 + keys % 3, waitSeconds: keys.isMultiple(of: 5) ? 2 : 0, key: key, source: source
        )
        (order.leaseSeconds, order.maxUsers) = (wish?.seconds, wish?.users)
        order.onlyConfirms = onlyConfirms
        return order
    }

    /// Hangs up before the node's timeout. Then it retries the call or does the opposite.
    private func hangUp(on id: RequestID, in cluster: SimulatedCluster) {
        cluster.after(cluster.draw(50...3_000)) { [unowned self, unowned cluster] in
            guard let action = pending.removeValue(forKey: id) else { return }
            cluster.hangUp(id)
            switch action {
            case .unregister where cluster.random.oneIn(2): retry = .register
            case .register where cluster.random.oneIn(4):
                hasEverUnregistered = true
                retry = .unregister(held: held.map(\.id))
            default: retryIfSafe(action)
            }
        }
    }

    // MARK: Answers

    func answered(
        _ request: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {
        if let action = pending.removeValue(forKey: request) { handle(answer, to: action, in: cluster) }
    }

    func lost(_ request: RequestID, as number: Int, in cluster: SimulatedCluster) {
        if let action = pending.removeValue(forKey: request) { retryIfSafe(action) }
    }

    /// Retries a call whose outcome is unknown, unless it could take effect twice.
    private func retryIfSafe(_ action: Action) {
        switch action {
        case .lease(nil), .forbidden: break
        case .register, .unregister, .lease, .leases, .report, .giveBack, .renew, .strayReport: retry = action
        }
    }

    private func handle(_ answer: AnyAnswer, to action: Action, in cluster: SimulatedCluster) {
        switch (action, answer) {
        case (.forbidden(let forbidden), _): handle(answer, to: forbidden)
        case (.register, .success): isRegistered = true
        case (.unregister(let leases), .success), (.unregister(let leases), .failure(.unauthenticated)):
            isRegistered = false
            for lease in leases { drop(lease) }
        case (.strayReport(let lease, _), .success(let receipt as ReportReceipt)):
            if receipt.accepted > 0 {
                findings.report("I3: client \(id) had results counted under \(lease.id), which it does not hold")
            }
        case (.strayReport, .failure(.leaseNotYours)): break
        case (.lease, .success(let answer as LeaseAnswer)): handle(answer, in: cluster)
        case (.leases, .success(let leases as [LeaseRecord])):
            held = leases.filter { abandoned[$0.id] == nil }.map {
                HeldLease(id: $0.id, users: $0.users.map(\.screenName), since: cluster.time)
            }
        case (.report(let lease, let rows), .success(let receipt as ReportReceipt)):
            record(receipt, of: rows, under: lease)
        case (.giveBack(let lease), .success): drop(lease)
        case (.report(let lease, _), .failure(.leaseGone)), (.renew(let lease), .failure(.leaseGone)),
            (.giveBack(let lease), .failure(.leaseGone)):
            drop(lease)
        case (_, .failure(.unauthenticated)):
            if isRegistered, !hasEverUnregistered {
                findings.report("I2: client \(id) is registered but was refused as unknown")
            }
            isRegistered = false
        case (_, .failure(.leaseNotYours)):
            findings.report("I3: client \(id) was told that it does not hold its own lease")
        case (_, .failure(.internalError(let detail))): findings.report("internal error: \(detail)")
        case (_, .failure(.timeout)), (_, .failure(.unavailable)): retryIfSafe(action)
        default: break
        }
    }

    private func handle(_ answer: LeaseAnswer, in cluster: SimulatedCluster) {
        for lease in answer.leases where granted[lease.id] == nil {
            let users = lease.users.map(\.screenName)
            granted[lease.id] = Set(users)
            if let wish, users.count > wish.users || lease.deadline > lease.grantedAt.adding(seconds: wish.seconds) {
                findings.report("\(lease.id) is longer or larger than client \(id) has asked for")
            }
            blackboard.add(Blackboard.Lease(id: lease.id, client: id, users: users))
            if !isSteady, cluster.random.oneIn(abandonOneIn) {
                let renewals = Int.random(in: 0...6, using: &cluster.random)
                abandoned[lease.id] = RenewalPlan(
                    renewals: renewals, next: cluster.time + cluster.draw(Self.renewalPause))
            } else {
                held.append(HeldLease(id: lease.id, users: users, since: cluster.time))
            }
        }
    }

    private func record(_ receipt: ReportReceipt, of rows: [ReportedResult], under lease: LeaseID) {
        let refused = Set(receipt.rejected.map(\.row))
        if receipt.discarded == 0 {
            for (position, row) in rows.enumerated() where !refused.contains(position) {
                acknowledged.append((row.screenName, lease, row.verdict))
            }
        }
        guard let position = held.firstIndex(where: { $0.id == lease }) else { return }
        let reported = Set(rows.map(\.screenName))
        held[position].users.removeAll { reported.contains($0) }
        if receipt.state != .open || held[position].users.isEmpty { held.remove(at: position) }
    }

    /// Moves a lease from `held` to `ended`.
    private func drop(_ id: LeaseID) {
        guard let position = held.firstIndex(where: { $0.id == id }) else { return }
        ended.append(Blackboard.Lease(id: id, client: self.id, users: held[position].users))
        if ended.count > 5 { ended.removeFirst() }
        held.remove(at: position)
    }

    // MARK: Misconduct

    /// Returns the next action for `misconduct`, or `nil` to behave normally in this step.
    private func choose(_ misconduct: Misconduct, in cluster: SimulatedCluster) -> Action? {
        switch misconduct {
        case .dying:
            return held.randomElement(using: &cluster.random).map { .report($0.id, $0.users.map { result(for: $0) }) }
        case .late:
            guard let lease = held.first else { return nil }
            // Until the lease has expired, it only lists its leases, which changes nothing.
            guard cluster.time - lease.since > Self.certainlyExpired else { return .leases }
            return .report(lease.id, lease.users.map { result(for: $0) })
        case .stranger:
            guard cluster.random.oneIn(2), let lease = otherClientsLease(in: cluster) else { return nil }
            switch Int.random(in: 0..<3, using: &cluster.random) {
            case 0: return .forbidden(.foreignLease(lease, givesBack: true))
            case 1: return .forbidden(.foreignLease(lease, givesBack: false))
            default: return .strayReport(lease, lease.users.map { result(for: $0) })
            }
        case .lying: return cluster.random.oneIn(2) ? lie(in: cluster).map { .forbidden($0) } : nil
        }
    }

    private func otherClientsLease(in cluster: SimulatedCluster) -> Blackboard.Lease? {
        blackboard.leases.filter { $0.client != id }.randomElement(using: &cluster.random)
    }

    private func lie(in cluster: SimulatedCluster) -> ForbiddenCall? {
        guard let other = otherClientsLease(in: cluster) else { return nil }
        switch Int.random(in: 0..<5, using: &cluster.random) {
        case 0:
            let invented = LeaseID(shard: other.id.shard, secret: UInt128(cluster.random.next() as UInt64))
            return .inventedLease(invented, other.users.map { result(for: $0) })
        case 1: return .impersonation(LeasesCall().by(.client(other.client, secret)))
        case 2: return .impersonation(LeaseCall.giveBack(other.id).by(.client(other.client, secret)))
        case 3: return .impersonation(UnregisterCall(client: other.client).by(.client(other.client, secret)))
        default:
            guard let lease = held.first(where: { granted[$0.id] != nil }) else { return nil }
            return .extraUsers(lease.id, (lease.users.prefix(2) + other.users).map { result(for: $0) })
        }
    }

    private func request(for forbidden: ForbiddenCall) -> AnyRequest {
        switch forbidden {
        case .foreignLease(let lease, let givesBack):
            givesBack ? LeaseCall.giveBack(lease.id).by(caller) : LeaseCall.renew(lease.id).by(caller)
        case .inventedLease(let lease, let rows), .extraUsers(let lease, let rows):
            ReportCall(lease: lease, rows: rows).by(caller)
        case .impersonation(let request): request
        }
    }

    private func handle(_ answer: AnyAnswer, to forbidden: ForbiddenCall) {
        switch (forbidden, answer) {
        case (.extraUsers(let lease, let rows), .success(let receipt as ReportReceipt)):
            record(receipt, of: rows, under: lease)
            let refused = Set(receipt.rejected.map(\.row))
            for (position, row) in rows.enumerated() where granted[lease]?.contains(row.screenName) == false {
                if receipt.discarded == 0, !refused.contains(position) {
                    findings.report("I3: client \(id) had a result counted for \(row.screenName), not in \(lease)")
                }
            }
        case (_, .success): findings.report("client \(id) was not refused: \(forbidden)")
        case (_, .failure(.internalError(let detail))): findings.report("internal error: \(detail)")
        case (_, .failure): break
        }
    }

    /// Crashes the volunteer during a report. After the restart it lists its leases and continues.
    private func crash(soonAfter id: RequestID, in cluster: SimulatedCluster) {
        cluster.after(cluster.draw(0...20)) { [unowned self, unowned cluster] in
            guard pending[id] != nil else { return }
            for call in pending.keys.sorted() { cluster.hangUp(call) }
            pending = [:]
            held = []
            retry = .leases
        }
    }
}

/// A way in which all volunteers misbehave for a while.
enum Misconduct: CaseIterable {
    /// They crash during each report and restart with nothing but their credentials.
    case dying
    /// They report only after the lease has expired.
    case late
    /// They report on, renew and give back the leases of other clients.
    case stranger
    /// They impersonate other clients, invent lease ids and report users that they were not given.
    case lying
}

/// A call that the cluster must refuse.
private enum ForbiddenCall {
    /// Gives back or renews another client's lease.
    case foreignLease(Blackboard.Lease, givesBack: Bool)
    /// Reports under a lease that was never granted.
    case inventedLease(LeaseID, [ReportedResult])
    /// Reports under its own lease, but includes users that are not in it.
    case extraUsers(LeaseID, [ReportedResult])
    /// Uses another client's id with its own secret.
    case impersonation(AnyRequest)
}
