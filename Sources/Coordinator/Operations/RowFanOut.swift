import Checks
import DequeModule
import HashRing

/// Executes a request with many users. It splits the rows by shard into commands of bounded size, keeps a few in flight
/// per shard, and sums the outcomes. Row indexes in outcomes are mapped back to the request.
struct RowFanOut: Operation {
    enum Kind: Sendable {
        case add([UserReference], Marking?, replacingAccounts: Bool)
        case addKnown([KnownAnswer], ServiceName)
        case mark([ScreenName], Marking)
        case recheck([ScreenName], Marking)
    }

    struct Part: Sendable {
        let shard: ShardID
        /// Positions of its rows in the request.
        let rows: [Int]
    }

    let kind: Kind
    /// Parts of each shard that are not sent yet.
    var unsent: [ShardID: Deque<Part>] = [:]
    var outstanding = 0
    var added = UserTally()
    var marked = MarkTally()
    var rechecked = RecheckTally()

    var delivery: DeliveryOutcome { .unknown }
    /// The remaining parts could undo the caller's next request.
    var endsIfAbandoned: Bool { true }

    mutating func begin(in node: inout NodeContext) {
        split(in: &node)
        if outstanding == 0 { finish(in: &node) }
    }

    mutating func resume(at part: Part, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        // Other parts may have been applied. The whole request is safe to repeat.
        let outcome = try reply.ifLost(.unknown).outcome()
        switch kind {
        case .add, .addKnown:
            guard case .added(let tally) = outcome else { throw .unexpectedReply }
            added.added += tally.added
            added.existing += tally.existing
            added.marked += tally.marked
            added.unsuitable += tally.unsuitable
            added.accountMismatches += tally.accountMismatches.map { part.rows[$0] }
            added.blocked += tally.blocked.map { part.rows[$0] }
        case .mark:
            guard case .marked(let tally) = outcome else { throw .unexpectedReply }
            marked.marked += tally.marked
            marked.already += tally.already
            marked.unknown += tally.unknown
            marked.unsuitable += tally.unsuitable
        case .recheck:
            guard case .rechecked(let tally) = outcome else { throw .unexpectedReply }
            rechecked.requeued += tally.requeued
            rechecked.running += tally.running
            rechecked.unknown += tally.unknown
            rechecked.unsuitable += tally.unsuitable
        }
        outstanding -= 1
        sendNext(to: part.shard, in: &node)
        if outstanding == 0 { finish(in: &node) }
    }

    private var names: [ScreenName] {
        switch kind {
        case .add(let users, _, _): users.map(\.screenName)
        case .addKnown(let answers, _): answers.map(\.user.screenName)
        case .mark(let names, _), .recheck(let names, _): names
        }
    }

    private mutating func split(in node: inout NodeContext) {
        let names = names
        let positions = Array(names.indices).grouped { node.shard(of: names[$0]) }
        for (shard, rows) in positions {
            for start in stride(from: 0, to: rows.count, by: Limits.rowsPerCommand) {
                unsent[shard, default: []].append(
                    Part(shard: shard, rows: Array(rows[start..<min(start + Limits.rowsPerCommand, rows.count)])))
            }
        }
        // Every shard learns of known answers, so that the leases of all look alike.
        if case .addKnown = kind, !names.isEmpty {
            for shard in node.shards where unsent[shard] == nil {
                unsent[shard] = [Part(shard: shard, rows: [])]
            }
        }
        for shard in unsent.keys.sorted() {
            for _ in 0..<Limits.commandsPerShard { sendNext(to: shard, in: &node) }
        }
    }

    private mutating func sendNext(to shard: ShardID, in node: inout NodeContext) {
        guard let part = unsent[shard]?.popFirst() else { return }
        outstanding += 1
        node.admit(command(for: part.rows), to: shard, then(part))
    }

    private func command(for rows: [Int]) -> Command {
        switch kind {
        case .add(let users, let marking, let replacingAccounts):
            .addUsers(rows.map { users[$0] }, mark: marking, replacingAccounts: replacingAccounts)
        case .addKnown(let answers, let service): .addKnown(rows.map { answers[$0] }, service)
        case .mark(let names, let marking): .mark(rows.map { names[$0] }, marking)
        case .recheck(let names, let marking): .recheck(rows.map { names[$0] }, marking)
        }
    }

    private mutating func finish(in node: inout NodeContext) {
        switch kind {
        case .add, .addKnown:
            added.accountMismatches.sort()
            added.blocked.sort()
            node.finish(.added(added))
        case .mark(let names, _):
            marked.unknown = marked.unknown.inOrder(of: names)
            marked.unsuitable = marked.unsuitable.inOrder(of: names)
            node.finish(.marked(marked))
        case .recheck(let names, _):
            rechecked.unknown = rechecked.unknown.inOrder(of: names)
            rechecked.unsuitable = rechecked.unsuitable.inOrder(of: names)
            node.finish(.rechecked(rechecked))
        }
    }
}

extension [ScreenName] {
    /// These names, each once, in the order in which a request named them.
    package func inOrder(of names: [ScreenName]) -> [ScreenName] {
        var remaining = Set(self)
        return names.filter { remaining.remove($0) != nil }
    }
}
