import Coding
import HashRing
import Values

/// The result of applying a command. The proposing operation receives it. Other replicas compute and discard it.
package indirect enum Outcome: Hashable, Sendable, Numbered {
    /// Done, or a no-op that needs no answer of its own.
    case done
    /// The command did not fit the state. Nothing changed, except possibly a fault counter.
    case refused(CheckRefusal)
    case digest([UInt8])
    case jobStep(more: Bool)
    /// The highest event number from `source` that this shard has applied.
    case inbox(source: ShardID, through: UInt64)
    /// The same for each batch of ``Command/inboxes(_:)``.
    case inboxes([Watermark])

    case registered(ClientRecord, created: Bool)
    case revert(RevertRecord)
    case reserved(ReserveAnswer)
    /// The new ask of a slot.
    case asked(SlotAsk)
    /// Slots whose leases must be cancelled before ``Command/finishUnregister(_:generation:)``.
    case ending(generation: UInt64, open: [SlotAsk])

    case added(UserTally)
    case marked(MarkTally)
    case rechecked(RecheckTally)
    /// A name was deleted that the lists of any shard may contain.
    case nameDeleted(NameState)
    /// An account was deleted that any shard may know by its id or by another name.
    case accountDeleted(AccountDeletion)
    /// One for each request.
    case budgetGrants([BudgetGrant])
    /// One for each addition.
    case additionReceipts([AdditionReceipt])
    case dataset(DatasetStep)
    /// The job's number in this shard.
    case jobStarted(UInt64)
    case granted(LeaseRecord)
    /// No bucket was available. The lease id is refused permanently.
    case nothingToGrant
    /// The result of `fence` or `cancel`: the lease if it was granted (`fence` only). Otherwise the id cannot be
    /// granted any more.
    case fenced(granted: LeaseRecord?)
    case reported(ReportReceipt)
    case renewed(deadline: Timestamp)

    private enum Tag: UInt8, CaseTag {
        case done = 1, refused = 2, digest = 3, jobStep = 4, inbox = 5, registered = 20, reserved = 21, asked = 22
        case ending = 23, added = 40, marked = 41, rechecked = 42, jobStarted = 43, granted = 44
        case nothingToGrant = 45, fenced = 46, reported = 47, renewed = 48, nameDeleted = 60, revert = 80
        case dataset = 90, accountDeleted = 110, inboxes = 122, budgetGrants = 124, additionReceipts = 125
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .done: writer.message(Tag.done)
        case .refused(let refusal): writer.value(Tag.refused, refusal)
        case .digest(let digest): writer.value(Tag.digest, digest)
        case .jobStep(let more): writer.value(Tag.jobStep, more)
        case .inbox(let source, let through): writer.message(Tag.inbox, source, through)
        case .inboxes(let watermarks): writer.value(Tag.inboxes, watermarks)
        case .registered(let client, let created): writer.message(Tag.registered, client, created)
        case .revert(let record): writer.value(Tag.revert, record)
        case .reserved(let answer): writer.value(Tag.reserved, answer)
        case .asked(let ask): writer.value(Tag.asked, ask)
        case .ending(let generation, let open): writer.message(Tag.ending, generation, open)
        case .added(let tally): writer.value(Tag.added, tally)
        case .marked(let tally): writer.value(Tag.marked, tally)
        case .rechecked(let tally): writer.value(Tag.rechecked, tally)
        case .nameDeleted(let state): writer.value(Tag.nameDeleted, state)
        case .accountDeleted(let deletion): writer.value(Tag.accountDeleted, deletion)
        case .budgetGrants(let grants): writer.value(Tag.budgetGrants, grants)
        case .additionReceipts(let receipts): writer.value(Tag.additionReceipts, receipts)
        case .dataset(let step): writer.value(Tag.dataset, step)
        case .jobStarted(let number): writer.value(Tag.jobStarted, number)
        case .granted(let lease): writer.value(Tag.granted, lease)
        case .nothingToGrant: writer.message(Tag.nothingToGrant)
        case .fenced(let granted): writer.message(Tag.fenced, granted)
        case .reported(let receipt): writer.value(Tag.reported, receipt)
        case .renewed(let deadline): writer.value(Tag.renewed, deadline)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let (tag, payload) = try reader.choice(Tag.self)
        switch tag {
        case .done: self = .done
        case .refused: self = try .refused(payload.value())
        case .digest: self = try .digest(payload.value())
        case .jobStep: self = try .jobStep(more: payload.value())
        case .inbox: self = try .inbox(source: payload.field(1), through: payload.field(2))
        case .inboxes: self = try .inboxes(payload.value())
        case .registered: self = try .registered(payload.field(1), created: payload.field(2))
        case .revert: self = try .revert(payload.value())
        case .reserved: self = try .reserved(payload.value())
        case .asked: self = try .asked(payload.value())
        case .ending: self = try .ending(generation: payload.field(1), open: payload.field(2))
        case .added: self = try .added(payload.value())
        case .marked: self = try .marked(payload.value())
        case .rechecked: self = try .rechecked(payload.value())
        case .nameDeleted: self = try .nameDeleted(payload.value())
        case .accountDeleted: self = try .accountDeleted(payload.value())
        case .budgetGrants: self = try .budgetGrants(payload.value())
        case .additionReceipts: self = try .additionReceipts(payload.value())
        case .dataset: self = try .dataset(payload.value())
        case .jobStarted: self = try .jobStarted(payload.value())
        case .granted: self = try .granted(payload.value())
        case .nothingToGrant: self = .nothingToGrant
        case .fenced: self = try .fenced(granted: payload.field(1))
        case .reported: self = try .reported(payload.value())
        case .renewed: self = try .renewed(deadline: payload.value())
        }
    }
}

