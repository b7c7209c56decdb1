/// The rules for a crew that is too large to be counted. Below state version 7, no crew is counted.
///
/// A client meets only a few of the others, so fixed numbers of allies and accusers stand for a majority. The numbers
/// are lower while the clients share a few networks, because few may then confirm each other.
package struct Crowd: RegimeRules, Sendable {
    package init() {}

    package func earnsTrust(_ standing: Standing) -> Bool {
        standing.hasCreditAndBacking(allies: standing.hasManyIndependent ? TrustLimits.allies : 1)
    }

    package func isWitnessed(_ standing: Standing) -> Bool {
        standing.accusers + standing.wrongKnown >= neededWitnesses(standing)
    }

    /// Among a few, trusted accusers need only outnumber the allies. Otherwise the accusers must be two more than the
    /// allies, and a majority.
    package func neededWitnesses(_ standing: Standing) -> Int {
        let needed: Int =
            standing.areAccusersTrusted && !standing.hasManyIndependent
            ? standing.allies + 1 : max(standing.allies + 2, standing.independentClients / 2 + 1)
        return min(TrustLimits.accusers, needed)
    }

    /// A large crew is not counted, so no camp is ever the majority.
    package func camp(of rivalry: Rivalry) -> Camp { rivalry.opponents > max(rivalry.allies, 2) ? .contested : .none }
}
