import CheckClient
import Foundation

import struct Values.PlatformTerms

/// The lease protocol as one client sees it, in memory.
final class ModelCluster {
    private struct OpenLease {
        let id: String
        let service: String
        let grantedAt: Double
        let seconds: Double
        var deadline: Double
        var accounts: [SimulatedAccount]
        /// The parts of unfinished lists, by their owners.
        var parts: [String: [[UserReference]]] = [:]
        /// Its shard has no leader until then.
        var lostUntil: Double = 0
    }

    static let longestLeaseSeconds = 1500.0
    private static let graceSeconds = 30.0
    private static let cap = 10
    /// Leases in lost shards count towards the cap, so they must leave some room.
    private static let mostLostLeases: Int = 3

    /// How far the node's clock is ahead.
    var clockOffset = 0.0
    private(set) var answered: Set<String> = []
    /// Users in all leases so far.
    private(set) var shown = 0

    /// The accounts of the leases whose shards never return.
    private(set) var lostForGood: Set<String> = []
    /// Whether the next grant is in a shard that is lost for good before the answer arrives.
    var losesNextGrant: Bool = false

    private let plan: VolunteerPlan
    private let timeline: Timeline
    private var waiting: [(account: SimulatedAccount, notBefore: Double)]
    private var leases: [OpenLease] = []
    private var grants: [String: (request: LeaseRequest, leases: [String])] = [:]
    private var isRegistered = false

    init(_ plan: VolunteerPlan, on timeline: Timeline) {
        self.plan = plan
        self.timeline = timeline
        waiting = plan.accounts.shuffled(using: &timeline.random).sorted { $0.addedAt < $1.addedAt }
            .map { ($0, timeline.start + $0.addedAt) }
    }

    /// The header `Date`, which has whole seconds.
    var shownTime: Date { Date(timeIntervalSince1970: (timeline.now + clockOffset).rounded()) }

    func forgetClient() {
        isRegistered = false
        endLeases { _ in true }
    }

    /// The shard of the oldest lease that is not lost yet has no leader for so long. That time does not count against
    /// the lease.
    func loseShard(for seconds: Double = .infinity) {
        guard leases.count(where: isLost) < Self.mostLostLeases, let place = leases.firstIndex(where: { !isLost($0) })
        else { return }
        loseShard(ofLeaseAt: place, for: seconds)
    }

    private func loseShard(ofLeaseAt place: Int, for seconds: Double) {
        leases[place].lostUntil = timeline.now + seconds
        leases[place].deadline += seconds
        if seconds.isInfinite { lostForGood.formUnion(leases[place].accounts.map(\.name)) }
    }

    private func isLost(_ lease: OpenLease) -> Bool { timeline.now < lease.lostUntil }

    /// Whether the node cannot answer this call, because it needs a lost shard.
    func needsLostShard(_ call: VolunteerCall) -> Bool {
        let lost = leases.filter(isLost).map(\.id)
        return switch call {
        case .register, .listServices: false
        case .listLeases: !lost.isEmpty
        case .lease(_, let key): grants[key]?.leases.contains(where: lost.contains) ?? false
        case .showLease(let id), .renew(let id), .report(let id, _), .giveBack(let id): lost.contains(id)
        }
    }

    /// When new work ends the wait of this request.
    func nextWork(for request: LeaseRequest) -> Double {
        let watched = waiting.lazy.filter {
            request.watchOthers == true || $0.account.service == request.service ?? "dmcheck"
        }
        return watched.map(\.notBefore).filter { [timeline] in $0 > timeline.now }.min() ?? .infinity
    }

    func answer(_ call: VolunteerCall) -> VolunteerAnswer {
        endLeases { $0.deadline + Self.graceSeconds < timeline.now }
        guard isRegistered || call == .register else { return Self.refusal("unauthenticated", 401) }
        switch call {
        case .register:
            isRegistered = true
            return .registered
        case .listServices:
            let platform = plan.kind.platform?.name ?? ""
            return .services([
                OfferedService(name: "dmcheck", platform: platform),
                OfferedService(name: "followings", schema: "users", platform: platform),
            ])
        case .listLeases: return .leases(leases.map(described))
        case .showLease(let id): return withLease(id) { .shown(described(leases[$0])) }
        case .lease(let request, let key): return .granted(grant(request, key: key))
        case .renew(let id): return withLease(id, renew)
        case .report(let id, let report): return withLease(id) { .received(accept(report, at: $0)) }
        case .giveBack(let id):
            endLeases { $0.id == id }
            return .givenBack
        }
    }

    static func refusal(_ slug: String, _ status: Int, retryAfter: Double? = nil) -> VolunteerAnswer {
        .failed(.refused(Problem(slug: slug, status: status, retryAfterSeconds: retryAfter)))
    }

    private func withLease(_ id: String, _ answer: (Int) -> VolunteerAnswer) -> VolunteerAnswer {
        leases.firstIndex { $0.id == id }.map(answer) ?? Self.refusal("lease-gone", 410)
    }

    private func endLeases(where hasEnded: (OpenLease) -> Bool) {
        waiting += leases.filter(hasEnded).flatMap(\.accounts).map { ($0, timeline.now + plan.coolDownSeconds) }
        leases.removeAll(where: hasEnded)
    }

