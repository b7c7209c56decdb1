import Consensus
import HashRing
import ShardMessages
import Values

/// Checks I1, I3 and I10 with a model of which client holds which users, and until when.
struct LeaseChecker {
    private struct HeldUser: Hashable {
        let service: ServiceName
        let name: ScreenName
        /// A name can pass to another account's user.
        let account: AccountID?

        init(_ user: UserReference, in lease: LeaseRecord) {
            (service, name) = (lease.service, user.screenName)
            account = lease.service == SimulatedAccounts.service ? user.accountID : nil
        }
    }

    private struct Lease {
        let order: GrantOrder
        let users: [ScreenName: HeldUser]
        var deadline: Timestamp
        /// Whether the clocks were right when it was granted. Otherwise it may end early.
        let isTimed: Bool
        /// The number of seconds in which one leader wrote entries but did not end this overdue lease.
        var overdueFor: (term: Term, seconds: Int) = (.none, 0)
    }

    /// Milliseconds by which two trusted clocks may differ (500 each way), plus a margin for messages in flight.
    private static let clockTolerance: Int64 = 1_500
    /// Milliseconds after its grace period at which a lease is overdue. This allows for clock skew and for the two
    /// entries that end a lease.
    private static let expiryTolerance: Int64 = 3_000
    /// The number of seconds for which an active leader may leave an overdue lease alive.
    private static let maxOverdueSeconds = 5

    private let findings: Findings
    private var leases: [LeaseID: Lease] = [:]
    private(set) var live: Set<LeaseID> = []
    private var holder: [HeldUser: LeaseID] = [:]
    /// The latest configuration that each shard has applied.
    private var configurations: [ShardID: DomainConfiguration] = [:]
    /// The second of each shard's time in which its leases were last checked.
    private var lastChecked: [ShardID: Int64] = [:]

    init(_ findings: Findings) { self.findings = findings }

    /// The number of leases granted.
    var grants: Int { leases.count }

    func wasGranted(_ lease: LeaseID) -> Bool { leases[lease] != nil }

    /// The number of the client's live leases.
    func held(by client: ClientID) -> Int { live.count { leases[$0]?.order.client == client } }

    mutating func observe(_ entry: AppliedEntry) {
        switch (entry.command, entry.outcome) {
        case (.configure(let configuration), _):
            if configuration.version > configurations[entry.shard]?.version ?? 0 {
                configurations[entry.shard] = configuration
            }
        case (.grant(let order), .granted(let record)): grant(order, record, isTimed: entry.isTimeTrusted)
        case (.report(let lease, let client, let secret, let rows, _), .reported(let receipt)):
            if receipt.accepted > 0 { checkHolder(client, secret, of: lease, "\(receipt.accepted) results of") }
            observe(rows, receipt, under: lease)
        case (.renew(let lease, let client, let secret), .renewed(let deadline)):
            checkHolder(client, secret, of: lease, "a renewal by")
            if let seconds = leases[lease]?.order.seconds, deadline > entry.time.adding(seconds: seconds) {
                findings.report("I10: \(lease) is renewed for longer than its client has asked for")
            }
            leases[lease]?.deadline = deadline
        case (.giveBack(let lease, let client, let secret), .done) where !entry.emitted.isEmpty:
            checkHolder(client, secret, of: lease, "the return by")
        case (.deleteUser(let name), .done), (.deleteUser(let name), .nameDeleted):
            for lease in live { free(name, of: lease) }
        default: break
        }
        for case .leaseEnded(_, _, let lease, let ending, _, _) in entry.emitted {
            if case .release = entry.command, ending == .released { checkExpiry(of: lease, entry) }
            end(lease)
        }
        checkOverdue(entry)
    }

    // MARK: I1: leases are exclusive

    /// No user of a new lease may be in another live lease of the same service.
    private mutating func grant(_ order: GrantOrder, _ record: LeaseRecord, isTimed: Bool) {
        guard leases[record.id] == nil else { return }
        let users = record.users.map { ($0.screenName, HeldUser($0, in: record)) }
        // Twins are different users, and a lease may show each as `id:ID`.
        for (name, user) in users where !name.isID {
            if let other = holder[user] {
                findings.report("I1: \(name) is leased as \(record.id) while \(other) lives")
            }
            holder[user] = record.id
        }
        leases[record.id] = Lease(
            order: order, users: Dictionary(users) { first, _ in first }, deadline: record.deadline, isTimed: isTimed)
        live.insert(record.id)
    }

