import HashRing
import ShardMessages
import Values

/// What operators and leaders do for a revert.
extension Shards {
    private struct Unexpected: Error { let answer: String }

    @discardableResult
    func startRevert(_ work: ClientWork) throws -> RevertID {
        let outcome = try apply(.revert(work), to: home(of: work.client))
        guard case .revert(let record) = outcome else { throw Unexpected(answer: "\(outcome)") }
        return record.order.id
    }

    /// Reverts a second from now, and runs the jobs to their end.
    @discardableResult
    func revert(_ volunteer: Volunteer, from: Timestamp? = nil, to: Timestamp? = nil) throws -> RevertID {
        advance(seconds: 1)
        try deliver()
        let id = try startRevert(ClientWork(client: volunteer.id, from: from, to: to))
        try finishJobs()
        return id
    }

    func undo(_ id: RevertID) throws {
        advance(seconds: 1)
        try apply(.undoRevert(id), to: id.home)
        try finishJobs()
    }

    func finishJobs() throws {
        while hasPendingWork {
            try deliver()
            try stepJobs()
        }
    }

    func progress(of id: RevertID) throws -> RevertRecord {
        let result = try query(.audit(.revert(id)), of: id.home)
        guard case .audit(.revert(let record)) = result else { throw Unexpected(answer: "\(result)") }
        return record
    }

    func dryRun(_ work: ClientWork) throws -> WorkCounts {
        var sum = WorkCounts()
        for id in ids {
            var cursor: Int64? = 0
            while let after = cursor,
                case .audit(.counted(let part, let next)) = try query(.audit(.count(work, after: after)), of: id)
            {
                sum.add(part)
                cursor = next
            }
        }
        return sum
    }

    func observations(_ work: ClientWork, limit: Int = 100) throws -> [ObservationItem] {
        var items: [ObservationItem] = []
        for id in ids {
            var page = Page(limit: limit)
            while case .audit(.observations(let part)) = try query(.audit(.observations(work, page)), of: id) {
                items += part.items
                guard let next = part.next else { break }
                page.after = next
            }
        }
        return items
    }

    /// A second from now, the volunteer reports the same result for every user that it can get.
    ///
    /// - Returns: the number of those users.
    @discardableResult
    func checkAll(_ volunteer: Volunteer, _ verdict: Verdict) throws -> Int {
        advance(seconds: 1)
        try register(volunteer, Capability(usersPerWindow: 10_000_000))
        var users = 0
        // Only every fourth request is sure to look at the normal lane.
        var misses = 0
        while misses < 4 {
            misses += 1
            guard let lease = try lease(volunteer).first else { continue }
            try report(volunteer, lease, verdict)
            try deliver()
            (users, misses) = (users + lease.users.count, 0)
        }
        return users
    }

    func checkAgain(_ user: String, lane: Lane = .normal, service: ServiceName = .dmcheck) throws {
        try apply(.recheck([name(user)], Marking(service: service, lane: lane)), to: shard(of: name(user)))
    }

    /// The user's valid verdicts without the conditional ones. There must never be more than one.
    func believed(_ text: String) throws -> [Verdict] {
        try user(text)?.verdicts.filter { $0.validTo == nil && !$0.conditional }.map(\.verdict) ?? []
    }

    func usersByVerdict() throws -> [Verdict: Int] {
        var sum: [Verdict: Int] = [:]
        for id in ids {
            guard case .counts(let counts) = try query(.counts(.dmcheck), of: id) else { continue }
            for count in counts.byVerdict { sum[count.verdict, default: 0] += count.count }
        }
        return sum
    }
}
