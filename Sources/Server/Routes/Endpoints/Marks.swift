import API
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Tables
import Values

/// Marking users for a service, rechecking them, and counting.
extension Endpoints {
    var marks: [Route] {
        [
            Route(MarkUsers.self, handler: mark),
            Route(RecheckUsers.self, handler: recheck),
            Route(ShowJob.self) { operation, call in
                if let own = try await jobs.status(of: operation.id, for: call) { return own }
                return try await status(of: operation.id, for: call)
            },
            Route(CountTasks.self, handler: count),
        ]
    }

    private func count(_ operation: CountTasks, _ call: Call) async throws -> Counts {
        let services: TargetServices = targetServices(operation.service)
        var answer: Counts = self.answer(with: try await counts(of: services, for: call), of: operation.service)
        guard answer.pending + answer.bucketed > 0, let registry = environment.registry(),
            answer.leased == 0 || services.all.count > 1
                || registry.service(services.all[0])?.settings.trust == .sampled
        else { return answer }
        let reasons = try await WaitingReasons(
            registry: registry, totals: call.run(QueryCall.statistics()).totals, asking: access(call))
        let sentences: [String] = services.all.flatMap(reasons.sentences)
        if !sentences.isEmpty { answer.waitingFor = sentences }
        return answer
    }

    private func mark(_ operation: MarkUsers, _ call: Call) async throws -> MarkOutcome {
        let users: [ScreenName]? = if case .names(let users) = operation.users { try names(users) } else { nil }
        let id: JobID? = users == nil ? try jobID(operation.job) : nil
        let parts = try parts(of: users, service: operation.service, ask: operation.ask)
        let markings: [Marking] = parts.map { Marking(service: $0.service, lane: operation.priority ?? .normal) }
        var sum = MarkTally()
        if let id {
            sum.marked = try await call.run(all: markings.map { JobCall($0, id: id) }).reduce(0, +)
        } else {
            for tally in try await call.run(all: zip(parts, markings).map { MarkCall($0.users ?? [], $1) }) {
                sum.add(tally)
            }
            let keys: [ScreenName] = try await takeKeys(of: &sum.unknown, call)
            for (service, own) in try keys.isEmpty
                ? [] : self.parts(of: keys, service: operation.service, ask: operation.ask)
            {
                sum.add(try await call.run(MarkCall(own ?? [], Marking(service: service, lane: markings[0].lane))))
            }
        }
        let job: JobStatus? = if let id, !parts.isEmpty { try await status(of: id, for: call) } else { nil }
        return .with {
            // While the job runs, its count is incomplete, so the answer keeps the number of users that were unmarked
            // at its start.
            if let job, job.state == "done" { $0.marked = job.queued } else { ($0.marked, $0.job) = (sum.marked, job) }
            $0.already = sum.already
            $0.unknown = sum.unknown.inOrder(of: users ?? []).map(\.folded)
            $0.unsuitable = sum.unsuitable.inOrder(of: users ?? []).map(\.folded)
        }
    }

    private func recheck(_ operation: RecheckUsers, _ call: Call) async throws -> RecheckOutcome {
        guard (operation.users == nil) != (operation.olderThanSeconds == nil) else {
            throw MalformedCall(.invalidFields("Either users or olderThanSeconds must be given.", field: "users"))
        }
        let users = try operation.users.map(names)
        let id: JobID? = users == nil ? try jobID(operation.job) : nil
        let parts = try parts(of: users, service: operation.service, ask: operation.ask)
        let markings: [Marking] = parts.map { Marking(service: $0.service, lane: operation.priority ?? .normal) }
        var sum = RecheckTally()
        if let id, let seconds = operation.olderThanSeconds {
            let jobs: [JobCall] = markings.map { JobCall($0, olderThanSeconds: seconds, id: id) }
            sum.requeued = try await call.run(all: jobs).reduce(0, +)
        } else {
            for tally in try await call.run(all: zip(parts, markings).map { RecheckCall($0.users ?? [], $1) }) {
                sum.add(tally)
            }
            let keys: [ScreenName] = try await takeKeys(of: &sum.unknown, call)
            for (service, own) in try keys.isEmpty
                ? [] : self.parts(of: keys, service: operation.service, ask: operation.ask)
            {
                sum.add(try await call.run(RecheckCall(own ?? [], Marking(service: service, lane: markings[0].lane))))
            }
        }
        let job: JobStatus? = if let id, !parts.isEmpty { try await status(of: id, for: call) } else { nil }
        return .with {
            $0.requeued = job?.queued ?? sum.requeued
            $0.job = job?.state == "done" ? nil : job
            $0.running = sum.running
            $0.unknown = sum.unknown.inOrder(of: users ?? []).map(\.folded)
            $0.unsuitable = sum.unsuitable.inOrder(of: users ?? []).map(\.folded)
        }
    }

    /// Resolves names that are no user's key, such as new names and ids. Removes those from `unknown`, and returns
    /// their users' keys.
    private func takeKeys(of unknown: inout [ScreenName], _ call: Call) async throws -> [ScreenName] {
        let names: [ScreenName] = Set(unknown).sorted()
        var keys: [ScreenName: ScreenName] = [:]
        for start in stride(from: 0, to: names.count, by: Self.accountsAtOnce) {
            let batch: ArraySlice<ScreenName> = names[start...].prefix(Self.accountsAtOnce)
            for (name, found) in zip(batch, try await call.run(all: batch.map { AccountCall(name: $0) }))
            where found.key != name {
                keys[name] = found.key
            }
        }
        unknown.removeAll { keys[$0] != nil }
        return Set(keys.values).sorted()
    }

