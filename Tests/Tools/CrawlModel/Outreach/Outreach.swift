import SeededRandom

/// A workload for senders, groups, contacts and private leases, shared by the chaos run and the simulation.
///
/// An organiser goes through one ``Season`` after the other, and two volunteers do the work. After each month the
/// organiser waits until the cluster is at rest, and compares its datasets with the model. Only then does the town change.
///
/// Like the ``Crawl``, it does no I/O. Its driver runs one loop for each of ``workers``: it asks ``next(for:at:)``, makes
/// that call, passes the answer to ``take(_:for:at:)``, and waits for the time returned. Times count from any fixed moment.
package struct Outreach: Sendable {
    private struct OpenCall {
        let call: OutreachCall
        var timing: ExpectedContacts.Timing
    }

    /// The organiser and the volunteers.
    package static let workers: Range<Int> = 0..<3
    private static let firstClient: Int = 5_000_000
    /// How long after an attempt without an answer a copy of it may arrive.
    private static let horizon: Duration = .seconds(30)

    /// While it rests, it begins no call. It must rest while the cluster's time is wrong, because the model cannot say
    /// which answers are then fresh, or to which month a change belongs.
    package var isResting: Bool = false

    private var desk = OutreachDesk()
    private var organiser: Organiser
    private var volunteers: [OutreachVolunteer]
    private var random: SplitMix64
    /// Each worker's call that has no definite answer yet.
    private var open: [Int: OpenCall] = [:]

    /// - Parameter waitsForDeadlines: whether abandoned private leases are left to expire, which takes a minute each.
    package init(seed: UInt64, waitsForDeadlines: Bool = false) {
        random = SplitMix64(seed: seed ^ 0x0712_EAC4)
        organiser = Organiser(seed: random.next())
        volunteers = Self.workers.dropFirst().map {
            OutreachVolunteer(
                client: Self.firstClient + $0, stride: Self.workers.count, waitsForDeadlines: waitsForDeadlines)
        }
    }

    package var record: OutreachRecord { desk.record }
    /// The organiser also stops at the first violation, because the model cannot be trusted after it. The volunteers go
    /// on, since a late copy of a recheck can still make work.
    package var isFinished: Bool { desk.record.waitsFor == nil || !desk.record.findings.isEmpty }

    /// Ends the work after this month. The first season still gets one recheck, and its last two stages.
    package mutating func end() { organiser.shouldEnd = true }

    /// Whether every call has a definite answer, or no longer needs one.
    package var isQuiet: Bool { open.keys.allSatisfy { $0 == 0 && isFinished } }

    /// Notes that the private leases that are held now may end early, and that the cluster's own work may be delayed.
    package mutating func noteWrongClocks() {
        for index in desk.held.indices { desk.held[index].mayEndEarly = true }
        desk.activity += 1
    }

    /// The worker's next call, or `nil` if it has nothing to do now.
    package mutating func next(for worker: Int, at now: Duration) -> OutreachCall? {
        if worker == 0, isFinished { return nil }
        if open[worker] == nil, !isResting {
            let isAtWork = volunteers.contains(where: \.isAtWork)
            let call =
                worker == 0
                ? organiser.next(at: now, volunteersAreAtWork: isAtWork, &desk) : volunteers[worker - 1].next(&desk)
            open[worker] = call.map { OpenCall(call: $0, timing: (now, nil)) }
        }
        return open[worker]?.call
    }

    /// Notes that an attempt of the worker's call may have been applied without an answer, or may still be.
    package mutating func noteUnknownOutcome(for worker: Int, at now: Duration) {
        open[worker]?.timing.mayRecurUntil = now + Self.horizon
    }

    /// Handles the answer to the worker's call. Returns the pause before its next one.
    package mutating func take(_ answer: OutreachAnswer, for worker: Int, at now: Duration) -> Duration {
        if case .retry = answer { return pause(100...400) }
        guard let sent = open.removeValue(forKey: worker) else { return .zero }
        let fits =
            worker == 0
            ? organiser.take(answer, to: sent.call, sent.timing, at: now, &desk)
            : volunteers[worker - 1].take(answer, sent.timing, at: now, &desk)
        if !fits, !isFinished { desk.report(.run, "\(sent.call) was answered with \(answer)") }
        let isWaiting = worker == 0 ? organiser.isWaiting : volunteers[worker - 1].emptyAnswers > 1
        return isWaiting ? pause(100...300) : pause(2...20)
    }

    private mutating func pause(_ milliseconds: ClosedRange<Int>) -> Duration {
        .milliseconds(Int.random(in: milliseconds, using: &random))
    }
}

