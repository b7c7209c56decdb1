import Synchronization

/// The checker's active runs, by their names.
///
/// They are unstructured tasks, so that each can be cancelled separately. ``end()`` waits for all of them.
struct CheckerRuns {
    private let checker: any Checker
    private let feed: AsyncStream<VolunteerInput>.Continuation
    private let gate = Gate()
    private var runs: [String: Task<Void, Never>] = [:]

    init(checker: any Checker, feed: AsyncStream<VolunteerInput>.Continuation) {
        self.checker = checker
        self.feed = feed
    }

    mutating func begin(_ name: String, _ users: [UserReference]) {
        begin(name) { [checker, feed] in try await checker.check(users) { feed.yield($0.input(for: name)) } }
    }

    mutating func begin(_ name: String, _ job: ListJob) {
        begin(name) { [checker, feed, gate] in
            try await checker.list(job) { line in
                feed.yield(line.input(for: name))
                await gate.pass()
            }
        }
    }

    /// Suspends the runs for lists after their next line, or resumes them.
    func setPaused(_ isPaused: Bool) { gate.setClosed(isPaused) }

    private mutating func begin(_ name: String, _ run: @escaping @Sendable () async throws -> Void) {
        runs[name] = Task { [feed] in
            var failure: String?
            do {
                try await run()
            } catch let failure as PlatformFailure where !Task.isCancelled {
                feed.yield(.platformFailed(run: name, failure))
                return
            } catch {
                failure = Task.isCancelled ? nil : error.inWords
            }
            feed.yield(.runEnded(run: name, failure: failure))
        }
    }

    func abandon(_ name: String) { runs[name]?.cancel() }

    mutating func ended(_ name: String) { runs[name] = nil }

    /// Ends all runs and waits until they are over.
    mutating func end() async {
        for run in runs.values { run.cancel() }
        for run in runs.values { await run.value }
        runs = [:]
    }
}

/// Suspends tasks while it is closed.
private final class Gate: Sendable {
    /// `nil` while the gate is open.
    private let waiters = Mutex<[AsyncStream<Void>.Continuation]?>(nil)

    func setClosed(_ isClosed: Bool) {
        guard !isClosed else { return waiters.withLock { $0 = $0 ?? [] } }
        for waiter in waiters.withLock({ $0.take() }) ?? [] { waiter.finish() }
    }

    /// Returns when the gate is open or the task is cancelled.
    func pass() async {
        let (opening, waiter) = AsyncStream.makeStream(of: Void.self)
        guard waiters.withLock({ $0?.append(waiter) != nil }) else { return }
        for await _ in opening {}
    }
}

extension CheckerLine {
    /// The line as an input of the volunteer.
    package func input(for name: String) -> VolunteerInput {
        switch self {
        case .result(let result): .found(run: name, result)
        case .step(let step, let user): .step(run: name, step, of: user)
        case .remark(let text): .remark(run: name, text)
        case .skipped(let user): .skipped(run: name, screenName: user)
        case .pause(let seconds): .rateLimited(seconds: seconds)
        }
    }
}
