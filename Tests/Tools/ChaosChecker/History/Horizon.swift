/// The time until which a call with an unknown outcome may still take effect.
///
/// A call that timed out may wait in the socket of a paused node, or in the log of a leader without a majority. It
/// cannot take effect once the faults active at that time are healed and the node's own deadline has passed.
struct Horizon {
    private let seconds: Double
    private let faults: [FaultRecord]

    init(_ history: History) {
        seconds = history.settings.unknownEffectSeconds
        faults = history.faults
    }

    /// The latest time at which the call can take effect.
    func latestEffect(of call: Call) -> Double {
        guard call.outcome == .unknown else { return call.end }
        let healed = faults.filter { $0.start <= call.end && $0.end >= call.start }.map(\.end).max()
        return max(call.end, healed ?? call.end) + seconds
    }
}
