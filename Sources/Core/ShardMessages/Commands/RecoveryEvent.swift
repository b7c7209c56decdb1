import Coding
import Values

/// What two shards tell each other after one of them was recovered from a copy that may have been behind.
package enum RecoveryEvent: Hashable, Sendable, Coded {
    /// To the catalog: the sender's copy of a dataset's terms, and the number after its last row.
    case dataset(DatasetID, DatasetTerms?, endOfRows: Int)
    /// To a lease's shard: the sender still counts the lease against its client.
    case openSlot(OpenWork.ClientSlot, isGranted: Bool)
    /// To the home of a revert: the sender has received this order.
    case revert(RevertOrder)
    /// Follows all other events that the sender repeats.
    case inventory(ShardInventory)

    private enum Tag: UInt8, CaseTag { case dataset = 1, openSlot = 2, revert = 3, inventory = 4 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .dataset(let id, let terms, let end): writer.put(Tag.dataset, id, terms.map(Counted.init), end)
        case .openSlot(let slot, let isGranted): writer.put(Tag.openSlot, slot, isGranted)
        case .revert(let order): writer.put(Tag.revert, order)
        case .inventory(let inventory): writer.put(Tag.inventory, inventory)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .dataset:
            self = try .dataset(
                reader.take(), reader.take(Counted<DatasetTerms>?.self)?.value, endOfRows: reader.take())
        case .openSlot: self = try .openSlot(reader.take(), isGranted: reader.take())
        case .revert: self = try .revert(reader.take())
        case .inventory: self = try .inventory(reader.take())
        }
    }
}

/// What a shard holds. A recovered shard sends its inventory to every other shard, and waits for theirs.
package struct ShardInventory: Hashable, Sendable, PackedRecord {
    /// The number of the sender's recovery, if the sender waits for the receiver's inventory.
    package let question: UInt64?
    /// The ``question`` that this inventory answers.
    package let answers: UInt64?
    /// The last of the receiver's events that the sender has applied.
    package let lastEvent: UInt64
    /// The datasets of which the sender has all its rows, and those of which it has only some.
    package let wholeDatasets: [DatasetID]
    package let partialDatasets: [DatasetID]

    package init(
        question: UInt64?, answers: UInt64?, lastEvent: UInt64, wholeDatasets: [DatasetID], partialDatasets: [DatasetID]
    ) {
        self.question = question
        self.answers = answers
        self.lastEvent = lastEvent
        self.wholeDatasets = wholeDatasets
        self.partialDatasets = partialDatasets
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            question: coder.next(\.question), answers: coder.next(\.answers), lastEvent: coder.next(\.lastEvent),
            wholeDatasets: coder.next(\.wholeDatasets), partialDatasets: coder.next(\.partialDatasets))
    }
}
