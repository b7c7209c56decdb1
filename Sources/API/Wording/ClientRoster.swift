/// Clients as people look through them: those that misbehave come first. The command line and the console share it.
package struct ClientRoster: Sendable {
    /// The values of a client's `state`, the most serious first.
    package enum State: String, CaseIterable, Sendable {
        case quarantined, throttled, active, unregistered
    }

    private let all: [Client]

    package init(_ clients: [Client]) {
        all = clients.map { (client: $0, rank: Rank($0)) }.sorted { $0.rank < $1.rank }.map(\.client)
    }

    /// The clients in any of these states; all of them if none is given.
    package func clients(in states: [State] = []) -> [Client] {
        states.isEmpty ? all : all.filter { states.contains(where: $0.isShown) }
    }

    /// A client's place. It does not follow the amount of work, so that rows stay where they are while a page is updated.
    private struct Rank: Comparable {
        private let keys: [Int]
        private let id: String

        init(_ client: Client) {
            let sanction = client.isQuarantined ? 0 : client.isShown(as: .throttled) ? 1 : 2
            let mistakes = client.statistics.bucketsDead + client.faultCount
            let idleness = client.isShown(as: .unregistered) ? 2 : client.statistics.bucketsAssigned == 0 ? 1 : 0
            // Ids are numbers, so a shorter one is smaller.
            keys = [sanction, -mistakes, idleness, client.id.count]
            id = client.id
        }

        static func < (left: Rank, right: Rank) -> Bool {
            left.keys == right.keys ? left.id < right.id : left.keys.lexicographicallyPrecedes(right.keys)
        }
    }
}

extension Client {
    /// A quarantine outlasts unregistering. The `state` is then `unregistered`, and the quarantine's `reason` stays.
    package var isQuarantined: Bool { state == "quarantined" || state == "unregistered" && reason != nil }

    /// A quarantined client that has unregistered is shown under both states.
    package func isShown(as shown: ClientRoster.State) -> Bool {
        shown == .quarantined ? isQuarantined : state == shown.rawValue
    }

    package var faultCount: Int { statistics.faults.values.reduce(0, +) }
}
