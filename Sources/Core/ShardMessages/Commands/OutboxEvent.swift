import Coding
import HashRing
import TrustRules
import Values

/// An event from one shard to another. It takes effect exactly once.
package enum OutboxEvent: Hashable, Sendable, Coded {
    /// How a lease ended.
    package enum Ending: UInt8, Hashable, Sendable, CodedByProxy { case done = 1, released = 2 }

    /// Concerns lists, and goes to ``GraphWork``.
    case graph(GraphEvent)

    /// From the catalog to all shards: the rows of this dataset are to be erased.
    case datasetDropped(DatasetID)
    /// From the catalog to all shards: the dataset's new terms.
    case datasetChanged(DatasetID, DatasetTerms)
    /// To the catalog: what the dataset's file has said about these accounts.
    case contactsFiled(DatasetID, [Filed<AccountID>])
    case revert(RevertEvent)
    case review(ReviewEvent)
    case account(AccountEvent)
    case recovery(RecoveryEvent)
    /// A lease passed its deadline; counted dead once.
    case leaseDead(client: ClientID, slot: SlotID, lease: LeaseID, at: Timestamp)
    /// A live lease ended, so the home shard closes its slot. `users` is the number of users that were granted.
    case leaseEnded(client: ClientID, slot: SlotID, lease: LeaseID, ending: Ending, users: Int, at: Timestamp)
    /// Results were accepted: counts by verdict, how many of them were conclusive, and agreement with verdicts made by
    /// several clients.
    case resultsAccepted(
        client: ClientID, counts: [VerdictCount], conclusive: Int, agreeing: Int, judged: Int, at: Timestamp)
    /// Results of the client were compared with other clients' or with known answers.
    case compared(client: ClientID, Evidence)
    /// Like `compared`, but while a vouched client is active.
    case measured(client: ClientID, Evidence)
    /// From the client's home shard to all shards.
    case trustChanged(client: ClientID, TrustStatus)
    case rootChanged(client: ClientID, RootStatus)
    /// A client has made `count` errors of one kind under a lease, such as reporting users that were not leased to it.
    case faults(client: ClientID, fault: ClientFault, count: Int, lease: LeaseID, at: Timestamp)

    private enum Tag: UInt8, CaseTag {
        case leaseDead = 1, leaseEnded = 2, resultsAccepted = 3, faults = 4, graph = 60, compared = 70
        case trustChanged = 71, revert = 80, datasetDropped = 90, account = 110, measured = 120, rootChanged = 121
        case review = 122, datasetChanged = 130, contactsFiled = 131, recovery = 132, flawlessTrust = 133
        case rootWithRole = 134
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .graph(let event): writer.put(Tag.graph, event)
        case .datasetDropped(let id): writer.put(Tag.datasetDropped, id)
        case .datasetChanged(let id, let terms): writer.put(Tag.datasetChanged, id, Counted(terms))
        case .contactsFiled(let id, let contacts): writer.put(Tag.contactsFiled, id, contacts)
        case .recovery(let event): writer.put(Tag.recovery, event)
        case .revert(let event): writer.put(Tag.revert, event)
        case .review(let event): writer.put(Tag.review, event)
        case .account(let event): writer.put(Tag.account, event)
        case .leaseDead(let client, let slot, let lease, let at): writer.put(Tag.leaseDead, client, slot, lease, at)
        case .leaseEnded(let client, let slot, let lease, let ending, let users, let at):
            writer.put(Tag.leaseEnded, client, slot, lease, ending, users, at)
        case .resultsAccepted(let client, let counts, let conclusive, let agreeing, let judged, let at):
            writer.put(Tag.resultsAccepted, client, counts, conclusive, agreeing, judged, at)
        case .compared(let client, let evidence): writer.put(Tag.compared, client, evidence)
        case .trustChanged(let client, let status):
            writer.put(status.isFlawless ? Tag.flawlessTrust : Tag.trustChanged, client, status)
        case .measured(let client, let evidence): writer.put(Tag.measured, client, evidence)
        case .rootChanged(let client, let status):
            guard let role = status.storedRole else { return writer.put(Tag.rootChanged, client, status) }
            writer.put(Tag.rootWithRole, client, status, role)
        case .faults(let client, let fault, let count, let lease, let at):
            writer.put(Tag.faults, client, fault, count, lease, at)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .graph: self = try .graph(reader.take())
        case .datasetDropped: self = try .datasetDropped(reader.take())
        case .datasetChanged: self = try .datasetChanged(reader.take(), reader.take(Counted<DatasetTerms>.self).value)
        case .contactsFiled: self = try .contactsFiled(reader.take(), reader.take())
        case .recovery: self = try .recovery(reader.take())
        case .revert: self = try .revert(reader.take())
        case .review: self = try .review(reader.take())
        case .account: self = try .account(reader.take())
        case .leaseDead:
            self = try .leaseDead(client: reader.take(), slot: reader.take(), lease: reader.take(), at: reader.take())
        case .leaseEnded:
            self = try .leaseEnded(
                client: reader.take(), slot: reader.take(), lease: reader.take(), ending: reader.take(),
                users: reader.take(), at: reader.take())
        case .resultsAccepted:
            let (client, counts) = try (reader.take(ClientID.self), reader.take([VerdictCount].self))
            guard counts.count <= Verdict.allCases.count else { throw .malformed("counts of verdicts") }
            self = try .resultsAccepted(
                client: client, counts: counts, conclusive: reader.take(), agreeing: reader.take(),
                judged: reader.take(), at: reader.take())
        case .compared: self = try .compared(client: reader.take(), reader.take())
        case .trustChanged: self = try .trustChanged(client: reader.take(), reader.take())
        case .flawlessTrust:
            let client: ClientID = try reader.take()
            var status: TrustStatus = try reader.take()
            status.isFlawless = true
            self = .trustChanged(client: client, status)
        case .measured: self = try .measured(client: reader.take(), reader.take())
        case .rootChanged: self = try .rootChanged(client: reader.take(), reader.take())
        case .rootWithRole:
            let client: ClientID = try reader.take()
            var status: RootStatus = try reader.take()
            status.role = try reader.take(Counted<ClientRole>.self).value
            self = .rootChanged(client: client, status)
        case .faults:
            self = try .faults(
                client: reader.take(), fault: reader.take(), count: reader.take(), lease: reader.take(),
                at: reader.take())
        }
    }
}

