import API
import Coordinator
import Datasets
import HTTPServer
import NIOHTTP1
import Synchronization
import Values

/// The long calls at this node that their callers have named with `job` (I31).
///
/// Such a call is answered when its work is done, like any other. But the work has a task of its own. So its progress can be
/// asked for, and a repeat of the call gets the same answer, as after a proxy has given up.
final class NodeJobs: Sendable {
    private struct Key: Hashable {
        let caller: Caller
        let id: JobID
    }

    private struct Job {
        /// Tells a repeat from another call with the same id.
        let request: [String]
        let isRead: Bool
        let meter: WorkMeter
        let stale: StaleRead?
        let work: Task<Answer, any Error>
        let begun: ContinuousClock.Instant = .now
        var askedAt: ContinuousClock.Instant = .now
        /// The connection of the latest call.
        var presence: PeerPresence?
        var isDone: Bool = false

        var isRecent: Bool { askedAt.duration(to: .now) < NodeJobs.patience }
    }

    static let parameter: QueryParameter = QueryParameter(
        "job", .text(JSONStringRule("up to 16 hex digits", pattern: "^[0-9A-Fa-f]{1,16}$") { JobID($0) != nil }),
        "a new random id; /v1/jobs/{id} at this node then shows the progress, and a repeat joins the call")

    /// An answer is kept for this long. A read without a connection goes on for as long after the last call about it.
    private static let patience: Duration = .seconds(30)
    /// The answer to a read may be a large file.
    private static let keptReads: Int = 8

    private let jobs: Mutex<[Key: Job]> = Mutex([:])
    private let scratchFolder: String

    init(scratchFolder: String) { self.scratchFolder = scratchFolder }

    /// The same route with the parameter `job`.
    func long(_ route: Route) -> Route {
        var long: Route = route
        long.query.append(Self.parameter)
        long.perform = { [self] call in
            if let id = call.query["job"].flatMap({ JobID($0) }) { return try await answer(call, of: route, as: id) }
            guard route.method == .GET else { return try await route.perform(call) }
            return try await whileCallerWaits { try await route.perform(call) }
        }
        return long
    }

    /// `nil` unless this node has the job. One whose failure may pass is forgotten, so that a repeat tries again.
    func status(of id: JobID, for call: Call) async throws -> JobStatus? {
        try await call.run(AuthenticationCall(as: .operator))
        let job: Job? = jobs.withLock { jobs in
            jobs[Key(caller: call.caller, id: id)]?.askedAt = .now
            return jobs[Key(caller: call.caller, id: id)]
        }
        guard let job else { return nil }
        let share: Double = job.meter.share
        return .with {
            ($0.id, $0.state) = (id.description, job.isDone ? "done" : "running")
            $0.percent = job.isDone ? 100 : min(99, Int(100 * share))
            guard !job.isDone, share >= 0.01 else { return }
            $0.timeLeftSeconds = (job.begun.duration(to: .now) / .seconds(1) * (1 - share) / share).rounded(.up)
        }
    }

    private func answer(_ call: Call, of route: Route, as id: JobID) async throws -> Answer {
        try await call.run(AuthenticationCall(as: .operator))
        var call: Call = call
        let meter = WorkMeter()
        call.meter = meter
        let key = Key(caller: call.caller, id: id)
        let request: [String] =
            [route.method.rawValue, route.path.text, "\(call.json?.canonicalDigest ?? [])"] + call.parameters
            + call.query.pairs.sorted()
        let job: Job? = jobs.withLock { jobs in
            var job: Job =
                jobs[key]
                ?? Job(
                    request: request, isRead: route.method == .GET, meter: meter, stale: call.stale,
                    work: start(call, of: route, as: key))
            guard job.request == request else { return nil }
            (job.askedAt, job.presence) = (.now, PeerPresence.current)
            jobs[key] = job
            return job
        }
        guard let job else { throw Refusal.conflict("another call has this job's id; choose a new one") }
        let answer: Answer = try await job.work.value
        call.stale?.note(job.stale?.bound ?? 0)
        return answer
    }

    private func start(_ call: Call, of route: Route, as key: Key) -> Task<Answer, any Error> {
        Task.detached { [self] in
            do {
                let answer: Answer = try await perform(call, of: route, as: key)
                keepAnswer(of: key)
                return answer
            } catch {
                // The repeat of an upload has no file, so it could not find the cause again.
                if route.method != .GET, Self.isFinal(error) {
                    keepAnswer(of: key)
                } else {
                    jobs.withLock { $0[key] = nil }
                }
                throw error
            }
        }
    }

    private static func isFinal(_ error: any Error) -> Bool {
        let problem: HTTPProblem? =
            (error as? Refusal).map { HTTPProblem($0, trace: "") } ?? (error as? MalformedCall)?.problem ?? error
            as? HTTPProblem
        return [400, 409, 413, 422].contains(problem?.status)
    }

    private func perform(_ call: Call, of route: Route, as key: Key) async throws -> Answer {
        guard route.method == .GET else { return try await route.perform(call) }
        let isWanted: @Sendable () -> Bool = { [self] in
            jobs.withLock { $0[key].map { $0.isRecent || $0.presence?.isGone == false } } ?? false
        }
        return try await whileWanted(isWanted) { [scratchFolder] in
            try await route.perform(call).withLength(scratchFolder: scratchFolder)
        }
    }

    private func keepAnswer(of key: Key) {
        jobs.withLock { jobs in
            jobs[key]?.isDone = true
            jobs[key]?.askedAt = .now
            let done: [(key: Key, value: Job)] = jobs.filter { $0.value.isDone && $0.value.isRead }.sorted {
                $0.value.askedAt > $1.value.askedAt
            }
            for (old, _) in done.dropFirst(Self.keptReads) { jobs[old] = nil }
        }
        Task.detached { [self] in
            try await Task.sleep(for: Self.patience)
            jobs.withLock { if $0[key]?.isDone == true { $0[key] = nil } }
        }
    }
}
