import API
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Values

/// Registering, showing and managing clients.
extension Endpoints {
    var clients: [Route] {
        [
            Route(custom: RegisterClient.self, at: .clientsHome, handler: register),
            Route(ShowClient.self, at: .callersHome) { operation, call in
                let isOwn = if case .client = call.caller { true } else { false }
                let record: ClientRecord = try await call.run(ClientCall(client: operation.id))
                var client = Client(record, isOwn: isOwn)
                if !isOwn { client.node = await nodes(of: [record])[record.id] }
                if operation.unconfirmed { client.awaitsConfirmation = try await awaitsConfirmation(operation.id) }
                return client
            },
            Route(ListOfferedServices.self, at: .callersHome, handler: offeredServices),
            Route(UnregisterClient.self, at: .callersHome) { operation, call in
                try await call.run(UnregisterCall(client: operation.id))
                return Done()
            },
            Route(ListClients.self) { operation, call in
                let states = operation.state?.split(separator: ",").compactMap { ClientState(rawValue: String($0)) }
                let page = try await clients(in: states, onlySanctioned: operation.sanctioned, call)
                let nodes: [ClientID: String] = await nodes(of: page.items)
                return Page(page) { record in
                    var client = Client(record, isOwn: false)
                    client.node = nodes[record.id]
                    return client
                }
            },
            Route(ListClientActivity.self) { operation, call in
                let page = try await call.list(.activity(of: operation.id, from: operation.from, to: operation.to))
                return Page(page, API.Event.init)
            },
            Route(QuarantineClient.self, at: .clientsHome) { operation, call in
                try await administer(operation.id, call) {
                    CommandCall(.quarantine($0, reason: operation.reason), to: .client($0))
                }
            },
            Route(ReinstateClient.self, at: .clientsHome) { operation, call in
                try await administer(operation.id, call) { CommandCall(.reinstate($0), to: .client($0)) }
            },
            Route(VouchForClient.self, at: .clientsHome) { operation, call in
                try await administer(operation.id, call) {
                    CommandCall(.vouch($0, operation.own ? .own : .given), to: .client($0))
                }
            },
            Route(UnvouchClient.self, at: .clientsHome) { operation, call in
                try await administer(operation.id, call) { CommandCall(.vouch($0, .withdrawn), to: .client($0)) }
            },
            Route(ResetClient.self, at: .clientsHome) { operation, call in
                try await administer(operation.id, call) { ResetCall(client: $0) }
            },
        ]
    }

    /// The nodes of those that are a node's own volunteer. They only explain, so a shard that cannot be read fails nothing.
    private func nodes(of records: [ClientRecord]) async -> [ClientID: String] {
        let names: [String] = [Wording.confirmingNode, Wording.ownVolunteer]
        guard let first = records.first(where: { names.contains($0.screenName) }) else { return [:] }
        let listing = QueryCall.nodeVolunteers(asKnownTo: first.id)
        let volunteers: [NodeVolunteer] =
            (try? await environment.performer.run(listing, for: .node, stale: StaleRead())) ?? []
        return Dictionary(volunteers.map { ($0.client, $0.node.name) }) { first, _ in first }
    }

    /// The number would tell a client whether it is trusted. Any replica may answer, so the leaders have no extra work.
    private func awaitsConfirmation(_ client: ClientID) async throws -> Bool {
        let statistics = try await environment.performer.run(QueryCall.statistics(), for: .node, stale: StaleRead())
        return statistics.totals.unconfirmed.contains { $0.client == client }
    }

    /// The most reads for one page of a filtered listing. After them, the page is returned although it is not full.
    private static let readsPerPage: Int = 20

    /// The shards cannot filter by every state, so this reads large pages and keeps the clients that match.
    private func clients(in states: [ClientState]?, onlySanctioned: Bool, _ call: Call) async throws
        -> Listing<ClientRecord>
    {
        guard states != nil || onlySanctioned else { return try await call.list(.clients) }
        let areSanctions: Bool = states?.allSatisfy { $0 == .throttled || $0 == .quarantined } ?? false
        let filter: ClientFilter? = onlySanctioned || areSanctions ? .sanctioned : nil
        func isWanted(_ client: ClientRecord) -> Bool { states?.contains(client.state) != false }

        var found: [ClientRecord] = []
        var next = PageRequest(cursor: call.page.cursor, limit: CommonLimits.pageItems)
        for _ in 0..<Self.readsPerPage {
            let part = try await call.run(ListingCall(.clients(filter), next))
            let matches = part.items.indices.filter { isWanted(part.items[$0]) }
            let room = call.page.limit - found.count
            guard matches.count <= room else {
                // Only a read that ends before the first client without room gives the cursor for the next page.
                next.limit = matches[room]
                continue
            }
            found += matches.map { part.items[$0] }
            next = PageRequest(cursor: part.next, limit: CommonLimits.pageItems)
            if part.next == nil || found.count == call.page.limit { return Listing(items: found, next: part.next) }
        }
        return Listing(items: found, next: next.cursor)
    }

