/// Where the nodes' times prove nothing, because the cluster may have believed a wrong clock.
///
/// Leases may then end early and idempotency keys may be forgotten. Records keep the wrong time for good.
package struct WrongClocks {
    /// How far a time may be off and still count as true, in seconds: more than a single clock's jump, and far less
    /// than an error that clocks share.
    static let tolerance: Double = 120
    /// Such a fault ends when the shards have the true time. The leases of the wrong time last this much longer.
    private static let aftermath: Double = 10
    /// No such fault lasts longer, with its healing.
    private static let longestFault: Double = 180

    /// By the driver's clock.
    private var periods: [ClosedRange<Double>] = []
    /// By the wrong clocks.
    private var readings: [ClosedRange<Double>] = []

    init(_ history: History) {
        for fault in history.faults {
            guard let error = fault.clockError else { continue }
            periods.append(fault.start...(fault.end + Self.aftermath))
            readings.append(Self.readings(from: fault.start, error: error))
        }
    }

    /// The times that clocks can show in a fault that begins at `start`.
    package static func readings(from start: Double, error: Double) -> ClosedRange<Double> {
        (start + error - tolerance)...(start + error + longestFault)
    }

    /// The shards that have granted a lease with the true time since `start`.
    package static func shardsWithTrueTime(in calls: [Call], since start: Double) -> Set<String> {
        let grants: [Call.Grant] = calls.filter { $0.start >= start }.flatMap { call in
            call.grants.filter { start <= $0.grantedAt && $0.grantedAt <= call.end + tolerance }
        }
        return Set(grants.compactMap { Call.shard(of: $0.id) })
    }

    /// The periods of wrong time that meet this span of the driver's clock, oldest first.
    func periods(from start: Double, to end: Double) -> [ClosedRange<Double>] {
        periods.filter { $0.lowerBound <= end && start <= $0.upperBound }
    }

    func wereRight(from start: Double, to end: Double) -> Bool { periods(from: start, to: end).isEmpty }

    /// Whether a node's time may come from a wrong clock.
    func haveShown(_ time: Double) -> Bool { readings.contains { $0.contains(time) } }
}
