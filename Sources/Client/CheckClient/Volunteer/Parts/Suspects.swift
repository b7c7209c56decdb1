/// Finds the user on which a checker of one's own fails, so that it holds back no other.
///
/// The users of a failed run are tried again in groups, and those of a failed group one by one. A failure alone does not
/// show whether the user or the checker is at fault. The user is to blame only if the checker has answered another leased
/// user that it was asked about after that failure.
struct Suspects: Sendable {
    /// The failures on one user.
    struct Record: Sendable {
        let count: Int
        fileprivate let firstAt: Double
        fileprivate let lastAt: Double

        /// Whether the checker may have been down all the time.
        ///
        /// - Parameter workedAt: see ``CheckerHealth/workedAt``.
        func isInDoubt(workedAt: Double) -> Bool { workedAt < firstAt }

        /// `nil` after the last attempt.
        func nextAttempt(workedAt: Double) -> Double? {
            let pauses = isInDoubt(workedAt: workedAt) ? Limits.attemptPauses.inDoubt : Limits.attemptPauses.usual
            return pauses.dropFirst(count - 1).first.map { lastAt + $0 }
        }
    }

    /// The most users of a run that has this one. It never grows.
    private var largestRun: [UserReference: Int] = [:]
    private(set) var failuresAlone: [UserReference: Record] = [:]

    /// How many of the first users may be in one run.
    func sizeOfNextRun(from waiting: ArraySlice<UserReference>) -> Int {
        guard let first = waiting.first else { return 0 }
        return waiting.prefix(largestRun[first] ?? .max).prefix { largestRun[$0] == largestRun[first] }.count
    }

    /// A user that was given back before gets only its last attempt, at once.
    mutating func recall(_ user: UserReference, now: Double) {
        largestRun[user] = 1
        failuresAlone[user] = Record(count: Limits.attemptPauses.inDoubt.count, firstAt: now, lastAt: -.infinity)
    }

    /// - Parameter unanswered: the users that the run has left without a result.
    /// - Returns: the user's failures so far, if the run had only one user.
    mutating func noteFailure(leaving unanswered: [UserReference], of run: RunSchedule.Run, now: Double) -> Record? {
        guard run.users.count > 1 else { return unanswered.first.map { suspect($0, since: now, now: now) } }

        let unreached = run.unreached(among: unanswered)
        let limit = unreached.count > Limits.usersOfFirstRun ? Limits.usersOfFirstRun : 1
        for user in unreached { largestRun[user] = limit }
        // The checker has answered others after these, so each is a failure of its own.
        for user in unanswered.dropLast(unreached.count) { suspect(user, since: run.startedAt, now: now) }
        return nil
    }

    @discardableResult
    private mutating func suspect(_ user: UserReference, since: Double, now: Double) -> Record {
        let earlier = failuresAlone[user]
        let record = Record(count: (earlier?.count ?? 0) + 1, firstAt: earlier?.firstAt ?? since, lastAt: now)
        (failuresAlone[user], largestRun[user]) = (record, 1)
        return record
    }
}
