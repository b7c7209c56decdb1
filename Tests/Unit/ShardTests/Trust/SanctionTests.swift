import Shard
import ShardMessages
import Testing
import Values

@Suite("The cause of a quarantine is a value, and the sentences of older versions are still understood")
struct SanctionTests {
    private let sentence: String = "the agreement of its results for dmcheck is too low"

    /// Raises the state version to the newest, and makes the shard read its records again.
    private func upgrade(_ campaign: Campaign) throws {
        campaign.shards.stateVersion = StateVersion.newest
        try campaign.shards.configure()
        try campaign.shards.load(campaign.shards[1].snapshot(), into: campaign.shards.ids[0])
    }

    @Test(
        "the victim of two liars is reinstated, whichever version has quarantined it",
        arguments: [7, StateVersion.newest], [false, true])
    func victim(version: UInt32, isVouchedFor: Bool) throws {
        let campaign = try Campaign(shards: 1, stateVersion: version)
        let crew: [Volunteer] = try campaign.volunteers(1...3)
        let (liars, victim): ([Volunteer], Volunteer) = ([crew[0], crew[1]], crew[2])
        try campaign.add(40)
        try campaign.finish([], liars: liars)
        try campaign.add(100)
        try campaign.finish([victim], liars: liars)
        try upgrade(campaign)
        try #require(try campaign.isQuarantined(victim) && campaign.record(victim)?.reason == sentence)
        if isVouchedFor {
            try campaign.order(.vouch(victim.id, .given), about: victim)
        } else {
            for liar in liars { try campaign.order(.quarantine(liar.id, reason: "lies"), about: liar) }
        }
        #expect(try campaign.record(victim)?.state == .active)
    }

    @Test(
        "an operator's order stands whatever its words are, once no older replica could decide otherwise",
        arguments: [(7, false), (StateVersion.newest, true)])
    func operatorsWords(version: UInt32, stands: Bool) throws {
        let campaign = try Campaign(shards: 1, stateVersion: version)
        let ann: Volunteer = try campaign.volunteers(1...1)[0]
        try campaign.order(.quarantine(ann.id, reason: sentence), about: ann)
        try campaign.order(.vouch(ann.id, .given), about: ann)
        #expect(try campaign.isQuarantined(ann) == stands)
    }

    @Test(
        "an operator's words and the client's capability are read back", arguments: [7, StateVersion.newest],
        [false, true])
    func readBack(version: UInt32, byID: Bool) throws {
        let (campaign, ann): (Campaign, Volunteer) = (try Campaign(shards: 1, stateVersion: version), Volunteer(1))
        var capability = Capability()
        capability.byID = byID
        try campaign.shards.register(ann, capability)
        try campaign.order(.quarantine(ann.id, reason: sentence + "!"), about: ann)
        try upgrade(campaign)
        try campaign.order(.vouch(ann.id, .given), about: ann)
        let record: ClientRecord = try #require(try campaign.record(ann))
        #expect(record.state == .quarantined && record.reason == sentence + "!" && record.capability.byID == byID)
    }

    @Test("the cause of a throttle is read back")
    func throttle() throws {
        let (campaign, ann): (Campaign, Volunteer) = (try Campaign(shards: 1), Volunteer(1))
        try campaign.shards.register(ann, Capability(usersPerWindow: 3, maxBuckets: 1))
        try campaign.add(20)
        try campaign.work(ann)
        for _ in 0..<20 { _ = try campaign.shards.lease(ann) }
        let reason: String = try #require(try campaign.record(ann)?.reason)
        try upgrade(campaign)
        #expect(try campaign.record(ann)?.reason == reason && reason.hasSuffix("after its users were used up"))
    }
}
