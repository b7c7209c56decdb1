/// I7: a recheck adds a verdict. Earlier verdicts stay in the history with their times.
enum VerdictHistory {
    static func check(_ final: FinalState, _ book: LeaseBook) -> [Violation] {
        var found: [Violation] = []
        for (name, user) in final.users.sorted(by: { $0.key < $1.key }) where !user.verdicts.isEmpty {
            let current = user.verdicts.filter { $0.validTo == nil }
            if current.count != 1 { found.append(Violation(.i7, "\(name) has \(current.count) current verdicts")) }
            // Verdicts are listed in the order of their commitment, whatever their times are.
            for (earlier, later) in zip(user.verdicts, user.verdicts.dropFirst()) {
                if isReversed(earlier, later, book) {
                    found.append(
                        Violation(
                            .i7, "\(name): the verdict of \(later.leases) follows that of the newer \(earlier.leases)"))
                }
                guard overlaps(earlier, later, book.clocks) else { continue }
                found.append(
                    Violation(
                        .i7,
                        "\(name): \(earlier.verdict) is valid beyond \(stamp(later.validFrom)), when \(later.verdict) began"
                    ))
            }
        }
        return found
    }

    private static func isReversed(_ earlier: FinalState.Verdict, _ later: FinalState.Verdict, _ book: LeaseBook)
        -> Bool
    {
        guard let first = earlier.leases.first.flatMap({ book.leases[$0] }),
            let second = later.leases.last.flatMap({ book.leases[$0] })
        else { return false }
        return second.answered < first.asked
    }

    private static func overlaps(_ earlier: FinalState.Verdict, _ later: FinalState.Verdict, _ clocks: WrongClocks)
        -> Bool
    {
        guard let end = earlier.validTo else { return true }
        return end > later.validFrom && !clocks.haveShown(end) && !clocks.haveShown(later.validFrom)
    }
}