/// Makes the calls of each stage, and then compares the season's datasets with the model.
private struct Organiser {
    /// One comparison of a season. It counts only if no volunteer has done anything meanwhile.
    private struct Audit {
        let season: Int
        let activity: Int
        var calls: [OutreachCall]
    }

    /// Comparisons that have failed, with no work in between.
    private struct Difference {
        let since: Duration
        let activity: Int
        var comparisons: Int = 0
    }

    /// Deletions reach the shards in the background. So a difference is a violation only if this many comparisons show
    /// one, over so long a time, with no work in between.
    private static let patience: (comparisons: Int, time: Duration) = (8, .seconds(20))

    var shouldEnd: Bool = false
    /// Whether the last answer has shown that it has to wait.
    private(set) var isWaiting: Bool = false
    private var random: SplitMix64
    private var steps: [Season.Step] = [.call(.configure)]
    /// The seasons that must be compared before the next stage.
    private var unaudited: [Int] = []
    private var audit: Audit?
    private var difference: Difference?
    private var isInLastAudit: Bool = false

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    // MARK: Calls

    mutating func next(at now: Duration, volunteersAreAtWork: Bool, _ desk: inout OutreachDesk) -> OutreachCall? {
        while let step = steps.first {
            switch step {
            case .call(let call): return call
            case .awaitVerdicts(let name): return .progress(name)
            case .edit(let kind): steps[0] = .call(desk.seasons[desk.seasons.count - 1].call(for: kind))
            case .pausePrivateWork(let isPaused):
                desk.isPrivateWorkPaused = isPaused
                steps.removeFirst()
            }
        }
        if volunteersAreAtWork || audit?.activity != desk.activity { audit = nil }
        if let audit, audit.calls.isEmpty {
            self.audit = nil
            difference = nil
            if !isInLastAudit { count(desk.seasons[audit.season], &desk.record.tally) }
            unaudited.removeFirst()
        }
        guard let season = unaudited.first else {
            beginStage(at: now, &desk)
            return nil
        }
        let datasets = desk.seasons[season].datasets
        guard !volunteersAreAtWork, datasets.allSatisfy(\.owed.isEmpty) else {
            desk.record.waitsFor = "the volunteers, \(place(season, desk))"
            return nil
        }
        let calls: [OutreachCall] = datasets.map { .progress($0.name) } + datasets.map { .read($0.name) } + [.marks]
        audit = audit ?? Audit(season: season, activity: desk.activity, calls: calls)
        return audit?.calls.first
    }

    private mutating func beginStage(at now: Duration, _ desk: inout OutreachDesk) {
        let last = desk.seasons.count - 1
        if isInLastAudit {
            desk.record.waitsFor = nil
        } else if shouldEnd, desk.record.tally.seasons > 0 {
            // What the earlier seasons have stored must have outlasted the failures since.
            isInLastAudit = true
            unaudited = Array(0..<last)
        } else if last >= 0, let next = desk.seasons[last].advance(at: now, isInHurry: shouldEnd) {
            steps = next
            unaudited = [last]
            let kinds: [Season.Stage: OutreachAnswer.PrivateLease.Kind] = [
                .firstRecheck: .members, .guestIsAway: .senders, .guestIsBack: .ties,
            ]
            desk.kindToAbandon = kinds[desk.seasons[last].stage]
        } else {
            desk.seasons.append(Season(number: last + 1, seed: random.next()))
            steps = desk.seasons[last + 1].uploads
            unaudited = [last + 1]
        }
    }

