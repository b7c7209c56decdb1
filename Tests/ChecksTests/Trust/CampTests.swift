import Checks
import Testing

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
