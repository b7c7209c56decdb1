import Coding
import ShardMessages
import Values

/// Adds users, and marks or rechecks the users that an operator names.
struct AddingUsers: UsesUsers, UsesTasks, UsesQueues {
    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var mismatches: MismatchRules { MismatchRules(stores: stores) }
    private var hooks: UserHooks { UserHooks(stores: stores) }

    /// Adds users, and marks them if asked; existing users are not duplicated. Users of another platform than the
    /// service's are added but not marked.
    func add(_ references: [UserReference], mark marking: Marking?, replacingAccounts: Bool) throws -> Outcome {
        if let marking, let refusal = context.refusal(for: marking) { return .refused(refusal) }
        let markingQueue = try marking.map { try queues.queue($0) }
        let markingPlatform = marking.map { context.platform(of: $0.service) }
        let notesNewUsers = try marking.map { try !references.isEmpty && hooks.markingBegins(in: $0.service) } ?? false
        var fresh = 0
        var tally = UserTally()

        var returned: [NameState] = []
        for case (let row, var reference) in references.enumerated() {
            if let id = reference.screenName.id { reference.accountID = id }
            let platform = reference.screenName.platform
            let queue = platform == markingPlatform ? markingQueue : nil
            let isUnsuitable = markingQueue != nil && queue == nil
            let generation = try users.tombstones.generation(of: reference.screenName) + 1
            guard try hooks.allowsAdding(reference, hasTombstone: generation > 1, returned: &returned) else {
                tally.blocked.append(row)
                continue
            }
            let key = queue.map { TaskKey(queue: $0, number: queues[$0].next) }
            let uid = users.nextUID
            var isNew: Bool = try users.add(reference, last: key, generation: generation, wasDeleted: generation > 1)
            let isPassedOn: Bool = try !isNew && !replacingAccounts && hooks.freeFormerName(for: reference)
            if isPassedOn { isNew = try users.add(reference, last: key, generation: generation, wasDeleted: false) }
            if isNew {
                tally.added += 1
                if isUnsuitable { tally.unsuitable += 1 }
                if let queue {
                    try tasks.append(uid: uid, to: queue, previous: nil, origin: .order)
                    if notesNewUsers { try hooks.newUserMarked(uid, in: queues[queue].service) }
                    fresh += 1
                    tally.marked += 1
                }
                continue
            }
            guard var user = try users.find(reference.screenName) else { continue }
            if let account = reference.accountID {
                guard let joined = try mismatches.joined(user, account, replacing: replacingAccounts) else {
                    tally.accountMismatches.append(row)
                    continue
                }
                user = joined
            }
            tally.existing += 1
            if isUnsuitable { tally.unsuitable += 1 }
            guard let marking, let queue else { continue }
            let goesOn = try hooks.markOrdered(for: user, in: marking.service)
            if try marker.mark(user, marking, queue, origin: .order) {
                tally.marked += 1
            } else if !goesOn, context.version.includes(.discoveryPasses), try hasEnded(marking.service, for: user) {
                tally.checkedBefore += 1
            }
        }
        if let marking { queues.move(fresh, from: .unmarked, to: .pending, in: marking.service) }
        try hooks.usersAdded(returned: returned)
        return .added(tally)
    }

    /// Marks users for a service.
    func mark(_ names: [ScreenName], _ marking: Marking) throws -> Outcome {
        if let refusal = context.refusal(for: marking) { return .refused(refusal) }
        let queue = try queues.queue(marking)
        if !names.isEmpty { _ = try hooks.markingBegins(in: marking.service) }
        var tally = MarkTally()
        let platform = context.platform(of: marking.service)
        for name in names {
            guard let user = try users.find(name) else {
                tally.unknown.append(name)
                continue
            }
            guard name.platform == platform else {
                tally.unsuitable.append(name)
                continue
            }
            _ = try hooks.markOrdered(for: user, in: marking.service)
            if try marker.mark(user, marking, queue, origin: .order) { tally.marked += 1 } else { tally.already += 1 }
        }
        return .marked(tally)
    }

    /// Creates new tasks for users whose task has ended. An unfinished task is kept.
    func recheck(_ names: [ScreenName], _ marking: Marking) throws -> Outcome {
        if let refusal = context.refusal(for: marking) { return .refused(refusal) }
        let queue = try queues.queue(marking)
        var tally = RecheckTally()
        let platform = context.platform(of: marking.service)
        for name in names {
            guard let user = try users.find(name) else {
                tally.unknown.append(name)
                continue
            }
            guard name.platform == platform else {
                tally.unsuitable.append(name)
                continue
            }
            try hooks.recheckOrdered(for: user, isNamed: true, in: marking.service)
            if try marker.recheck(user, marking, queue, origin: .order) {
                tally.requeued += 1
            } else {
                tally.running += 1
            }
        }
        return .rechecked(tally)
    }

    private func hasEnded(_ service: ServiceName, for user: UserRow) throws -> Bool {
        try tasks.latest(of: user, service: service).map { try !tasks.status(of: $0).outcome.isWaiting } ?? false
    }
}
