/// Finds the user on which a checker of one's own fails, so that it holds back no other.
///
/// The users of a failed run are tried again in groups, and those of a failed group one by one.
struct Suspects: Sendable {
    /// The most users of a run that has this one. It never grows.
    private var largestRun: [UserReference: Int] = [:]
    private var failuresAlone: [UserReference: Int] = [:]

    /// How many of the first users may be in one run.
    func sizeOfNextRun(from waiting: ArraySlice<UserReference>) -> Int {
        guard !largestRun.isEmpty, let first = waiting.first else { return waiting.count }
        return waiting.prefix(largestRun[first] ?? .max).prefix { largestRun[$0] == largestRun[first] }.count
    }

    /// Whether the user has failed only together with others, and will now be tried alone.
    func awaitsOwnRun(_ user: UserReference) -> Bool { largestRun[user] == 1 && failuresAlone[user] == nil }

    /// - Parameters:
    ///   - unanswered: the users that the run has left without a result.
    ///   - run: all its users, in their order.
    /// - Returns: for a run with one user, how often the checker has failed on it; otherwise 0.
    mutating func noteFailure(leaving unanswered: [UserReference], of run: [UserReference]) -> Int {
        let unreached = Self.unreached(unanswered, of: run)
        let limit = unreached.count > Limits.usersOfFirstRun ? Limits.usersOfFirstRun : 1
        for user in unreached { largestRun[user] = limit }
        // The checker has gone on after these, so each is a failure of its own.
        for user in unanswered.dropLast(unreached.count) {
            largestRun[user] = 1
            failuresAlone[user] = 1
        }
        guard run.count == 1, let user = unanswered.first else { return 0 }

        failuresAlone[user, default: 0] += 1
        return failuresAlone[user, default: 0]
    }

    /// The users after the last one that a run has answered.
    static func unreached(_ unanswered: [UserReference], of run: [UserReference]) -> ArraySlice<UserReference> {
        unanswered.suffix(zip(unanswered.reversed(), run.reversed()).prefix { $0 == $1 }.count)
    }
}
