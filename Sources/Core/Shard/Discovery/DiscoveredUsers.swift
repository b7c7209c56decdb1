import HashRing
import ShardMessages
import Values

/// Discovery in the shard of the names: it says what each found name needs, and then makes those changes.
///
/// An addition decides about each name again, because the shard may have changed since the look-up. A user that is
/// there already only gets a path. ``TaskReview`` then gives it the task that it lacks, or follows its stored list.
struct DiscoveredUsers: UsesUsers, UsesTasks, UsesQueues, UsesGraph {
    /// What the names of one list get.
    struct Offer {
        let source: ServiceName
        let path: CrawlPath
        /// The services in which they get a task.
        let targets: [Service]
    }

    /// What an offer means for one name.
    private struct Change {
        var standing: NameStanding
        /// The services in which it gets the path at no cost.
        var free: [Service] = []
        /// Those in which that takes budget.
        var costly: [Service] = []
    }

    let stores: Stores

    private var keys: UserKeys { UserKeys(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }
    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var reasons: TaskReasons { TaskReasons(stores: stores) }
    private var oldLog: OldLogDiscoveredUsers { OldLogDiscoveredUsers(stores: stores) }
    private var isOldLog: Bool { !context.version.includes(.taskReasons) }

    private func offer(of group: NameGroup, from source: ServiceName) -> Offer {
        Offer(
            source: source, path: CrawlPath(source: source, run: group.run, depth: group.depth),
            targets: context.discoveryTargets(of: source).compactMap(context.service))
    }

    /// Changes nothing. Only the leader runs it.
    ///
    /// A shard that has not yet heard of the names' run may have outdated settings too. It gives no standing, and is asked again.
    func standings(of parcel: NameParcel) throws -> [NameStanding] {
        guard parcel.groups.allSatisfy({ $0.run <= context.latestRun }) else { return [] }
        var standings: [NameStanding] = []
        standings.reserveCapacity(parcel.count)
        for group in parcel.groups {
            let offer = offer(of: group, from: parcel.service)
            for listed in group.users {
                let found = try keys.find(listed: listed)
                standings.append(try isOldLog ? oldLog.standing(of: found, offer) : change(for: found, offer).standing)
            }
        }
        return standings
    }

    func apply(_ addition: Addition) throws -> AdditionReceipt {
        if var earlier = try graph.passes.receipt(for: addition.pass.source), earlier.pass >= addition.pass.number {
            earlier.isEarlier = true
            return earlier
        }

        try graph.beginUse()
        var allowance = addition.allowance
        let counts = try addition.names.groups.map { group in
            let offer = offer(of: group, from: addition.names.service)
            return try isOldLog ? oldLog.add(group, offer, within: &allowance) : add(group, offer, within: &allowance)
        }
        let receipt = AdditionReceipt(pass: addition.pass.number, counts: counts, isEarlier: false)
        try graph.passes.save(receipt, for: addition.pass.source)
        // Counted with the users themselves, so that even a restored copy has the right number.
        if receipt.added > 0 { try graph.ledger.add(receipt.added, to: .discovered, of: addition.names.service) }
        return receipt
    }

    // MARK: Deciding

    private func change(for found: UserKeys.Found, _ offer: Offer) throws -> Change {
        guard let user = found.row else {
            return Change(standing: try graph.refusesToDiscover(found.user) ? .deleted : .needsTask)
        }

        var change = Change(standing: .known)
        for service in offer.targets {
            if try paths.improving(paths.paths(of: user, in: service), by: offer.path, in: service) != nil {
                let takesBudget = try !isPaid(user, by: offer.source) && lacksTask(user, in: service)
                if takesBudget { change.costly.append(service) } else { change.free.append(service) }
            } else if user.marks.contains(.withdrawn), paths.isPresent(offer.path, in: service),
                try !tasks.isMarked(user, for: service.name) && lacksTask(user, in: service)
            {
                // Before state version 15, a revert withdrew the task and left the path.
                change.free.append(service)
            }
        }
        let needsUpdate = try !change.free.isEmpty || withdrawals.isInDoubt(user, as: found.user.accountID)
        change.standing = NameStanding(needsTask: !change.costly.isEmpty, needsUpdate: needsUpdate)
        return change
    }

    private func lacksTask(_ user: UserRow, in service: Service) throws -> Bool {
        try reasons.lacksTask(reasons.latestCheck(of: user, in: service))
    }

    /// Whether the service has found the user before. A user takes budget and is counted only once, unless a revert has
    /// taken its path back.
    private func isPaid(_ user: UserRow, by source: ServiceName) throws -> Bool {
        try graph.crawl.isParked(user.uid, by: source)
            || graph.lists.owners(of: user.uid).contains { owner in
                try paths.paths(of: owner).contains { $0.source == source && !$0.isReverted }
            }
    }

    // MARK: Changes

    private func add(_ group: NameGroup, _ offer: Offer, within allowance: inout Int) throws -> ListCounts {
        var counts = ListCounts(list: group.list)
        var reachedAgain = 0
        for listed in group.users {
            let found = try keys.find(listed: listed)
            let change = try change(for: found, offer)
            if change.standing.hasUpdate, let user = found.row { try withdrawals.claim(user, as: found.user.accountID) }

            switch change.standing {
            case .known: counts.known += 1
            case .deleted: counts.deleted += 1
            case .needsUpdate:
                if try reach(found.row, in: change.free, offer) { reachedAgain += 1 }
                counts.known += 1
            case .needsTask where allowance <= 0, .needsBoth where allowance <= 0:
                try reach(found.row, in: change.free, offer)
                counts.overBudget += 1
            case .needsTask, .needsBoth:
                if found.row == nil { try insert(found.user, offer) }
                try reach(found.row, in: change.free + change.costly, offer)
                allowance -= 1
                counts.added += 1
            }
        }
        if reachedAgain > 0 { try graph.ledger.add(reachedAgain, to: .reachedAgain, of: offer.source) }
        return counts
    }

    /// Gives the user the offer's path in these services. A list never changes the account id of an existing user.
    ///
    /// - Returns: whether no crawl has reached it in one of them until now.
    @discardableResult
    private func reach(_ user: UserRow?, in services: [Service], _ offer: Offer) throws -> Bool {
        guard let user else { return false }
        var isFirst = false
        for service in services {
            // An owner's id needs the queue.
            _ = try queues.queue(Marking(service: service.name, lane: .normal))
            let id = graph.ownerID(user.uid, service.name)
            let before = try paths.paths(of: user, in: service)
            let after = paths.improving(before, by: offer.path, in: service) ?? before
            try paths.save(after, of: id, in: service.name)

            let (oldLead, newLead) = (paths.lead(among: before, in: service), paths.lead(among: after, in: service))
            graph.review(newLead?.depth ?? .max < oldLead?.depth ?? .max ? .path : .result, of: id)
            let wasReached = before.contains { paths.isPresent($0, in: service) }
            if !wasReached, paths.isPresent(offer.path, in: service) { isFirst = true }
        }
        return isFirst
    }

    /// Writes a new user's row once, with its first task and its flags.
    private func insert(_ user: UserReference, _ offer: Offer) throws {
        let uid = users.nextUID
        let marked = try offer.targets.map {
            (service: $0, queue: try queues.queue(Marking(service: $0.name, lane: .normal)))
        }
        let newest = marked.last.map { TaskKey(queue: $0.queue, number: queues[$0.queue].next) }
        _ = try users.add(
            user, last: newest, generation: 1, wasDeleted: false, marks: user.accountID == nil ? [] : .listedID)
        if marked.isEmpty { try graph.crawl.park(uid, by: offer.source, isStopped: false) }

        var previous: TaskKey?
        for (service, queue) in marked {
            previous = try tasks.append(uid: uid, to: queue, previous: previous, origin: .need)
            queues.move(1, from: .unmarked, to: .pending, in: service.name)
            let id = graph.ownerID(uid, service.name)
            try paths.save([offer.path], of: id, in: service.name)
            // A batch that a new run has overtaken counts as if it had come just before.
            if !paths.isPresent(offer.path, in: service) { graph.review(.task, of: id) }
        }
    }
}

extension ShardContext {
    /// The services that can take the users which `name` finds.
    func discoveryTargets(of name: ServiceName) -> [ServiceName] {
        guard let source = service(name) else { return [] }
        return source.discoversFor.compactMap(service).filter { $0.state != .revoked && $0.platform == source.platform }
            .map(\.name)
    }
}
