/// A lease or a verdict that is made while the clocks are right has the true time, whatever they showed before.
enum TrueTimes {
    /// A record with a node's time, and the span of the driver's clock in which it was made.
    private struct Record {
        var name: String
        var time: Double
        var from: Double
        var to: Double
    }

    static func check(_ history: History, _ book: LeaseBook) -> [Violation] {
        records(history, book)
            .filter { $0.time < $0.from - WrongClocks.tolerance || $0.time > $0.to + WrongClocks.tolerance }
            .sorted { ($0.to, $0.name) < ($1.to, $1.name) }
            .map { Violation(.times, "\($0.name), made by \(stamp($0.to)), is off by \(tenths($0.time - $0.to)) s") }
    }

    static func compared(_ history: History, _ book: LeaseBook) -> Int { records(history, book).count }

    private static func records(_ history: History, _ book: LeaseBook) -> [Record] {
        let horizon = Horizon(history)
        var lastReport: [String: Double] = [:]
        for call in history.calls where call.kind == .report && call.outcome.mayHaveHappened {
            guard let lease = call.lease else { continue }
            lastReport[lease] = max(lastReport[lease] ?? -.infinity, horizon.latestEffect(of: call))
        }
        var records: [Record] = book.leases.values.map {
            Record(name: "lease \($0.id)", time: $0.grantedAt, from: $0.asked, to: $0.answered)
        }
        for (name, user) in history.final.users {
            for verdict in user.verdicts {
                guard let id = verdict.leases.first, let lease = book.leases[id], let end = lastReport[id] else {
                    continue
                }
                records.append(
                    Record(name: "a verdict of \(name)", time: verdict.validFrom, from: lease.asked, to: end))
            }
        }
        return records.filter { book.clocks.wereRight(from: $0.from, to: $0.to) }
    }
}
