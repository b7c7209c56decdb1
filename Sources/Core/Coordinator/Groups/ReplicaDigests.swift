import Consensus

/// The digests of one replica. A large shard's digest is ready some time after its command, and the shard keeps serving
/// meanwhile.
struct ReplicaDigests: Sendable {
    /// The result of the last `digest` command, if it has one yet.
    private(set) var latest: NodeReport.Digest?
    /// The command whose digest is being computed.
    private(set) var running: LogIndex?
    /// When the leader next asks for a digest, on the monotonic clock.
    var nextDigest: Duration?
    /// Whether the last comparison found different digests and no majority.
    var isDisputed: Bool = false
    /// When ``latest`` is next compared with those of the other replicas, and when that is given up.
    private var comparison: (due: Duration, end: Duration)?
    private var isNew: Bool = false

    /// Stores the result of a digest command. `bytes` is empty if the digest is still being computed.
    mutating func take(_ bytes: [UInt8], at index: LogIndex) {
        latest = bytes.isEmpty ? nil : NodeReport.Digest(index: index.rawValue, bytes: bytes)
        isNew = latest != nil
    }

    /// Plans the comparison of a new digest, and returns whether a comparison is due.
    mutating func isComparisonDue(at now: Duration) -> Bool {
        if exchange(&isNew, with: false) {
            comparison = (comparison?.due ?? now + Limits.digestComparisonPause, now + Limits.digestInterval.retry)
        }
        return comparison.map { $0.due <= now } ?? false
    }

    /// - Parameter isComplete: `false` if too few replicas had a digest at the same index.
    mutating func noteComparison(isComplete: Bool, at now: Duration) {
        comparison?.due = now + Limits.digestComparisonPause
        if isComplete { nextDigest = now + Limits.digestInterval.regular }
        if isComplete || now >= comparison?.end ?? now { comparison = nil }
    }

    mutating func begin(at index: LogIndex) { running = index }

    mutating func end(at index: LogIndex, with bytes: [UInt8]?) {
        guard running == index else { return }
        running = nil
        if let bytes { take(bytes, at: index) }
    }
}
