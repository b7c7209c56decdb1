import HashRing
import ShardMessages
import Values

/// Discovery in the shard of the names: it says what each found name needs, and then makes those changes.
///
/// An addition decides about each name again, because the shard may have changed since the look-up.
struct DiscoveredUsers: UsesUsers, UsesTasks, UsesQueues, UsesDatasets, UsesGraph {
    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }

    /// Changes nothing. Only the leader runs it.
    func standings(of parcel: NameParcel) throws -> [NameStanding] {
        let targets = context.discoveryTargets(of: parcel.service)
        var standings: [NameStanding] = []
        standings.reserveCapacity(parcel.count)
        for group in parcel.groups {
            for listed in group.users {
                standings.append(try standing(of: keys.find(listed: listed), at: group.depth, for: targets))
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
        let targets = context.discoveryTargets(of: addition.names.service)
        var allowance = addition.allowance
        let counts = try addition.names.groups.map { try add($0, for: targets, within: &allowance) }
        let receipt = AdditionReceipt(pass: addition.pass.number, counts: counts, isEarlier: false)
        try graph.passes.save(receipt, for: addition.pass.source)
        // Counted with the users themselves, so that even a restored copy has the right number.
        if receipt.added > 0 { try graph.ledger.addToTotal(nil, count: receipt.added, of: addition.names.service) }
        return receipt
    }

    private func standing(of found: UserKeys.Found, at depth: Int, for targets: [ServiceName]) throws -> NameStanding {
        guard let user = found.row else { return try isDeleted(found.user) ? .deleted : .needsTask }

        var needsTask = false
        var needsUpdate = try withdrawals.isInDoubt(user, as: found.user.accountID)
        for service in targets {
            if try !tasks.isMarked(user, for: service) {
                needsTask = true
            } else if try discovery.owner(user.uid, in: service, deeperThan: depth) != nil {
                needsUpdate = true
            }
        }
        return NameStanding(needsTask: needsTask, needsUpdate: needsUpdate)
    }

    private func isDeleted(_ user: UserReference) throws -> Bool {
        try graph.hides(user.screenName, user.accountID) || graph.isBlocked(user)
            || users.tombstones.generation(of: user.screenName) > 0
    }

    // MARK: Changes

    private func add(_ group: NameGroup, for targets: [ServiceName], within allowance: inout Int) throws -> ListCounts {
        var counts = ListCounts(list: group.list)
        for listed in group.users {
            let found = try keys.find(listed: listed)
            let standing = try standing(of: found, at: group.depth, for: targets)
            if standing.hasUpdate, let user = found.row {
                try update(user, as: found.user.accountID, at: group.depth, for: targets)
            }

            switch standing {
            case .known, .needsUpdate: counts.known += 1
            case .deleted: counts.deleted += 1
            case .needsTask, .needsBoth:
                guard allowance > 0 else {
                    counts.overBudget += 1
                    continue
                }
                try addTasks(for: found, at: group.depth, in: targets)
                allowance -= 1
                counts.added += 1
            }
        }
        return counts
    }

    private func update(_ user: UserRow, as account: AccountID?, at depth: Int, for targets: [ServiceName]) throws {
        try withdrawals.claim(user, as: account)
        for service in targets where try tasks.isMarked(user, for: service) {
            try discovery.lowerDepth(of: user.uid, in: service, to: depth)
        }
    }

    /// A list never changes the account id of an existing user.
    private func addTasks(for found: UserKeys.Found, at depth: Int, in targets: [ServiceName]) throws {
        var services = targets[...]
        let uid = try found.row?.uid ?? insert(found.user, at: depth, markedFor: services.popFirst())
        for service in services {
            guard let user = try users.find(uid: uid) else { continue }
            let marking = Marking(service: service, lane: .normal)
            try datasets.noteOrder(for: user, in: service)
            guard try marker.mark(user, marking, queues.queue(marking)) else { continue }
            try graph.lists.add(graph.ownerID(uid, service), depth: depth)
        }
    }

    /// Writes a new user's row once, with its first task and its flags. Returns its uid.
    private func insert(_ user: UserReference, at depth: Int, markedFor service: ServiceName?) throws -> Int64 {
        let uid = users.nextUID
        let queue = try service.map { try queues.queue(Marking(service: $0, lane: .normal)) }
        let task = queue.map { TaskKey(queue: $0, number: queues[$0].next) }
        _ = try users.add(
            user, last: task, generation: 1, wasDeleted: false, marks: user.accountID == nil ? [] : .listedID)

        if let service, let queue {
            try tasks.append(uid: uid, to: queue, previous: nil)
            queues.move(1, from: .unmarked, to: .pending, in: service)
            try graph.lists.add(graph.ownerID(uid, service), depth: depth)
        }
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
