import CheckClient
import CommandIO
import Synchronization

extension ClusterOptions {
    /// Makes a call that may start a job, shows the job's progress, and then the answer with the job's total.
    ///
    /// - Parameter total: the field of the answer that counts the new tasks.
    func show<Answer>(_ call: Call<Answer>, total: String, of job: (Answer) -> JobStatus?, _ render: (Answer) -> String)
        async throws
    {
        let answer: Verbatim<Answer> = try await connected { client in
            Terminal.progress("scanning the users")
            defer { Terminal.endProgress() }
            let first: Verbatim<Answer> = try await client.begin(call.verbatim)
            guard let running = job(first.value), case .object(var fields) = first.json else { return first }
            Terminal.printError("dmcheck: \(running.progress); the job goes on even if this command is stopped")
            let ended: JobStatus = try await client.poll(
                .job(running.id), within: .day, statusCommand: advice("counts")
            ) {
                $0.state == "done" ? nil : $0.progress
            }
            (fields[total], fields["job"]) = (.integer(Int64(ended.queued)), nil)
            return try JSONCoding.decode(Verbatim<Answer>.self, from: JSONCoding.encode(JSONValue.object(fields)))
        }
        Terminal.output(json ? try answer.json.line : render(answer.value))
    }
}

extension ClusterOptions {
    /// Makes a call that goes through a whole dataset, and shows its progress.
    ///
    /// - Parameter activity: such as "rechecking".
    func answer<Answer>(to call: Call<Answer>, while activity: String) async throws -> Verbatim<Answer> {
        try await connected { client in
            try await client.showingProgress(of: call.verbatim, activity) { named, _ in try await client.send(named) }
        }
    }
}

extension ClusterClient {
    /// Without a terminal, the progress is printed at this interval.
    private static let progressInterval: Duration = .seconds(30)

    /// See `asJob`.
    func showingProgress<Answer, Result>(
        of call: Call<Answer>, _ activity: String, _ perform: (Call<Answer>, _ isRepeat: Bool) async throws -> Result
    ) async throws -> Result {
        let printedAt: Mutex<ContinuousClock.Instant> = Mutex(.now)
        let show: @Sendable (JobStatus) -> Void = { job in
            // An upload shows how much of its file it has sent, until the node can tell more.
            guard job.percent > 0 else { return }
            let left: String = job.timeLeftSeconds.map { ", about \(Wording.duration(seconds: $0)) left" } ?? ""
            Terminal.progress("\(activity): \(job.percent) %\(left)")
            printedAt.withLock { last in
                guard !Terminal.showsProgress, last.duration(to: .now) >= Self.progressInterval else { return }
                Terminal.printError("\(activity): \(job.percent) %\(left)")
                last = .now
            }
        }
        defer { Terminal.endProgress() }
        return try await asJob(call, showing: show, perform)
    }

    /// Names the job, so that the call starts no second one if it has to be repeated.
    fileprivate func begin<Answer>(_ call: Call<Answer>) async throws(ClientError) -> Answer {
        try await send(call.asking("job", String(UInt64.random(in: 1 ... .max), radix: 16)))
    }
}

extension JobStatus {
    fileprivate var progress: String { "\(percent) % of the users seen, \(queued) queued" }
}
