import HashRing
import ShardMessages
import Values

/// A record that a call has made or changed.
package struct Upserted<Record: Sendable>: Sendable {
    package let record: Record
    package let isNew: Bool

    package init(_ record: Record, isNew: Bool) { (self.record, self.isNew) = (record, isNew) }
}

/// Registers a client. While enrollment is by invite, a new client needs an invite. An invite is counted once per
/// client, so retries do not use it up. An invalid invite is refused without writing to the registry's log.
///
/// While enrollment is open, an invite is counted after the registration, and may then vouch for the client. If that
/// fails, the client is registered all the same.
///
/// If the caller disconnects while an unregistration is in progress, the registration is dropped. The client may have
/// asked to unregister since.
package struct RegistrationCall: CoordinatorCall, Operation {
    package typealias Answer = Upserted<ClientRecord>
    enum Step { case registered, refreshed, invited, rested, looked, counted, vouched }

    package let client: ClientID
    package private(set) var registration: Registration
    private let inviteText: String?
    /// The digest of that text.
    private var invite: [UInt8]?
    private var registered: Answer?

    package init(client: ClientID, registration: Registration, invite: String? = nil) {
        (self.client, self.registration, inviteText) = (client, registration, invite)
    }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Answer> { Plan(self, as: nil) }

    var delivery: DeliveryOutcome { .unknown }

    mutating func begin(in node: inout NodeContext) {
        invite = inviteText.map(node.identity.inviteDigest)
        registration.invited = node.registry.settings.enrollment == .open
        if let invite, node.registry.invites.contains(where: { $0.digest == invite }) {
            registration.invite = InviteID(digest: invite)
        }
        node.admit(.register(client, registration), to: node.home(of: client), then(.registered))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .registered where reply.refusal == .inviteRequired && invite != nil && !registration.invited:
            node.refreshRegistry(then(.refreshed))
        case .registered where reply.refusal == .notFinished:
            // An unregistration is in progress. Retry when it has had time to finish.
            node.wake(after: Limits.registrationRetry, then(.rested))
        case .registered:
            guard case .outcome(.registered(let record, let created)) = reply else { throw reply.failure }
            registered = Upserted(record, isNew: created)
            // This node may not have heard of the invite yet.
            if created, invite != nil, registration.invite == nil {
                return node.refreshRegistry(then(.looked))
            }
            try resume(at: .looked, with: reply, in: &node)
        case .looked:
            let isUncounted: Bool = registered?.isNew == true && node.registry.settings.enrollment == .open
            guard let invite, let known = node.registry.invites.first(where: { $0.digest == invite }),
                known.vouches || isUncounted && known.clients.count < known.uses
            else {
                return try resume(at: .vouched, with: reply, in: &node)
            }
            node.admit(.useInvite(digest: invite, client), then(.counted))
        case .counted:
            guard case .registry(.done) = reply,
                node.registry.invites.contains(where: { $0.digest == invite && $0.vouches })
            else { return try resume(at: .vouched, with: reply, in: &node) }
            node.propose(.vouch(client, .invited), to: node.home(of: client), then(.vouched))
        case .vouched:
            guard let registered else { throw .unexpectedReply }
            finish(registered, in: &node)
        case .refreshed:
            try reply.expect(registry: .current)
            if let invite { node.admit(.useInvite(digest: invite, client), then(.invited)) }
        case .invited:
            try reply.expect(registry: .done)
            registration.invited = true
            registration.invite = invite.map(InviteID.init(digest:))
            node.propose(.register(client, registration), to: node.home(of: client), then(.registered))
        case .rested:
            guard node.leads(node.home(of: client)) else {
                throw Loss.deposed.at(.shard(node.home(of: client))).refusal
            }
            node.admit(.register(client, registration), to: node.home(of: client), then(.registered))
        }
    }

    func handle(_ notice: Notice, in node: inout NodeContext) throws(Refusal) {
        switch notice {
        case .abandoned: throw Loss.deposed.refusal
        case .ready, .ending, .shuttingDown: break
        }
    }
}

