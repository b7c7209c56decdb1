import Coding
import DequeModule
import HashRing
import ShardMessages
import Values

/// Stores rows of a dataset, each in its account's shard. It splits them into commands that fit a log entry, and keeps
/// a few in flight for each shard.
package struct DatasetRowsCall: OperatorCall {
    package typealias Answer = Void

    let dataset: DatasetID
    private var rows: [DatasetRow]
    /// The reading of the dataset's group that has shown the rows' accounts; `nil` for the rows of an upload.
    private let reading: (begunAt: Timestamp, client: ClientID)?
    /// The key of the source that has listed them, if the dataset has several.
    private let group: Int?
    /// The commands of each shard that are not sent yet.
    private var window: FanOutWindow<DatasetCommand> = FanOutWindow()

    package init(
        dataset: DatasetID, rows: [DatasetRow], asMembersIn reading: (begunAt: Timestamp, client: ClientID)? = nil,
        group: Int? = nil
    ) {
        self.dataset = dataset
        self.reading = reading
        self.group = group
        self.rows = rows
    }

    var delivery: DeliveryOutcome { .unknown }
    var endsIfAbandoned: Bool { true }

    mutating func begin(in node: inout NodeContext) {
        let byShard = rows.grouped { row in
            row.knownUser?.shard ?? row.user.map { node.shard(of: $0.screenName) }
                ?? node.shards[row.number % node.shards.count]
        }
        var unsent: [ShardID: Deque<DatasetCommand>] = [:]
        for (shard, rows) in byShard {
            let pieces: [[DatasetRow]] =
                Self.pieces(of: rows.filter { $0.knownUser == nil && $0.writtenName == nil })
                + Self.pieces(of: rows.filter { $0.writtenName != nil })
                + Self.pieces(of: rows.filter { $0.knownUser != nil })
            let contacts: [Filed<Int>] = rows.compactMap { row in row.contact.map { Filed($0, for: row.number) } }
            let filings: [DatasetCommand] = Filed.pieces(of: contacts).map { .reach(.file(dataset, $0)) }
            unsent[shard] = Deque(pieces.map(command) + filings)
        }
        rows = []
        window = FanOutWindow(unsent)
        goOn(after: nil, in: &node)
    }

    mutating func resume(at shard: ShardID, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        guard case .dataset = try reply.ifLost(.unknown).outcome() else { throw .unexpectedReply }
        goOn(after: shard, in: &node)
    }

    private mutating func goOn(after answered: ShardID?, in node: inout NodeContext) {
        for (shard, command) in window.next(after: answered) { node.admit(.dataset(command), to: shard, then(shard)) }
        if window.isDone { finish(in: &node) }
    }

    private func command(for rows: [DatasetRow]) -> DatasetCommand {
        let uids: [Int64] = rows.map { $0.knownUser?.uid ?? 0 }
        if let reading {
            return .reach(
                .addMembers(dataset, reading.client, reading: reading.begunAt, rows, uids: uids, group: group))
        }
        if rows.first?.writtenName != nil {
            return .storeAliases(dataset, rows, writtenNames: rows.compactMap(\.writtenName))
        }
        return rows.first?.knownUser == nil ? .store(dataset, rows) : .storeKnown(dataset, rows, uids: uids)
    }

    private static func pieces(of rows: [DatasetRow]) -> [[DatasetRow]] {
        var pieces: [[DatasetRow]] = []
        var current: [DatasetRow] = []
        var bytes: Int = 0
        for row in rows {
            let size: Int = row.size + (row.writtenName?.ascii.count ?? 0)
            if current.count == CommonLimits.rowsPerEntry
                || !current.isEmpty && bytes + size > Limits.bytesPerCommand
            {
                pieces.append(current)
                current = []
                bytes = 0
            }
            current.append(row)
            bytes += size
        }
        if !current.isEmpty { pieces.append(current) }
        return pieces
    }
}
