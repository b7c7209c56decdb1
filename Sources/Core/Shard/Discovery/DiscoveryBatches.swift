import HashRing
import ShardMessages
import Values

/// Discovery in the shard of the lists: it takes the waiting lists in batches, reads their names, and records the outcome.
///
/// A batch is stored as ranges of chunks, without names. So a new leader finds the same batch, and a deletion has nothing
/// more to erase.
struct DiscoveryBatches: UsesGraph {
    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var passes: PassTables { graph.passes }
    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var oldLog: OldLogListFollowing { OldLogListFollowing(stores: stores) }

    /// When the leader should begin the next pass; `nil` if there is nothing for it to do.
    var due: Timestamp? {
        if passes.progress.batch != nil { return context.now }
        return mayBegin ? graph.ledger.flow.due ?? context.now : nil
    }

    private var mayBegin: Bool {
        // A new run first forgets what the lists have counted in the run before.
        let isRunBeginning = graph.jobs.runCount > 0 && context.version.includes(.taskReasons)
        return graph.jobs.waitingLists > 0 && !graph.ledger.isPaused && !isRunBeginning
            && context.version.includes(.discoveryPasses)
    }

    /// Moves the next lists of one service from the jobs to the batch. A long list leaves its rest as a job.
    func begin(chunks: Int) throws {
        guard passes.progress.batch == nil, mayBegin else { return }
        var batch: ListBatch?
        var room = chunks
        for job in try graph.jobs.firstLists(room) where room > 0 {
            guard let waiting = try listToFollow(job) else {
                try graph.jobs.finish(job)
                continue
            }
            let fits = batch.map { $0.service == waiting.service && !$0.parts.contains { $0.list == job.list } } ?? true
            guard fits else { continue }

            let part = try takePart(of: job, waiting, chunks: room)
            room -= max(1, part.chunks.count)
            batch = ListBatch(service: waiting.service, parts: (batch?.parts ?? []) + [part])
        }
        try passes.update { $0.batch = batch }
        if graph.jobs.discoveryCount == 0 { graph.ledger.flow.due = nil }
    }

    private typealias WaitingList = (list: StoredList, owner: ListOwner, lead: CrawlPath, service: ServiceName)

    /// `nil` if the job's list was deleted or reverted, or leads nowhere any more.
    private func listToFollow(_ job: GraphJob) throws -> WaitingList? {
        guard let list = try graph.lists.list(job.list), let owner = try graph.lists.owner(job.list.owner),
            let history = try ListHistory(owner, in: lists)
        else { return nil }
        let service = history.service
        let isValid = try history.counts(list.id.number)
        let lead =
            try context.version.includes(.taskReasons)
            ? paths.lead(among: paths.paths(of: owner), in: service) : oldLog.lead(of: owner)
        if isValid, let lead, lead.depth < service.settings.maxDepth { return (list, owner, lead, service.name) }

        if context.version.includes(.taskReasons) {
            // If `maxDepth` was lowered meanwhile, the review records that.
            graph.review(.path, of: owner.id)
        } else {
            try oldLog.drop(job, for: list, of: owner, isValid: isValid)
        }
        return nil
    }

    private func takePart(of job: GraphJob, _ waiting: WaitingList, chunks: Int) throws -> ListBatch.Part {
        let (list, owner, lead, service) = waiting
        let first = Int(job.cursor)
        let end = max(first, min(owner.chunks, first + chunks))
        var rest = job
        rest.cursor = Int64(end)
        if end < owner.chunks { try graph.jobs.save(rest) } else { try graph.jobs.finish(job) }

        let isRepeated = job.kind == .followListAgain
        // An earlier batch may have counted names against the budget since the list was queued again.
        if isRepeated, first == list.firstChunk { try graph.ledger.liftStop(.dailyBudget, of: list.id, service) }
        return ListBatch.Part(
            list: list.id, isRepeated: isRepeated, run: lead.run, depth: lead.depth + 1, chunks: first..<end)
    }

    // MARK: Reading

    /// The batch's names, by their shards. Changes nothing. Only the leader runs it.
    func names() throws -> BatchNames? {
        guard let batch = passes.progress.batch else { return nil }
        var groups: [ShardID: [NameGroup]] = [:]
        for (position, part) in batch.parts.enumerated() {
            var users: [ShardID: [UserReference]] = [:]
            try visitUsers(in: part) { users[context.shard(of: $0.screenName), default: []].append($0) }
            for (shard, users) in users {
                groups[shard, default: []].append(
                    NameGroup(list: position, run: part.run, depth: part.depth, users: users))
            }
        }
        let parcels = groups.sorted { $0.key < $1.key }.map {
            NameParcel(target: $0.key, service: batch.service, groups: $0.value)
        }
        let pass = PassID(source: context.shard, number: passes.progress.number)
        return BatchNames(pass: pass, parcels: parcels, service: batch.service)
    }

