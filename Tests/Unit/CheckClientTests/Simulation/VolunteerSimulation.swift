import CheckClient
import Foundation
import Invariants

import struct Values.PlatformTerms

/// Runs the real ``Volunteer`` in virtual time, in the place of `VolunteerRun`. A supervisor restarts it when it ends.
///
/// With the variable `DMCHECK_TRACE`, it prints every effect.
final class VolunteerSimulation {
    /// One start of the program.
    private final class Process {
        var volunteer: Volunteer
        var wakeAt: Double?
        /// The number of each unfinished run. Names are used again.
        var runs: [String: Int] = [:]

        init(_ configuration: VolunteerConfiguration) { volunteer = Volunteer(configuration) }
    }

    private static let isTraced = ProcessInfo.processInfo.environment["DMCHECK_TRACE"] != nil
    /// How long the rest may take when the last fault and the last wait for a limit are over. A lease whose grant was
    /// lost must expire first.
    private static let secondsToFinish = 600.0

    /// How long a node waits for a shard without a leader.
    private static let secondsForLeader: ClosedRange<Double> = 8...8.1

    let timeline: Timeline
    let cluster: ModelCluster
    let checker: SimulatedChecker
    let audit: VolunteerAudit
    private(set) var notices: [VolunteerNotice] = []
    private(set) var outcomes: [VolunteerOutcome] = []

    private let plan: VolunteerPlan
    private var process: Process?
    private var saved = SavedWork()
    private var starts = 0
    private var runs = 0
    /// A running process has a monotonic clock, so a step shows at the next start.
    private var clockOffset = 0.0
    private var asleepUntil = 0.0
    /// When the last known reason for a delay ends.
    private var delayedUntil: Double
    /// Ends a run in which the volunteer uses up its limits again and again.
    private var delaysLeft = 20

    init(_ plan: VolunteerPlan) {
        self.plan = plan
        timeline = Timeline(plan)
        cluster = ModelCluster(plan, on: timeline)
        checker = SimulatedChecker(plan, on: timeline)
        audit = VolunteerAudit(plan, on: timeline)
        delayedUntil = timeline.faultsEnd
    }

    var seconds: Double { timeline.now - timeline.start }

    /// The accounts of which it has said that they make the checker fail.
    var blamed: Set<String> { Set(notices.compactMap { if case .failsOn(let name, _) = $0 { name } else { nil } }) }

    /// Those, and the accounts that it has given back while the checker may have been down.
    var named: Set<String> {
        blamed.union(notices.compactMap { if case .givenBackInDoubt(let name, _) = $0 { name } else { nil } })
    }

    /// Runs until every account is answered or excused.
    func finish() {
        var open = plan.accounts.map(\.name)[...]
        run {
            open = open.drop {
                cluster.answered.contains($0) || checker.excused.contains($0) || cluster.lostForGood.contains($0)
            }
            return open.isEmpty || timeline.now > delayedUntil + Self.secondsToFinish
        }
        if timeline.findings.isEmpty { timeline.require(open.isEmpty, "\(open.first ?? "") has no answer") }
    }

    func run(until isOver: () -> Bool) {
        let violations = Invariant.violations {
            start()
            disturb()
            timeline.run(until: isOver)
        }
        timeline.require(violations.isEmpty, "violated: \(violations)")
    }

    // MARK: The process

    private func start() {
        starts += 1
        if timeline.strikes(.stepOfOwnClock) { clockOffset -= timeline.random.seconds(1...7200).rounded() }
        var configuration = plan.configuration
        configuration.keyPrefix = "start\(starts)"
        do {
            configuration.saved = try JSONCoding.decode(SavedWork.self, from: JSONCoding.encode(saved))
        } catch {
            timeline.require(false, "the saved work cannot be read: \(error)")
        }
        let started = Process(configuration)
        process = started
        audit.noteStart()
        give(.start, to: started)
    }

    func restart() {
        process = nil
        timeline.after(1...10, start)
    }

    private func disturb() {
        if timeline.strikes(.stepOfNodeClock) { cluster.clockOffset += timeline.random.seconds(-3600...3600) }
        if timeline.strikes(.lostShard) { loseShard() }
        if let process, timeline.now >= asleepUntil {
            if timeline.strikes(.sleep) {
                asleepUntil = timeline.now + (timeline.random.happens(20) ? 30_000 : timeline.random.seconds(5...120))
                allowDelay(asleepUntil - timeline.now)
            } else if timeline.strikes(.crash) {
                restart()
            } else if timeline.strikes(.stop) {
                give(.stop, to: process)
            }
        }
        if timeline.now < timeline.faultsEnd { timeline.after(0...20, disturb) }
    }

    /// With `--limit`, a volunteer waits for its last reports before it ends and is started again. So its shards return.
    private func loseShard() {
        if plan.configuration.limit == nil, timeline.random.happens(50) { return cluster.loseShard() }
        let seconds = timeline.random.seconds(5...300)
        cluster.loseShard(for: seconds)
        allowDelay(seconds)
    }

    private func allowDelay(_ seconds: Double) {
        if timeline.now > timeline.faultsEnd { delaysLeft -= 1 }
        if delaysLeft >= 0 { delayedUntil = max(delayedUntil, timeline.now + seconds) }
    }

