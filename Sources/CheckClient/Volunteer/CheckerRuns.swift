/// The checker's active runs, one per lease.
///
/// They are unstructured tasks, so that each can be cancelled separately. ``end()`` waits for all of them.
struct CheckerRuns {
    private let checker: any Checker
    private let feed: AsyncStream<VolunteerInput>.Continuation
    private var runs: [String: Task<Void, Never>] = [:]

    init(checker: any Checker, feed: AsyncStream<VolunteerInput>.Continuation) {
        self.checker = checker
        self.feed = feed
    }

    mutating func begin(_ lease: String, _ users: [UserReference]) {
        let (checker, feed) = (checker, feed)
        runs[lease] = Task {
            var failure: String?
            do {
                try await checker.check(users) { line in
                    switch line {
                    case .result(let result): feed.yield(.found(lease: lease, result))
                    case .remark(let text): feed.yield(.remark(lease: lease, text))
                    case .skipped(let name): feed.yield(.skipped(lease: lease, screenName: name))
                    case .pause(let seconds): feed.yield(.rateLimited(seconds: seconds))
                    }
                }
            } catch let failure as PlatformFailure where !Task.isCancelled {
                feed.yield(.platformFailed(lease: lease, failure))
                return
            } catch {
                failure = Task.isCancelled ? nil : String(describing: error)
            }
            feed.yield(.runEnded(lease: lease, failure: failure))
        }
    }

    func abandon(_ lease: String) { runs[lease]?.cancel() }

    mutating func ended(_ lease: String) { runs[lease] = nil }

    /// Ends all runs and waits until they are over.
    mutating func end() async {
        for run in runs.values { run.cancel() }
        for run in runs.values { await run.value }
        runs = [:]
    }
}
