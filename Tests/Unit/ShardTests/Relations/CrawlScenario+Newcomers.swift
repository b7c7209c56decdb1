import Shard
import ShardMessages
import Testing
import Values

/// The histories for what state version 16 has added.
extension CrawlScenario {
    /// A vouched client that only confirms, beside a flawless newcomer and one with a wrong lease. When it has left, a lone
    /// friend's results wait for a week, until that friend is vouched for.
    ///
    /// - Parameter version: the state version of the first results.
    static func newcomers(from version: UInt32) throws -> Shards {
        let campaign = try Campaign(stateVersion: version)
        let (shards, crew) = try (campaign.shards, campaign.volunteers(1...4))
        let (node, flawless, flawed, friend) = (crew[0], crew[1], crew[2], crew[3])
        func digest() throws { for id in shards.ids { try shards.apply(.digest, to: id) } }
        func confirm() throws { while try !campaign.work(node, onlyConfirms: true).isEmpty { try digest() } }

        try campaign.add(80)
        try campaign.order(.vouch(node.id, .given), about: node)
        try campaign.work(flawless)
        try digest()
        shards.stateVersion = StateVersion.newest
        try shards.configure()
        try campaign.work(node, onlyConfirms: true)
        try campaign.finish([flawless])
        try confirm()
        #expect(try campaign.isTrusted(flawless))

        try campaign.add(1)
        try campaign.work(flawed, saying: .nonDM)
        try confirm()
        try campaign.add(50)
        try campaign.finish([flawed])
        try confirm()
        #expect(try campaign.isAllTrue())

        let ending = try shards.beginUnregister(node.id, by: .operatorUnregisters)
        guard case .ending(let generation, _) = ending else { throw CancellationError() }
        try campaign.order(.finishUnregister(node.id, generation: generation), about: node)
        try campaign.add(15)
        try campaign.finish([friend])
        try digest()
        try shards.idle(seconds: 7 * 86_400)
        try digest()
        try campaign.order(.vouch(friend.id, .given), about: friend)
        #expect(try campaign.isAllTrue())
        try digest()
        return shards
    }
}
