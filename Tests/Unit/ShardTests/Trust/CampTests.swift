import ShardMessages
import Testing
import Values

@Suite("Two camps without a root")
struct CampTests {
    private func groups(among all: [Volunteer], in campaign: Campaign) throws -> [AgreementGroup] {
        AgreementGroup.all(among: try all.compactMap(campaign.record))
    }

    @Test("two of five earn no trust from each other, although they come first")
    func N14_minority() throws {
        let campaign = try Campaign(shards: 16)
        let all = try campaign.volunteers(1...5)
        try campaign.finish(all)
        try campaign.add(300)
        try campaign.finish([], liars: Array(all[3...]))
        #expect(try !all.contains(where: campaign.isTrusted))
        try campaign.add(600)
        try campaign.finish(Array(all[..<3]), liars: Array(all[3...]))
        #expect(try all.map(campaign.isQuarantined) == [false, false, false, true, true])
        #expect(try campaign.isAllTrue() && campaign.export().allSatisfy(\.flags.isEmpty))
    }

    @Test("equal camps are both shown and flagged, until the organiser vouches for one")
    func N14_equalCamps() throws {
        let campaign = try Campaign()
        let all = try campaign.volunteers(1...4)
        let (honest, liars) = (Array(all[..<2]), Array(all[2...]))
        try campaign.add(400)
        try campaign.finish(honest, liars: liars)
        #expect(try !all.contains(where: campaign.isQuarantined))
        #expect(try groups(among: all, in: campaign).map(\.clients) == [honest.map(\.id), liars.map(\.id)])
        #expect(try campaign.export().allSatisfy { $0.flags.contains(.disputed) })
        try campaign.order(.vouch(honest[0].id, .given), about: honest[0])
        try campaign.add(400)
        try campaign.finish(honest, liars: liars)
        #expect(try all.map(campaign.isQuarantined) == [false, false, true, true])
        #expect(try campaign.isAllTrue() && campaign.export().allSatisfy(\.flags.isEmpty))
    }

    @Test("a newcomer that two liars have quarantined comes back when others disagree with them too")
    func N14_oneByOne() throws {
        let campaign = try Campaign()
        let liars = try campaign.volunteers(1...2)
        var honest: [Volunteer] = []
        for number: UInt64 in 3...5 {
            honest += try campaign.volunteers(number...number)
            try campaign.add(400)
            try campaign.finish(honest, liars: liars)
            if number == 3 { #expect(try campaign.isQuarantined(honest[0])) }
        }
        #expect(try (liars + honest).map(campaign.isQuarantined) == [true, true, false, false, false])
    }

    @Test(
        "the verdicts of a camp that has stopped lying are flagged until they are checked again",
        arguments: [true, false])
    func N14_reformed(hasRoot: Bool) throws {
        let campaign = try Campaign()
        let all = try campaign.volunteers(1...4)
        try campaign.add(200)
        try campaign.finish(Array(all[..<2]), liars: Array(all[2...]))
        #expect(try campaign.export().contains { $0.verdict == .nonDM })
        let fifth = try campaign.volunteers(5...5)
        if hasRoot { try campaign.order(.vouch(fifth[0].id, .given), about: fifth[0]) }
        try campaign.add(1000)
        try campaign.finish(all + fifth)
        #expect(try campaign.export().allSatisfy { $0.verdict == .dm || $0.flags.contains(.disputed) })
    }

    @Test("when a vouched liar is quarantined, its victims come back and its accomplice is not trusted")
    func N14_fallenRoot() throws {
        let campaign = try Campaign()
        let all = try campaign.volunteers(1...4)
        try campaign.order(.vouch(all[2].id, .given), about: all[2])
        try campaign.add(400)
        try campaign.finish(Array(all[..<2]), liars: Array(all[2...]))
        #expect(try all.map(campaign.isQuarantined) == [true, true, false, false] && campaign.isTrusted(all[3]))
        try campaign.order(.vouch(all[2].id, .withdrawn), about: all[2])
        try campaign.order(.quarantine(all[2].id, reason: "lies"), about: all[2])
        #expect(try all.map(campaign.isQuarantined) == [false, false, true, false] && !campaign.isTrusted(all[3]))
    }

    @Test("vouching for a victim reinstates it, and the liars' verdicts are flagged until they are replaced")
    func N14_vouchedVictim() throws {
        let campaign = try Campaign()
        let all = try campaign.volunteers(1...3)
        try campaign.add(200)
        try campaign.finish([all[0]], liars: Array(all[1...]))
        #expect(try campaign.isQuarantined(all[0]))
        try campaign.order(.vouch(all[0].id, .given), about: all[0])
        try campaign.add(200)
        try campaign.finish([all[0]], liars: Array(all[1...]))
        #expect(try all.map(campaign.isQuarantined) == [false, true, true])
        #expect(try campaign.export().allSatisfy { $0.verdict == .dm || !$0.flags.isEmpty })
    }

    @Test("nobody waits for a vouched client that does not come")
    func N14_absentRoot() throws {
        let campaign = try Campaign()
        let all = try campaign.volunteers(1...3)
        try campaign.order(.vouch(all[0].id, .given), about: all[0])
        try campaign.add(10)
        campaign.shards.advance(seconds: 301)
        try campaign.finish(Array(all[1...]))
        #expect(try campaign.isAllTrue())
    }

    @Test("a trusted volunteer that is left alone finishes the job")
    func N14_leftAlone() throws {
        let campaign = try Campaign { $0.spotCheckShare = 200_000 }
        let pair = try campaign.volunteers(1...2)
        try campaign.add(100)
        try campaign.finish(pair)
        try campaign.add(200)
        try campaign.finish([pair[0]])
        #expect(try campaign.totals()?.awaitingSecond ?? 0 > 0)
        campaign.shards.advance(seconds: 2 * ServiceSettings().leaseSeconds)
        try campaign.finish([pair[0]])
        #expect(try campaign.isAllTrue())
    }
}
