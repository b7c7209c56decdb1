extension ClientStore {
    /// Answers a query; `nil` if it is not for the client store.
    func query(_ query: Query) throws -> QueryResult? {
        switch query {
        case .authenticate(let id, let secret):
            guard let client = try clients.find(id), client.isRegistered, client.secret.matches(secret) else {
                return .refused(.unauthenticated)
            }
            return .authenticated
        case .mayLease(let reservation): return try mayLease(reservation)
        case .mayRegister(let id, let registration):
            return try objection(to: registration, of: id).map { .refused($0) } ?? .authenticated
        case .mayUnregister(let id, let cause):
            if let refusal = try objection(toEnding: id, by: cause) { return .refused(refusal) }
            return try clients.find(id).map { .registration(generation: $0.generation) } ?? .refused(.unknownClient)
        case .client(let id):
            guard let client = try clients.find(id) else { return .refused(.unknownClient) }
            return .client(try record(of: client))
        case .clients(let page): return .clients(try list(page))
        case .activity(let id, let from, let to, let page):
            guard try clients.find(id) != nil else { return .refused(.unknownClient) }
            return .activity(try activity.list(id, from: from, to: to, page: page))
        case .slots(let id): return .slots(slots.open(of: id).map(\.ask))
        case .openWork, .lease, .mayRenew, .mayReport, .leaseAsGranted, .leases, .users, .user, .events, .counts,
            .export, .relations, .outbox, .statistics, .digest, .audit:
            return nil
        }
    }

    private func mayLease(_ reservation: Reservation) throws -> QueryResult {
        switch try admission(reservation) {
        case .refused(let refusal): return .refused(refusal)
        case .replay(let answer), .nothing(let answer): return .mayLease(answer)
        case .open(_, let service, var answer, let slots, let room):
            answer.users = min(room, slots * service.settings.bucketSize)
            return .mayLease(answer)
        }
    }

    func record(of client: HomeClient) throws -> ClientRecord {
        var record = client.record(at: context.now)
        record.reliability = try reputations.reliability(of: client.id)
        record.isAgreementSecret = context.configuration.services.contains(where: isMeasuring)
        return record
    }

    private func list(_ page: Page) throws -> Listing<ClientRecord> {
        var after: UInt64?
        if let position = page.after {
            var reader = PackedReader(position)
            after = reader.varint()
        }
        let found = try clients.list(after: after, limit: page.limit)
        guard found.count == page.limit, let last = found.last else {
            return Listing(items: try found.map(record), next: nil)
        }
        var writer = PackedWriter()
        writer.varint(last.id.rawValue)
        return Listing(items: try found.map(record), next: writer.bytes)
    }

    /// The work that a new leader resumes: undecided slots and unfinished unregistrations.
    func openWork() throws -> (undecided: [OpenWork.ClientSlot], ending: [OpenWork.Ending]) {
        let undecided = slots.undecided.map { OpenWork.ClientSlot(client: $0.client, ask: $0.ask) }
        let ending = try clients.endingClients().compactMap { id in
            try clients.find(id).map {
                OpenWork.Ending(client: id, generation: $0.generation, open: slots.open(of: id).map(\.ask))
            }
        }
        return (undecided, ending)
    }

    /// The number of clients in each state, in the order of ``ClientState``.
    func clientCounts() throws -> [ShardStatistics.ClientStateCount] {
        let counts = try clients.counts()
        func sum(_ statuses: HomeClient.Status...) -> Int { statuses.reduce(0) { $0 + (counts[$1] ?? 0) } }
        return [
            .init(state: .active, count: sum(.active)),
            .init(state: .unregistered, count: sum(.ending, .unregistered, .reset)),
            .init(state: .throttled, count: sum(.throttled)),
            .init(state: .quarantined, count: sum(.quarantined)),
        ]
    }
}
