/// Decides when a node with an empty folder founds a cluster. It does no I/O.
///
/// All expected nodes have the same list of addresses, and only the one at the first address may found. It needs a moment at
/// which every one of them was empty. Answers come at different times, so it asks twice: if each node gives the same `spell`
/// before and after some moment, each was empty at that moment. No cluster existed then, and nobody else can found one.
package struct RollCall: Sendable {
    /// What a node answers.
    package enum Standing: Hashable, Sendable, Codable {
        /// It has no data, and is not asking a cluster to take it in. `spell` changes when it has asked, and with each start.
        case empty(name: String, spell: UInt64)
        /// It may be a member by now.
        case joining
        case member
    }

    package enum Step: Hashable, Sendable {
        /// Ask again after a pause.
        case wait
        /// Ask again at once.
        case confirm
        case found
        /// Ask the members at these places of the list to be taken in.
        case join([Int])
    }

    private let own: Standing
    /// The latest answer from each address.
    private var answers: [Standing?]
    /// The places that have repeated their answer since all were empty; `nil` until then.
    private var confirmed: Set<Int>?

    package init(addresses: Int, own: Standing) {
        self.own = own
        answers = Array(repeating: nil, count: addresses)
    }

    /// Takes the answers of one round, in the order of the list. A round begins after the previous one has ended.
    package mutating func next(after round: [Standing?]) -> Step {
        let members: [Int] = round.indices.filter { round[$0] == .member }
        for (place, answer) in round.enumerated() {
            guard let answer else { continue }
            if answer == answers[place] { confirmed?.insert(place) } else { confirmed = nil }
            answers[place] = answer
        }
        guard members.isEmpty else { return .join(members) }
        guard answers.first == own, Set(names).count == answers.count else { return .wait }
        guard let confirmed else {
            confirmed = []
            return .confirm
        }
        return confirmed.count == answers.count ? .found : .wait
    }

    /// The names of the empty nodes. One that comes twice prevents the founding, since one node would replace the other.
    package var names: [String] {
        answers.compactMap { if case .empty(let name, _) = $0 { name } else { nil } }
    }
}