    private func grant(_ request: LeaseRequest, key: String) -> Grant {
        let service = request.service ?? "dmcheck"
        let outstanding = leases.count { $0.service == service }
        let count = request.count ?? 1
        timeline.require(count >= 1 && request.maxUsers ?? 1 >= 1, "it asks for nothing")
        if let earlier = grants[key] {
            timeline.require(earlier.request == request, "the key \(key) is used for two requests")
        } else {
            let new = (0..<min(count, Self.cap - outstanding)).compactMap { _ in openLease(of: service, request) }
            if !new.isEmpty { grants[key] = (request, new) }
            if !new.isEmpty, exchange(&losesNextGrant, with: false) {
                loseShard(ofLeaseAt: leases.count - 1, for: .infinity)
            }
        }
        let granted = leases.filter { grants[key]?.leases.contains($0.id) == true }
        var grant = Grant(
            leases: granted.map(described), requested: count, cap: Self.cap, outstanding: outstanding,
            retryAfterSeconds: nil)
        guard granted.isEmpty else { return grant }

        let isAtCap = outstanding >= Self.cap
        grant.reason = isAtCap ? "cap" : "noWork"
        let usual = service == "dmcheck" ? plan.retrySeconds : plan.retrySecondsOfLists ?? plan.retrySeconds
        grant.retryAfterSeconds = isAtCap ? 5 : usual
        let others = waiting.filter { $0.account.service != service && $0.notBefore <= timeline.now }
        grant.servicesWithWork = others.first.map { [$0.account.service] }
        return grant
    }

    private func openLease(of service: String, _ request: LeaseRequest) -> String? {
        let size = min(service == "dmcheck" ? plan.bucketSize : 4, request.maxUsers ?? .max)
        let ready = waiting.filter { $0.account.service == service && $0.notBefore <= timeline.now }.map(\.account)
        let accounts = Array(ready.prefix(size).prefix { $0.addedAt == ready[0].addedAt })
        guard !accounts.isEmpty else { return nil }

        let taken = Set(accounts.map(\.number))
        waiting.removeAll { taken.contains($0.account.number) }
        shown += accounts.count
        let seconds = Double(request.leaseSeconds ?? 300)
        leases.append(
            OpenLease(
                id: "lease\(shown)", service: service, grantedAt: timeline.now, seconds: seconds,
                deadline: timeline.now + seconds, accounts: accounts))
        return leases.last?.id
    }

    private func described(_ lease: OpenLease) -> Lease {
        Lease(
            id: lease.id, service: lease.service, grantedAt: date(lease.grantedAt), deadline: date(lease.deadline),
            state: lease.deadline < timeline.now ? "dead" : "open",
            users: lease.accounts.map { UserReference(screenName: $0.name) },
            maxConnections: lease.service == "dmcheck" ? nil : 1000, nextParts: lease.parts.mapValues(\.count))
    }

    private func date(_ time: Double) -> Date { Date(timeIntervalSince1970: time + clockOffset) }

    private func renew(at place: Int) -> VolunteerAnswer {
        let deadline = min(timeline.now + leases[place].seconds, leases[place].grantedAt + Self.longestLeaseSeconds)
        guard deadline > leases[place].deadline else { return Self.refusal("conflict", 409) }
        leases[place].deadline = deadline
        return .renewed(Renewal(deadline: date(deadline)))
    }

    private func accept(_ report: Report, at place: Int) -> Receipt {
        var rejected: [Receipt.Rejected] = []
        for (index, row) in report.results.enumerated() where !store(row, in: &leases[place]) {
            rejected.append(Receipt.Rejected(index: index, screenName: row.screenName, reason: "conflict"))
        }

        let lease = leases[place]
        var state = report.release ? "released" : "open"
        if lease.accounts.isEmpty { state = "done" }
        if state != "open" { endLeases { $0.id == lease.id } }
        return Receipt(
            accepted: report.results.count - rejected.count, rejected: rejected, remaining: lease.accounts.count,
            state: state)
    }

    /// Returns `false` for a part that contradicts an earlier one.
    private func store(_ row: CheckResult, in lease: inout OpenLease) -> Bool {
        guard let place = lease.accounts.firstIndex(where: { $0.name == row.screenName }) else {
            timeline.require(answered.contains(row.screenName), "\(row.screenName) is not in \(lease.id)")
            return true
        }
        let account = lease.accounts[place]
        if let follows = account.follows, let list = row.list {
            let earlier = lease.parts[account.name] ?? []
            let number = list.number ?? 0
            if number < earlier.count { return earlier[number] == list.related && !list.isLast }
            timeline.require(number == earlier.count, "a part of the list of \(account.name) is left out")
            lease.parts[account.name] = earlier + [list.related]
            guard list.isLast else { return true }
            let isWhole = Set(earlier.joined() + list.related) == Set(account.followed(0..<follows))
            timeline.require(isWhole, "the list of \(account.name) is wrong")
        } else {
            timeline.require(row.verdict == account.verdict, "the verdict on \(account.name) is wrong")
        }
        lease.accounts.remove(at: place)
        answered.insert(account.name)
        return true
    }
}