    private func visitUsers(in part: ListBatch.Part, _ visit: (UserReference) -> Void) throws {
        guard let list = try graph.lists.list(part.list), let owner = try graph.lists.owner(part.list.owner),
            let history = try ListHistory(owner, in: lists)
        else { return }
        let witnesses = try owner.lists > 1 ? history.witnesses() : 1
        let names = ListedUsers(list: list, history: history, witnesses: witnesses, graph: graph) { key in
            try graph.relations.named.account(of: key, in: list.id, witnesses: witnesses)
        }
        var next = part.chunks.lowerBound
        while next < part.chunks.upperBound,
            let chunk = try graph.relations.chunk(of: owner.id, in: next...part.chunks.upperBound - 1)
        {
            for entry in chunk.entries { try names.visit(entry, visit) }
            next = chunk.number + 1
        }
    }

    // MARK: The end of a pass

    func apply(_ end: PassEnd) throws {
        guard var batch = passes.progress.batch, end.pass == passes.progress.number else { return }
        let counted = end.counts.filter { batch.parts.indices.contains($0.list) }
        if end.finishesBatch {
            for counts in counted { try record(counts, of: batch.parts[counts.list], batch.service) }
            for part in batch.parts { try forgetIDs(of: part) }
        } else {
            for counts in counted { batch.parts[counts.list].addedEarlier += counts.added }
        }
        try passes.update { progress in
            progress.number = max(end.nextPass, end.pass + 1)
            progress.receipts += end.receipts
            progress.batch = end.finishesBatch ? nil : batch
        }
    }

    private func record(_ counts: ListCounts, of part: ListBatch.Part, _ service: ServiceName) throws {
        guard try isStillFollowed(part, in: service) else { return }
        var stops: [(reason: DiscoveryStop, count: Int)] = [(.dailyBudget, counts.overBudget)]
        if !part.isRepeated {
            // The last pass finds the names known that earlier passes have added.
            stops += [(.alreadyMarked, counts.known - part.addedEarlier), (.deleted, counts.deleted)]
        }
        for stop in stops where stop.count > 0 {
            try discovery.leaveOut(stop.count, of: part.list, stop.reason, service)
        }
        // Old logs take the count back at the end of the entry, if the list leads nowhere by now.
        if counts.overBudget > 0, !context.version.includes(.taskReasons) { graph.noteChange(of: part.list.owner) }
    }

    /// A stop, a revert or a newer list may have come during the pass. Old logs count the part all the same.
    private func isStillFollowed(_ part: ListBatch.Part, in service: ServiceName) throws -> Bool {
        guard context.version.includes(.taskReasons) else { return true }
        let presentRun = context.service(service)?.runs.present ?? 0
        return try part.run >= presentRun && graph.lists.list(part.list)?.state == .followed
    }

    /// Lists from before state version 7 keep their ids apart, until discovery has passed them on.
    private func forgetIDs(of part: ListBatch.Part) throws {
        guard try graph.lists.list(part.list)?.hasAccounts == true,
            try part.chunks.upperBound >= graph.lists.owner(part.list.owner)?.chunks ?? 0
        else { return }
        try graph.relations.named.forgetAccounts(upTo: part.list)
    }
}

/// The users that the entries of a list stand for. An entry's id is used only if at least as many lists gave it as agreed
/// on the verdict.
///
/// A renamed account is given under its first name, because it was discovered under that name.
///
/// Old logs replay through this type too, so what it gives must not change.
struct ListedUsers {
    let list: StoredList
    let history: ListHistory
    let witnesses: Int
    let graph: Graph
    /// The id of a name in a list from before state version 7.
    let accountKeptApart: (NameKey) throws -> AccountID?

    func visit(_ entry: ListEntry, _ take: (UserReference) -> Void) throws {
        guard entry.forms.count == 1, let form = entry.forms.first else { return try visitAccounts(in: entry, take) }
        let isListed = form.lists.contains(list.id.number)
        if let name = form.name, form.account == nil {
            let account = try list.hasAccounts ? accountKeptApart(graph.key(name)) : nil
            if isListed { take(UserReference(screenName: name, accountID: account)) }
        } else if let account = form.account, witnesses == 1 {
            guard isListed, try !graph.hides(form.name, account) else { return }
            take(UserReference(screenName: form.name ?? ScreenName(id: account), accountID: account))
        } else {
            try visitAccounts(in: entry, take)
        }
    }

    private func visitAccounts(in entry: ListEntry, _ take: (UserReference) -> Void) throws {
        let number = list.id.number
        for other in try history.accounts(in: entry, of: graph) where other.lists.contains(number) {
            if let account = other.account, other.listsWithID(upTo: number) >= witnesses {
                let name = try history.firstName(of: other) ?? ScreenName(id: account)
                take(UserReference(screenName: name, accountID: account))
            } else if let found = try history.name(of: other, upTo: number) {
                take(UserReference(screenName: found.name))
            }
        }
    }
}