    /// A lease must not expire early, by the shard's time or by the true time. Both get the clock tolerance, because
    /// the leader measures with its monotonic clock and its wall clock may be set back meanwhile.
    private func checkExpiry(of id: LeaseID, _ entry: AppliedEntry) {
        guard let lease = leases[id], lease.isTimed, live.contains(id) else { return }
        let end = graceEnd(of: lease, at: entry.shard).milliseconds
        let early = end - min(entry.time.milliseconds, entry.trueTime.milliseconds) - Self.clockTolerance
        if early > 0 { findings.report("I1: \(id) was taken from its holder \(early) ms too early") }
    }

    private func graceEnd(of lease: Lease, at shard: ShardID) -> Timestamp {
        let service = configurations[shard]?.services.first { $0.name == lease.order.service }
        return lease.deadline.adding(
            seconds: min(service?.settings.graceSeconds ?? 0, (lease.order.seconds ?? .max) / 2))
    }

    // MARK: I10: leases expire

    /// The lease of a silent client must end within a few seconds after its grace period.
    ///
    /// Only seconds in which the leader of one term wrote an entry are counted. This excludes the time in which a lost
    /// majority or a slow disk made it impossible to end the lease.
    private mutating func checkOverdue(_ entry: AppliedEntry) {
        let second = entry.time.milliseconds / 1_000
        guard lastChecked.updateValue(second, forKey: entry.shard) != second else { return }
        for id in live.filter({ $0.shard == entry.shard }).sorted() {
            guard let lease = leases[id], lease.isTimed else { continue }
            let late = entry.time.milliseconds - graceEnd(of: lease, at: entry.shard).milliseconds
            let before = lease.overdueFor.term == entry.term ? lease.overdueFor.seconds : 0
            let seconds = late > Self.expiryTolerance ? before + 1 : 0
            leases[id]?.overdueFor = (entry.term, seconds)
            if seconds > Self.maxOverdueSeconds {
                findings.report("I10: \(id) of client \(lease.order.client) lives \(late) ms after its grace period")
            }
        }
    }

    /// The live leases that are overdue by the true time. No lease can be ended before the cluster serves again.
    func overdue(at trueTime: Timestamp, servingSince recovery: Timestamp) -> [LeaseID] {
        live.filter { id in
            guard let lease = leases[id] else { return false }
            guard lease.isTimed else { return false }
            let late = trueTime.milliseconds - max(recovery, graceEnd(of: lease, at: id.shard).onCalendar).milliseconds
            return late > Self.expiryTolerance + Self.clockTolerance
        }.sorted()
    }

    private mutating func free(_ name: ScreenName, of lease: LeaseID) {
        if let user = leases[lease]?.users[name], holder[user] == lease { holder[user] = nil }
    }

    private mutating func end(_ lease: LeaseID) {
        guard live.remove(lease) != nil else { return }
        for (name, _) in leases[lease]?.users ?? [:] { free(name, of: lease) }
    }

    // MARK: I3: only the holder counts

    /// The caller must be the holder, and the lease must be live.
    private func checkHolder(_ client: ClientID, _ secret: SecretHash, of id: LeaseID, _ what: String) {
        guard let lease = leases[id] else {
            return findings.report("I3: \(what) client \(client) counted under \(id), which was never granted")
        }
        if !live.contains(id) {
            findings.report("I3: \(what) client \(client) counted under \(id), which had ended")
        } else if lease.order.client != client || lease.order.secret != secret {
            findings.report("I3: \(what) client \(client) counted under \(id) of client \(lease.order.client)")
        }
    }

    /// Frees the reported users, even if their lease stays live. I5: a user that was deleted during the lease must not
    /// be rejected as `notInBucket`, because that blames the client.
    private mutating func observe(_ rows: [ReportedResult], _ receipt: ReportReceipt, under lease: LeaseID) {
        let refused = Dictionary(receipt.rejected.map { ($0.row, $0.reason) }, uniquingKeysWith: { first, _ in first })
        for (position, row) in rows.enumerated() {
            if refused[position] == nil {
                free(row.screenName, of: lease)
            } else if refused[position] == .notInBucket, leases[lease]?.users[row.screenName] != nil {
                findings.report("I5: \(row.screenName) was in \(lease), but was rejected as not in the bucket")
            }
        }
    }
}
