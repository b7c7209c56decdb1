import ShardMessages
import Testing
import Values

@Suite("Reverts under sampled trust")
struct RevertWithTrustTests {
    @Test("a user that was held for confirmation starts afresh, even if it has failed", arguments: [false, true])
    func heldUsers(hasFailed: Bool) throws {
        let campaign = try Campaign(shards: 1)
        let (shards, volunteers) = (campaign.shards, try campaign.volunteers(1...2))
        try campaign.add(10)
        try campaign.work(volunteers[0], saying: .nonDM)
        if hasFailed {
            try shards.idle(seconds: 86_400)
            try shards.apply(.purge)
            #expect(try shards.counts().failed == 10)
        }
        try shards.revert(volunteers[0])
        #expect(try campaign.totals()?.awaitingSecond == 0 && campaign.work(volunteers[0]).isEmpty)
        shards.advance(seconds: 3600)
        try campaign.finish(volunteers)
        #expect(try campaign.isAllTrue())
    }

    @Test("a trusted client's verdicts are made again by others, and known users stay off the list")
    func trustedClient() throws {
        let campaign = try Campaign()
        let (shards, volunteers) = (campaign.shards, try campaign.volunteers(1...3))
        try campaign.addKnown((0..<20).map { name("known\($0)") })
        try campaign.add(300)
        try campaign.finish(volunteers)
        let client = volunteers[0].id
        let before = try campaign.export().map(\.clients)
        let id = try shards.revert(volunteers[0])
        let counts = try shards.progress(of: id).counts
        #expect(counts.unconfirmed == before.count { $0 == [client] } && counts.unconfirmed > 0)
        #expect(try counts.users == before.count { $0.contains(client) } && shards.counts().bucketed == counts.users)
        try shards.undo(id)
        #expect(try campaign.isAllTrue() && campaign.export().map(\.clients) == before)
        try shards.revert(volunteers[0])
        try campaign.finish(volunteers)
        #expect(try campaign.isAllTrue() && campaign.export().allSatisfy { !$0.clients.contains(client) })
    }
}
