extension TaskStore {
    /// A user with its tasks and verdicts; with `asOf`, the verdicts that were valid then.
    func show(_ name: ScreenName, asOf: Timestamp?) throws -> QueryResult {
        guard let user = try users.find(name), let reference = user.reference else { return .refused(.unknownUser) }
        var tasks: [UserRecord.TaskRecord] = []
        var seen: Set<ServiceName> = []
        for task in try chain(from: user.last) {
            let service = service(of: task.key)
            guard seen.insert(service).inserted else { continue }
            let status = try status(of: task.key)
            tasks.append(
                UserRecord.TaskRecord(
                    service: service, state: status.state, lane: shownLane(status), attempt: status.attempt,
                    failure: status.outcome.failure))
        }
        var verdicts = try history(of: user)
        if let asOf {
            verdicts = verdicts.filter { $0.validFrom <= asOf && ($0.validTo.map { asOf < $0 } ?? true) }
        }
        var record = UserRecord(
            user: reference, addedAt: user.added, tasks: tasks.sorted { $0.service < $1.service },
            verdicts: verdicts,
            possiblyRenamed: user.possiblyRenamed,
            accountMismatches: user.possiblyRenamed
                ? try currentMismatches(of: user.uid).filter { $0.account != user.account } : [])
        record.mayHaveRelations = graph.isInUse
        record.depth = try Discovery(self).depth(of: user)
        return .user(record)
    }

    /// The lane shown in the API. A task that was marked urgent while leased is shown as urgent.
    func shownLane(_ status: TaskStatus) -> Lane {
        status.outcome.isWaiting && status.outcome.raised ? .urgent : lane(of: status.key)
    }

    /// The list item of a user for one service.
    func item(_ user: UserRow, _ reference: UserReference, service: ServiceName) throws -> UserListItem {
        guard let key = try latest(from: user.last, service: service) else {
            return UserListItem(user: reference, state: .unmarked, lane: nil, attempt: 0)
        }
        let status = try status(of: key)
        return UserListItem(
            user: reference, state: status.state, lane: shownLane(status), attempt: status.attempt,
            failure: status.outcome.failure)
    }
}
