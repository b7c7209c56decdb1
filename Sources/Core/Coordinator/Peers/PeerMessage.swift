import Coding
import Consensus
import HashRing
import Membership
import ShardMessages
import Wire

/// A message between nodes. It may be lost when the link breaks, but a link never duplicates or reorders messages.
package indirect enum PeerMessage: Sendable {
    /// All Raft messages of one turn for one peer, from any number of groups.
    case raft([GroupMessage])
    /// The whole registry, for a replica that needs entries which were compacted.
    case registrySnapshot(Consensus.Message, image: [UInt8])
    /// A remote call on behalf of one of the sender's operations.
    case call(CallID, CallBody)
    /// The answer to a call.
    case answer(CallID, CallAnswer)
    /// The groups that the sender leads and their available work.
    case leading(Announcement)
    /// A part of a gossip push-pull exchange.
    case pushPull(PushPull)
    /// The addresses of the members that the sender knows. The first message on every link.
    case contacts(Contacts)
    /// Sent with the periodic announcement.
    case strain(Strain)
}

extension PeerMessage: FixedLayout {
    private enum Tag: UInt8, CaseTag {
        case raft = 1, registrySnapshot, call, answer, leading, pushPull, contacts, strain
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .raft(let messages):
            writer.put(Tag.raft)
            writer.rows(messages)
        case .registrySnapshot(let message, let image):
            writer.put(Tag.registrySnapshot, Counted(message))
            writer.raw(image)
        case .call(let id, let body): writer.put(Tag.call, id, body)
        case .answer(let id, let answer): writer.put(Tag.answer, id, answer)
        case .leading(let announcement): writer.put(Tag.leading, announcement)
        case .pushPull(let part): writer.put(Tag.pushPull, part)
        case .contacts(let contacts): writer.put(Tag.contacts, contacts)
        case .strain(let strain): writer.put(Tag.strain, strain)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .raft: self = try .raft(reader.rows())
        case .registrySnapshot: self = try .registrySnapshot(Counted(from: &reader).value, image: reader.rest())
        case .call: self = try .call(reader.take(), reader.take())
        case .answer: self = try .answer(reader.take(), reader.take())
        case .leading: self = try .leading(reader.take())
        case .pushPull: self = try .pushPull(reader.take())
        case .contacts: self = try .contacts(reader.take())
        case .strain: self = try .strain(reader.take())
        }
    }
}

/// A message of one group.
package struct GroupMessage: Sendable, PackedRecord {
    package var group: GroupKey
    package var message: Consensus.Message
    package init(group: GroupKey, message: Consensus.Message) {
        self.group = group
        self.message = message
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(group: coder.next(\.group), message: coder.next(\.message))
    }
}

/// Identifies a remote call. Assigned by the caller, which counts up from a random number at each start. A peer may still
/// answer a call from before a restart, and that answer must match no new call.
package struct CallID: RawRepresentable, Hashable, Comparable, Sendable, CodedByProxy {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: CallID, rhs: CallID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The request of a remote call.
package enum CallBody: Sendable {
    /// Commit and apply the command. With `admits`, it first passes admission control.
    case command(ShardID, Command, admits: Bool)
    /// Answer the query linearizably.
    case query(ShardID, Query)
    /// Commit and apply a registry entry. With `nil`, only read the registry's version linearizably.
    case registry(entry: [UInt8]?)
    /// Add these tallies to the network usage that the shard's leader keeps.
    case sources(ShardID, [SourceTally])
    /// Deliver all pending events for this home shard from the shards that the receiver leads.
    case drain(toward: ShardID)
    /// Return the receiver's ``NodeReport``.
    case report
}

extension CallBody: Coded {
    private enum Tag: UInt8, CaseTag { case command = 1, query, registry, drain, report, sources }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .command(let shard, let command, let admits): writer.put(Tag.command, shard, admits, command)
        case .query(let shard, let query): writer.put(Tag.query, shard, query)
        case .registry(let entry):
            writer.put(Tag.registry, entry != nil)
            writer.raw(entry ?? [])
        case .sources(let shard, let tallies):
            writer.put(Tag.sources, shard)
            writer.raw(tallies.encodedRows())
        case .drain(let home): writer.put(Tag.drain, home)
        case .report: writer.put(Tag.report)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .command:
            let (shard, admits) = try (reader.take(ShardID.self), reader.take(Bool.self))
            self = try .command(shard, reader.take(), admits: admits)
        case .query: self = try .query(reader.take(), reader.take())
        case .registry: self = try .registry(entry: reader.take() ? reader.rest() : nil)
        case .sources: self = try .sources(reader.take(), Array(encodedRows: reader.rest()))
        case .drain: self = try .drain(toward: reader.take())
        case .report: self = .report
        }
    }
}

