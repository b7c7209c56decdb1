import Checks
import HashRing

/// Sends one command to one shard and replies with its outcome.
struct CommandCall: Operation {
    let command: Command
    let shard: ShardID

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin where command.needs.pendingEvents: node.drain(toward: shard)
        case .begin, .drained: node.admit(command, to: shard)
        case .outcome(_, .success(let outcome)):
            if case .refused = outcome { fallthrough }
            return node.finish(.outcome(outcome))
        default: try event.refuseIfReply()
        }
        return .running
    }
}

/// Sends one command to every shard and replies when all have applied it.
struct Broadcast: Operation {
    let command: Command
    var outcomes: [Int: Outcome] = [:]

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin: for shard in node.shards { node.propose(command, to: shard, step: shard.index) }
        case .outcome(let step, .success(let outcome)):
            if case .refused = outcome { fallthrough }
            outcomes[step] = outcome
            guard outcomes.count == node.shards.count else { break }
            return node.finish(.outcomes(node.shards.indices.compactMap { outcomes[$0] }))
        default: try event.refuseIfReply(outcome: .unknown)
        }
        return .running
    }
}

/// Sends one query to some shards and replies when all have answered.
struct QueryCall: Operation {
    let query: Query
    let shards: [ShardID]
    /// Makes the response from the results, in the order of the shards, and the time; `nil` if they are unexpected.
    let response: @Sendable ([QueryResult], Timestamp) -> Response?
    var results: [Int: QueryResult] = [:]

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin where query.needs.pendingEvents && shards.count == 1: node.drain(toward: shards[0])
        case .begin, .drained: for (step, shard) in shards.enumerated() { node.ask(query, of: shard, step: step) }
        case .answer(let step, .success(let result)):
            if case .refused = result { fallthrough }
            results[step] = result
            guard results.count == shards.count else { break }
            let ordered = shards.indices.compactMap { results[$0] }
            guard let response = response(ordered, node.now.wall) else { throw .unexpectedReply }
            return node.finish(response)
        default: try event.refuseIfReply()
        }
        return .running
    }
}
