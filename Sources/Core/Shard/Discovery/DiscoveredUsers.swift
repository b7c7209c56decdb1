import HashRing
import ShardMessages
import Values

/// Discovery in the shard of the names: it says what each found name needs, and then makes those changes.
///
/// An addition decides about each name again, because the shard may have changed since the look-up.
struct DiscoveredUsers: UsesUsers, UsesTasks, UsesQueues, UsesDatasets, UsesGraph {
    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }
    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var steering: CrawlSteering { CrawlSteering(stores: stores) }

    /// What the names of one list get.
    private struct Offer {
        let source: ServiceName
        let path: CrawlPath
        /// The services in which they get a task.
        let targets: [Service]
    }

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
            for listed in group.users { standings.append(try standing(of: keys.find(listed: listed), offer)) }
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
        let counts = try addition.names.groups.map { try add($0, from: addition.names.service, within: &allowance) }
        let receipt = AdditionReceipt(pass: addition.pass.number, counts: counts, isEarlier: false)
        try graph.passes.save(receipt, for: addition.pass.source)
        // Counted with the users themselves, so that even a restored copy has the right number.
        if receipt.added > 0 { try graph.ledger.addToTotal(nil, count: receipt.added, of: addition.names.service) }
        return receipt
    }

    private func standing(of found: UserKeys.Found, _ offer: Offer) throws -> NameStanding {
        guard let user = found.row else { return try isDeleted(found.user) ? .deleted : .needsTask }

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

    private func isDeleted(_ user: UserReference) throws -> Bool {
        try graph.hides(user.screenName, user.accountID) || graph.isBlocked(user)
            || users.tombstones.generation(of: user.screenName) > 0
    }

    // MARK: Changes

    private func add(_ group: NameGroup, from source: ServiceName, within allowance: inout Int) throws -> ListCounts {
        let offer = offer(of: group, from: source)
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
            try datasets.noteOrder(for: user, in: service.name)
            guard try marker.mark(user, marking, queues.queue(marking)) else { continue }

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

        try tasks.append(uid: uid, to: queue, previous: nil)
        queues.move(1, from: .unmarked, to: .pending, in: service)
        let id = graph.ownerID(uid, service)
        try paths.save([offer.path], of: id, in: service)
        // A batch that a stop has overtaken counts as if it had come just before.
        if paths.isStopped(offer.path) { graph.noteWaiting(id) }
        return uid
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