    private func register(_ operation: RegisterClient, _ call: Call) async throws -> Answer {
        guard let id = ClientID(operation.id) else {
            throw HTTPProblem.invalidFields("id must be 1 to 19 decimal digits without a leading zero.", field: "id")
        }
        let given = operation.registration
        guard let secret = SecretHash(ofSecret: given.secret.utf8) else {
            throw HTTPProblem.invalidFields("secret has an invalid format.", field: "secret")
        }
        var registration = ShardMessages.Registration(
            screenName: given.screenName, secret: secret,
            capability: given.capability.map { ShardMessages.Capability($0) }, invited: false)
        registration.displayName = given.displayName?.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        let registered: Upserted<ClientRecord> = try await call.run(
            RegistrationCall(client: id, registration: registration, invite: given.invite.map(PublicAddress.invite)))
        return Answer(registered.isNew ? 201 : 200, Client(registered.record, isOwn: true))
    }

    /// Reads this node's copy of the registry, which may be a moment behind. Settings are for operators and left out.
    private func offeredServices(_ operation: ListOfferedServices, _ call: Call) async throws
        -> API.Page<OfferedService>
    {
        let client = try await call.run(ClientCall(client: operation.id))
        let offered = (environment.registry()?.services ?? []).filter { service in
            // Volunteers of every release give all that is offered here to their platform's checker.
            let suitsClient = client.capability.services?.contains(service.name) ?? !service.settings.ownChecker
            return suitsClient && service.state != .revoked
        }
        return try Page(call.page, of: offered) { service in
            .with {
                $0.name = service.name.text
                $0.schema = service.schema.rawValue
                $0.platform = service.platform.rawValue
                $0.direction = service.direction?.rawValue
            }
        }
    }

    /// Changes a client, and answers with the updated client.
    private func administer(_ id: ClientID, _ call: Call, _ change: (ClientID) -> some CoordinatorCall<Void>)
        async throws
        -> Client
    {
        try await call.run(change(id))
        return Client(try await call.run(ClientCall(client: id)), isOwn: false)
    }
}

extension ShardMessages.Capability {
    fileprivate init(_ given: API.Capability) {
        self.init()
        usersPerWindow = given.usersPerWindow ?? usersPerWindow
        windowSeconds = given.windowSeconds ?? windowSeconds
        maxBuckets = given.maxBuckets
        byID = given.byID ?? false
        services = given.services?.compactMap { ServiceName($0) }
    }
}

extension Client {
    /// A client's own record omits whatever would tell it when it was checked.
    init(_ record: ClientRecord, isOwn: Bool) {
        self.init()
        id = record.id.description
        screenName = record.screenName
        displayName = record.displayName
        state = record.state.rawValue
        reason = record.reason.map(SanctionWording.shown)
        firstRegisteredAt = record.firstRegisteredAt.date
        lastRegisteredAt = record.lastRegisteredAt.date
        lastAccessAt = record.lastAccessAt.date
        capability.usersPerWindow = record.capability.usersPerWindow
        capability.windowSeconds = record.capability.windowSeconds
        capability.maxBuckets = record.capability.maxBuckets
        capability.services = record.capability.services?.map(\.text)
        if record.capability.byID { capability.byID = true }
        statistics = API.ClientStatistics(record.statistics)
        if isOwn, record.isAgreementSecret { statistics.agreementRate = nil }
        guard !isOwn, let measured = record.reliability else { return }
        invite = measured.invite?.description
        if record.isVouched { vouched = true }
        if measured.agreement.compared > 0 || !measured.partners.isEmpty { reliability = API.Reliability(measured) }
    }
}

extension API.ClientStatistics {
    fileprivate init(_ record: ShardMessages.ClientStatistics) {
        self.init()
        bucketsAssigned = record.bucketsAssigned
        bucketsDone = record.bucketsDone
        bucketsDead = record.bucketsDead
        bucketsReleased = record.bucketsReleased
        bucketsHeld = record.bucketsHeld
        usersByVerdict = record.usersByVerdict.byName
        faults = [
            "unassignedUser": record.unassignedUser, "notOwnBucket": record.notOwnBucket,
            "unknownBucket": record.unknownBucket, "malformed": record.malformed,
        ]
        usersInWindow = record.usersInWindow
        agreementRate = Agreement(compared: record.judged, agreed: record.agreeing).share
    }
}
