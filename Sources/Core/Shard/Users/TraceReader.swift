import ShardMessages
import Values

/// Tells what has happened to a user.
struct TraceReader: UsesUsers, UsesTasks, UsesQueues, UsesLeases, UsesObservations {
    let stores: Stores

    private var mismatches: MismatchRules { MismatchRules(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }

    /// A user's events in order. They are derived from the other tables and not stored separately.
    func trace(_ name: ScreenName, _ page: Page) throws -> QueryResult {
        guard let user = try users.find(name) else { return .refused(.unknownUser) }
        var events = [EventRecord(at: user.added, kind: "added")]
        var known: Set<ServiceName> = []
        let mismatches = try self.mismatches.table.all(of: user.uid)
        let deciding = Set(try observations.history(of: user).filter { !$0.conditional }.compactMap(\.leases.last))
        for task in try tasks.chain(from: user.last).reversed() {
            let service = tasks.service(of: task.key)
            let again = !known.insert(service).inserted
            if queues[task.key.queue].role == .main {
                events.append(
                    EventRecord(
                        at: try tasks.table.arrival(of: task.key), kind: again ? "markedAgain" : "marked",
                        service: service,
                        details: [EventRecord.Detail(name: "lane", value: .text(tasks.lane(of: task.key).name))]))
            }
            if let (bucket, position) = try tasks.status(of: task.key).bucket {
                events += try trace(
                    task.key, in: bucket, at: position, service: service, mismatches, deciding: deciding)
            }
        }
        events += try discovery.events(of: user)
        if let correction = try self.mismatches.table.correction(of: user.uid) {
            events.append(
                EventRecord(
                    at: correction.at, kind: "accountReplaced",
                    details: [.init(name: "accountID", value: .text(correction.account.text))]))
        }
        let ordered = events.enumerated().sorted { ($0.element.at, $0.offset) < ($1.element.at, $1.offset) }
            .map(\.element)
        return .events(Listing(all: ordered, page))
    }

    private func trace(
        _ key: TaskKey, in bucket: Bucket, at position: Int, service: ServiceName, _ mismatches: [AccountMismatch],
        deciding: Set<LeaseID>
    ) throws -> [EventRecord] {
        let isHeld = queues[bucket.queue].role == .held
        var events = [
            EventRecord(at: bucket.formed, kind: isHeld ? "awaitsConfirmation" : "bucketed", service: service)
        ]
        let holders = try leases.leases(covering: key).filter { $0.holds(Int(key.rawValue - $0.first.rawValue)) }
        for (number, lease) in holders.enumerated() {
            func event(_ kind: String, _ at: Timestamp, _ details: [EventRecord.Detail] = []) -> EventRecord {
                EventRecord(
                    at: at, kind: kind, service: service, client: lease.client, lease: lease.id, details: details)
            }
            events.append(event("leased", lease.granted, [.init(name: "attempt", value: .number(lease.attempt))]))
            if let dead = lease.dead { events.append(event("leaseDead", dead)) }
            let said = try observations.allObservations(of: bucket.first, at: position).filter { $0.lease == lease.id }
            for observation in said {
                var details: [EventRecord.Detail] = [.init(name: "verdict", value: .text(observation.row.verdict.name))]
                if observation.row.followsChecker { details.append(.init(name: "followsChecker", value: .flag(true))) }
                if case .other(let name) = observation.row.foundName {
                    details.append(.init(name: "currentName", value: .text(name.folded)))
                }
                details += observation.row.details.traced
                events.append(event("reported", observation.at, details))
                for period in observation.reverts {
                    let revert = [EventRecord.Detail(name: "revert", value: .text(period.revert.description))]
                    events.append(event("reverted", period.since, revert))
                    if let until = period.until { events.append(event("unreverted", until, revert)) }
                }
            }
            for mismatch in mismatches where mismatch.lease == lease.id {
                let account = EventRecord.Detail(name: "accountID", value: .text(mismatch.account.text))
                events.append(event("accountMismatch", mismatch.at, [account]))
            }
            // After each lease that made no verdict, the user was requeued.
            let isLast = number == holders.count - 1
            if let ended = lease.ended, !deciding.contains(lease.id) {
                switch lease.state {
                case .live: break
                case .done where isLast && bucket[position].failure != nil: break
                case .done: events.append(event("requeued", ended))
                case .releasedByReport, .givenBack: events.append(event("givenBack", ended))
                case .cancelled: events.append(event("leaseCancelled", ended))
                case .expired: events.append(event("leaseExpired", ended))
                }
            }
        }
        if let since = bucket.isolatedSince, events.contains(where: { $0.at >= since }) {
            events.append(EventRecord(at: since, kind: "setApart", service: service))
        }
        if let failure = bucket[position].failure, let last = events.map(\.at).max() {
            let isAgreed = mismatches.contains { mismatch in
                mismatches.count { $0.account == mismatch.account } >= Limits.agreeingMismatches
            }
            let isAtOnce = failure == .attempts || failure == .accountMismatch && isAgreed
            let end = (isHeld ? bucket.formed : bucket.isolatedSince).map {
                context.endOfWait(for: service, since: $0)
            }
            events.append(
                EventRecord(
                    at: isAtOnce ? last : max(last, end ?? last), kind: "failed", service: service,
                    details: [
                        .init(name: "reason", value: .text(failure.name)),
                        .init(name: "attempt", value: .number(bucket.attempts)),
                    ]))
        }
        return events
    }
}
