import Coding
import HashRing
import Values

/// One entry of a shard's log: a command with the proposer's time and random seed.
///
/// Apply makes all choices and repeats all checks. A command that no longer fits the state is a no-op with a typed
/// outcome. The shard's time is the maximum of all stamps.
package struct CommandEnvelope: Hashable, Sendable, NumberedRecord {
    /// The only version that this program writes and applies.
    package static let version: UInt32 = 1

    /// The proposer's clock.
    package var stamp: Timestamp
    /// 128 random bits from which apply derives lease ids and choices.
    package var seed: RandomSeed
    /// The shares that the proposer has lowered. Other services have that of their settings.
    package var spotCheckShares: [SpotCheckShare]
    package var command: Command

    package init(stamp: Timestamp, seed: RandomSeed, spotCheckShares: [SpotCheckShare] = [], command: Command) {
        self.stamp = stamp
        self.seed = seed
        self.spotCheckShares = spotCheckShares
        self.command = command
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try coder.version(1, is: version)
        let stamp = try coder.field(2, \.stamp)
        let high = try coder.field(3) { LittleEndian(UInt64($0.seed.rawValue >> 64)) }.value
        let low = try coder.field(4) { LittleEndian(UInt64(truncatingIfNeeded: $0.seed.rawValue)) }.value
        let shares = try coder.rows(5, \.spotCheckShares)
        let command = try coder.inline { CommandField($0.command) }.command
        return Self(
            stamp: stamp, seed: RandomSeed(rawValue: UInt128(high) << 64 | UInt128(low)), spotCheckShares: shares,
            command: command)
    }
}

