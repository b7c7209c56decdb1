import Coding
import ShardMessages
import Values

/// Shows, lists and exports users.
struct UserReader: UsesUsers, UsesTasks, UsesObservations, UsesGraph, UsesIdentities {
    /// The users that a listing reads at once, so that it reads few beyond its page.
    private static let usersPerStep: Int = 50

    let stores: Stores

    private var mismatches: MismatchRules { MismatchRules(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var nameObservations: NameObservationReader { NameObservationReader(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }

    /// A user with its tasks and verdicts; with `asOf`, the verdicts that were valid then.
    func show(_ name: ScreenName, asOf: Timestamp?) throws -> QueryResult {
        guard let user = try users.find(name), let reference = user.reference else { return .refused(.unknownUser) }
        var records: [UserRecord.TaskRecord] = []
        var seen: Set<ServiceName> = []
        for task in try tasks.chain(from: user.last) {
            let service = tasks.service(of: task.key)
            guard seen.insert(service).inserted else { continue }
            let status = try tasks.status(of: task.key)
            records.append(
                UserRecord.TaskRecord(
                    service: service, state: status.state, lane: shownLane(status), attempt: status.attempt,
                    failure: status.outcome.failure))
        }
        var verdicts = try observations.history(of: user)
        if let asOf {
            verdicts = verdicts.filter { $0.validFrom <= asOf && ($0.validTo.map { asOf < $0 } ?? true) }
        }
        var record = UserRecord(
            user: reference, addedAt: user.added, tasks: records.sorted { $0.service < $1.service },
            verdicts: verdicts,
            possiblyRenamed: user.possiblyRenamed,
            accountMismatches: user.possiblyRenamed
                ? try mismatches.current(of: user.uid).filter { $0.account != user.account } : [])
        record.mayHaveRelations = graph.isInUse
        record.currentName = try currentName.newName(of: user)
        record.depth = try discovery.depth(of: user)
        return .user(record)
    }

    /// The lane shown in the API. A task that was marked urgent while leased is shown as urgent.
    private func shownLane(_ status: TaskStatus) -> Lane {
        status.outcome.isWaiting && status.outcome.raised ? .urgent : tasks.lane(of: status.key)
    }

    /// How listings show a user, so that each valid name appears once. A user that has no name, or whose name another
    /// account has taken, appears under its current name, unless an alias already does.
    private func listed(_ user: UserRow) throws -> UserReference? {
        guard currentName.mayHaveNewName(user) else { return user.reference }
        let name: ScreenName? = try currentName.newName(of: user)
        if user.name?.isID == false, try name == nil || !currentName.isNameTaken(from: user, in: context.shard) {
            return user.reference
        }
        guard let name, try !currentName.isListedByAlias(user, as: name),
            try name != user.past.formerName || users.find(name) == nil
        else { return nil }
        return UserReference(screenName: name, accountID: user.account)
    }

    /// A user that ``listed(_:)`` leaves out, under its key `id:ID`, unless an alias stands for the same account.
    private func listedByID(_ user: UserRow) throws -> UserReference? {
        guard let key = user.name, try listed(user) == nil else { return nil }
        let aliases: [ScreenName] = try identities.aliases(of: user).map(\.state.key)
        return aliases.contains { !$0.isID || $0 < key } ? nil : user.reference
    }

    /// The list item of a user for one service.
    private func item(_ user: UserRow, _ reference: UserReference, service: ServiceName) throws -> UserListItem {
        guard let key = try tasks.latest(of: user, service: service) else {
            return UserListItem(user: reference, state: .unmarked, lane: nil, attempt: 0)
        }
        let status = try tasks.status(of: key)
        return UserListItem(
            user: reference, state: status.state, lane: shownLane(status), attempt: status.attempt,
            failure: status.outcome.failure)
    }

    /// Users by filter: in order of arrival, or by name where a prefix is given. Accounts without a name are listed
    /// only for the prefix `id:`, because callers expect names otherwise.
    func list(_ filter: UserFilter, _ page: Page) throws -> QueryResult {
        var items: [UserListItem] = []
        var next: [UInt8]? = page.after
        // The cursor behind a full page. It counts only if another user follows.
        var end: [UInt8]?
        for _ in 0..<Limits.usersPerScan / Self.usersPerStep {
            let step = try scan(Page(after: next, limit: Self.usersPerStep), prefix: filter.prefix)
            for user in step.rows {
                if let end { return .users(Listing(items: items, next: end)) }
                guard let found = try item(user, matching: filter) else { continue }
                items.append(found)
                if items.count == page.limit { end = cursor(behind: user, prefix: filter.prefix) }
            }
            next = step.next
            if next == nil { break }
        }
        return .users(Listing(items: items, next: next))
    }

    private func item(_ user: UserRow, matching filter: UserFilter) throws -> UserListItem? {
        let wantsNameless: Bool = filter.prefix == ScreenName.idPrefix
        guard !filter.possiblyRenamed || !user.marks.isDisjoint(with: [.mismatch, .aliases]),
            filter.prefix == nil || user.name?.isID == wantsNameless,
            let reference = try wantsNameless ? listedByID(user) : listed(user)
        else { return nil }
        // As in the counts, a user of another platform is not listed as unmarked, because the service could never
        // mark it.
        if filter.state == .unmarked, reference.screenName.platform != context.platform(of: filter.service) {
            return nil
        }
        let found: UserListItem = try item(user, reference, service: filter.service)
        guard filter.state.map({ $0 == found.state }) ?? true, filter.lane.map({ $0 == found.lane }) ?? true else {
            return nil
        }
        return found
    }

    /// Every user with its current verdict, in order of arrival.
    func export(_ service: ServiceName, _ page: Page) throws -> QueryResult {
        let (rows, next) = try scan(page, prefix: nil)
        var items: [ExportRow] = []
        let hasNotes: Bool = ExportRow.hasNotes(in: service)
        for user in rows {
            guard let reference = try listed(user) else { continue }
            let last: TaskKey? = try tasks.latest(of: user, service: service)
            let state: TaskState = try last.map { try tasks.status(of: $0).state } ?? .unmarked
            let current: VerdictRecord? = try observations.currentRecord(upTo: last, service: service)
            var row = ExportRow(
                user: reference, state: state, verdict: current?.verdict, conditional: current?.conditional ?? false,
                validFrom: current?.validFrom, clients: current?.clients ?? [],
                details: current?.details ?? ResultDetails())
            // A plain verdict of a finished task has no flags, so most users need no second reading.
            if state != .unmarked,
                state != .done || row.details.hasFields || row.verdict == .skipped
                    || observations.statuses.areContested(row.clients)
            {
                let findings = try Findings(of: user, for: service, in: observations)
                row.flags = findings.flags
                row.unconfirmedVerdict = findings.unconfirmed?.row.verdict
            }
            if hasNotes, let current { row.note = try observations.note(of: current, upTo: last) }
            if user.marks.contains(.aliases), let asked = context.service(service),
                let newer = try nameObservations.aliasAnswer(about: user, from: asked, after: row.validFrom),
                newer.verdict != row.verdict
            {
                row.verdict = newer.verdict
                row.validFrom = newer.checkedAt
                row.flags = newer.flags
                row.conditional = false
                row.clients = []
                row.details = ResultDetails()
            }
            if let name = try currentName.newName(of: user), name != reference.screenName {
                row.flags.insert(.renamed)
                row.currentName = name
            }
            items.append(row)
        }
        return .export(Listing(items: items, next: next))
    }

    /// The next users to scan and the cursor after them. The cursor is `nil` at the end.
    private func scan(_ page: Page, prefix: String?) throws -> (rows: [UserRow], next: [UInt8]?) {
        let limit: Int = page.limit
        let rows: [UserRow]
        if let prefix {
            let after = page.after.map { String(decoding: $0, as: UTF8.self) } ?? ""
            rows = try users.users(prefix: prefix, after: after, limit: limit)
        } else {
            let after = page.cursor(Int64.self) ?? 0
            rows = after < users.nextUID - 1 ? try users.users(max(0, after) + 1...users.nextUID - 1, limit: limit) : []
        }
        guard rows.count == limit, let last = rows.last else { return (rows, nil) }
        return (rows, cursor(behind: last, prefix: prefix))
    }

    private func cursor(behind user: UserRow, prefix: String?) -> [UInt8] {
        if prefix != nil, let name = user.name { return Array(name.folded.utf8) }
        return user.uid.encoded()
    }
}
