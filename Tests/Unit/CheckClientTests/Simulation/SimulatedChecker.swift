import CheckClient

/// Decides what a checker says in each run.
final class SimulatedChecker {
    /// What one run does.
    struct Script {
        /// The volunteer's inputs, each with the seconds since the one before. A run that hangs lacks its end.
        var lines: [(delay: Double, input: VolunteerInput)] = []
        /// The look-ups that count toward the volunteer's limits.
        var cost = 0
    }

    /// A program that has never worked gets this one as its control, unless it reads lists.
    static let controlAccount: String = "X"

    /// Fails the runs with these numbers, counted from 1.
    var failingRuns: ClosedRange<Int>?
    /// Fails every run in this time, in seconds from the start.
    var outage: Range<Double>?
    /// Whether a program still answers the control and its earlier accounts during the outage.
    var keepsAnswers: Bool = false
    /// How often each account was in a run.
    private(set) var lookUps: [String: Int] = [:]
    /// When the first page of each list was asked for, in seconds from the start, and with which size.
    private(set) var readings: [String: [(seconds: Double, pageSize: Int)]] = [:]
    /// The accounts about which it has said something.
    private(set) var mentioned: Set<String> = []
    /// The accounts that the volunteer may give up, because the checker left them out, hung on them, or kept failing.
    private(set) var excused: Set<String>

    private let plan: VolunteerPlan
    private let timeline: Timeline
    private let accounts: [String: SimulatedAccount]
    private var runs = 0
    private var failures: [String: Int] = [:]

    init(_ plan: VolunteerPlan, on timeline: Timeline) {
        self.plan = plan
        self.timeline = timeline
        accounts = Dictionary(uniqueKeysWithValues: plan.accounts.map { ($0.name, $0) })
        excused = Set(plan.accounts.filter { $0.quirk != nil }.map(\.name))
    }

    func script(for run: String, on users: [UserReference], page: ListJob.Page?) -> Script {
        runs += 1
        let asked = users.compactMap { accounts[$0.screenName] }
        for user in users { lookUps[user.screenName, default: 0] += 1 }
        if let page, page.cursor == nil {
            readings[asked[0].name, default: []].append((timeline.now - timeline.start, page.size))
        }
        let isCached = keepsAnswers && asked.allSatisfy { mentioned.contains($0.name) }
        let isDown = outage?.contains(timeline.now - timeline.start) == true && !isCached
        let fails = isDown || failingRuns?.contains(runs) == true || timeline.strikes(.checkerFails)
        if users.first?.screenName == Self.controlAccount { return runControl(run, fails: fails) }
        if isDown, plan.kind.platform == nil {
            return Script(lines: [(0.2, .runEnded(run: run, failure: "exit status 1"))], cost: asked.count)
        }
        return plan.kind.platform == nil
            ? runProgram(run, on: asked, fails: fails) : askPlatform(run, about: asked, page: page, fails: fails)
    }

    private func noteFailure(on account: SimulatedAccount) {
        failures[account.name, default: 0] += 1
        if failures[account.name] == Limits.checkerFailures { excused.insert(account.name) }
    }

    // MARK: A program

    private func runProgram(_ run: String, on asked: [SimulatedAccount], fails: Bool) -> Script {
        let hangs = !fails && timeline.strikes(.checkerHangs)
        let crash = asked.firstIndex { $0.quirk == .crashesChecker }
        var end = plan.failsAtEnd ? nil : crash
        if fails || hangs { end = .random(in: 0...(end ?? asked.count - 1), using: &timeline.random) }
        if plan.answersInBatches, end != nil { end = 0 }
        let omitted = timeline.strikes(.checkerOmits) ? asked[0].name : nil
        if let omitted { excused.insert(omitted) }

        var script = Script(cost: asked.count)
        for account in asked.prefix(end ?? .max) where account.quirk == nil && account.name != omitted {
            script.lines += results(for: account).map { (timeline.random.seconds(0...0.6), .found(run: run, $0)) }
        }
        if let end {
            // It breaks off in the middle of a list.
            let begun = asked[end].follows == nil ? [] : results(for: asked[end]).dropLast()
            script.lines += begun.map { (0.1, .found(run: run, $0)) }
            if hangs { excused.insert(asked[end].name) } else if asked.count == 1 { noteFailure(on: asked[0]) }
        }
        if !hangs {
            script.lines.append((0.2, .runEnded(run: run, failure: (end ?? crash).map { _ in "exit status 1" })))
        }
        return script
    }