/// A change to a shard. Each shard has two parts: ``ClientStore`` for the clients whose *home* it is (registration,
/// slots, statistics), and ``TaskStore`` for its users (tasks, buckets, leases).
///
/// To add a command, add its case. The compiler then asks for each of its other parts, and all are in this file.
package indirect enum Command: Hashable, Sendable {
    // The whole shard
    /// Adopts the registry's services and settings. An older version is ignored.
    case configure(DomainConfiguration)
    /// Writes a digest of all tables into the outcome. It is empty if the digest is ``ShardMachine/dueDigest``.
    case digest
    /// One bounded step (at most ``Limits/rowsPerEntry`` rows) of the oldest durable job of this shard.
    case jobStep
    /// Deletes a bounded number of expired rows (keys, slots, refusals, exclusions, network usage), and fails users
    /// that were set apart for too long.
    case purge
    /// Events from the outbox of `source`, numbered from `first` without gaps. Events up to the watermark are skipped.
    case inbox(source: ShardID, first: UInt64, events: [OutboxEvent])
    /// Moves the watermark past numbers for which `source` has no events, because one of the two shards was recovered.
    case skipEvents(source: ShardID, through: UInt64)
    /// `target` has committed everything up to and including `through`.
    case outboxDelivered(target: ShardID, through: UInt64)
    /// Like one `inbox` for each of several sources.
    case inboxes([EventBatch])
    /// Like one `outboxDelivered` for each of several targets.
    case outboxesDelivered([Watermark])

    // Client store
    case register(ClientID, Registration)
    /// Opens slots for a lease request. Each slot names the first shard to ask. A known idempotency key is answered
    /// with a replay.
    case reserve(Reservation)
    /// Points the slot to `shard` under a new lease id, after the previous shard committed a refusal.
    case ask(slot: SlotID, after: LeaseID, shard: ShardID)
    /// Records that the slot's lease was granted with `users` users. The slot stays open while the lease is live.
    case granted(slot: SlotID, lease: LeaseID, users: Int, deadline: Timestamp)
    /// Closes a slot for which no shard had a bucket.
    case exhausted(slot: SlotID, lease: LeaseID)
    /// Counts client faults that another shard or the receiving node detected.
    case fault(ClientID, ClientFault, count: Int, lease: LeaseID?)
    /// Updates the last access time of clients whose calls wrote nothing else.
    case touch([ClientID])
    /// Starts an unregistration: the client gets no more slots or leases. The outcome lists the open slots to cancel.
    /// Affects only the registration `generation`, which comes from ``Query/mayUnregister(_:by:)``.
    case beginUnregister(ClientID, by: EndingCause, generation: UInt64)
    /// Closes a slot after its lease's shard committed `cancel`.
    case slotCancelled(slot: SlotID, lease: LeaseID)
    /// Unregisters or resets the client if all its slots are closed. Otherwise the outcome lists the open slots.
    case finishUnregister(ClientID, generation: UInt64)
    /// Starts to take a client's work back in all shards.
    case revert(ClientWork)
    case undoRevert(RevertID)
    case quarantine(ClientID, reason: String)
    case reinstate(ClientID)
    case vouch(ClientID, Vouching)
    /// Says for which services a node's own volunteer works now, and vouches for it like an invite. The client need not have
    /// registered yet.
    case attend(NodeVolunteer)
    /// Stores the usage of the networks that belong to this shard, for the next leader.
    case keepSources([SourceRecord])

    // Users and their tasks
    /// Adds users and optionally marks them. Existing users are not duplicated. An account id that differs from the
    /// stored one is reported by row, or replaces it if `replacingAccounts` is set.
    case addUsers([UserReference], mark: Marking?, replacingAccounts: Bool = false)
    /// Adds known answers, or corrects them.
    case addKnown([KnownAnswer], ServiceName)
    case mark([ScreenName], Marking)
    /// A durable job: marks every user that the service has not marked yet.
    case markUnmarked(Marking)
    case recheck([ScreenName], Marking)
    /// A durable job: rechecks every user whose current verdict is older.
    case recheckOlder(than: Timestamp, Marking)
    /// Like `markUnmarked`, or with a time like `recheckOlder`, but ``Query/job(_:)`` reports its progress.
    case reportedJob(JobID, Marking, olderThan: Timestamp?)
    case deleteUser(ScreenName)
    case graph(GraphCommand)
    case discovery(DiscoveryCommand)
    case dataset(DatasetCommand)
    /// Deletes the account with this id, under a name that need not have a user.
    case deleteAccount(ScreenName, AccountID)
    /// Applies the deletion of an account now, without waiting for the event from its shard.
    case adoptDeletion(AccountDeletion)
    /// Grants a bucket under `lease`, idempotent by the id; refuses ids that were fenced, cancelled or answered `none`.
    case grant(GrantOrder)
    /// Refuses `lease` permanently unless it was granted. Never ends a granted lease.
    case fence(LeaseID, client: ClientID)
    /// Ends a live lease as if it was given back. An id that was never granted is refused permanently.
    case cancel(LeaseID, client: ClientID)
    case report(LeaseID, ClientID, SecretHash, rows: [ReportedResult], release: Bool)
    case renew(LeaseID, ClientID, SecretHash)
    case giveBack(LeaseID, ClientID, SecretHash)
    /// Marks leases as dead because their deadlines passed. They still accept results.
    case lapse([LeaseDeadline])
    /// Ends leases whose grace periods passed. Their buckets become ready again.
    case release([LeaseDeadline])
}

extension Command {
    package var needs: Needs {
        switch self {
        case .addUsers(_, let mark, _): Needs(service: mark?.service)
        case .mark(_, let marking), .recheck(_, let marking), .markUnmarked(let marking), .recheckOlder(_, let marking),
            .reportedJob(_, let marking, _):
            Needs(service: marking.service)
        // The home shard must know of the client's latest results to tell a new order from a repeated one.
        case .revert, .undoRevert: Needs(pendingEvents: true)
        case .addKnown(_, let service), .graph(.discover(let service)), .graph(.forgetSeed(_, let service)):
            Needs(service: service)
        case .attend, .vouch(_, .own): Needs(version: StateVersion.endingWaits)
        case .register(_, let registration) where registration.isByNode: Needs(version: StateVersion.endingWaits)
        case .dataset(let command): Needs(version: command.stateVersion)
        case .register, .report, .deleteUser, .graph(.block), .graph(.remove), .graph(.adopt), .skipEvents, .inboxes,
            .outboxesDelivered, .discovery, .vouch, .deleteAccount, .adoptDeletion, .configure, .digest, .jobStep,
            .purge, .inbox, .outboxDelivered, .reserve, .ask, .granted, .exhausted, .fault, .touch, .beginUnregister,
            .slotCancelled, .finishUnregister, .quarantine, .reinstate, .keepSources, .grant, .fence, .cancel, .renew,
            .giveBack, .lapse, .release, .graph(.endWalk):
            Needs()
        }
    }