/// Why a command or query was refused. Each maps to one problem of the interface.
package enum CheckRefusal: Error, Hashable, Sendable, Coded {
    case unauthenticated
    /// The lease belongs to another client. The caller must be authenticated at its home shard before it is told this.
    case notYours
    /// No such live lease, and none remembered.
    case leaseGone
    /// The client has given the lease back. Repeating that succeeds; all other calls fail.
    case givenBack
    case identityTaken(field: String)
    case inviteRequired
    case quarantined(reason: String)
    case throttled(retryAfterSeconds: Int)
    case serviceNotInCapability
    case unknownService
    case revokedService
    case unknownUser
    /// No user has the name, but a list in any shard may.
    case possiblyListed
    /// No row of the report is of the schema of the lease's service.
    case wrongSchema
    case unknownClient
    case unknownRevert
    case unknownDataset
    case datasetExists
    case tooManyDatasets
    /// The text of a note has changed since its editor saw it.
    case noteChanged
    /// The shard has not yet adopted the state version that the command needs, or heard from others after a recovery.
    case notConfigured
    case renewalTooEarly
    case idempotencyMismatch
    /// The cap or the usage window is reached, but the slots may be outdated. Drain the outboxes toward this shard,
    /// then repeat with `slotsConfirmed`.
    case confirmSlots
    /// Slots are still open.
    case notFinished
    /// The client registered again after the unregistration was checked.
    case registeredAgain

    private enum Tag: UInt8, CaseTag {
        case unauthenticated = 1, notYours = 2, leaseGone = 3, identityTaken = 4, inviteRequired = 5
        case quarantined = 6, throttled = 7, serviceNotInCapability = 8, unknownService = 9, revokedService = 10
        case unknownUser = 11, unknownClient = 12, renewalTooEarly = 13, idempotencyMismatch = 14
        case confirmSlots = 15, notFinished = 16, registeredAgain = 17, givenBack = 18, possiblyListed = 60
        case wrongSchema = 61, unknownRevert = 80, notConfigured = 81, unknownDataset = 90, datasetExists = 91
        case tooManyDatasets = 92, noteChanged = 93
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .unauthenticated: writer.put(Tag.unauthenticated)
        case .notYours: writer.put(Tag.notYours)
        case .leaseGone: writer.put(Tag.leaseGone)
        case .identityTaken(let field): writer.put(Tag.identityTaken, field)
        case .inviteRequired: writer.put(Tag.inviteRequired)
        case .quarantined(let reason): writer.put(Tag.quarantined, reason)
        case .throttled(let seconds): writer.put(Tag.throttled, seconds)
        case .serviceNotInCapability: writer.put(Tag.serviceNotInCapability)
        case .unknownService: writer.put(Tag.unknownService)
        case .revokedService: writer.put(Tag.revokedService)
        case .unknownUser: writer.put(Tag.unknownUser)
        case .unknownClient: writer.put(Tag.unknownClient)
        case .renewalTooEarly: writer.put(Tag.renewalTooEarly)
        case .idempotencyMismatch: writer.put(Tag.idempotencyMismatch)
        case .confirmSlots: writer.put(Tag.confirmSlots)
        case .notFinished: writer.put(Tag.notFinished)
        case .registeredAgain: writer.put(Tag.registeredAgain)
        case .givenBack: writer.put(Tag.givenBack)
        case .possiblyListed: writer.put(Tag.possiblyListed)
        case .wrongSchema: writer.put(Tag.wrongSchema)
        case .unknownRevert: writer.put(Tag.unknownRevert)
        case .unknownDataset: writer.put(Tag.unknownDataset)
        case .datasetExists: writer.put(Tag.datasetExists)
        case .tooManyDatasets: writer.put(Tag.tooManyDatasets)
        case .noteChanged: writer.put(Tag.noteChanged)
        case .notConfigured: writer.put(Tag.notConfigured)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .unauthenticated: self = .unauthenticated
        case .notYours: self = .notYours
        case .leaseGone: self = .leaseGone
        case .identityTaken: self = try .identityTaken(field: reader.take())
        case .inviteRequired: self = .inviteRequired
        case .quarantined: self = try .quarantined(reason: reader.take())
        case .throttled: self = try .throttled(retryAfterSeconds: reader.take())
        case .serviceNotInCapability: self = .serviceNotInCapability
        case .unknownService: self = .unknownService
        case .revokedService: self = .revokedService
        case .unknownUser: self = .unknownUser
        case .unknownClient: self = .unknownClient
        case .renewalTooEarly: self = .renewalTooEarly
        case .idempotencyMismatch: self = .idempotencyMismatch
        case .confirmSlots: self = .confirmSlots
        case .notFinished: self = .notFinished
        case .registeredAgain: self = .registeredAgain
        case .givenBack: self = .givenBack
        case .possiblyListed: self = .possiblyListed
        case .wrongSchema: self = .wrongSchema
        case .unknownRevert: self = .unknownRevert
        case .unknownDataset: self = .unknownDataset
        case .datasetExists: self = .datasetExists
        case .tooManyDatasets: self = .tooManyDatasets
        case .noteChanged: self = .noteChanged
        case .notConfigured: self = .notConfigured
        }
    }
}
