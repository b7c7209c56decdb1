import API
import Coordinator
import Datasets
import HTTPServer
import HashRing
import ShardMessages
import Values

/// Listing users; and the record, events, relations and deletion of one.
extension Endpoints {
    var users: [Route] {
        [
            Route(custom: ListUsers.self) { operation, call in
                let services = targetServices(operation.service)
                let filter = UserFilter(
                    service: services.all[0],
                    state: operation.state,
                    lane: operation.priority, prefix: operation.prefix?.lowercased(),
                    possiblyRenamed: operation.possiblyRenamed)
                let listing = UserListing(call: call, services: services, filter: filter)
                return .page(of: try await listing.page(call.page))
            },
            Route(ShowUser.self, handler: show),
            Route(ListUserEvents.self) { operation, call in
                let found: AccountLocation = try await call.run(
                    AccountCall(name: operation.screenName, search: .withoutUser))
                return try await explainingAbsence(of: operation.screenName, found, call) {
                    Page(try await call.list(.events(of: found.key)), API.Event.init)
                }
            },
            Route(ListRelations.self) { operation, call in
                let found: AccountLocation = try await call.run(
                    AccountCall(name: operation.screenName, search: .withoutID))
                let filter = RelationFilter(service: operation.service, asOf: operation.asOf)
                let page = try await call.run(
                    RelationsCall(of: .account(found, operation.direction), filter: filter, page: call.page))
                return Page(page) { API.Relation($0, of: found.listOwner) }
            },
            Route(ShowOwner.self, handler: owner),
            Route(custom: DeleteUser.self, handler: delete),
            Route(UnblockUser.self) { operation, call in
                try await call.run(BroadcastCall(.graph(.block(operation.screenName, false))))
                return Done()
            },
        ]
    }

    private func show(_ operation: ShowUser, _ call: Call) async throws -> API.UserRecord {
        let found: AccountLocation = try await call.run(AccountCall(name: operation.screenName, search: .withoutUser))
        var record: ShardMessages.UserRecord = try await explainingAbsence(of: operation.screenName, found, call) {
            try await call.run(UserCall(name: found.key, asOf: operation.asOf, allowsPartial: operation.partial))
        }
        for key in found.keys.dropFirst() {
            do {
                let alias: ShardMessages.UserRecord = try await call.run(QueryCall.user(key))
                if alias.user.accountID == record.user.accountID { record.addHistory(of: alias) }
            } catch let refusal as Refusal where operation.partial || refusal == Refusal(.unknownUser) {
                // The alias was deleted meanwhile, or its shard is down.
            }
        }
        if let moment = operation.asOf {
            record.verdicts.removeAll { $0.validFrom > moment || $0.validTo.map { $0 <= moment } == true }
        }
        var shown: API.UserRecord = API.UserRecord(record)
        shown.shard = environment.leaders().shard(of: found.key).description
        return shown
    }

    /// Reads something of a user. If there is none, the refusal says where else the account is stored.
    private func explainingAbsence<Value>(
        of name: ScreenName, _ found: AccountLocation, _ call: Call, read: () async throws -> Value
    ) async throws -> Value {
        do { return try await read() } catch let refusal as Refusal where refusal == Refusal(.unknownUser) {
            let place: String
            if (try? await isListed(found, call)) == true {
                place = "the follows of others name it"
            } else if (try? await access(call).sender(named: name)) != nil {
                place = "a dataset has it as a sender"
            } else {
                throw refusal
            }
            throw Refusal.notFound(
                "\(name) is not a user, but \(place); \"dmcheck users show \(name) --all\" shows all that is stored")
        }
    }

    /// Whether any stored list has an account that is not a user.
    private func isListed(_ found: AccountLocation, _ call: Call) async throws -> Bool {
        do {
            _ = try await call.run(
                RelationsCall(of: .account(found, .out), filter: RelationFilter(), page: PageRequest(limit: 1)))
            return true
        } catch let refusal as Refusal where refusal == Refusal(.unknownUser) {
            return false
        }
    }