    private func count(_ season: Season, _ tally: inout OutreachRecord.Tally) {
        switch season.stage {
        case .upload, .firstRecheck, .guestIsAway, .guestIsBack, .memberIsDeleted: tally.months += 1
        case .hostIsDeleted: break
        case .datasetIsRemoved: tally.seasons += 1
        }
    }

    private func place(_ season: Int, _ desk: OutreachDesk) -> String {
        "in the stage \(desk.seasons[season].stage) of season \(season)"
    }

    // MARK: Answers

    /// Returns whether the answer fits the call.
    mutating func take(
        _ answer: OutreachAnswer, to call: OutreachCall, _ timing: ExpectedContacts.Timing, at now: Duration,
        _ desk: inout OutreachDesk
    ) -> Bool {
        isWaiting = false
        if let audit { return take(answer, to: call, in: audit, sentAt: timing.sentAt, at: now, &desk) }
        let last = desk.seasons.count - 1
        let isRepeated = timing.mayRecurUntil != nil
        switch (call, answer) {
        case (.configure, .done), (.add, .done), (.remove, .done), (.delete, .done), (.delete, .notFound): break
        case (.add, .conflict), (.remove, .notFound): guard isRepeated else { return false }
        case (.recheck(let name), .done):
            if let end = timing.mayRecurUntil,
                let index = desk.seasons[last].datasets.firstIndex(where: { $0.name == name })
            {
                desk.seasons[last].datasets[index].mayRecheckUntil = end
            }
        case (.progress(let name), .progress(_, let waiting)):
            desk.record.waitsFor = "\(waiting) verdicts of \(name), \(place(last, desk))"
            isWaiting = waiting > 0
        case (.unmark(let account), .done): desk.seasons[last].contacts.mark(account, false, timing)
        case (.edit(let name, let account, let edit), _):
            var note: OutreachAnswer.Note?
            if case .note(let found) = answer {
                note = found
            } else {
                guard case .conflict = answer else { return false }
            }
            let fault = desk.seasons[last].contacts.take(note, to: edit, of: account, in: name, timing)
            if let fault { desk.record.findings.append(fault) } else { desk.record.tally.edits += 1 }
        default: return false
        }
        if !isWaiting { steps.removeFirst() }
        return true
    }

    private mutating func take(
        _ answer: OutreachAnswer, to call: OutreachCall, in audit: Audit, sentAt: Duration, at now: Duration,
        _ desk: inout OutreachDesk
    ) -> Bool {
        let season = desk.seasons[audit.season]
        let dataset = season.datasets.first { call == .progress($0.name) || call == .read($0.name) }
        var fault: OutreachViolation?
        switch (dataset, answer) {
        case (let dataset?, .progress(let waiting, let forVerdict)):
            let open = dataset.canReadTies(in: season.town) ? waiting : forVerdict
            desk.record.waitsFor = "\(open) accounts of \(dataset.name), \(place(audit.season, desk))"
            isWaiting = open > 0
        case (let dataset?, .sheet(let sheet)):
            fault = season.fault(in: sheet, of: dataset)
            if fault == nil, sheet.latest != nil, dataset.hasKnownPeriod { desk.record.tally.periods += 1 }
        case (nil, .marks(let marked)): fault = season.fault(inMarks: marked)
        default: return false
        }
        if let fault {
            var seen =
                difference.flatMap { $0.activity == desk.activity ? $0 : nil }
                ?? Difference(since: now, activity: desk.activity)
            seen.comparisons += 1
            difference = seen
            let text = "\(fault.text), \(place(audit.season, desk))"
            desk.record.waitsFor = "the end of a difference: \(text)"
            if seen.comparisons >= Self.patience.comparisons, sentAt - seen.since >= Self.patience.time {
                desk.report(fault.rule, text)
            }
            isWaiting = true
        }
        if isWaiting { self.audit = nil } else { self.audit?.calls.removeFirst() }
        return true
    }
}
