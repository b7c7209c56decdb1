import Coding
import Values

/// A step in taking back what only reverted lists have brought. All shards finish one before any begins the next.
///
/// The raw values are stored: never renumber them.
package enum ReviewStage: Int, Hashable, Sendable, CaseIterable, CodedByProxy {
    /// The users of lists that no longer count are put in doubt.
    case doubting = 1
    /// The users of lists that count are taken out of doubt.
    case claiming = 2
    /// What is still in doubt is withdrawn.
    case withdrawing = 3

    package var next: ReviewStage? { ReviewStage(rawValue: rawValue + 1) }
}

/// Events between shards about a ``ListReview``.
package enum ReviewEvent: Hashable, Sendable, Coded {
    /// To the revert's home shard: the sender has reverted or restored lists.
    case wanted(RevertOrder)
    /// From the home shard to every shard.
    case begin(RevertOrder, ReviewStage)
    case finished(RevertOrder, ReviewStage)
    /// Entries of a service's lists, for the shard of these users. With a revert they are doubted, and without one claimed.
    case listed([UserReference], ServiceName, doubtedBy: RevertID?)
    /// Entries of valid lists that lead nowhere. They claim only the ids. From state version 15 on.
    case identified([UserReference])
    /// The answer to either, with the number of users.
    case taken(Int)
    /// To the shard of the budgets: this many users that were discovered today are withdrawn, or if it is negative, back.
    case budgetReturned(ServiceName, Int64)

    /// The approximate number of rows that the event touches.
    package var rows: Int {
        switch self {
        case .listed(let users, _, _), .identified(let users): users.count
        case .wanted, .begin, .finished, .taken, .budgetReturned: 1
        }
    }

    private enum Tag: UInt8, CaseTag {
        case wanted = 1, begin = 2, finished = 3, listed = 4, taken = 5, budgetReturned = 6, identified = 7
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .wanted(let order): writer.put(Tag.wanted, order)
        case .begin(let order, let stage): writer.put(Tag.begin, order, stage)
        case .finished(let order, let stage): writer.put(Tag.finished, order, stage)
        case .listed(let users, let service, let revert): writer.put(Tag.listed, users, service, revert)
        case .identified(let users): writer.put(Tag.identified, users)
        case .taken(let count): writer.put(Tag.taken, count)
        case .budgetReturned(let service, let count): writer.put(Tag.budgetReturned, service, count)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .wanted: self = try .wanted(reader.take())
        case .begin: self = try .begin(reader.take(), reader.take())
        case .finished: self = try .finished(reader.take(), reader.take())
        case .listed: self = try .listed(reader.take(), reader.take(), doubtedBy: reader.take())
        case .identified: self = try .identified(reader.take())
        case .taken: self = try .taken(reader.take())
        case .budgetReturned: self = try .budgetReturned(reader.take(), reader.take())
        }
    }
}
