import CheckClient
import Foundation
import Testing

/// A volunteer in virtual time. The test answers its calls and acts as its checker.
struct VolunteerWorld {
    var volunteer: Volunteer
    var now = 1_800_000_000.0
    /// Calls that have no answer yet, in order.
    var calls: [(id: CallID, call: VolunteerCall)] = []
    /// Users handed to the checker that it did not answer yet, by lease.
    var inChecker: [String: [UserReference]] = [:]
    /// The same for the schema `users`.
    var listJobs: [String: ListJob] = [:]
    /// Leases in the order in which runs of the checker began, and those of runs that have not ended.
    var begun: [String] = []
    var running: Set<String> = []
    var abandoned: [String] = []
    var notices: [VolunteerNotice] = []
    /// What the next start would find.
    var saved = SavedWork()
    var saves = 0
    var wakeAt: Double?
    var outcome: VolunteerOutcome?

    init(workers: Int = 1, speed: Double = 1, saved: SavedWork = SavedWork()) {
        volunteer = Volunteer(
            VolunteerConfiguration(workers: workers, speed: speed, keyPrefix: "run", seed: 42, saved: saved))
    }

    /// A registered volunteer, optionally with leases.
    static func working(workers: Int = 1, speed: Double = 1, holding leases: [Lease] = []) -> VolunteerWorld {
        var world = VolunteerWorld(workers: workers, speed: speed, saved: SavedWork(leases: leases.map(\.id)))
        world.give(.start)
        world.answer(.registered)
        world.answer(.leases(leases))
        return world
    }

    mutating func give(_ input: VolunteerInput) {
        for effect in volunteer.handle(input, now: now) {
            switch effect {
            case .call(let id, let call): calls.append((id, call))
            case .check(let lease, let users):
                begun.append(lease)
                running.insert(lease)
                inChecker[lease] = users
            case .list(let lease, let job):
                running.insert(lease)
                listJobs[lease] = job
            case .abandon(let lease): abandoned.append(lease)
            case .save(let work):
                saved = work
                saves += 1
            case .wake(let moment): wakeAt = moment
            case .say(let notice): notices.append(notice)
            case .finished(let end): outcome = end
            }
        }
    }

    /// Answers the oldest call that the answer fits; a failure fits calls of every kind, or of one.
    mutating func answer(_ answer: VolunteerAnswer, to kind: CallKind? = nil, nodeTime: Date? = nil) {
        let wanted = answer.kind ?? kind
        guard let place = calls.firstIndex(where: { wanted == nil || $0.call.kind == wanted }) else {
            Issue.record("there is a call to answer")
            return
        }
        let call = calls.remove(at: place)
        give(.answer(call.id, answer, nodeTime: nodeTime))
    }

    /// The cluster has no more work, if it is asked.
    mutating func grantNothing() {
        guard !leaseRequests.isEmpty else { return }
        answer(.granted(Grant(leases: [], requested: 1, cap: 10, outstanding: 1, retryAfterSeconds: 1)))
    }

    /// Lets time pass, waking the volunteer whenever it asked for it.
    mutating func pass(_ seconds: Double) {
        let end = now + seconds
        while let next = wakeAt, next <= end {
            now = max(now, next)
            wakeAt = nil
            give(.wake)
        }
        now = end
    }

    /// The checker answers `count` users of a lease, in as many runs as that takes. A run ends when it has answered all that it was
    /// given.
    mutating func check(_ lease: String, _ count: Int = .max) {
        var left = count
        while left > 0, let user = inChecker[lease]?.first {
            inChecker[lease]?.removeFirst()
            give(.found(run: lease, CheckResult(screenName: user.screenName, verdict: .dm)))
            if inChecker[lease]?.isEmpty == true { endRun(lease) }
            left -= 1
        }
    }

    /// The cluster accepts every report on a lease of the given size.
    mutating func deliver(_ lease: String, users count: Int) {
        var left = count
        while let report = reports.first(where: { $0.lease == lease })?.report {
            left -= report.results.count
            let receipt = Receipt(accepted: report.results.count, remaining: left, state: left == 0 ? "done" : "open")
            answer(.received(receipt))
        }
    }

    /// The checker's run for a lease ends.
    mutating func endRun(_ lease: String, failure: String? = nil) {
        guard running.remove(lease) != nil else { return }
        inChecker[lease] = nil
        give(.runEnded(run: lease, failure: failure))
    }

    /// The checker's run for a lease fails, and so does a control that follows.
    mutating func failRun(_ lease: String, _ failure: String) {
        endRun(lease, failure: failure)
        endRun("control", failure: failure)
    }

    /// The reasons for waiting that the volunteer has shown.
    var waits: [VolunteerNotice.Wait] {
        notices.compactMap { if case .waiting(let wait, _) = $0 { wait } else { nil } }
    }

    /// The calls without an answer, and the reports among them.
    var waitingCalls: [VolunteerCall] { calls.map(\.call) }

    var reports: [(lease: String, report: Report)] {
        waitingCalls.compactMap { if case .report(let lease, let report) = $0 { (lease, report) } else { nil } }
    }

    var leaseRequests: [(request: LeaseRequest, key: String)] {
        waitingCalls.compactMap { if case .lease(let request, let key) = $0 { (request, key) } else { nil } }
    }

    /// A lease granted now, for `seconds`.
    func lease(_ id: String, users count: Int, seconds: Double = 1200) -> Lease {
        Lease(
            id: id, service: "dmcheck", grantedAt: Date(timeIntervalSince1970: now),
            deadline: Date(timeIntervalSince1970: now + seconds),
            users: (0..<count).map { UserReference(screenName: "\(id)_\($0)") })
    }

    /// - Parameter reason: what the node says if there are no leases.
    func grant(_ leases: Lease..., retryAfter: Double? = nil, reason: String = "noWork", cap: Int = 10)
        -> VolunteerAnswer
    {
        var grant = Grant(
            leases: leases, requested: 1, cap: cap, outstanding: leases.count, retryAfterSeconds: retryAfter)
        if leases.isEmpty { grant.reason = reason }
        return .granted(grant)
    }

    static func refusal(_ slug: String, _ status: Int, retryAfter: Double? = nil) -> VolunteerAnswer {
        .failed(.refused(Problem(slug: slug, status: status, retryAfterSeconds: retryAfter)))
    }
}

/// The kind of a call, without its details.
enum CallKind {
    case register, listServices, listLeases, showLease, lease, renew, report, giveBack
}

extension VolunteerCall {
    var kind: CallKind {
        switch self {
        case .register: .register
        case .listServices: .listServices
        case .listLeases: .listLeases
        case .showLease: .showLease
        case .lease: .lease
        case .renew: .renew
        case .report: .report
        case .giveBack: .giveBack
        }
    }
}

extension VolunteerAnswer {
    /// The kind of call that gets this answer; `nil` for a failure.
    fileprivate var kind: CallKind? {
        switch self {
        case .registered: .register
        case .services: .listServices
        case .leases: .listLeases
        case .shown: .showLease
        case .granted: .lease
        case .renewed: .renew
        case .received: .report
        case .givenBack: .giveBack
        case .failed: nil
        }
    }
}
