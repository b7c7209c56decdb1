import ShardMessages
import Values

/// Takes a user out of every table of its shard.
struct DeletingUsers: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesDatasets, UsesGraph,
    UsesIdentities, UsesTrust
{
    let stores: Stores

    private var mismatches: MismatchRules { MismatchRules(stores: stores) }
    private var erasure: Erasure { Erasure(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }

    /// Deletes a user's name, observations and verdicts. A tombstone remains, and an empty row that keeps task ranges
    /// contiguous.
    ///
    /// With an id, the other shards delete the account too, under whatever name they have it.
    ///
    /// - Parameter account: the id, for a name that is no user or whose user has none.
    func delete(_ name: ScreenName, as account: AccountID? = nil) throws -> Outcome {
        let wasKnown = try deleteKnown(name)
        guard let user = try users.find(name) else {
            if let account { return try delete(account, names: [name]) }
            return wasKnown
                ? try erasure.nameDeleted(name) : .refused(graph.isInUse ? .possiblyListed : .unknownUser)
        }
        let id: AccountID? = context.version.includes(.accounts) ? user.account ?? account : nil
        let names: [ScreenName] = try id == nil ? [] : [name] + currentName.allNames(of: user)
        try identities.forgetAliases(of: user)
        let chain = try tasks.chain(from: user.last)
        var seen: Set<ServiceName> = []
        for task in chain {
            let service = tasks.service(of: task.key)
            if seen.insert(service).inserted { try uncount(user, task.key, service) }
        }
        for task in chain { try erase(task) }
        try datasets.userDeleted(user.uid)
        try users.empty(user)
        try users.tombstones.add(name, uid: user.uid, generation: user.generation, at: context.now)
        try mismatches.table.erase(user.uid)
        try observations.streaks.erase(user.uid)
        try erasure.deleteLists(of: user.uid)
        guard let id else { return try erasure.nameDeleted(name) }
        return try delete(id, names: names)
    }

    private func delete(_ account: AccountID, names: [ScreenName]) throws -> Outcome {
        let deletion: AccountDeletion = try erasure.deletion(of: account, names: names)
        identities.announce(deletion)
        return .accountDeleted(deletion)
    }

    /// Deletes the known answers of that name, and what clients said about them. Returns whether there were any.
    private func deleteKnown(_ name: ScreenName) throws -> Bool {
        var wasKnown = false
        for service in context.configuration.services {
            guard let uid = try trust.known.find(name, in: service.name)?.uid else { continue }
            for key in try trust.known.delete(uid, in: service.name) {
                if let task = try tasks.table.task(key), task.uid == uid { try erase(task) }
            }
            try mismatches.table.erase(uid)
            // Generation 0: the name was never counted as a user.
            try users.tombstones.add(name, uid: uid, generation: 0, at: context.now)
            wasKnown = true
        }
        return wasKnown
    }

    /// Takes the user out of a service's counts; `key` is its last task there.
    private func uncount(_ user: UserRow, _ key: TaskKey, _ service: ServiceName) throws {
        let state = try tasks.status(of: key).state
        let verdict = try observations.verdict(from: key, service: service)
        queues.move(1, from: state, to: .unmarked, in: service)
        queues.replaceVerdict(verdict, by: nil, in: service)
    }

    private func erase(_ task: Task) throws {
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