    /// The query that tells whether a client's command would be refused, so that it need not be logged. `nil` for
    /// commands of nodes and operators, and for `beginUnregister`, which its operation has already checked.
    package var admissionQuery: Query? {
        switch self {
        case .register(let client, let registration): .mayRegister(client, registration)
        case .reserve(let reservation): .mayLease(reservation)
        case .report(let lease, let client, let secret, let rows, let release):
            .mayReport(lease, client, secret, rows: rows, release: release)
        case .renew(let lease, let client, let secret): .mayRenew(lease, client, secret)
        case .giveBack(let lease, let client, let secret): .lease(lease, client, secret)
        case .beginUnregister, .configure, .digest, .jobStep, .purge, .inbox, .outboxDelivered, .ask, .granted,
            .exhausted, .fault, .touch, .slotCancelled, .finishUnregister, .quarantine, .reinstate, .addUsers,
            .addKnown, .mark, .markUnmarked, .recheck, .recheckOlder, .deleteUser, .grant, .fence, .cancel, .lapse,
            .release, .keepSources, .revert, .undoRevert, .graph, .dataset, .reportedJob, .deleteAccount,
            .adoptDeletion, .vouch, .skipEvents, .inboxes, .outboxesDelivered, .discovery, .attend:
            nil
        }
    }
}

// MARK: Encoding

/// Between nodes, a command is an entry without time and seed. The node that proposes it adds them.
extension Command: CodedByProxy {
    package var proxy: CommandEnvelope {
        CommandEnvelope(stamp: Timestamp(milliseconds: 0), seed: RandomSeed(rawValue: 0), command: self)
    }

    package init(proxy: CommandEnvelope) { self = proxy.command }
}

extension CommandEnvelope {
    /// Whether an encoded entry is one of those that every lease causes. It does not decode the command.
    package static func isStepOfLease(_ entry: [UInt8]) -> Bool {
        var reader = ByteReader(entry)
        guard let tag = try? reader.choice(CommandField.Tag.self).tag else { return false }
        switch tag {
        case .reserve, .ask, .grant, .granted, .renew, .report, .inbox, .inboxes, .outboxDelivered, .outboxesDelivered,
            .keepSources:
            return true
        default: return false
        }
    }
}

/// The field of an entry that holds the command. Numbers below 10 belong to the envelope.
private struct CommandField: Numbered {
    let command: Command

    init(_ command: Command) { self.command = command }

    enum Tag: UInt8, CaseTag {
        case configure = 10, digest = 11, jobStep = 12, purge = 13, inbox = 14, outboxDelivered = 15, register = 20
        case reserve = 21, ask = 22, granted = 23, exhausted = 24, fault = 25, touch = 26, beginUnregister = 27
        case slotCancelled = 28, finishUnregister = 29, quarantine = 30, reinstate = 31, keepSources = 32
        case addUsers = 40, mark = 41, markUnmarked = 42, recheck = 43, recheckOlder = 44, deleteUser = 45
        case grant = 46, fence = 47, cancel = 48, report = 49, renew = 50, giveBack = 51, lapse = 52, release = 53
        case graph = 60, addKnown = 70, revert = 80, undoRevert = 81, dataset = 90, reportedJob = 100
        case deleteAccount = 110, adoptDeletion = 111, vouch = 120, skipEvents = 121
        case inboxes = 122, outboxesDelivered = 123, discovery = 124, attend = 125
    }

