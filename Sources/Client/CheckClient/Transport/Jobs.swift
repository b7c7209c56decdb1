import API
import Synchronization

extension ClusterClient {
    /// The job of the call that this task makes.
    @TaskLocal static var currentJob: String?
    private static let jobPoll: Duration = .milliseconds(500)

    /// Makes a call that goes through a whole dataset, and passes on its progress meanwhile.
    ///
    /// A proxy may give up on such a call. It is repeated for as long as the node works on it, and the node does the work once.
    ///
    /// - Parameter perform: sends the call. It is told whether the node has it already.
    package func asJob<Answer, Result>(
        _ call: Call<Answer>, showing show: @escaping @Sendable (JobStatus) -> Void,
        _ perform: (Call<Answer>, _ isRepeat: Bool) async throws -> Result
    ) async throws -> Result {
        let id: String = String(UInt64.random(in: 1 ... .max), radix: 16)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask {
                while true {
                    try await Task.sleep(for: Self.jobPoll)
                    if let job = await self.status(ofJob: id), job.state == "running" { show(job) }
                }
            }
            var last: JobStatus?
            while true {
                do {
                    return try await Self.$currentJob.withValue(id) {
                        try await perform(call.asking("job", id), last != nil)
                    }
                } catch ClientError.unreachable(let reason) {
                    guard last?.state != "done", let job = await status(ofJob: id) else {
                        throw ClientError.unreachable(reason)
                    }
                    last = job
                    try await Task.sleep(for: Self.jobPoll)
                }
            }
        }
    }

    /// Only the node that has the call knows its job.
    func status(ofJob id: String) async -> JobStatus? {
        try? await exchange(.job(id), onlyAt: preferred.load(ordering: .relaxed) % routes.count).answer
    }
}
