import ShardMessages
import Values

/// Room in the networks' budgets that this node holds for its next lease requests, so that they need no call.
///
/// The counting leader has counted it as shown already, so credit never lets a network exceed its budget. It comes as the
/// part of an answer that exceeds the request.
struct RoomCredit: Sendable {
    private var held: [Source: Int] = [:]
    /// When all of it goes back, in monotonic time; `nil` if there is none.
    private(set) var end: Duration?

    /// Takes all of `users`, or nothing.
    mutating func take(_ users: Int, for source: Source) -> Bool {
        guard let room = held[source], room >= users else { return false }
        held[source] = room - users
        return true
    }

    /// Returns how many of the users exceed the bounds, and must go back.
    mutating func add(_ users: Int, for source: Source, at now: Duration) -> Int {
        guard held[source] != nil || held.count < Limits.sourcesPerShard else { return users }
        let sum: Int = (held[source] ?? 0) + users
        held[source] = min(sum, Limits.credit.users)
        if end == nil { end = now + Limits.creditLife }
        return max(0, sum - Limits.credit.users)
    }

    /// The tallies that give the unused room back, once its time is over.
    mutating func takeExpired(at now: Duration) -> [SourceTally] {
        guard let due = end, due <= now else { return [] }
        end = nil
        let unused: [Source: Int] = exchange(&held, with: [:]).filter { $0.value > 0 }
        return unused.map { SourceTally(source: $0.key, returned: $0.value) }.sorted { $0.source < $1.source }
    }
}

/// Decides how much credit a counting leader adds to the room that another node has asked for.
struct CreditOffers: Sendable {
    /// The networks that have asked in the present period. A slower one would only give its credit back.
    private var recent: Set<Source> = []
    private var recentSince: Duration = .zero

    /// - Parameter spare: what the network has left beyond a whole budget. Only its results can earn that, so idle credit
    ///   keeps no other node from the budget itself.
    mutating func offer(after tally: SourceTally, spare: Int, at now: Duration) -> Int {
        if now - recentSince >= Limits.creditLife || recent.count >= Limits.sourcesPerShard {
            recent = []
            recentSince = now
        }
        let users: Int = min(Limits.credit.requests * tally.wanted, Limits.credit.users)
        return !recent.insert(tally.source).inserted && users <= spare ? users : 0
    }
}
