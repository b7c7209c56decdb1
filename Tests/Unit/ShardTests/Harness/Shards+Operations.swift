import HashRing
import Shard
import ShardMessages
import Testing
import Values

func name(_ text: String) -> ScreenName {
    guard let name = ScreenName(text) else { preconditionFailure("\(text) is a screen name") }
    return name
}

func secret(_ byte: UInt8) -> SecretHash {
    guard let hash = SecretHash([UInt8](repeating: byte, count: 32)) else { preconditionFailure("a hash has 32 bytes") }
    return hash
}

/// A test volunteer.
struct Volunteer: Hashable {
    var id: ClientID
    var secret: SecretHash
    /// By default, each has a network of its own.
    var source: Source

    init(_ number: UInt64) {
        source = Source(InternetAddress(ipv4: UInt32(truncatingIfNeeded: number) << 8))
        id = ClientID(rawValue: number)
        secret = ShardTests.secret(UInt8(truncatingIfNeeded: number))
    }
}

/// The operations of a leader, run directly on the shards.
extension Shards {
    @discardableResult
    func register(_ volunteer: Volunteer, _ capability: Capability? = Capability(usersPerWindow: 100_000)) throws
        -> Outcome
    {
        try apply(
            .register(
                volunteer.id,
                Registration(
                    screenName: "checker\(volunteer.id)", secret: volunteer.secret, capability: capability,
                    invited: true)),
            to: home(of: volunteer.id))
    }

    /// Looks up the current registration and begins to end it.
    func beginUnregister(_ client: ClientID, by cause: EndingCause) throws -> Outcome {
        var generation: UInt64 = 0
        if case .registration(let found) = try query(.mayUnregister(client, by: cause), of: home(of: client)) {
            generation = found
        }
        return try apply(.beginUnregister(client, by: cause, generation: generation), to: home(of: client))
    }

    func add(_ names: [String], mark lane: Lane? = .normal, service: ServiceName = .dmcheck) throws {
        for (id, names) in Dictionary(grouping: names.map(name), by: shard(of:)).sorted(by: { $0.key < $1.key }) {
            try apply(
                .addUsers(
                    names.map { UserReference(screenName: $0) }, mark: lane.map { Marking(service: service, lane: $0) }),
                to: id)
        }
    }

    func reservation(
        _ volunteer: Volunteer, count: Int = 1, key: String? = nil, service: ServiceName = .dmcheck,
        confirmed: Bool = true
    ) -> Reservation {
        func ready(_ lane: Lane) -> [ShardID] {
            ids.filter { id in summaries[id]?.ready.contains { $0.lane == lane && $0.service == service } == true }
        }
        return Reservation(
            client: volunteer.id, secret: volunteer.secret, service: service, count: count,
            key: key.map { Reservation.Key(key: $0, body: [1]) }, urgentShards: ready(.urgent),
            normalShards: ready(.normal), slotsConfirmed: confirmed)
    }

    /// The whole operation of a lease request: reserve, then ask shard after shard.
    func lease(
        _ volunteer: Volunteer, count: Int = 1, key: String? = nil, service: ServiceName = .dmcheck
    ) throws -> [LeaseRecord] {
        let home = home(of: volunteer.id)
        let reservation = reservation(volunteer, count: count, key: key, service: service)
        guard case .reserved(let answer) = try apply(.reserve(reservation), to: home) else { return [] }
        var granted: [LeaseRecord] = []
        for ask in answer.slots {
            let lease = try pursue(
                ask, of: volunteer, service: service, home: home, isProven: answer.isProven, isByID: answer.isByID)
            if let lease { granted.append(lease) }
        }
        return granted
    }

    /// Asks the slot's shard, then the others, until one grants.
    func pursue(
        _ ask: SlotAsk, of volunteer: Volunteer, service: ServiceName, home: ShardID, isProven: Bool = false,
        isByID: Bool = false, onlyConfirms: Bool = false
    ) throws -> LeaseRecord? {
        var ask = ask
        var left = ids.filter { $0 != ask.lease.shard }
        while true {
            var order = order(ask, of: volunteer, service: service, home: home, isProven: isProven)
            (order.isByID, order.onlyConfirms) = (isByID, onlyConfirms)
            if case .granted(let lease) = try grantAfterPreview(order) {
                try apply(
                    .granted(slot: ask.slot, lease: ask.lease, users: lease.users.count, deadline: lease.deadline),
                    to: home)
                return lease
            }
            guard let next = left.popLast(),
                case .asked(let again) = try apply(.ask(slot: ask.slot, after: ask.lease, shard: next), to: home)
            else {
                try apply(.exhausted(slot: ask.slot, lease: ask.lease), to: home)
                return nil
            }
            ask = again
        }
    }

    func preview(_ order: GrantOrder) throws -> GrantPreview {
        let result = try query(.mayGrant(order), of: order.lease.shard)
        let preview: GrantPreview? = if case .mayGrant(let preview) = result { preview } else { nil }
        return try #require(preview)
    }

