import HashRing

/// Why the leases of the whole cluster wait for one node (I18).
package enum Bottleneck: String, Hashable, Sendable {
    /// It receives a shard so slowly that the log which is kept for it would outgrow its bound.
    case copy
    /// Its reports wait, and its disk is much slower than those of the other nodes.
    case disk
    /// Its reports wait for another reason, although most other nodes could do more.
    case work

    /// Compares the nodes' reports. If most nodes are equally strained, none is to blame (I20).
    package static func find(in conditions: [NodeID: NodeReport.Condition]) -> [NodeID: Bottleneck] {
        var found: [NodeID: Bottleneck] = [:]
        let strained = conditions.filter(\.value.isStrained)
        for (node, condition) in strained {
            let others = conditions.filter { $0.key != node }.map(\.value.writeMilliseconds)
            guard let usual = others.lowerMedian else { continue }
            if condition.writeMilliseconds >= max(Limits.slowDisk.milliseconds, Limits.slowDisk.factor * usual) {
                found[node] = .disk
            } else if 2 * strained.count <= conditions.count {
                found[node] = .work
            }
        }
        for node in conditions.values.flatMap(\.slowCopiesTo) { found[node] = .copy }
        return found
    }
}

/// What this node has lately found at its checks of the load. Held-back leases relieve the strain for a while, so the
/// latest check alone would often name no cause.
struct StrainHistory: Sendable {
    struct Check: Sendable {
        /// Whether reports had to wait here.
        let isStrained: Bool
        /// How long the oldest write of the log had waited.
        let writeWait: Duration
        /// The receivers of the copies for which the clients had to wait.
        let slowCopiesTo: [NodeID]
    }

    /// Oldest first.
    private var checks: [Check] = []

    mutating func note(_ check: Check) {
        if checks.count == Limits.strainChecks { checks.removeFirst() }
        checks.append(check)
    }

    func describe(in condition: inout NodeReport.Condition) {
        let strained = checks.filter(\.isStrained)
        // The median, so that one pause of the process is not taken for a slow disk.
        let wait = (strained.isEmpty ? checks : strained).map(\.writeWait).lowerMedian ?? .zero
        condition.isStrained = !strained.isEmpty
        condition.writeMilliseconds = Int(wait / .milliseconds(1))
        condition.slowCopiesTo = Set(checks.flatMap(\.slowCopiesTo)).sorted()
    }
}

extension Array where Element: Comparable {
    fileprivate var lowerMedian: Element? { isEmpty ? nil : sorted()[(count - 1) / 2] }
}
