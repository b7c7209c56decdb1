/// Redial delay. It doubles from 50 ms to one second. Random jitter shortens it by up to half, so that nodes do not
/// redial a peer at the same moment.
struct BackOff: Sendable {
    static let first = Duration.milliseconds(50)
    static let longest = Duration.seconds(1)

    private var next = first

    /// The wait before the next attempt.
    mutating func wait(using random: inout some RandomNumberGenerator) -> Duration {
        let full = next
        next = min(next * 2, Self.longest)
        return full * Double.random(in: 0.5...1, using: &random)
    }

    /// Returns to the shortest delay after a successful connection.
    mutating func reset() { self = BackOff() }
}
