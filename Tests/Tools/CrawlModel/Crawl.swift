import SeededRandom

/// A workload for relations, discovery and reverts, shared by the chaos run and the simulation.
///
/// An operator adds seeds, rechecks and deletes. Volunteers report, and one liar after another is reverted. At the end
/// every account is read and given to ``CrawlRules``.
///
/// The crawl does no I/O. Its driver runs one loop for each of ``workers``: it asks ``next(for:)``, makes that call to
/// any node, passes the answer to ``take(_:for:)``, and waits for the time returned.
package struct Crawl: Sendable {
    private enum Phase: Equatable {
        case preparing, working
        /// No new work is added. `idle` counts successive answers that nothing waits.
        case draining(idle: Int)
        case reading, finished
    }

    /// The operator, the liar, and the honest volunteers.
    package static let workers = 0..<5
    private static let firstClient = 2_000_000
    /// A late copy of a recheck can start new work during the final reading. So a reading that shows violations is
    /// repeated after a pause. They count if this many readings show some.
    private static let mostReadings = 3
    private static let pauseBetweenReadings = Duration.seconds(4)
    /// Smaller than many answers, so that cursors are tested.
    private static let pageSize = 12

    package private(set) var record = CrawlRecord()
    private var random: SplitMix64
    private var phase = Phase.preparing
    private var crawlOperator: CrawlOperator
    private var volunteers: [CrawlVolunteer] = []
    private var liar: Liar?
    private var liars = 0
    private var isRevertDue = false
    private var shouldEnd = false
    /// Each worker's call that has no definite answer yet.
    private var open: [Int: (call: CrawlCall, isFinalRead: Bool)] = [:]
    private var unread: [CrawlCall] = []
    private var accounts: [String: Account] = [:]
    private var readings = 0

    package init(seed: UInt64) {
        random = SplitMix64(seed: ~seed)
        crawlOperator = CrawlOperator(seed: random.next())
        for worker in Self.workers.dropFirst(2) {
            volunteers.append(CrawlVolunteer(client: Self.firstClient + worker, lies: false, seed: random.next()))
        }
    }

    /// A crawl also ends at its first wrong answer, because the ledger cannot be trusted after it.
    package var isFinished: Bool { phase == .finished || !record.wrongAnswers.isEmpty }

    /// Reverts the current liar as soon as its reports are answered.
    package mutating func requestRevert() { isRevertDue = true }

    /// Notes the times that wrong clocks are about to show, in milliseconds.
    package mutating func noteWrongTimes(_ times: ClosedRange<Int64>) {
        record.ledger.wrongTimes = (record.ledger.wrongTimes ?? []) + [times]
    }

    /// Ends the work as soon as every kind of operation has happened once.
    package mutating func end() { shouldEnd = true }

    // MARK: Calls

    /// The worker's next call, or `nil` if it has nothing to do now.
    package mutating func next(for worker: Int) -> CrawlCall? {
        guard !isFinished else { return nil }
        if open[worker] == nil { open[worker] = newCall(for: worker).map { ($0, phase == .reading) } }
        return open[worker]?.call
    }

    private mutating func newCall(for worker: Int) -> CrawlCall? {
        switch (phase, worker) {
        case (.reading, _): unread.popLast()
        case (.draining(let idle), 0): .counts(CrawlService.allCases[idle % CrawlService.allCases.count])
        case (_, 0): crawlOperator.next(&record)
        case (.preparing, _): nil
        case (_, 1): nextOfLiar()
        default: volunteers[worker - 2].next(&record)
        }
    }

    private mutating func nextOfLiar() -> CrawlCall? {
        if liar?.isFinished == true || phase != .working && liar?.isHarmless == true { liar = nil }
        if liar == nil, phase == .working {
            liars += 1
            liar = Liar(
                client: Self.firstClient + Self.workers.count + liars, willBeUndone: liars % 3 == 1,
                seed: random.next())
        }
        if shouldEnd { isRevertDue = true }
        return liar?.next(isDue: &isRevertDue, &record)
    }

    // MARK: Answers

    /// Handles the answer to the worker's call. Returns the pause before its next one.
    package mutating func take(_ answer: CrawlAnswer, for worker: Int) -> Duration {
        switch (open[worker]?.call, answer) {
        // A node that was cut off may not know the services yet.
        case (_, .retry), (.add, .notFound), (.lease, .notFound), (.recheck, .notFound), (.counts, .notFound):
            return pause(100...400)
        default: break
        }
        guard let (call, isFinalRead) = open.removeValue(forKey: worker) else { return .zero }
        let fits =
            switch worker {
            case _ where isFinalRead: takeRead(answer, to: call)
            case 0: takeForOperator(answer, to: call)
            case 1: liar?.take(answer, &record) ?? false
            default: volunteers[worker - 2].take(answer, isSteady: phase != .working, &record)
            }
        if !fits { record.wrongAnswers.append(CrawlViolation(.run, "\(call) was answered with \(answer)")) }
        if isFinalRead { return .zero }
        if worker == 0, readings > 0, phase == .draining(idle: 1) { return Self.pauseBetweenReadings }
        return shouldEnd ? pause(10...40) : pause(40...160)
    }

    private mutating func pause(_ milliseconds: ClosedRange<Int>) -> Duration {
        .milliseconds(Int.random(in: milliseconds, using: &random))
    }

    private mutating func takeForOperator(_ answer: CrawlAnswer, to call: CrawlCall) -> Bool {
        guard case .draining(let idle) = phase else {
            let fits = crawlOperator.take(answer, to: call, &record)
            if crawlOperator.islands > 0 { phase = shouldEnd && record.tally.isEnough ? .draining(idle: 0) : .working }
            return fits
        }
        guard case .waiting(let count) = answer else { return false }
        phase = .draining(idle: count == 0 && liar == nil ? idle + 1 : 0)
        if phase == .draining(idle: 2 * CrawlService.allCases.count) { beginReading() }
        return true
    }

    // MARK: The final reading

    private mutating func beginReading() {
        phase = .reading
        accounts = [:]
        unread = (0..<crawlOperator.islands).flatMap { Island(number: $0).names }.map(CrawlCall.user)
    }

    private mutating func takeRead(_ answer: CrawlAnswer, to call: CrawlCall) -> Bool {
        switch (call, answer) {
        case (.user, .notFound): return takeRead(.user(Account()), to: call)
        case (.user(let name), .user(let account)):
            accounts[name] = account
            unread += [CrawlCall.Direction.out, .in].map { .relations(name, $0, cursor: nil, limit: Self.pageSize) }
        case (.relations, .notFound): break
        case (.relations(let name, let direction, _, let limit), .relations(let page, let next)):
            if direction == .out { accounts[name]?.outgoing += page } else { accounts[name]?.incoming += page }
            if let next { unread.append(.relations(name, direction, cursor: next, limit: limit)) }
        default: return false
        }
        if unread.isEmpty, !open.values.contains(where: \.isFinalRead) {
            readings += 1
            record.accounts = accounts
            phase = record.violations.isEmpty || readings == Self.mostReadings ? .finished : .draining(idle: 0)
        }
        return true
    }
}

