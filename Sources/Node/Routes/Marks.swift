import API
import Checks
import Coordinator

/// Marking users for a service, rechecking them, and counting.
extension Endpoints {
    var marks: [Route] {
        [
            Route(MarkUsers.self, handler: mark),
            Route(RecheckUsers.self, handler: recheck),
            Route(CountTasks.self) { operation, call in
                let response = try await perform(.counts(call.caller, ServiceName(field: operation.service)))
                guard case .counts(let counts) = response else { throw UnexpectedResponse(response: response) }
                return Counts(counts, now: environment.now())
            },
        ]
    }

    private func mark(_ operation: MarkUsers, _ call: Call) async throws -> MarkOutcome {
        let marking = Marking(service: operation.service, priority: operation.priority)
        let request: Request =
            switch operation.users {
            case .names(let users): .mark(call.caller, try names(users), marking)
            case .unmarked: .markUnmarked(call.caller, marking)
            }
        let response = try await perform(request)
        if case .done = response { return .with { $0.unsuitable = [] } }
        guard case .marked(let tally) = response else { throw UnexpectedResponse(response: response) }
        return .with {
            $0.marked = tally.marked
            $0.already = tally.already
            $0.unknown = tally.unknown.map(\.folded)
            $0.unsuitable = tally.unsuitable.map(\.folded)
        }
    }

    private func recheck(_ operation: RecheckUsers, _ call: Call) async throws -> RecheckOutcome {
        let marking = Marking(service: operation.service, priority: operation.priority)
        let request: Request =
            switch (operation.users, operation.olderThanSeconds) {
            case (let users?, nil): .recheck(call.caller, try names(users), marking)
            case (nil, let seconds?): .recheckOlder(call.caller, thanSeconds: seconds, marking)
            case (nil, nil), (_?, _?):
                throw MalformedCall(.invalidFields("Either users or olderThanSeconds must be given.", field: "users"))
            }
        let response = try await perform(request)
        if case .done = response { return .with { $0.unsuitable = [] } }
        guard case .rechecked(let tally) = response else { throw UnexpectedResponse(response: response) }
        return .with {
            $0.requeued = tally.requeued
            $0.running = tally.running
            $0.unknown = tally.unknown.map(\.folded)
            $0.unsuitable = tally.unsuitable.map(\.folded)
        }
    }

    private func names(_ users: [String]) throws(MalformedCall) -> [ScreenName] {
        guard users.count <= HTTPLimits.usersPerRequest else { throw .tooManyUsers }
        return users.compactMap { ScreenName($0) }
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
                $0.leftOut = DiscoveryStop.allCases.reduce(into: [:]) { $0[$1.name] = found[$1] }
            }
        }
    }
}
