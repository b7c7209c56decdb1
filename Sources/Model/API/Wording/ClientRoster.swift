import Foundation

/// Clients as people look through them: those that misbehave come first. The command line and the console share it.
package struct ClientRoster: Sendable {
    /// The values of a client's `state`, the most serious first.
    package enum State: String, CaseIterable, Sendable {
        case quarantined, throttled, active, unregistered
    }

    private let all: [Client]
    private let now: Date

    package init(_ clients: [Client], at now: Date) {
        self.now = now
        all = clients.map { (client: $0, rank: Rank($0, at: now)) }.sorted { $0.rank < $1.rank }.map(\.client)
    }

    /// What to add to the count of a state, such as " (30 idle)".
    package func remark(on state: State?) -> String {
        let idle = state == .active ? all.count { $0.isIdle(at: now) } : 0
        return idle == 0 ? "" : " (\(idle) idle)"
    }

    /// The clients in any of these states; all of them if none is given.
    package func clients(in states: [State] = []) -> [Client] {
        states.isEmpty ? all : all.filter { states.contains(where: $0.isShown) }
    }

    /// A client's place. It does not follow the amount of work, so that rows stay where they are while a page is updated.
    private struct Rank: Comparable {
        private let keys: [Int]
        private let id: String

        init(_ client: Client, at now: Date) {
            let sanction = client.isQuarantined ? 0 : client.isShown(as: .throttled) ? 1 : 2
            let mistakes = client.statistics.bucketsDead + client.faultCount
            let works = client.statistics.bucketsAssigned > 0 && !client.isIdle(at: now)
            let idleness = client.isShown(as: .unregistered) ? 2 : works ? 0 : 1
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

    /// A client stays `active` until it unregisters, which few do when they leave. One that works calls about once a
    /// minute, and its last access is recorded up to a minute late.
    package func isIdle(at now: Date) -> Bool { isShown(as: .active) && now.timeIntervalSince(lastAccessAt) > 180 }

    package var faultCount: Int { statistics.faults.values.reduce(0, +) }
}