extension OutboxEvent {
    /// How much of a log entry the event takes. An event with text counts one row for every 256 bytes.
    var rows: Int {
        switch self {
        case .graph(let event): event.rows
        case .account(let event): event.rows
        case .review(let event): event.rows
        case .contactsFiled, .datasetChanged, .recovery: encoded().count / 256
        case .datasetDropped, .revert, .leaseDead, .leaseEnded, .resultsAccepted, .compared, .measured, .trustChanged,
            .rootChanged, .faults:
            0
        }
    }

    /// Whether the event is not urgent, so that its delivery can be batched with others.
    package var isRoutine: Bool {
        if case .compared(_, let evidence) = self { return evidence.isRoutine }
        if case .measured(_, let evidence) = self { return evidence.isRoutine }
        if case .account(.pointers(let pointers)) = self { return pointers.allSatisfy { $0.kind == .id } }
        return false
    }
}

/// The undelivered events of an outbox toward one target: numbers `first` to `last`. Only a recovery leaves gaps.
package struct OutboxHead: Hashable, Sendable, PackedRecord {
    package var target: ShardID
    /// The first unacknowledged event.
    package var first: UInt64
    /// The last emitted event.
    package var last: UInt64

    package init(target: ShardID, first: UInt64, last: UInt64) {
        self.target = target
        self.first = first
        self.last = last
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(target: coder.next(\.target), first: coder.next(\.first), last: coder.next(\.last))
    }
}