    /// Holds the preview to I24 in every test that leases: it misses nothing, and does not keep promising in vain.
    private func grantAfterPreview(_ order: GrantOrder) throws -> Outcome {
        let shard = order.lease.shard
        let hadWork = try preview(order).work != .none
        let outcome = try apply(.grant(order), to: shard)
        let isRefused = outcome == .nothingToGrant
        #expect(hadWork || isRefused, "the preview has missed a bucket")

        // One grant forms or sorts only a few buckets, so it may take a second one to learn that none is for this client.
        let vain = try isRefused && preview(order).work != .none ? (vainPreviews[order.client]?[shard] ?? 0) + 1 : 0
        vainPreviews[order.client, default: [:]][shard] = vain
        #expect(vain < 2, "the preview keeps promising work after refusals")
        return outcome
    }

    func order(
        _ ask: SlotAsk, of volunteer: Volunteer, service: ServiceName = .dmcheck, home: ShardID, isProven: Bool = false
    ) -> GrantOrder {
        GrantOrder(
            lease: ask.lease, client: volunteer.id, secret: volunteer.secret, service: service, lane: ask.lane,
            allowance: ask.allowance, home: home, slot: ask.slot, notAfter: now.adding(seconds: 30),
            isProven: isProven, network: volunteer.source.network)
    }

    /// Registers the volunteer and has it finish a bucket. To be called before there is other work.
    func prove(_ volunteer: Volunteer) throws {
        try register(volunteer)
        try add(["proof\(volunteer.id)"])
        for lease in try lease(volunteer) { try report(volunteer, lease) }
        try deliver()
    }

    /// Lets the lease's deadline and grace period pass without a call from its holder.
    func expire(_ lease: LeaseRecord) throws {
        now = max(now, lease.deadline.adding(seconds: service.graceSeconds))
        try apply(.release([LeaseDeadline(lease: lease.id, deadline: lease.deadline)]), to: lease.id.shard)
    }

    @discardableResult
    func report(
        _ volunteer: Volunteer, _ lease: LeaseRecord, _ verdict: Verdict = .dm, only: [String]? = nil,
        followsChecker: Bool = false, release: Bool = false
    ) throws -> Outcome {
        let rows = lease.users.filter { only?.contains($0.screenName.folded) ?? true }
            .map { ReportedResult(screenName: $0.screenName, verdict: verdict, followsChecker: followsChecker) }
        return try apply(
            .report(lease.id, volunteer.id, volunteer.secret, rows: rows, release: release), to: lease.id.shard)
    }

    /// Delivers unreliably: skips some outboxes, repeats some, and drops some acknowledgements.
    func deliverCarelessly() throws {
        for source in ids {
            for head in machine(source).channels.heads {
                let luck = Int.random(in: 0..<4, using: &random)
                guard luck > 0,
                    case .outbox(let first, let events) = try query(
                        .outbox(target: head.target, after: head.first - 1, limit: 1000), of: source)
                else { continue }
                let part = events.prefix(Int.random(in: 1...max(1, events.count), using: &random))
                var through: UInt64 = 0
                for _ in 0..<luck {
                    let command = Command.inbox(source: source, first: first, events: Array(part))
                    if case .inbox(_, let number) = try apply(command, to: head.target) { through = number }
                }
                if luck > 1 { try apply(.outboxDelivered(target: head.target, through: through), to: source) }
            }
        }
    }

    /// Delivers every outbox, in order, and acknowledges.
    func deliver() throws {
        for source in ids {
            for head in machine(source).channels.heads {
                guard
                    case .outbox(let first, let events) = try query(
                        .outbox(target: head.target, after: head.first - 1, limit: 1000), of: source)
                else { continue }
                let outcome = try apply(.inbox(source: source, first: first, events: events), to: head.target)
                if case .inbox(_, let through) = outcome {
                    try apply(.outboxDelivered(target: head.target, through: through), to: source)
                }
            }
        }
    }

    func statistics(_ volunteer: Volunteer) throws -> ClientStatistics {
        guard case .client(let record) = try query(.client(volunteer.id), of: home(of: volunteer.id)) else {
            return ClientStatistics()
        }
        return record.statistics
    }

    func counts(_ service: ServiceName = .dmcheck) throws -> ShardCounts {
        var sum = ShardCounts()
        for id in ids {
            guard case .counts(let counts) = try query(.counts(service), of: id) else { continue }
            sum.unmarked += counts.unmarked
            sum.pending += counts.pending
            sum.bucketed += counts.bucketed
            sum.leased += counts.leased
            sum.done += counts.done
            sum.failed += counts.failed
            sum.deleted += counts.deleted
            sum.possiblyRenamed += counts.possiblyRenamed
        }
        return sum
    }

    func user(_ text: String, asOf: Timestamp? = nil) throws -> UserRecord? {
        guard case .user(let record) = try query(.user(name(text), asOf: asOf), of: shard(of: name(text))) else {
            return nil
        }
        return record
    }

    func state(_ text: String) throws -> TaskState? { try user(text)?.tasks.first?.state }
}
