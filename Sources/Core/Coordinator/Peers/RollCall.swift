/// Decides when a node with an empty folder founds a cluster. It does no I/O.
///
/// All expected nodes have the same list of addresses, and only the one at the first address may found. It needs a moment at
/// which every one of them was empty. Answers come at different times, so it asks twice: if each node gives the same `nonce`
/// before and after some moment, each was empty at that moment. No cluster existed then, and nobody else can found one.
package struct RollCall: Sendable {
    /// What a node answers.
    package enum Standing: Hashable, Sendable, Codable {
        /// The node has no data and no join request in flight. `nonce` changes with each start and after each join request.
        case empty(name: String, nonce: UInt64)
        /// The node has sent a join request, so it may already be a member.
        case joining
        case member

        /// Released nodes send the nonce under this key.
        private enum EmptyCodingKeys: String, CodingKey {
            case name
            case nonce = "spell"
        }
    }

    package enum Step: Hashable, Sendable {
        /// Ask again after a pause.
        case wait
        /// Ask again at once.
        case confirm
        case found
        /// Send a join request to one of the members at these indexes of the address list.
        case join([Int])
    }

    private let own: Standing
    /// The latest answer from each address.
    private var answers: [Standing?]
    /// The indexes of the addresses that have repeated their answer since all nodes were empty; `nil` until then.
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

    /// The names of the empty nodes. A duplicate name prevents the founding, since one node would replace the other.
    package var names: [String] {
        answers.compactMap { if case .empty(let name, _) = $0 { name } else { nil } }
    }
}
