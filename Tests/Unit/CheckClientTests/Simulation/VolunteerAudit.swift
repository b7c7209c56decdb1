import CheckClient

/// Watches what a volunteer does, over all its restarts.
final class VolunteerAudit {
    /// Half of what a cluster allows a client by default.
    private static let callsPerSecond = 50
    private static let renewalsOfLeasePerSecond = 5
    private static let daySeconds = 86_400.0
    /// Times are sums of floating-point numbers.
    private static let tolerance = 0.001

    /// FNV-1a over every effect and its time. A change that keeps the behaviour keeps this number.
    private(set) var fingerprint: UInt64 = 0xCBF2_9CE4_8422_2325

    private(set) var calls: Int = 0

    private let configuration: VolunteerConfiguration
    private let timeline: Timeline
    private var lookUps: [(time: Double, count: Int)] = []
    private var lookUpsOfProcess = 0
    private var recentCalls: [(time: Double, call: VolunteerCall)] = []

    init(_ plan: VolunteerPlan, on timeline: Timeline) {
        configuration = plan.configuration
        self.timeline = timeline
    }

    func noteStart() { lookUpsOfProcess = 0 }

    func noteLookUps(_ count: Int, begunAt time: Double) {
        guard count > 0 else { return }
        lookUps.append((time, count))
        lookUpsOfProcess += count
        timeline.require(lookUpsOfProcess <= configuration.limit ?? .max, "it exceeds --limit")
        timeline.require(
            lookUps(inLast: Self.daySeconds) <= configuration.limitPerDay ?? .max, "it exceeds --limit-per-day")
        guard configuration.platform == nil else { return }
        let window = LookupWindow(speed: configuration.speed)
        timeline.require(lookUps(inLast: window.seconds) <= window.capacity, "it exceeds --speed")
    }

    private func lookUps(inLast seconds: Double) -> Int {
        lookUps.reduce(0) { $1.time + seconds > timeline.now + Self.tolerance ? $0 + $1.count : $0 }
    }

    func note(_ call: VolunteerCall, mentioned: Set<String>) {
        calls += 1
        recentCalls.removeAll { $0.time <= timeline.now - 1 }
        recentCalls.append((timeline.now, call))
        timeline.require(recentCalls.count <= Self.callsPerSecond, "it makes \(recentCalls.count) calls in a second")
        switch call {
        case .renew(let lease):
            let renewals = recentCalls.count { $0.call == call }
            timeline.require(renewals <= Self.renewalsOfLeasePerSecond, "it keeps renewing \(lease)")
        case .report(_, let report):
            let isFromChecker = report.results.allSatisfy { mentioned.contains($0.screenName) }
            timeline.require(isFromChecker, "it reports what its checker has not said")
        default: break
        }
    }

    /// Wakes a copy of the volunteer just before the time that it has asked for. If that starts something, the real one
    /// would start it too late, or never.
    func wakeEarly(_ volunteer: Volunteer, now: Double, asked: Double?) {
        guard asked ?? .infinity > now else { return }
        var copy = volunteer
        for effect in copy.handle(.wake, now: asked?.nextDown ?? now + Self.daySeconds) {
            switch effect {
            case .wake, .say, .save: break
            default: timeline.require(false, "an early wake-up starts \(Self.text(of: effect))")
            }
        }
    }

    /// What is saved shows after the next restart.
    func record(_ effect: VolunteerEffect) {
        if case .save = effect { return }
        fingerprint ^= timeline.now.bitPattern
        for byte in Self.text(of: effect).utf8 { fingerprint = (fingerprint ^ UInt64(byte)) &* 0x100_0000_01B3 }
    }

    static func text(of effect: VolunteerEffect) -> String {
        func names(_ users: [UserReference]) -> String { users.map(\.screenName).joined(separator: " ") }
        return switch effect {
        case .call(_, let call): text(of: call)
        case .check(let run, let users): "run \(run): \(names(users))"
        case .list(let run, let job): "run \(run): \(names(job.users)) \(job.page?.cursor ?? "") \(job.page?.size ?? 0)"
        case .abandon(let run): "abandon \(run)"
        case .save: "save"
        case .wake(let time): "wake \(time)"
        case .say(let notice): notice.description
        case .finished(.stopped): "stopped"
        case .finished(.failed(let reason)): "failed: \(reason)"
        }
    }

    private static func text(of call: VolunteerCall) -> String {
        switch call {
        case .register: "register"
        case .listServices: "list services"
        case .listLeases: "list leases"
        case .showLease(let lease): "show \(lease)"
        case .lease(let request, let key):
            "lease \(key) \(request.service ?? "") \(request.count ?? 0) \(request.maxUsers ?? 0) \(request.waitSeconds ?? 0)"
        case .renew(let lease): "renew \(lease)"
        case .report(let lease, let report):
            "report \(lease) \(report.release == true): " + report.results.map(\.screenName).joined(separator: " ")
        case .giveBack(let lease): "give back \(lease)"
        }
    }
}
