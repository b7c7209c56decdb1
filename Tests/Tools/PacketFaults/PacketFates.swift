import SeededRandom
import Synchronization

/// Randomly decides the delay or loss of each packet, according to the current ``Conduct``.
package final class PacketFates: Sendable {
    /// The treatment of a packet that is not lost.
    package struct Fate: Sendable {
        package let seconds: Double
        /// Whether other packets may overtake it.
        package let isOvertaken: Bool
    }

    private let state = Mutex((conduct: Conduct(), random: SplitMix64(seed: 0), carried: 0))

    package init() {}

    package func behave(_ conduct: Conduct, seed: UInt64) {
        state.withLock { $0 = (conduct, SplitMix64(seed: seed), 0) }
    }

    /// The number of packets since the conduct was set.
    package var carried: Int { state.withLock { $0.carried } }

    /// The fate of the next packet; `nil` if it is lost.
    package func next(bytes: Int = 0) -> Fate? {
        state.withLock { state in
            state.carried += 1
            if bytes > state.conduct.largestBytes { return nil }
            if state.random.happens(state.conduct.loss) { return nil }
            let delay = state.random.seconds(state.conduct.delay)
            guard state.random.happens(state.conduct.reordered) else { return Fate(seconds: delay, isOvertaken: false) }
            return Fate(seconds: delay + state.random.seconds(state.conduct.held), isOvertaken: true)
        }
    }
}