    private func give(_ input: VolunteerInput, to receiver: Process) {
        guard receiver === process else { return }
        guard timeline.now >= asleepUntil else { return timeline.at(asleepUntil) { self.give(input, to: receiver) } }

        let now = timeline.now + clockOffset
        for effect in receiver.volunteer.handle(input, now: now) {
            if Self.isTraced { print(String(format: "%.2f", seconds), VolunteerAudit.text(of: effect)) }
            audit.record(effect)
            perform(effect, for: receiver)
        }
        audit.wakeEarly(receiver.volunteer, now: now, asked: receiver.wakeAt)
    }

    private func perform(_ effect: VolunteerEffect, for process: Process) {
        switch effect {
        case .call(let id, let call): send(call, id, from: process)
        case .check(let run, let users): begin(run, on: users, page: nil, in: process)
        case .list(let run, let job): begin(run, on: job.users, page: job.page, in: process)
        case .abandon(let run):
            guard process.runs.removeValue(forKey: run) != nil else { return }
            timeline.after(0...1) { self.give(.runEnded(run: run, failure: nil), to: process) }
        case .save(let work): saved = work
        case .wake(let time): setTimer(of: process, to: time)
        case .say(let notice): hear(notice)
        case .finished(let outcome):
            outcomes.append(outcome)
            restart()
        }
    }

    private func setTimer(of process: Process, to time: Double) {
        process.wakeAt = time
        timeline.at(time - clockOffset) {
            guard process.wakeAt == time else { return }
            guard self.timeline.now >= self.asleepUntil else {
                return self.timeline.at(self.asleepUntil) {
                    if process.wakeAt == time { self.setTimer(of: process, to: time) }
                }
            }
            process.wakeAt = nil
            self.give(.wake, to: process)
        }
    }

    private func hear(_ notice: VolunteerNotice) {
        notices.append(notice)
        switch notice {
        case .waiting(.dailyLimit, _): allowDelay(86_400)
        case .waiting(.window, _): allowDelay(Limits.windowSeconds / plan.configuration.speed)
        default: break
        }
    }

    // MARK: The network

    private func send(_ call: VolunteerCall, _ id: CallID, from process: Process) {
        audit.note(call, mentioned: checker.mentioned)
        func reply(_ answer: VolunteerAnswer, after seconds: ClosedRange<Double>, nodeTime: Date? = nil) {
            timeline.after(seconds) { self.give(.answer(id, answer, nodeTime: nodeTime), to: process) }
        }
        let silence = VolunteerAnswer.failed(.unreachable("no answer in time"))
        if timeline.strikes(.lostRequest) { return reply(silence, after: 0...15) }
        if timeline.strikes(.refusal) {
            let (slug, status) = timeline.random.happens(50) ? ("unavailable", 503) : ("rate-limited", 429)
            return reply(ModelCluster.refusal(slug, status, retryAfter: 1), after: 0...0.05)
        }

        func serve(mayWait: Bool) {
            let noLeader = ModelCluster.refusal("unavailable", 503, retryAfter: 1)
            if cluster.needsLostShard(call) { return reply(noLeader, after: Self.secondsForLeader) }
            let answer = cluster.answer(call)
            // A grant may be lost with its shard.
            if cluster.needsLostShard(call) { return reply(silence, after: 0...15) }

            if mayWait, let end = endOfWait(of: call, after: answer) {
                return timeline.at(end) { if process === self.process { serve(mayWait: false) } }
            }
            if timeline.strikes(.lostAnswer) { return reply(silence, after: 0...15) }
            let showsClock = plan.nodeShowsClock || call == .register
            let latest: Double = timeline.strikes(.lateAnswer) ? 14 : 0.05
            reply(answer, after: 0.01...latest, nodeTime: showsClock ? cluster.shownTime : nil)
        }
        timeline.after(0.01...0.05) { [self] in
            if timeline.strikes(.forgottenClient) { cluster.forgetClient() }
            serve(mayWait: true)
        }
    }

    /// `nil` if the node answers at once.
    private func endOfWait(of call: VolunteerCall, after answer: VolunteerAnswer) -> Double? {
        guard case .lease(let request, _) = call, case .granted(let grant) = answer, grant.reason == "noWork",
            let seconds = request.waitSeconds, seconds > 0
        else { return nil }
        return min(timeline.now + Double(seconds), cluster.nextWork(for: request))
    }

    // MARK: The checker

    private func begin(_ run: String, on users: [UserReference], page: ListJob.Page?, in process: Process) {
        runs += 1
        let number = runs
        timeline.require(process.runs.updateValue(number, forKey: run) == nil, "two runs are named \(run)")
        let most = plan.kind.platform?.requestsInFlight ?? plan.configuration.workers
        timeline.require(process.runs.count <= most, "it has too many runs at once")

        let script = checker.script(for: run, on: users, page: page)
        // A free request counts only when it is answered.
        let isFree = plan.kind == .bluesky
        let began = timeline.now
        if !isFree { audit.noteLookUps(script.cost, begunAt: began) }
        if script.lines.last?.input.endsRun != true { allowDelay(ModelCluster.longestLeaseSeconds) }
        var time = timeline.now
        for (delay, input) in script.lines {
            time += delay
            timeline.at(time) { [self] in
                guard process === self.process, process.runs[run] == number else { return }
                if input.endsRun { process.runs[run] = nil }
                if input.endsRun, isFree { audit.noteLookUps(script.cost, begunAt: began) }
                give(input, to: process)
            }
        }
    }
}

extension VolunteerInput {
    fileprivate var endsRun: Bool {
        switch self {
        case .runEnded, .platformFailed: true
        default: false
        }
    }
}
