import Checks
import HashRing

/// Sends one command to one shard and replies with its outcome.
struct SingleCommand: Operation {
    let request: RequestID
    let shard: ShardID
    let command: Command
    /// Whether to deliver pending events to the shard first.
    var drains = false
    /// Maps the outcome to a response; `nil` if it is unexpected.
    let answer: @Sendable (Outcome) -> Response?

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin where drains:
            node.drain(toward: shard)
            return .running
        case .begin, .drained:
            node.admit(command, to: shard, step: 0)
            return .running
        case .outcome(_, .success(.refused(let refusal))): node.refuse(request, Refusal(refusal))
        case .outcome(_, .success(let outcome)):
            if let response = answer(outcome) {
                node.reply(request, response)
            } else {
                node.refuse(request, .unexpectedReply)
            }
        case .outcome(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }
}

/// Sends one command to every shard and replies when all have applied it.
struct Broadcast: Operation {
    let request: RequestID
    let command: Command
    var applied = 0

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin:
            for shard in node.shards { node.propose(command, to: shard, step: 0) }
            return .running
        case .outcome(_, .success(.refused(let refusal))): node.refuse(request, Refusal(refusal))
        case .outcome(_, .success):
            applied += 1
            guard applied == node.shards.count else { return .running }
            node.reply(request, .done)
        case .outcome(_, .failure(let loss)): node.refuse(request, Loss(reason: loss.reason, outcome: .unknown))
        default: return .running
        }
        return .finished
    }
}

/// Sends one query to one shard and replies with its result.
struct SingleQuery: Operation {
    let request: RequestID
    let shard: ShardID
    let query: Query
    /// Whether to deliver pending events to the shard first.
    var drains = false
    /// Maps the result to a response; `nil` if it is unexpected.
    let answer: @Sendable (QueryResult) -> Response?

    var delivery: DeliveryOutcome { .notApplied }

    func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin where drains:
            node.drain(toward: shard)
            return .running
        case .begin, .drained:
            node.ask(query, of: shard, step: 0)
            return .running
        case .answer(_, .success(.refused(let refusal))): node.refuse(request, Refusal(refusal))
        case .answer(_, .success(let result)):
            if let response = answer(result) {
                node.reply(request, response)
            } else {
                node.refuse(request, .unexpectedReply)
            }
        case .answer(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }
}