    func write(to writer: inout ByteWriter) {
        switch command {
        case .configure(let configuration): writer.value(Tag.configure, configuration)
        case .digest: writer.message(Tag.digest)
        case .jobStep: writer.message(Tag.jobStep)
        case .purge: writer.message(Tag.purge)
        case .inbox(let source, let first, let events):
            writer.message(Tag.inbox) {
                $0.field(1, source)
                $0.field(2, first)
                $0.repeated(3, events)
            }
        case .skipEvents(let source, let through): writer.message(Tag.skipEvents, source, through)
        case .outboxDelivered(let target, let through): writer.message(Tag.outboxDelivered, target, through)
        case .inboxes(let batches): writer.value(Tag.inboxes, batches)
        case .outboxesDelivered(let watermarks): writer.value(Tag.outboxesDelivered, watermarks)
        case .register(let client, let registration):
            writer.message(Tag.register) {
                $0.field(1, client)
                $0.put(registration)
            }
        case .reserve(let reservation): writer.value(Tag.reserve, reservation)
        case .ask(let slot, let after, let shard): writer.message(Tag.ask, slot, after, shard)
        case .granted(let slot, let lease, let users, let deadline):
            writer.message(Tag.granted, slot, lease, users, deadline)
        case .exhausted(let slot, let lease): writer.message(Tag.exhausted, slot, lease)
        case .fault(let client, let fault, let count, let lease): writer.message(Tag.fault, client, fault, count, lease)
        case .touch(let clients): writer.message(Tag.touch, clients.map { LittleEndian($0.rawValue) }.encodedRows())
        case .beginUnregister(let client, let cause, let generation):
            writer.message(Tag.beginUnregister) {
                $0.field(1, client)
                $0.put(cause)
                $0.field(4, generation)
            }
        case .slotCancelled(let slot, let lease): writer.message(Tag.slotCancelled, slot, lease)
        case .finishUnregister(let client, let generation): writer.message(Tag.finishUnregister, client, generation)
        case .revert(let work): writer.value(Tag.revert, work)
        case .undoRevert(let id): writer.value(Tag.undoRevert, id.encoded())
        case .quarantine(let client, let reason): writer.message(Tag.quarantine, client, reason)
        case .reinstate(let client): writer.message(Tag.reinstate, client)
        case .vouch(let client, let vouching): writer.message(Tag.vouch, client, vouching)
        case .attend(let volunteer): writer.value(Tag.attend, volunteer)
        case .keepSources(let records): writer.value(Tag.keepSources, records)
        case .addUsers(let users, let marking, let replacing):
            writer.message(Tag.addUsers, users.encodedRows(), marking, replacing)
        case .addKnown(let answers, let service): writer.message(Tag.addKnown, answers, service)
        case .mark(let names, let marking): writer.message(Tag.mark, names.encodedRows(), marking)
        case .markUnmarked(let marking): writer.value(Tag.markUnmarked, marking)
        case .recheck(let names, let marking): writer.message(Tag.recheck, names.encodedRows(), marking)
        case .recheckOlder(let moment, let marking): writer.message(Tag.recheckOlder, moment, marking)
        case .reportedJob(let id, let marking, let moment): writer.message(Tag.reportedJob, id, marking, moment)
        case .deleteUser(let name): writer.message(Tag.deleteUser, name)
        case .deleteAccount(let name, let account): writer.message(Tag.deleteAccount, name, account)
        case .adoptDeletion(let deletion): writer.value(Tag.adoptDeletion, deletion)
        case .graph(let command): writer.value(Tag.graph, command)
        case .discovery(let command): writer.value(Tag.discovery, command)
        case .dataset(let command): writer.value(Tag.dataset, command)
        case .grant(let order): writer.value(Tag.grant, order)
        case .fence(let lease, let client): writer.message(Tag.fence, lease, client)
        case .cancel(let lease, let client): writer.message(Tag.cancel, lease, client)
        case .report(let lease, let client, let secret, let rows, let release):
            writer.message(Tag.report) {
                $0.field(1, lease)
                $0.field(2, client)
                $0.field(3, secret)
                $0.rows(4, rows)
                $0.field(5, release)
            }
        case .renew(let lease, let client, let secret): writer.message(Tag.renew, lease, client, secret)
        case .giveBack(let lease, let client, let secret): writer.message(Tag.giveBack, lease, client, secret)
        case .lapse(let leases): writer.message(Tag.lapse) { $0.repeated(1, leases) }
        case .release(let leases): writer.message(Tag.release) { $0.repeated(1, leases) }
        }
    }

