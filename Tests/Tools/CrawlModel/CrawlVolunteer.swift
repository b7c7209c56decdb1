import SeededRandom

/// A volunteer of the crawl. It sends lists in parts, repeats parts, and abandons some leases in the middle of a list.
struct CrawlVolunteer {
    /// One report call.
    private struct Submission {
        var user: String
        var report: Ledger.Report
        var rows: [CrawlCall.Row]
        /// The number of rows that an earlier call has delivered.
        var repeated: Int
        /// Whether this is the first call with the report's last row.
        var completes: Bool
    }

    private enum Step {
        case register
        case lease(CrawlService)
        case submit(Submission)
        case abandon(lease: String)
    }

    let client: Int
    /// The users about which a report was acknowledged.
    private(set) var reported: Set<String> = []
    private let lies: Bool
    private var random: SplitMix64
    private var steps: [Step] = [.register]
    private var requests = 0

    init(client: Int, lies: Bool, seed: UInt64) {
        self.client = client
        self.lies = lies
        random = SplitMix64(seed: seed)
    }

    /// Whether every call so far has a definite answer and no report is planned.
    var isIdle: Bool { steps.isEmpty }

    mutating func next(_ record: inout CrawlRecord) -> CrawlCall? {
        if steps.isEmpty {
            requests += 1
            steps = [.lease(CrawlService.allCases[(client + requests) % CrawlService.allCases.count])]
        }
        switch steps[0] {
        case .register: return .register(client: client)
        case .lease(let service): return .lease(client: client, service, key: "crawl-\(requests)")
        case .submit(let next):
            if next.completes { record.ledger.reports[next.user, default: []].append(next.report) }
            return .report(client: client, lease: next.report.lease, user: next.user, rows: next.rows)
        case .abandon(let lease):
            record.tally.abandonedLists += 1
            if random.happens(60) { return .giveBack(client: client, lease: lease) }
            steps.removeFirst()
            return nil
        }
    }

    /// Returns whether the answer fits the call. With `isSteady`, new leases are not abandoned.
    mutating func take(_ answer: CrawlAnswer, isSteady: Bool, _ record: inout CrawlRecord) -> Bool {
        switch (steps.removeFirst(), answer) {
        case (.register, .done), (.abandon, .done), (.abandon, .leaseGone): break
        case (.lease(let service), .leases(let leases)):
            for lease in leases { plan(lease.id, lease.users, service, isSteady: isSteady) }
        case (.submit, .leaseGone): steps = []
        case (.submit(let sent), .receipt(let accepted, let replayed, let discarded)):
            record.wrongAnswers += CrawlRules(record.ledger).checkReceipt(
                sent.user, rows: sent.rows.count, repeated: sent.repeated, accepted: accepted, replayed: replayed,
                discarded: discarded)
            record.tally.replayedRows += replayed
            if sent.completes, discarded == 0 { acknowledge(sent, &record) }
        default: return false
        }
        return true
    }

    private mutating func acknowledge(_ sent: Submission, _ record: inout CrawlRecord) {
        reported.insert(sent.user)
        if case .part(1..., _, _) = sent.rows.last { record.tally.listsInParts += 1 }
        if let position = record.ledger.reports[sent.user]?.lastIndex(where: { $0.lease == sent.report.lease }) {
            record.ledger.reports[sent.user]?[position].isAcknowledged = true
        }
    }

    private mutating func plan(_ lease: String, _ users: [String], _ service: CrawlService, isSteady: Bool) {
        for user in users {
            let (verdict, related) = lookUp(user, service)
            let report = Ledger.Report(
                service: service, client: client, lease: lease, verdict: verdict, related: Set(related))
            let rows = verdict == "listed" ? parts(of: related) : [.verdict(verdict)]
            let abandons = !isSteady && rows.count > 1 && random.happens(15)
            let count = abandons ? rows.count - 1 : rows.count
            var sent = 0
            while sent < count || random.happens(15) {
                let start = sent == count || sent > 0 && random.happens(25) ? sent - 1 : sent
                let end = min(count, start + Int.random(in: 1...2, using: &random))
                let submission = Submission(
                    user: user, report: report, rows: Array(rows[start..<end]), repeated: sent - start,
                    completes: sent < end && end == rows.count)
                steps.append(.submit(submission))
                sent = end
            }
            if abandons { return steps.append(.abandon(lease: lease)) }
        }
    }

