/// Limits the average rate of a transfer since its start. The caller supplies the time.
struct TransferPacer: Sendable {
    private let bytesPerSecond: Int
    private var bytes = 0

    init(bytesPerSecond: Int) {
        self.bytesPerSecond = bytesPerSecond
    }

    /// Records `count` sent bytes and returns the delay before the next chunk.
    mutating func wait(after count: Int, elapsed: Duration) -> Duration {
        bytes += count
        let due = Duration.nanoseconds(Int64(Double(bytes) / Double(bytesPerSecond) * 1e9))
        return max(.zero, due - elapsed)
    }
}