/// The answer to a remote call.
package enum CallAnswer: Sendable {
    case outcome(Outcome)
    case found(QueryResult)
    /// The outcome and a registry version that includes it. The caller waits until its own copy has that version.
    case registry(RegistryOutcome, version: UInt64)
    /// The tallies were counted. The value is how many of the last tally's wanted users fit in the budget. Anything
    /// beyond those is ``RoomCredit``.
    case room(Int)
    case drained
    case report(NodeReport)
    /// The call failed or its outcome is unknown.
    case lost(Loss)
    /// The receiver is not the leader. Contains a leader hint, if it has one.
    case notLeader(NodeID?)
}

extension CallAnswer: Coded {
    private enum Tag: UInt8, CaseTag {
        case outcome = 1, found, registry, drained, report, lost, notLeader, room, conditionAndReport
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .outcome(let outcome): writer.put(Tag.outcome, outcome)
        case .found(let result): writer.put(Tag.found, result)
        case .registry(let outcome, let version): writer.put(Tag.registry, version, outcome)
        case .room(let users): writer.put(Tag.room, users)
        case .drained: writer.put(Tag.drained)
        case .report(let report):
            if report.condition == NodeReport.Condition() {
                writer.put(Tag.report, report)
            } else {
                writer.put(Tag.conditionAndReport, report.condition.encoded(), report)
            }
            if report.hasAdditions { writer.put(report.stalls) }
            writer.raw(Array(report.programVersion.utf8))
        case .lost(let loss): writer.put(Tag.lost, loss)
        case .notLeader(let node): writer.put(Tag.notLeader, node)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .outcome: self = try .outcome(reader.take())
        case .found: self = try .found(reader.take())
        case .registry:
            let version = try reader.take(UInt64.self)
            self = try .registry(reader.take(), version: version)
        case .room: self = try .room(reader.take())
        case .drained: self = .drained
        case .report: self = try .report(Self.report(from: &reader))
        case .conditionAndReport:
            let condition = try NodeReport.Condition(encoded: reader.take())
            var report: NodeReport = try Self.report(from: &reader)
            report.condition = condition
            self = .report(report)
        case .lost: self = try .lost(reader.take())
        case .notLeader: self = try .notLeader(reader.take(NodeID?.self))
        }
    }

    private static func report(from reader: inout ByteReader) throws(CodingError) -> NodeReport {
        var report = try reader.take(NodeReport.self)
        if !reader.atEnd {
            report.stalls = try reader.take()
            report.programVersion = try String(validating: reader.rest(), as: UTF8.self).orMalformed()
            guard report.hasAdditions else { throw .malformed("additions to a report") }
        }
        return report
    }
}

/// Identifies a snapshot transfer.
package struct TransferID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package static func < (lhs: TransferID, rhs: TransferID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The metadata sent with a shard's snapshot.
package struct SnapshotHeader: Sendable, PackedRecord, FixedLayout {
    package var shard: ShardID
    /// The Raft message that installs the snapshot.
    package var message: Consensus.Message
    package init(shard: ShardID, message: Consensus.Message) {
        self.shard = shard
        self.message = message
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(shard: coder.next(\.shard), message: coder.next(\.message))
    }
}

/// A peer's address and the key that it must present.
package struct KnownPeer: Hashable, Sendable, PackedRecord {
    package var address: PeerAddress
    /// SHA-256 of its public key.
    package var key: [UInt8]

    package init(address: PeerAddress, key: [UInt8]) {
        self.address = address
        self.key = key
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let key = try coder.next(\.key)
        try coder.require(key.count == Registry.Member.keyBytes, "member key")
        let (host, port) = try (coder.next(\.address.host), coder.next(\.address.port))
        return try Self(address: (try? PeerAddress(host: host, port: port)).orMalformed(), key: key)
    }
}

/// The members' addresses and keys. Sent first on every link, for nodes with an outdated registry.
///
/// It is only a hint and contains no secrets. The receiver accepts links from these nodes, but only to replicate the
/// registry. Members, keys, operators and settings come only from its own replica of the registry.
package struct Contacts: Hashable, Sendable, PackedRecord {
    package struct Contact: Hashable, Sendable, PackedRecord {
        package var node: NodeID
        package var peer: KnownPeer
        /// The member's replica of the registry, for addressing Raft replies.
        package var replica: ReplicaID?

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            let node = try coder.next(\.node)
            let replica = try coder.next { $0.replica?.rawValue ?? 0 }
            return try Self(node: node, peer: coder.next(\.peer), replica: replica == 0 ? nil : ReplicaID(replica))
        }
    }

    /// The registry's version.
    package var version: UInt64
    package var members: [Contact]

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(version: coder.next(\.version), members: coder.next(\.members))
    }
}

extension Registry {
    /// The addresses and keys of all members.
    package var contacts: Contacts {
        Contacts(
            version: version,
            members: members.compactMap { member in
                guard let address = PeerAddress(text: member.peer) else { return nil }
                return Contacts.Contact(
                    node: member.node, peer: KnownPeer(address: address, key: member.key),
                    replica: replica(of: .registry, on: member.node))
            })
    }
}