    /// A list differs at each look-up. A liar sometimes tells the truth, so that it becomes part of majorities.
    private mutating func lookUp(_ user: String, _ service: CrawlService) -> (verdict: String, related: [String]) {
        guard service == .lists else {
            let truth = user.utf8.reduce(0, &+).isMultiple(of: 2) ? "dm" : "non_dm"
            return (lies && random.happens(60) ? "suspended" : truth, [])
        }
        let related = Island.candidates(for: user).filter { _ in random.happens(lies ? 35 : 70) }
        return ("listed", related.shuffled(using: &random))
    }

    /// One to three parts, some of which may be empty.
    private mutating func parts(of list: [String]) -> [CrawlCall.Row] {
        let count = Int.random(in: 1...3, using: &random)
        return (0..<count).map { part in
            let related = list[(part * list.count / count)..<((part + 1) * list.count / count)]
            return .part(part, related: Array(related), isLast: part == count - 1)
        }
    }
}

/// One lying client: it reports for a while and is reverted. Some reverts are undone. After each of the two jobs, the
/// users that it reported are read and checked.
struct Liar {
    private enum Phase {
        case lying
        case reverting
        case undoing(revert: String)
        case waiting(revert: String)
        case reading(revert: String, users: [String])
        /// Makes sure that the client was not reverted again while its users were read.
        case confirming
        case finished
    }

    /// It stops reporting after this many users, so that honest clients do most of the work.
    private static let mostUsers = 12

    private var volunteer: CrawlVolunteer
    private var phase = Phase.lying
    private let willBeUndone: Bool
    private var isUndone = false
    /// The reports about the user that is being read, as they were when the read began.
    private var known: [Ledger.Report] = []
    /// The violations that the reads have found.
    private var found: [CrawlViolation] = []

    init(client: Int, willBeUndone: Bool, seed: UInt64) {
        volunteer = CrawlVolunteer(client: client, lies: true, seed: seed)
        self.willBeUndone = willBeUndone
    }

    var isFinished: Bool { if case .finished = phase { true } else { false } }
    /// Whether there is nothing to revert or to wait for.
    var isHarmless: Bool { volunteer.isIdle && volunteer.reported.isEmpty }

    /// - Parameter isDue: Whether a revert is wanted now. Cleared when one begins.
    mutating func next(isDue: inout Bool, _ record: inout CrawlRecord) -> CrawlCall? {
        switch phase {
        case .lying:
            record.ledger.liars.insert(volunteer.client)
            guard volunteer.isIdle, !volunteer.reported.isEmpty else { return volunteer.next(&record) }
            guard isDue else { return volunteer.reported.count < Self.mostUsers ? volunteer.next(&record) : nil }
            isDue = false
            phase = .reverting
            return .revert(client: volunteer.client)
        case .undoing(let revert): return .undo(revert: revert)
        case .waiting(let revert): return .progress(revert: revert)
        case .reading(_, let users):
            known = record.ledger.reports[users[0]] ?? []
            return .user(users[0])
        case .confirming: return .reverts(client: volunteer.client)
        case .reverting, .finished: return nil
        }
    }

    /// Returns whether the answer fits the call.
    mutating func take(_ answer: CrawlAnswer, _ record: inout CrawlRecord) -> Bool {
        switch (phase, answer) {
        case (.lying, _): return volunteer.take(answer, isSteady: true, &record)
        case (.reverting, .revert(let revert, _)), (.waiting, .revert(let revert, false)):
            phase = .waiting(revert: revert)
        case (.undoing(let revert), .revert):
            isUndone = true
            phase = .waiting(revert: revert)
        case (.waiting(let revert), .revert(_, true)):
            if isUndone {
                record.ledger.reverted.remove(volunteer.client)
                record.tally.undos += 1
            } else {
                record.ledger.reverted.insert(volunteer.client)
                record.tally.reverts += 1
            }
            // An undo must come soon to have an effect: honest clients are already checking these users again.
            let users = volunteer.reported.sorted().prefix(willBeUndone && !isUndone ? 1 : .max)
            phase = .reading(revert: revert, users: Array(users))
        case (.reading(let revert, let users), .user(let account)):
            found += CrawlRules(record.ledger).checkVerdicts(users[0], account, known: known)
            if users.count > 1 {
                phase = .reading(revert: revert, users: Array(users.dropFirst()))
            } else {
                phase = willBeUndone && !isUndone ? .undoing(revert: revert) : .confirming
            }
        case (.confirming, .reverts(let count)):
            if count == 1 || !isUndone { record.wrongAnswers += found }
            if isUndone { record.ledger.possiblyReverted.insert(volunteer.client) }
            phase = .finished
        case (.reading, .notFound): return take(.user(Account()), &record)
        default: return false
        }
        return true
    }
}
