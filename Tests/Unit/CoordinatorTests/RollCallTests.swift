import Coordinator
import Foundation
import SeededRandom
import TestConditions
import Testing

/// Nodes that follow ``RollCall`` as the program does, while they crash, lose their disks and are cut off. Each question
/// is answered at a moment of its own, and so is a join.
private struct Gathering {
    private enum State {
        case off
        /// `unasked` are the places that this round has not reached yet.
        case asking(RollCall, own: RollCall.Standing, round: [RollCall.Standing?], unasked: [Int])
        case joining(at: Int)
        /// The cluster has admitted it, and the answer is on its way.
        case welcomed(cluster: Int)
        case member
    }

    private var random: SplitMix64
    private var states: [State]
    private var cut: Set<Int> = []
    private let foundsAtFirstSight: Bool
    /// The cluster that each disk belongs to.
    private(set) var disks: [Int?]
    private(set) var foundings = 0

    init(nodes: Int, seed: UInt64, foundsAtFirstSight: Bool = false) {
        random = SplitMix64(seed: seed)
        (states, disks) = (Array(repeating: .off, count: nodes), Array(repeating: nil, count: nodes))
        self.foundsAtFirstSight = foundsAtFirstSight
    }

    var clusters: Set<Int> { Set(disks.compactMap(\.self)) }

    /// One node takes a few steps, so that others fall far behind.
    mutating func step(faults percent: Int) {
        let node = Int.random(in: states.indices, using: &random)
        if percent == 0 { cut = [] }
        guard random.happens(percent) else {
            for _ in 0..<Int.random(in: 1...4, using: &random) { advance(node) }
            return
        }
        switch Int.random(in: 0..<8, using: &random) {
        case 0: cut = [node]
        case 1: cut = []
        case 2: states[node] = .off
        default: if disks[node] != nil { (states[node], disks[node]) = (.off, nil) }
        }
    }

    private func standing(of other: Int, seenBy node: Int) -> RollCall.Standing? {
        guard cut.contains(node) == cut.contains(other) else { return nil }
        return switch states[other] {
        case .off: nil
        case .asking(_, let own, _, _): own
        case .joining, .welcomed: .joining
        case .member: .member
        }
    }

    private mutating func ask(_ node: Int, _ roll: RollCall? = nil, as known: RollCall.Standing? = nil) {
        let own = known ?? .empty(name: "n\(node)", nonce: random.next())
        states[node] = .asking(
            roll ?? RollCall(addresses: states.count, own: own), own: own, round: states.map { _ in nil },
            unasked: states.indices.shuffled(using: &random))
    }

    private mutating func advance(_ node: Int) {
        switch states[node] {
        case .off: if disks[node] == nil { ask(node) } else { states[node] = .member }
        case .asking(var roll, let own, var round, var unasked):
            if let other = unasked.popLast() {
                round[other] = standing(of: other, seenBy: node)
                return states[node] = .asking(roll, own: own, round: round, unasked: unasked)
            }
            let step = roll.next(after: round)
            switch foundsAtFirstSight && step == .confirm ? .found : step {
            case .wait, .confirm: ask(node, roll, as: own)
            case .join(let places): states[node] = .joining(at: places[0])
            case .found:
                foundings += 1
                (states[node], disks[node]) = (.off, foundings)
            }
        case .joining(let other):
            guard standing(of: other, seenBy: node) == .member, let cluster = disks[other] else { return ask(node) }
            states[node] = .welcomed(cluster: cluster)
        case .welcomed(let cluster): (states[node], disks[node]) = (.off, cluster)
        case .member: break
        }
    }
}

@Suite("Nodes that start together found one cluster")
struct RollCallTests {
    @Test("never two clusters, and one for all when the faults end", .longComputation, arguments: [2, 3, 5])
    func neverTwo(nodes: Int) throws {
        try Seeds.each(1, from: 1) { try expectOneCluster(nodes: nodes, seeds: Seeds.block($0, of: 150)) }
    }

    private func expectOneCluster(nodes: Int, seeds: Range<UInt64>) throws {
        var again = 0
        for seed in seeds {
            var gathering = Gathering(nodes: nodes, seed: seed)
            var most = 0
            for step in 0..<700 {
                gathering.step(faults: step < 500 ? 40 : 0)
                most = max(most, gathering.clusters.count)
            }
            #expect(most == 1 && !gathering.disks.contains(nil), "seed \(seed)")
            if gathering.foundings > 1 { again += 1 }
        }
        try Seeds.requireActivity(again > 0, "the nodes never lost every disk and began again")
    }

    @Test("with one round of questions instead of two, the same faults do give two clusters", .longComputation)
    func oneRoundIsWrong() {
        let seed = (1...20_000 as ClosedRange<UInt64>).first { seed in
            var gathering = Gathering(nodes: 3, seed: seed, foundsAtFirstSight: true)
            return (0..<500).contains { _ in
                gathering.step(faults: 40)
                return gathering.clusters.count > 1
            }
        }
        #expect(seed != nil)
    }

    @Test("the answer of a released node is understood")
    func releasedAnswer() throws {
        let sent = Data(#"{"empty":{"name":"a","spell":7}}"#.utf8)
        #expect(try JSONDecoder().decode(RollCall.Standing.self, from: sent) == .empty(name: "a", nonce: 7))
    }

    @Test("nothing is founded while a node is missing, a name comes twice, or by another than the first")
    func waits() {
        let (one, two) = (RollCall.Standing.empty(name: "a", nonce: 1), RollCall.Standing.empty(name: "b", nonce: 2))
        let cases: [(own: RollCall.Standing, round: [RollCall.Standing?])] = [
            (one, [one, nil]), (one, [one, .joining]), (one, [one, one]), (one, [one, .empty(name: "a", nonce: 3)]),
            (two, [one, two]),
        ]
        for (own, round) in cases {
            var roll = RollCall(addresses: 2, own: own)
            #expect((0..<3).map { _ in roll.next(after: round) } == [.wait, .wait, .wait])
        }
    }
}
