import API
import Checks
import Coordinator
import HashRing

/// Listing users; and the record, events, relations and deletion of one.
extension Endpoints {
    var users: [Route] {
        [
            Route(ListUsers.self) { operation, call in
                let services = meantServices(operation.service)
                let filter = UserFilter(
                    service: services.all[0],
                    state: operation.state,
                    lane: operation.priority, prefix: operation.prefix?.lowercased(),
                    possiblyRenamed: operation.possiblyRenamed)
                let listing = UserListing(call: call, services: services, filter: filter)
                return Page(try await listing.page(call.page), UserRow.init)
            },
            Route(ShowUser.self) { operation, call in
                API.UserRecord(
                    try await call.run(
                        UserCall(name: operation.screenName, asOf: operation.asOf, allowsPartial: operation.partial)))
            },
            Route(ListUserEvents.self) { operation, call in
                let page = try await call.list(.events(of: operation.screenName))
                return Page(page, API.Event.init)
            },
            Route(ListRelations.self) { operation, call in
                let name = operation.screenName
                let filter = RelationFilter(service: operation.service, asOf: operation.asOf)
                let page = try await call.run(
                    RelationsCall(of: .user(name, operation.direction), filter: filter, page: call.page))
                return Page(page) { API.Relation($0, of: name) }
            },
            Route(DeleteUser.self) { operation, call in
                let name = operation.screenName
                try await call.run(UserDeletionCall(name: name, blocks: operation.block))
                return Done()
            },
            Route(UnblockUser.self) { operation, call in
                let name = operation.screenName
                try await call.run(CommandCall(.graph(.block(name, false)), to: .user(name)))
                return Done()
            },
        ]
    }
}

extension UserRow {
    fileprivate init(_ item: UserListItem) {
        self.init()
        screenName = item.user.screenName.folded
        accountID = item.user.accountID?.text
        state = item.state.rawValue
        priority = (item.lane ?? .normal).name
        attempt = item.attempt
        reason = item.failure?.name
    }
}

extension API.UserRecord {
    fileprivate init(_ record: Checks.UserRecord) {
        self.init()
        screenName = record.user.screenName.folded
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
    fileprivate init(_ relation: Checks.Relation, of user: ScreenName) {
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
    }
}
