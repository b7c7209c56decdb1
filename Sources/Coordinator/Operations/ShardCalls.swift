import Checks
import HashRing

/// Sends one command to one shard and replies with its outcome.
struct CommandCall: Operation {
    enum Step { case drained, applied }

    let command: Command
    let shard: ShardID

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) {
        if command.needs.pendingEvents { node.drain(toward: shard, then(.drained)) } else { send(in: &node) }
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .drained: send(in: &node)
        case .applied: node.finish(.outcome(try reply.outcome()))
        }
    }

    private func send(in node: inout NodeContext) { node.admit(command, to: shard, then(.applied)) }
}

/// Sends one command to every shard and replies when all have applied it.
struct Broadcast: Operation {
    let command: Command
    var outcomes: [ShardID: Outcome] = [:]

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) {
        for shard in node.shards { node.propose(command, to: shard, then(shard)) }
    }

    mutating func resume(at shard: ShardID, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        outcomes[shard] = try reply.ifLost(.unknown).outcome()
        if outcomes.count == node.shards.count { node.finish(.outcomes(node.shards.compactMap { outcomes[$0] })) }
    }
}

/// Sends one query to some shards and replies when all have answered.
struct QueryCall: Operation {
    enum Step { case drained, answered(ShardID) }

    let query: Query
    let shards: [ShardID]
    /// Makes the response from the results, in the order of the shards, and the time; `nil` if they are unexpected.
    let response: @Sendable ([QueryResult], Timestamp) -> Response?
    var results: [ShardID: QueryResult] = [:]

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) {
        guard query.needs.pendingEvents, shards.count == 1 else { return ask(in: &node) }
        node.drain(toward: shards[0], then(.drained))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .drained: ask(in: &node)
        case .answered(let shard):
            results[shard] = try reply.answer()
            guard results.count == shards.count else { return }
            let ordered = shards.compactMap { results[$0] }
            guard let response = response(ordered, node.now.wall) else { throw .unexpectedReply }
            node.finish(response)
        }
    }

    private func ask(in node: inout NodeContext) {
        for shard in shards { node.ask(query, of: shard, then(.answered(shard))) }
    }
}