/// Creates the services, and then keeps the volunteers busy with the newest islands.
private struct CrawlOperator {
    /// New work is added while fewer tasks of each service wait.
    private static let backlog = 10

    private(set) var islands = 0
    private var random: SplitMix64
    private var plan = CrawlService.allCases.map(CrawlCall.create)
    private var isBusy = false
    private var rounds = 0

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    mutating func next(_ record: inout CrawlRecord) -> CrawlCall {
        if plan.isEmpty {
            plan = (isBusy ? [] : round(record.ledger)) + CrawlService.allCases.map(CrawlCall.counts)
            isBusy = false
        }
        if case .delete(let name, _) = plan[0] { record.ledger.possiblyDeleted.insert(name) }
        return plan.removeFirst()
    }

    private mutating func round(_ ledger: Ledger) -> [CrawlCall] {
        defer { rounds += 1 }
        if rounds.isMultiple(of: 7) { return [.add(Island(number: islands).seed)] }
        let names = (0..<islands).suffix(2).flatMap { Island(number: $0).names }
            .filter { !ledger.possiblyDeleted.contains($0) }.shuffled(using: &random)
        let checked = names.filter { !ledger.reports(about: $0, .lists).isEmpty }
        guard let user = checked.first else { return [] }
        var calls: [CrawlCall] = [
            .recheck(Array(checked.prefix(3)), .lists),
            .recheck(Array(checked.prefix(2)), random.happens(50) ? .verdicts : .pairs),
            .relations(user, .out, cursor: nil, limit: 1000),
        ]
        // The user is being checked now. A seed is never deleted: a late copy of its addition could bring it back.
        let listed = ledger.reports(about: user, .lists).last?.related.sorted().randomElement(using: &random)
        if random.happens(35), let name = random.happens(40) ? user : listed, Island.depth(of: name) > 0 {
            calls.insert(.delete(name, block: random.happens(50)), at: 2)
        }
        return calls
    }

    /// Returns whether the answer fits the call.
    mutating func take(_ answer: CrawlAnswer, to call: CrawlCall, _ record: inout CrawlRecord) -> Bool {
        switch (call, answer) {
        case (.add, .done): islands += 1
        case (.counts, .waiting(let count)): if count >= Self.backlog { isBusy = true }
        case (.delete(let name, _), .done):
            record.ledger.deleted.insert(name)
            record.tally.deletions += 1
        case (.relations(let user, _, _, _), .relations(let page, let next)):
            if next == nil { record.wrongAnswers += CrawlRules(record.ledger).checkOpenRelations(user, page) }
        case (.create, .done), (.recheck, .done), (.delete, .notFound), (.relations, .notFound): break
        default: return false
        }
        return true
    }
}
