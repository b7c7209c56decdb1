import CheckClient
import Synchronization
import TrustRules
import Values

/// Keeps the ``Outages`` that the runs of a node's checker show.
final class OutageWatch: Sendable {
    private struct State {
        var outages: Outages = Outages()
        var lastAnswer: Double = -.infinity
        var lastCause: String?
    }

    private let start: ContinuousClock.Instant = .now
    private let state: Mutex<State> = Mutex(State())

    /// Seconds since it was made.
    var now: Double { start.duration(to: .now) / .seconds(1) }
    var outages: Outages { state.withLock { $0.outages } }
    var secondsSinceAnswer: Double { now - state.withLock { $0.lastAnswer } }

    /// The checker, with its runs watched.
    func watching(_ checker: any Checker, on platform: Platform) -> any Checker {
        WatchedChecker(base: checker, platform: platform, watch: self)
    }

    /// A volunteer that has ended by itself confirms nothing, also in the services that it has not tried.
    func noteEnd(ofRunIn services: [ServiceName]) {
        let cause: String = state.withLock { $0.lastCause.take() } ?? "its volunteer has stopped; see its log"
        state.withLock { state in
            for service in services { state.outages.noteFailure(in: service, because: cause, at: now) }
        }
    }

    /// A run that was cancelled says nothing about the platform.
    private func noteFailure(in service: ServiceName, because cause: String) {
        guard !Task.isCancelled else { return }
        state.withLock {
            $0.outages.noteFailure(in: service, because: cause, at: now)
            $0.lastCause = cause
        }
    }

    /// - Parameters:
    ///   - isProof: whether an answer shows that the service works.
    ///   - run: must pass each line of the checker to its argument.
    fileprivate func watch(
        _ users: [UserReference], in service: ServiceName, isProof: Bool,
        _ run: (@escaping @Sendable (CheckerLine) -> Void) async throws -> Void
    ) async throws {
        let names: Set<String> = Set(users.map { $0.screenName.lowercased() })
        let unanswered: Mutex<Set<String>> = Mutex(names)
        do {
            try await run { line in
                let answered: Set<String> = line.answeredUsers(among: names)
                guard !answered.isEmpty else { return }
                unanswered.withLock { $0.subtract(answered) }
                self.state.withLock {
                    if isProof { $0.outages.noteAnswer(in: service, at: self.now) }
                    $0.lastAnswer = self.now
                }
            }
        } catch {
            if case PlatformFailure.wait(let seconds) = error {
                state.withLock { $0.outages.noteRateLimit(seconds: seconds, at: now) }
            } else {
                noteFailure(in: service, because: error.inWords)
            }
            throw error
        }
        guard !Task.isCancelled else { return }
        let skipped: Set<String> = unanswered.withLock { $0 }
        state.withLock {
            $0.outages.noteRun(in: service, skipping: skipped, hasAnswers: isProof && skipped != names, at: now)
        }
    }
}

extension CheckerLine {
    fileprivate func answeredUsers(among names: Set<String>) -> Set<String> {
        switch self {
        case .result(let result): names.intersection([result.screenName.lowercased()])
        case .step(_, let name): name.map { names.intersection([$0.lowercased()]) } ?? names
        case .skipped, .remark, .pause: []
        }
    }
}

private struct WatchedChecker: Checker {
    let base: any Checker
    let platform: Platform
    let watch: OutageWatch

    private var verdictService: ServiceName { Question.dm.service(on: platform) }

    func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
        // The platform's cache may answer the control look-up while it refuses all others.
        let isControl: Bool = users.map(\.screenName) == [platform.ownAccount.screenName]
        try await watch.watch(users, in: verdictService, isProof: !isControl) { note in
            try await base.check(users) { line in
                note(line)
                say(line)
            }
        }
    }

    func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        let service: ServiceName = ServiceName(job.service.name) ?? verdictService
        // Profiles may be readable while pages are not.
        try await watch.watch(job.users, in: service, isProof: job.page != nil) { note in
            try await base.list(job) { line in
                note(line)
                await say(line)
            }
        }
    }

    func close() async { await base.close() }
}
