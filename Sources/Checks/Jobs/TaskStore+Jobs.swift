extension TaskStore {
    /// Starts a durable job over all current users.
    func start(_ work: Job.Work, _ marking: Marking) throws -> Outcome {
        if let refusal = refusal(for: marking) { return .refused(refusal) }
        return .jobStarted(UInt64(try jobs.add(work, marking, lastUID: users.nextUID - 1).number))
    }

    /// One bounded step of the oldest job.
    func jobStep() throws {
        guard var job = try jobs.oldest() else { return }
        let batch =
            job.cursor < job.lastUID ? try users.users(job.cursor + 1...job.lastUID, limit: Limits.rowsPerEntry) : []
        guard let last = batch.last, refusal(for: job.marking) == nil else {
            return try jobs.finish(job)
        }
        let queue = try queues.queue(job.marking)
        let platform = platform(of: job.marking.service)
        for user in batch where user.name?.platform == platform {
            switch job.work {
            case .markUnmarked: _ = try mark(user, job.marking, queue)
            case .recheck(let moment):
                guard let key = try latest(from: user.last, service: job.marking.service),
                    let deciding = try currentVerdict(upTo: key, service: job.marking.service).sources.last,
                    deciding.at < moment, try !status(of: key).outcome.isWaiting
                else { continue }
                _ = try recheck(user, job.marking, queue)
            }
        }
        job.cursor = last.uid
        if job.cursor >= job.lastUID { try jobs.finish(job) } else { try jobs.move(job) }
    }
}