    private func owner(_ operation: ShowOwner, _ call: Call) async throws -> NameOwner {
        let found: AccountLocation = try await call.run(AccountCall(name: operation.screenName, search: .withoutID))
        let seen: Mention? = found.lastSeen
        let account: AccountID? = try await account(seen?.account, named: operation.screenName, call)
        var isKnown: Bool = seen != nil || account != nil
        if !isKnown { isKnown = try await isListed(found, call) }
        if !isKnown { isKnown = try await person(named: operation.screenName, call).hasKnownAnswers }
        let isMarked: Bool = try await access(call).isMarked(account, under: found.keys)
        return .with {
            $0.isKnown = isKnown
            $0.doNotContact = isMarked ? true : nil
            $0.accountID = account?.text
            $0.screenName = seen?.name?.folded
            $0.lastSeenAt = seen.flatMap { $0.at.milliseconds > 0 ? $0.at.date : nil }
        }
    }

    /// The id that the shards know for a name, or else that of a dataset's sender, which need not be a user.
    func account(_ known: AccountID?, named name: ScreenName, _ call: Call) async throws -> AccountID? {
        if let known { known } else { try await access(call).sender(named: name) }
    }

    /// Deletes the account under all its names. The shards would find its other users by themselves, but later.
    ///
    /// The deletion erases the mark `doNotContact`, so a block takes its place.
    private func delete(_ operation: DeleteUser, _ call: Call) async throws -> Answer {
        let name: ScreenName = operation.screenName
        let found: AccountLocation = try await call.run(AccountCall(name: name, search: .withoutID))
        let account: AccountID? = try await account(found.account, named: name, call)
        let blocks: Bool = operation.block ? true : try await access(call).isMarked(account, under: found.keys)
        // The account may be deleted already. Every shard knows its names and its id then.
        if blocks { try await call.run(BroadcastCall(.graph(.block(name, true)))) }
        for key in found.keys { try await call.run(UserDeletionCall(name: key, blocks: blocks, account: account)) }
        return blocks ? Answer.noContent.with(DeleteUser.blockedField, "true") : .noContent
    }
}

extension API.UserRecord {
    init(_ record: ShardMessages.UserRecord) {
        self.init()
        let key: ScreenName = record.user.screenName
        screenName = (key.isID ? record.currentName ?? key.withoutVariant : key).folded
        currentName = record.currentName?.folded
        accountID = record.user.accountID?.text
        addedAt = record.addedAt.date
        possiblyRenamed = record.possiblyRenamed
        accountMismatches = record.accountMismatches.map { mismatch in
            .with {
                $0.accountID = mismatch.account.text
                $0.client = mismatch.client.description
                $0.lease = mismatch.lease.description
                $0.at = mismatch.at.date
            }
        }
        tasks = record.tasks.map { task in
            .with {
                $0.service = task.service.text
                $0.state = task.state.rawValue
                $0.priority = task.lane.name
                $0.attempt = task.attempt
                $0.reason = task.failure?.name
            }
        }
        verdicts = record.verdicts.map(Detailed.init)
        relations = record.relations.map { API.Relation($0, of: record.user.screenName) }
        depth = record.depth
        if !record.missingShards.isEmpty { missingShards = record.missingShards.sorted().map(\.description) }
    }
}

extension API.Relation {
    /// A relation as seen from one of its ends.
    fileprivate init(_ relation: ShardMessages.Relation, of user: ScreenName) {
        self.init()
        service = relation.service.text
        screenName = (relation.from == user ? relation.to : relation.from).folded
        direction = (relation.from == user ? RelationDirection.out : .in).rawValue
        validFrom = relation.validFrom.date
        validTo = relation.validTo?.date
        client = relation.client.description
        lease = relation.lease.description
    }
}

extension API.Event {
    init(_ event: EventRecord) {
        self.init()
        at = event.at.date
        kind = event.kind
        fields["service"] = event.service.map { .string($0.text) }
        fields["client"] = event.client.map { .string($0.description) }
        fields["lease"] = event.lease.map { .string($0.description) }
        for detail in event.details { fields[detail.name] = detail.value.json }
        for detail in event.details where detail.name == "reason" {
            if case .text(let stored) = detail.value { fields[detail.name] = .string(SanctionWording.shown(stored)) }
        }
    }
}
