import ShardMessages
import Values

/// Takes a user out of every table of its shard.
struct DeletingUsers: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesMismatches {
    let stores: Stores

    private var hooks: UserHooks { UserHooks(stores: stores) }

    /// Deletes a user's name, observations and verdicts. A tombstone remains, and an empty row that keeps task ranges
    /// contiguous.
    ///
    /// With an id, the other shards delete the account too, under whatever name they have it.
    ///
    /// - Parameter account: the id, for a name that is no user or whose user has none.
    func delete(_ name: ScreenName, as account: AccountID? = nil) throws -> Outcome {
        let hadOtherUse: Bool = try hooks.nameWillBeDeleted(name)
        guard let user = try users.find(name) else {
            guard hadOtherUse || account != nil else { return .refused(hooks.refusalOfUnknownName) }
            return try hooks.announce(UserHooks.Deletion(name: name, account: account, allNames: [name]))
        }
        let deletion: UserHooks.Deletion = try hooks.userWillBeDeleted(user, named: name, as: account)
        let chain = try tasks.chain(from: user.last)
        var seen: Set<ServiceName> = []
        for task in chain {
            let service = tasks.service(of: task.key)
            if seen.insert(service).inserted { try uncount(user, task.key, service) }
        }
        for task in chain { try erase(task) }
        try hooks.tasksErased(of: user)
        try users.empty(user)
        try users.tombstones.add(name, uid: user.uid, generation: user.generation, at: context.now)
        try accountMismatches.erase(user.uid)
        try observations.streaks.erase(user.uid)
        try hooks.userDeleted(user)
        return try hooks.announce(deletion)
    }

    /// Takes the user out of a service's counts; `key` is its last task there.
    private func uncount(_ user: UserRow, _ key: TaskKey, _ service: ServiceName) throws {
        let state = try tasks.status(of: key).state
        let verdict = try observations.verdict(from: key, service: service)
        queues.move(1, from: state, to: .unmarked, in: service)
        queues.replaceVerdict(verdict, by: nil, in: service)
    }

    /// Marks a task as deleted, and erases its observations.
    func erase(_ task: Task) throws {
        guard case (var bucket, let position)? = try tasks.status(of: task.key).bucket else {
            if task.mark == .waiting, task.key.number >= queues[task.key.queue].formed {
                queues[task.key.queue].waiting -= 1
            }
            try tasks.table.mark(task.key, .deleted)
            return
        }
        bucket[position] = .deleted
        try observations.table.erase(position, of: bucket.first)
        try buckets.save(&bucket)
    }
}
