import Checks
import HashRing

/// The stage of a node's shutdown.
enum Ending: Hashable, Sendable {
    case none
    /// Leaderships are being transferred while requests are still served, so that no caller waits for an election.
    case handingOver(until: Duration, drainsThen: Bool)
    case handedOver
    /// New requests are refused.
    case draining
}

extension Coordinator {
    /// The first stage of shutdown: transfers leaderships. With `drainsThen`, draining follows.
    mutating func handOver(drainsThen: Bool) {
        let until = node.now.monotonic + Limits.handoverTimeout
        switch node.ending {
        case .none:
            // Announce the departure first, so that new leaders do not transfer leadership back.
            node.leaveGossip()
        case .handedOver where drainsThen: break
        case .handingOver(let until, false) where drainsThen:
            node.ending = .handingOver(until: until, drainsThen: true)
            return
        case .handingOver, .handedOver, .draining: return
        }
        node.ending = .handingOver(until: until, drainsThen: drainsThen)
        goOnHandingOver()
    }

    mutating func goOnHandingOver() {
        guard case .handingOver(let deadline, let drainsThen) = node.ending else { return }
        if node.handLeadershipOver(), node.now.monotonic < deadline {
            node.timers.add(.handover, due: node.now.monotonic + Limits.handoverStep)
        } else if drainsThen {
            close()
        } else {
            node.ending = .handedOver
            node.effects.append(.handedOver)
        }
    }

    /// The second stage of shutdown: refuses new requests and finishes pending ones.
    mutating func drain() { handOver(drainsThen: true) }

    private mutating func close() {
        node.ending = .draining
        node.effects.append(.handedOver)
        for home in node.shards { node.sendSettlements(of: home) }
        for parked in node.parked.takeAll() { refuse(parked) }
        if node.requests.isEmpty { node.effects.append(.drained) }
        for operation in node.requests.all { node.events.append((operation, .due)) }
    }
}