/// Reads the caller's own record, or anyone's for an operator.
package struct ClientCall: CoordinatorCall {
    package let client: ClientID

    package init(client: ClientID) { self.client = client }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<ClientRecord> {
        guard case .client(let own, _) = caller else { return Plan(QueryCall.client(client)) }
        return own == client ? .client(caller, OwnRecordReading.init) : .check(caller, .failure(.ownOnly))
    }
}

/// Returns a client's own record, after authenticating it and delivering pending events to its home shard.
private struct OwnRecordReading: Operation {
    typealias Answer = ClientRecord
    enum Step { case authenticated, drained, found }

    let client: ClientID
    let secret: SecretHash

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) {
        node.ask(.authenticate(client, secret), of: node.home(of: client), then(.authenticated))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .authenticated:
            try reply.expect(answer: .authenticated)
            node.touch(client)
            node.drain(toward: node.home(of: client), then(.drained))
        case .drained: node.ask(.client(client), of: node.home(of: client), then(.found))
        case .found:
            guard case .answer(.client(let record)) = reply else { throw reply.failure }
            finish(record, in: &node)
        }
    }
}

/// Lists the caller's live leases.
package struct LeasesCall: CoordinatorCall {
    package init() {}

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<[LeaseRecord]> {
        .client(caller) { LeaseListing(client: $0, secret: $1) }
    }
}

/// The home shard lists the open slots, and each lease's shard says whether it is live. So the list is correct even if
/// the home shard has not yet recorded a grant or an end.
private struct LeaseListing: Operation {
    typealias Answer = [LeaseRecord]
    enum Step { case authenticated, foundSlots, foundLeases }

    let client: ClientID
    let secret: SecretHash
    var outstanding = 0
    var found: [LeaseRecord] = []

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) {
        node.ask(.authenticate(client, secret), of: node.home(of: client), then(.authenticated))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .authenticated:
            try reply.expect(answer: .authenticated)
            node.touch(client)
            return node.ask(.slots(client), of: node.home(of: client), then(.foundSlots))
        case .foundSlots:
            guard case .answer(.slots(let slots)) = reply else { throw reply.failure }
            for (shard, leases) in slots.map(\.lease).grouped(by: \.shard) {
                outstanding += 1
                node.ask(.leases(leases, client), of: shard, then(.foundLeases))
            }
        case .foundLeases:
            guard case .answer(.leases(let leases)) = reply else { throw reply.failure }
            outstanding -= 1
            found += leases
        }
        if outstanding == 0 { finish(found.sorted { ($0.grantedAt, $0.id) < ($1.grantedAt, $1.id) }, in: &node) }
    }
}

extension Array {
    /// Groups the elements by sorted key and keeps their order within a group. O(n log n).
    func grouped<Key: Hashable & Comparable>(
        by key: (Element) -> Key
    ) -> [(key: Key, elements: [Element])] {
        Dictionary(grouping: self, by: key).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }
}

/// Counts a client's work in all shards: the dry run of a revert.
///
/// Each shard has one bounded query under way at a time, so it applies other entries in between.
package struct WorkCountCall: OperatorCall {
    package typealias Answer = WorkCounts
    enum Step { case foundClient, counted(ShardID) }

    let work: ClientWork
    var outstanding = 0
    var counts = WorkCounts()

    package init(work: ClientWork) { self.work = work }

    var delivery: DeliveryOutcome { .notApplied }
    var endsIfAbandoned: Bool { true }
    var extraTime: Duration { Limits.workCountPatience }

    func begin(in node: inout NodeContext) {
        node.ask(.client(work.client), of: node.home(of: work.client), then(.foundClient))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .foundClient:
            guard case .answer(.client) = reply else { throw reply.failure }
            outstanding = node.shards.count
            for shard in node.shards { node.ask(.audit(.count(work, after: 0)), of: shard, then(.counted(shard))) }
        case .counted(let shard):
            guard case .answer(.audit(.counted(let part, let next))) = reply else { throw reply.failure }
            counts.add(part)
            if let next { return node.ask(.audit(.count(work, after: next)), of: shard, then(step)) }
            outstanding -= 1
            if outstanding == 0 { finish(counts, in: &node) }
        }
    }
}
