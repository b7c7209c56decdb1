import Checks

/// Requests that wait briefly for a group to elect a leader. They are refused if that takes longer than a normal
/// election.
struct ParkedRequests: Sendable {
    struct Parked: Sendable {
        var id: RequestID
        var request: Request
        /// Whether another node forwarded the request.
        var isForwarded: Bool
    }

    private var requests: [[Parked]]
    private(set) var count = 0

    init(groups: Int) { requests = Array(repeating: [], count: groups) }

    mutating func park(_ parked: Parked, at position: Int) {
        requests[position].append(parked)
        count += 1
    }

    mutating func takeAll(at position: Int) -> [Parked] {
        var taken: [Parked] = []
        swap(&taken, &requests[position])
        count -= taken.count
        return taken
    }

    mutating func takeAll() -> [Parked] { requests.indices.flatMap { takeAll(at: $0) } }

    /// Removes an abandoned request. Returns whether it was parked.
    mutating func drop(_ id: RequestID) -> Bool {
        guard count > 0 else { return false }
        return requests.indices.contains { take(id, at: $0) != nil }
    }

    /// Removes and returns a request if it is still parked.
    mutating func take(_ id: RequestID, at position: Int) -> Parked? {
        guard let index = requests[position].firstIndex(where: { $0.id == id }) else { return nil }
        count -= 1
        return requests[position].remove(at: index)
    }
}
