import Synchronization
import Values

/// Limits the bytes of request bodies held in memory. Each source has a quota, so that large or slow uploads cannot
/// starve other sources.
package final class BodyBudget: Sendable {
    private struct Held {
        var total = 0
        var bySource: [Source: Int] = [:]
    }

    private let total: Int
    private let share: Int
    private let held = Mutex(Held())

    /// - Parameters:
    ///   - total: the limit for all bodies, in bytes.
    ///   - share: the quota per source, in bytes.
    package init(total: Int, share: Int) {
        self.total = total
        self.share = share
    }

    /// Reserves `bytes` more; returns `false` if the budget is exhausted. A source may always hold up to
    /// ``HTTPLimits/smallBody``, so that others cannot lock it out.
    package func take(_ bytes: Int, for source: Source) -> Bool {
        held.withLock { held in
            let own = held.bySource[source, default: 0] + bytes
            guard own <= HTTPLimits.smallBody || own <= share && held.total + bytes <= total else { return false }
            held.total += bytes
            held.bySource[source] = own
            return true
        }
    }

    package func giveBack(_ bytes: Int, of source: Source) {
        guard bytes > 0 else { return }
        held.withLock { held in
            held.total -= bytes
            let left = held.bySource[source, default: 0] - bytes
            held.bySource[source] = left > 0 ? left : nil
        }
    }

    /// Bytes held now.
    package var count: Int { held.withLock { $0.total } }
}
