import CheckClient

/// What the parts of one simulated run share: the true time, the chance, and the findings.
final class Timeline {
    private(set) var now = 1_800_000_000.0
    var random: SplitMix64
    private(set) var findings: [String] = []
    /// How often each fault has happened.
    private(set) var faults: [Fault: Int] = [:]
    let start: Double
    let faultsEnd: Double

    private let rates: [Fault: Int]
    /// The next one is last.
    private var events: [(time: Double, action: () -> Void)] = []

    init(_ plan: VolunteerPlan) {
        random = SplitMix64(seed: ~plan.seed)
        rates = plan.faultPercents
        start = now
        faultsEnd = now + plan.secondsOfFaults
    }

    /// Decides whether a fault happens at this opportunity.
    func strikes(_ fault: Fault) -> Bool {
        guard now < faultsEnd, let rate = rates[fault], random.happens(rate) else { return false }
        faults[fault, default: 0] += 1
        return true
    }

    /// Events of the same moment run in the order in which they were added.
    func at(_ time: Double, _ action: @escaping () -> Void) {
        let time = max(time, now)
        events.insert((time, action), at: events.lastIndex { $0.time > time }.map { $0 + 1 } ?? 0)
    }

    func after(_ seconds: ClosedRange<Double>, _ action: @escaping () -> Void) {
        at(now + random.seconds(seconds), action)
    }

    /// Runs until the condition holds, something is found, or nothing is left to happen.
    func run(until isOver: () -> Bool) {
        while findings.isEmpty, !isOver(), let event = events.popLast() {
            now = event.time
            event.action()
        }
        events = []
    }

    func require(_ condition: Bool, _ finding: @autoclosure () -> String) {
        if !condition { findings.append("after \(Int(now - start)) s: \(finding())") }
    }
}
