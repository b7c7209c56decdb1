import Synchronization

/// How far a call over a whole dataset has come. The work has stages, each with a fixed share of the whole.
package final class WorkMeter: Sendable {
    private struct Stage {
        var shares: Range<Double> = 0..<0
        var done: Int = 0
        var total: Int = 1
    }

    private let stage: Mutex<Stage> = Mutex(Stage())

    package init() {}

    /// From 0 to 1.
    package var share: Double {
        stage.withLock {
            let part: Double = min(1, Double($0.done) / Double($0.total))
            return $0.shares.lowerBound + part * ($0.shares.upperBound - $0.shares.lowerBound)
        }
    }

    /// Begins the next stage.
    ///
    /// - Parameters:
    ///   - end: the share of the whole work that is done after it.
    ///   - total: its units of work, or an estimate of them.
    package func begin(upTo end: Double, units total: Int) {
        stage.withLock { $0 = Stage(shares: min($0.shares.upperBound, end)..<end, total: max(1, total)) }
    }

    package func advance(by units: Int) { stage.withLock { $0.done += units } }
}