    private func runControl(_ run: String, fails: Bool) -> Script {
        guard !fails else { return Script(lines: [(0.2, .runEnded(run: run, failure: "exit status 1"))], cost: 1) }
        timeline.require(plan.kind == .programForVerdicts, "a control asks for a list of unknown length")
        let result = CheckResult(screenName: Self.controlAccount, verdict: .dm)
        return Script(lines: [(0.3, .found(run: run, result)), (0.2, .runEnded(run: run, failure: nil))], cost: 1)
    }

    private func results(for account: SimulatedAccount) -> [CheckResult] {
        mentioned.insert(account.name)
        guard let follows = account.follows else {
            return [CheckResult(screenName: account.name, verdict: account.verdict)]
        }
        return stride(from: 0, through: follows, by: plan.usersPerPage).map { first in
            let end = first + plan.usersPerPage
            let part = ListPart(account.followed(first..<min(end, follows)), isLast: end > follows)
            return CheckResult(screenName: account.name, outcome: .listed, list: part)
        }
    }

    // MARK: A platform

    private func askPlatform(_ run: String, about asked: [SimulatedAccount], page: ListJob.Page?, fails: Bool) -> Script
    {
        let delay = timeline.random.seconds(0.1...4)
        if fails { return Script(lines: [(delay, .platformFailed(run: run, .temporary("status 503")))]) }
        if timeline.strikes(.rateLimit) {
            return Script(lines: [(delay, .platformFailed(run: run, .wait(seconds: timeline.random.seconds(1...120))))])
        }
        // X also charges for the names in a page, and for an answer that never arrives.
        let isPaid = plan.kind == .x
        if timeline.strikes(.checkerHangs) {
            let failure = PlatformFailure.temporary("no answer in time", mayBeCharged: true)
            let cost = page.map { entries(of: $0, of: asked[0]).count } ?? asked.count
            return Script(lines: [(30, .platformFailed(run: run, failure))], cost: isPaid ? cost : 0)
        }

        var inputs: [VolunteerInput]
        var cost: Int
        if let page {
            let range = entries(of: page, of: asked[0])
            let next = range.upperBound == asked[0].follows ? nil : String(range.upperBound)
            inputs = [.step(run: run, .page(asked[0].followed(range), read: range.count, next: next))]
            cost = isPaid ? range.count : 0
        } else {
            let omits = timeline.strikes(.checkerOmits)
            if omits { noteFailure(on: asked[0]) }
            inputs = asked.dropFirst(omits ? 1 : 0).map { lookUp($0, in: run) }
            cost = isPaid ? asked.count : inputs.count
        }
        inputs.append(.runEnded(run: run, failure: nil))
        return Script(lines: inputs.enumerated().map { ($0 == 0 ? delay : 0, $1) }, cost: cost)
    }

    private func entries(of page: ListJob.Page, of account: SimulatedAccount) -> Range<Int> {
        timeline.require(page.size > 0, "it asks for an empty page")
        let first = page.cursor.flatMap { Int($0) } ?? 0
        return first..<min(first + min(page.size, plan.usersPerPage), account.follows ?? 0)
    }

    /// `PersistentChecker` skips an account that makes a platform fail.
    private func lookUp(_ account: SimulatedAccount, in run: String) -> VolunteerInput {
        guard account.quirk == nil else { return .skipped(run: run, screenName: account.name) }
        mentioned.insert(account.name)
        guard let follows = account.follows else { return .found(run: run, results(for: account)[0]) }
        let size = account.isListShort ? follows + 20 : follows
        return .step(run: run, .account(id: String(account.number + 1), size: size), of: account.name)
    }
}
