/// I1: a user is in at most one live lease of a service.
///
/// A lease is certainly live from the first answer that showed it until the earliest time at which it may have ended.
/// That is the start of a call that could end it, or the end of the grace period. If two such spans of one user
/// overlap, there were two holders, regardless of the calls with an unknown outcome.
enum LiveLeases {
    private struct Span {
        var lease: String
        var client: String
        var from: Double
        var to: Double
    }

    /// How many of the leases were certainly live at some moment, so that they can be compared with others.
    static func compared(_ book: LeaseBook, settings: Settings) -> Int {
        Set(spans(book, settings).values.joined().map(\.lease)).count
    }

    static func check(_ book: LeaseBook, settings: Settings) -> [Violation] {
        let spans = spans(book, settings)
        var found: [Violation] = []
        for (user, spans) in spans.sorted(by: { $0.key < $1.key }) where spans.count > 1 {
            let spans = spans.sorted { $0.from < $1.from }
            for (earlier, later) in zip(spans, spans.dropFirst()) where later.from <= earlier.to {
                found.append(
                    Violation(
                        .i1,
                        "\(user) was in lease \(earlier.lease) of \(earlier.client) until \(stamp(earlier.to)) at least, "
                            + "and from \(stamp(later.from)) on in lease \(later.lease) of \(later.client)"))
            }
        }
        return found
    }

    /// Once the clocks are wrong, a deadline promises nothing. Only the use of the lease then shows that it still lived.
    private static func earliestExpiry(of lease: LeaseBook.Lease, _ clocks: WrongClocks, _ settings: Settings) -> Double
    {
        let promised: Double = lease.deadline + settings.graceSeconds - settings.clockSlackSeconds
        guard let wrong = clocks.periods(from: lease.asked, to: max(promised, lease.answered)).first else {
            return promised
        }
        return max(wrong.lowerBound, lease.lastUsed)
    }

    /// By service and user.
    private static func spans(_ book: LeaseBook, _ settings: Settings) -> [String: [Span]] {
        var spans: [String: [Span]] = [:]
        for lease in book.leases.values {
            let expiry = earliestExpiry(of: lease, book.clocks, settings)
            for user in lease.users {
                let end = min(expiry, lease.mayEnd[user] ?? .infinity)
                guard lease.answered <= end else { continue }
                spans["\(lease.service)/\(user)", default: []].append(
                    Span(lease: lease.id, client: lease.client, from: lease.answered, to: end))
            }
        }
        return spans
    }
}
