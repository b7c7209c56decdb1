extension TaskStore {
    /// Deletes a user's name, observations and verdicts. A tombstone remains, and an empty row that keeps task ranges
    /// contiguous.
    func delete(_ name: ScreenName) throws -> Outcome {
        let wasKnown = try deleteKnown(name)
        guard let user = try users.find(name) else {
            return wasKnown
                ? try Erasure(self).nameDeleted(name) : .refused(graph.isInUse ? .possiblyListed : .unknownUser)
        }
        let chain = try chain(from: user.last)
        var seen: Set<ServiceName> = []
        for task in chain {
            let service = service(of: task.key)
            if seen.insert(service).inserted { try uncount(user, task.key, service) }
        }
        for task in chain { try erase(task) }
        try users.empty(user.uid)
        try tombstones.add(name, uid: user.uid, generation: user.generation, at: now)
        try mismatches.erase(user.uid)
        if user.possiblyRenamed { totals.possiblyRenamed -= 1 }
        totals.addUsers(-1, of: name.platform)
        if user.last == nil { totals.unmarked -= 1 }
        totals.deleted += 1
        return try Erasure(self).userDeleted(name, uid: user.uid)
    }

    /// Deletes the known answers of that name, and what clients said about them. Returns whether there were any.
    private func deleteKnown(_ name: ScreenName) throws -> Bool {
        var wasKnown = false
        for service in context.configuration.services {
            guard let uid = try known.find(name, in: service.name)?.uid else { continue }
            for key in try known.delete(uid, in: service.name) {
                if let task = try tasks.task(key), task.uid == uid { try erase(task) }
            }
            try mismatches.erase(uid)
            // Generation 0: the name was never counted as a user.
            try tombstones.add(name, uid: uid, generation: 0, at: now)
            wasKnown = true
        }
        return wasKnown
    }

    /// Takes the user out of a service's counts; `key` is its last task there.
    private func uncount(_ user: UserRow, _ key: TaskKey, _ service: ServiceName) throws {
        let state = try status(of: key).state
        let verdict = try verdict(from: key, service: service)
        queues.count(service) {
            $0.marked -= 1
            $0[state] -= 1
            if let verdict { $0.byVerdict[Int(verdict.rawValue)] -= 1 }
        }
    }

    private func erase(_ task: Task) throws {
        guard case (var bucket, let position)? = try status(of: task.key).bucket else {
            if task.mark == .waiting, task.key.number >= queues[task.key.queue].formed {
                queues[task.key.queue].waiting -= 1
            }
            try tasks.mark(task.key, .deleted)
            return
        }
        bucket[position] = .deleted
        try observations.erase(position, of: bucket.first)
        remembered.forget(bucket.first)
        switch bucket.state {
        case .ready: try readyChanged(&bucket)
        case .leased, .closed: try buckets.save(bucket)
        }
    }
}