    private static let accountsAtOnce: Int = 64

    /// The id for a new job.
    private func jobID(_ chosen: String?) throws(MalformedCall) -> JobID {
        guard let chosen else { return JobID(proxy: .random(in: 1 ... .max)) }
        guard let id = JobID(chosen) else {
            throw MalformedCall(.invalidFields("job must be up to 16 hex digits.", field: "job"))
        }
        return id
    }

    private func status(of id: JobID, for call: Call) async throws -> JobStatus {
        guard let sum = try await call.run(QueryCall.job(id)) else {
            throw Refusal.notFound("no such job, or it ended long ago")
        }
        return .with {
            ($0.id, $0.state, $0.queued) = (id.description, sum.remaining == 0 ? "done" : "running", sum.queued)
            $0.percent = sum.remaining == 0 ? 100 : (sum.users - sum.remaining) * 100 / sum.users
        }
    }

    /// Splits users by the service that a call applies to. `nil` stands for all users, in the argument and in the
    /// result.
    func parts(of users: [ScreenName]?, service: ServiceName?, ask: String?) throws(MalformedCall)
        -> [(service: ServiceName, users: [ScreenName]?)]
    {
        guard ask == nil || service == nil else {
            throw MalformedCall(.invalidFields("Give either ask or service.", field: "ask"))
        }
        guard let questions = Question.list(ask ?? "dm") else {
            throw MalformedCall(.invalidFields("ask takes dm, followings and followers, with commas.", field: "ask"))
        }
        let registry = environment.registry()
        var parts: [(service: ServiceName, users: [ScreenName]?)] = []
        for question in questions {
            let targets = TargetServices(named: service, else: question, in: registry, takingWork: true)
            if question != .dm, let registry { try require(targets, for: question, of: users, in: registry) }
            for service in targets.all {
                let own = users?.filter { targets.service(on: $0.platform) == service }
                // A call without users still goes to one service, which checks the caller.
                if own != [] || (users == [] && parts.isEmpty) { parts.append((service, own)) }
            }
        }
        return parts
    }

    /// Refuses a question for which a platform has no usable service, because it would silently not be asked. If the
    /// call is for all users, a revoked service is skipped instead.
    private func require(
        _ targets: TargetServices, for question: Question, of users: [ScreenName]?, in registry: Registry
    )
        throws(MalformedCall)
    {
        for platform in Platform.allCases where !targets.covers(platform) {
            let name = question.service(on: platform)
            let isRevoked = registry.service(name)?.state == .revoked
            guard users?.contains(where: { $0.platform == platform }) ?? !isRevoked else { continue }
            let detail =
                "The service \(name) is missing, revoked or of another kind; name a service instead of a question."
            throw MalformedCall(HTTPProblem(slug: .conflict, detail: detail))
        }
    }

    private func names(_ users: [String]) throws(MalformedCall) -> [ScreenName] { try names(users, inField: "users") }

    func names(_ users: [String], inField list: String) throws(MalformedCall) -> [ScreenName] {
        guard users.count <= CommonLimits.usersPerRequest else { throw .tooManyUsers }
        return try users.indices.map { index throws(MalformedCall) in
            guard let name = ScreenName(typed: users[index]) else {
                let field = "\(list)[\(index)]"
                throw MalformedCall(.invalidFields("\(field) must be \(ScreenName.writtenFormat).", field: field))
            }
            return name
        }
    }
}

extension Endpoints {
    /// - Parameter service: `nil` if the counts are a sum.
    func answer(with counts: ShardCounts, of service: ServiceName?) -> Counts {
        let now = environment.now()
        var answer = Counts(counts, now: now)
        guard let service, let registry = environment.registry(),
            let status = CrawlStatus(of: service, counts, in: registry)
        else { return answer }
        answer.discovery?.running = status.state == .running
        if status.state == .stopped(isWithdrawing: true) { answer.discovery?.withdrawing = true }
        answer.discovery?.secondsLeft = status.secondsLeft(at: now)
        answer.discovery?.status = status.sentence(at: now)
        return answer
    }
}

extension Counts {
    fileprivate init(_ counts: ShardCounts, now: Timestamp) {
        self.init()
        unmarked = counts.unmarked
        pending = counts.pending
        bucketed = counts.bucketed
        leased = counts.leased
        done = counts.done
        failed = counts.failed
        deleted = counts.deleted
        possiblyRenamed = counts.possiblyRenamed
        byVerdict = counts.byVerdict.byName
        oldestWaitingSeconds = now.seconds(since: counts.oldestWaiting)
        discovery = counts.discovery.map { found in
            .with {
                $0.underWay = found.underWay
                $0.discovered = found.discovered
                if found.skippedRelations > 0 { $0.skippedRelations = found.skippedRelations }
                $0.leftOut = DiscoveryStop.allCases.reduce(into: [:]) { $0[$1.name] = found.shown($1) }
                $0.running = false
                $0.stopped = found.crawl?.stopped ?? 0
            }
        }
    }
}
