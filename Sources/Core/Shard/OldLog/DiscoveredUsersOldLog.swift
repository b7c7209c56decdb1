import ShardMessages
import Values

/// What found names got in state version 14. Old logs replay by these rules. Never change what they do.
struct OldLogDiscoveredUsers: UsesUsers, UsesTasks, UsesQueues, UsesGraph {
    typealias Offer = DiscoveredUsers.Offer

    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }
    private var paths: OldLogCrawlPaths { OldLogCrawlPaths(stores: stores) }
    private var steering: OldLogCrawlSteering { OldLogCrawlSteering(stores: stores) }
    private var unwanted: OldLogUnwantedTasks { OldLogUnwantedTasks(stores: stores) }

    func standing(of found: UserKeys.Found, _ offer: Offer) throws -> NameStanding {
        guard let user = found.row else { return try graph.refusesToDiscover(found.user) ? .deleted : .needsTask }

        var lacksTask = false
        var needsUpdate = try withdrawals.isInDoubt(user, as: found.user.accountID)
        for service in offer.targets {
            if try !tasks.isMarked(user, for: service.name) {
                lacksTask = true
            } else if try betterPaths(for: user, in: service, offer) != nil {
                needsUpdate = true
            }
        }
        guard lacksTask, try isPaid(user, by: offer.source) else {
            return NameStanding(needsTask: lacksTask, needsUpdate: needsUpdate)
        }
        return NameStanding(needsTask: false, needsUpdate: needsUpdate || paths.isPresent(offer.path))
    }

    private func betterPaths(for user: UserRow, in service: Service, _ offer: Offer) throws -> [CrawlPath]? {
        paths.improving(try paths.paths(of: graph.ownerID(user.uid, service.name)), by: offer.path, in: service)
    }

    /// Whether the service has found the user before. A user takes budget and is counted only once, unless a revert has
    /// withdrawn it.
    private func isPaid(_ user: UserRow, by source: ServiceName) throws -> Bool {
        try graph.crawl.isParked(user.uid, by: source)
            || graph.lists.owners(of: user.uid).contains { owner in
                guard try paths.paths(of: owner).contains(where: { $0.source == source }) else { return false }
                return try graph.service(of: owner.id).map { try tasks.isMarked(user, for: $0.name) } == true
            }
    }

    // MARK: Changes

    func add(_ group: NameGroup, _ offer: Offer, within allowance: inout Int) throws -> ListCounts {
        var counts = ListCounts(list: group.list)
        for listed in group.users {
            let found = try keys.find(listed: listed)
            let standing = try standing(of: found, offer)
            if standing.hasUpdate, let user = found.row { try update(user, as: found.user.accountID, offer) }

            switch standing {
            case .known: counts.known += 1
            case .deleted: counts.deleted += 1
            case .needsUpdate:
                if paths.isPresent(offer.path) { try addTasks(for: found, offer) }
                counts.known += 1
            case .needsTask, .needsBoth:
                guard allowance > 0 else {
                    counts.overBudget += 1
                    continue
                }
                try addTasks(for: found, offer)
                allowance -= 1
                counts.added += 1
            }
        }
        return counts
    }

    private func update(_ user: UserRow, as account: AccountID?, _ offer: Offer) throws {
        try withdrawals.claim(user, as: account)
        for service in offer.targets where try tasks.isMarked(user, for: service.name) {
            guard let better = try betterPaths(for: user, in: service, offer) else { continue }
            let id = graph.ownerID(user.uid, service.name)
            let before = try paths.lead(among: paths.paths(of: id), in: service)
            try paths.save(better, of: id, in: service.name)
            if let lead = paths.lead(among: better, in: service), lead.depth < before?.depth ?? .max {
                try steering.takeUp(id)
            }
        }
    }

    /// Gives the user the tasks that it lacks. A list never changes the account id of an existing user.
    private func addTasks(for found: UserKeys.Found, _ offer: Offer) throws {
        var services = offer.targets[...]
        let uid = try found.row?.uid ?? insert(found.user, markedFor: services.popFirst()?.name, offer)
        if found.row != nil, !services.isEmpty { try graph.crawl.unpark(uid, by: offer.source) }
        for service in services {
            guard let user = try users.find(uid: uid) else { continue }
            let marking = Marking(service: service.name, lane: .normal)
            try unwanted.noteOrder(for: user, in: service.name)
            guard try marker.mark(user, marking, queues.queue(marking), origin: .need) else { continue }

            let id = graph.ownerID(uid, service.name)
            let earlier = try graph.lists.owner(id).map(paths.paths) ?? []
            try paths.save(earlier.filter { $0.source != offer.source } + [offer.path], of: id, in: service.name)
            if paths.isStopped(offer.path) { graph.noteWaiting(id) }
        }
    }

    /// Writes a new user's row once, with its first task and its flags. Returns its uid.
    private func insert(_ user: UserReference, markedFor service: ServiceName?, _ offer: Offer) throws -> Int64 {
        let uid = users.nextUID
        let queue = try service.map { try queues.queue(Marking(service: $0, lane: .normal)) }
        let task = queue.map { TaskKey(queue: $0, number: queues[$0].next) }
        _ = try users.add(
            user, last: task, generation: 1, wasDeleted: false, marks: user.accountID == nil ? [] : .listedID)
        guard let service, let queue else {
            try graph.crawl.park(uid, by: offer.source, isStopped: false)
            return uid
        }

        try tasks.append(uid: uid, to: queue, previous: nil, origin: .need)
        queues.move(1, from: .unmarked, to: .pending, in: service)
        let id = graph.ownerID(uid, service)
        try paths.save([offer.path], of: id, in: service)
        // A batch that a stop has overtaken counts as if it had come just before.
        if paths.isStopped(offer.path) { graph.noteWaiting(id) }
        return uid
    }
}