    init(from reader: inout ByteReader) throws(CodingError) {
        let (tag, payload) = try reader.choice(Tag.self)
        switch tag {
        case .configure: command = try .configure(payload.value())
        case .digest: command = .digest
        case .jobStep: command = .jobStep
        case .purge: command = .purge
        case .inbox:
            command = try .inbox(source: payload.field(1), first: payload.field(2), events: payload.repeated(3))
        case .skipEvents: command = try .skipEvents(source: payload.field(1), through: payload.field(2))
        case .outboxDelivered: command = try .outboxDelivered(target: payload.field(1), through: payload.field(2))
        case .inboxes: command = try .inboxes(payload.value())
        case .outboxesDelivered: command = try .outboxesDelivered(payload.value())
        case .register: command = try .register(payload.field(1), payload.value())
        case .reserve: command = try .reserve(payload.value())
        case .ask: command = try .ask(slot: payload.field(1), after: payload.field(2), shard: payload.field(3))
        case .granted:
            command = try .granted(
                slot: payload.field(1), lease: payload.field(2), users: payload.field(3), deadline: payload.field(4))
        case .exhausted: command = try .exhausted(slot: payload.field(1), lease: payload.field(2))
        case .fault:
            command = try .fault(payload.field(1), payload.field(2), count: payload.field(3), lease: payload.field(4))
        case .touch:
            command = try .touch(payload.rows(1).map { (id: LittleEndian<UInt64>) in ClientID(rawValue: id.value) })
        case .beginUnregister:
            command = try .beginUnregister(payload.field(1), by: payload.value(), generation: payload.field(4))
        case .slotCancelled: command = try .slotCancelled(slot: payload.field(1), lease: payload.field(2))
        case .finishUnregister: command = try .finishUnregister(payload.field(1), generation: payload.field(2))
        case .revert: command = try .revert(payload.value())
        case .undoRevert: command = try .undoRevert(RevertID(encoded: payload.value()))
        case .quarantine: command = try .quarantine(payload.field(1), reason: payload.field(2))
        case .reinstate: command = try .reinstate(payload.field(1))
        case .vouch: command = try .vouch(payload.field(1), payload.field(2))
        case .attend: command = try .attend(payload.value())
        case .keepSources: command = try .keepSources(payload.value())
        case .addUsers:
            command = try .addUsers(payload.rows(1), mark: payload.field(2), replacingAccounts: payload.field(3))
        case .addKnown: command = try .addKnown(payload.field(1), payload.field(2))
        case .mark: command = try .mark(payload.rows(1), payload.field(2))
        case .markUnmarked: command = try .markUnmarked(payload.value())
        case .recheck: command = try .recheck(payload.rows(1), payload.field(2))
        case .recheckOlder: command = try .recheckOlder(than: payload.field(1), payload.field(2))
        case .reportedJob: command = try .reportedJob(payload.field(1), payload.field(2), olderThan: payload.field(3))
        case .deleteUser: command = try .deleteUser(payload.field(1))
        case .deleteAccount: command = try .deleteAccount(payload.field(1), payload.field(2))
        case .adoptDeletion: command = try .adoptDeletion(payload.value())
        case .graph: command = try .graph(payload.value())
        case .discovery: command = try .discovery(payload.value())
        case .dataset: command = try .dataset(payload.value())
        case .grant: command = try .grant(payload.value())
        case .fence: command = try .fence(payload.field(1), client: payload.field(2))
        case .cancel: command = try .cancel(payload.field(1), client: payload.field(2))
        case .report:
            command = try .report(
                payload.field(1), payload.field(2), payload.field(3), rows: payload.rows(4), release: payload.field(5))
        case .renew: command = try .renew(payload.field(1), payload.field(2), payload.field(3))
        case .giveBack: command = try .giveBack(payload.field(1), payload.field(2), payload.field(3))
        case .lapse: command = try .lapse(payload.repeated(1))
        case .release: command = try .release(payload.repeated(1))
        }
    }
}
