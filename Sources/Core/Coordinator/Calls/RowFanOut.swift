import DequeModule
import HashRing
import ShardMessages
import Values

/// An operator's call with many users, at most ``CommonLimits/usersPerRequest``. A ``RowFanOut`` executes it.
protocol RowsCall: CoordinatorCall {
    /// The user of each row.
    var names: [ScreenName] { get }
    /// Whether the shards that have none of the rows get a command too.
    var reachesAllShards: Bool { get }
    var emptySum: Answer { get }

    /// The command for the rows at these positions.
    func command(for rows: [Int]) -> Command
    /// Adds the outcome of that command. Row indexes in it are mapped back to the call.
    func add(_ outcome: Outcome, of rows: [Int], to sum: inout Answer) throws(Refusal)
    /// Puts what the sum lists into the order of the call's rows.
    func sort(_ sum: inout Answer)
}

extension RowsCall {
    var reachesAllShards: Bool { false }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Answer> {
        let rows: [Int] = Array(names.indices)
        let tooMany: Refusal = .invalidFields(field: "users", detail: "at most \(CommonLimits.usersPerRequest)")
        return Plan(
            RowFanOut(call: self, sum: emptySum), needs: command(for: rows).needs,
            unless: rows.count > CommonLimits.usersPerRequest ? tooMany : nil)
    }
}

/// Splits the rows of a call by shard into commands of bounded size, keeps a few in flight per shard, and sums the
/// outcomes.
private struct RowFanOut<Call: RowsCall>: Operation {
    typealias Answer = Call.Answer

    struct Part: Sendable {
        let shard: ShardID
        /// Positions of its rows in the call.
        let rows: [Int]
    }

    let call: Call
    var sum: Answer
    var window: FanOutWindow<Part> = FanOutWindow()

    var delivery: DeliveryOutcome { .unknown }
    /// The remaining parts could undo the caller's next request.
    var endsIfAbandoned: Bool { true }

    mutating func begin(in node: inout NodeContext) {
        split(in: &node)
        goOn(after: nil, in: &node)
    }

    mutating func resume(at part: Part, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        // Other parts may have been applied. The whole request is safe to repeat.
        try call.add(reply.ifLost(.unknown).outcome(), of: part.rows, to: &sum)
        goOn(after: part.shard, in: &node)
    }

    private mutating func split(in node: inout NodeContext) {
        let names: [ScreenName] = call.names
        var unsent: [ShardID: Deque<Part>] = [:]
        for (shard, rows) in Array(names.indices).grouped(by: { node.shard(of: names[$0]) }) {
            for start in stride(from: 0, to: rows.count, by: CommonLimits.rowsPerEntry) {
                unsent[shard, default: []].append(
                    Part(shard: shard, rows: Array(rows[start..<min(start + CommonLimits.rowsPerEntry, rows.count)])))
            }
        }
        if call.reachesAllShards, !names.isEmpty {
            for shard in node.shards where unsent[shard] == nil { unsent[shard] = [Part(shard: shard, rows: [])] }
        }
        window = FanOutWindow(unsent)
    }

    private mutating func goOn(after answered: ShardID?, in node: inout NodeContext) {
        for (shard, part) in window.next(after: answered) {
            node.admit(call.command(for: part.rows), to: shard, then(part))
        }
        guard window.isDone else { return }
        call.sort(&sum)
        finish(sum, in: &node)
    }
}
