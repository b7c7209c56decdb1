import HashRing

/// The members' zones, and the choice of voters that survive the loss of any one (I22).
///
/// Members without a zone count as one zone.
struct Zones: Sendable {
    private let names: [NodeID: String]

    init(_ members: [Registry.Member] = []) {
        names = Dictionary(members.map { ($0.node, $0.zone) }) { first, _ in first }
    }

    /// Whether every zone holds fewer than half of the voters.
    func areSpread(_ voters: [NodeID]) -> Bool {
        voters.allSatisfy { 2 * count(inZoneOf: $0, among: voters) < voters.count }
    }

    /// Whether `node` can join `voters` and leave its zone with fewer than half of a group of that size.
    func hasRoom(for node: NodeID, beside voters: [NodeID], inGroupOf size: Int) -> Bool {
        2 * (count(inZoneOf: node, among: voters) + 1) < size
    }

    /// The earliest candidates that are spread, or else those of which the fewest share a zone. If the first `size` are
    /// spread, they are the result. A candidate may be repeated.
    func choose(_ size: Int, from candidates: [NodeID]) -> [NodeID] {
        var limit = max(1, (size - 1) / 2)
        while true {
            var chosen: [NodeID] = []
            for node in candidates where chosen.count < size && !chosen.contains(node) {
                if count(inZoneOf: node, among: chosen) < limit { chosen.append(node) }
            }
            if chosen.count == size || limit >= size { return chosen }
            limit += 1
        }
    }

    private func count(inZoneOf node: NodeID, among voters: [NodeID]) -> Int {
        let zone = names[node]
        return voters.count { names[$0] == zone }
    }
}

extension Registry {
    /// Whether the placement allows for the loss of any zone, with the member active or without it.
    package func allowsLossOfZone(_ member: Member, isActive: Bool) -> Bool {
        let active = members.filter { $0.node == member.node ? isActive : $0.state == .active && !$0.isLeaving }
        let zones = Zones(active)
        let size = RingTarget.odd(min(replicationFactor, active.count))
        return zones.areSpread(zones.choose(size, from: active.map(\.node)))
    }
}
