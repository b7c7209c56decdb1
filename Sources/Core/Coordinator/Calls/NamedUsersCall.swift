import HashRing
import ShardMessages
import Values

/// Asks the shards of some names and ids which users may answer to each. The answer has their order.
package struct NamedUsersCall: OperatorCall {
    package typealias Answer = [NamedUsers]

    private let names: [ScreenName]
    private let dataset: DatasetID?
    private var found: [NamedUsers]
    /// For each shard that has not answered, the places of its names.
    private var open: [ShardID: [Int]] = [:]

    /// - Parameter names: at most ``CommonLimits/rowsPerEntry``, since one shard may have them all.
    package init(_ names: [ScreenName], keptIn dataset: DatasetID?) {
        self.names = names
        self.dataset = dataset
        found = names.map { _ in NamedUsers() }
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func begin(in node: inout NodeContext) {
        open = Dictionary(grouping: names.indices) { node.shard(of: names[$0]) }
        for (shard, places) in open.sorted(by: { $0.key < $1.key }) {
            node.ask(.past(.users(places.map { names[$0] }, keptIn: dataset)), of: shard, then(shard))
        }
        if open.isEmpty { finish(found, in: &node) }
    }

    mutating func resume(at shard: ShardID, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        guard case .past(let result) = try reply.answer(), let places = open.removeValue(forKey: shard),
            places.count == result.users.count
        else { throw .unexpectedReply }
        for (place, users) in zip(places, result.users) { found[place] = users }
        if open.isEmpty { finish(found, in: &node) }
    }
}
