import SeededRandom
import ShardMessages
import Testing
import Values

@Suite("A user that is leased as a known answer is in no other lease")
struct KnownAnswerLeaseTests {
    enum Cause: CaseIterable { case added, marked, urgent, rechecked, reverted }

    private let user = name("both")
    private let marking = Marking(service: .dmcheck, lane: .normal)

    /// Leases `user` as a known answer to volunteer 1, and then gives it a waiting task.
    private func leaseAndList(_ cause: Cause, in campaign: Campaign) throws -> LeaseRecord {
        let (shards, volunteers) = (campaign.shards, try campaign.volunteers(1...4))
        if cause == .rechecked || cause == .reverted {
            try shards.add(["both"])
            try campaign.finish([volunteers[2], volunteers[3]])
        }
        try campaign.addKnown([user])
        try campaign.add(1)
        let lease = try #require(try campaign.lease(volunteers[0]))
        try #require(lease.users.contains { $0.screenName == user })
        switch cause {
        case .added: try shards.add(["both"])
        case .urgent: try shards.add(["both"], mark: .urgent)
        case .marked:
            try shards.add(["both"], mark: nil)
            try shards.apply(.mark([user], marking))
        case .rechecked: try shards.apply(.recheck([user], marking))
        case .reverted: try shards.revert(volunteers[2])
        }
        return lease
    }

    @Test(
        "its task waits until that lease releases it, and other buckets do not",
        arguments: Cause.allCases, ServiceSettings.Trust.allCases)
    func I1_taskWaits(cause: Cause, trust: ServiceSettings.Trust) throws {
        let campaign = try Campaign(shards: 1) { $0.trust = trust }
        let lease = try leaseAndList(cause, in: campaign)
        #expect(try campaign.work(Volunteer(2)) == [])
        let others = try campaign.add(3)
        // Unlike a node, the harness tries only one lane for each request, and the lanes take turns.
        #expect(try (0..<10).flatMap { _ in try campaign.work(Volunteer(2)) }.sorted() == others)
        if trust == .off { try campaign.shards.report(Volunteer(1), lease) } else { try campaign.shards.expire(lease) }
        try campaign.finish(campaign.volunteers(5...6))
        #expect(try campaign.shards.state("both") == .done)
    }

    @Test("until the state version rises, a replica grants what older programs grant")
    func I8_olderPrograms() throws {
        let campaign = try Campaign(shards: 1, stateVersion: 3)
        _ = try leaseAndList(.added, in: campaign)
        #expect(try campaign.work(Volunteer(2)) == [user])
    }

    @Test(
        "this holds for any calls of operators and clients, and all tasks end", arguments: 1...4 as ClosedRange<UInt64>)
    func I1_anyOrder(seed: UInt64) throws {
        let campaign = try Campaign(shards: 1, seed: seed) {
            ($0.trust, $0.bucketSize, $0.coolDownSeconds) = (seed.isMultiple(of: 2) ? .sampled : .off, 4, 0)
        }
        let (shards, volunteers) = (campaign.shards, try campaign.volunteers(1...12))
        let names = (0..<16).map { name("k\($0)") }
        try campaign.addKnown(names)
        var random = SplitMix64(seed: seed)
        var live: [(holder: Volunteer, lease: LeaseRecord)] = []
        var reverts: [RevertID] = []
        for _ in 0..<400 {
            let user = try #require(names.randomElement(using: &random))
            let volunteer = try #require(volunteers.randomElement(using: &random))
            switch Int.random(in: 0..<20, using: &random) {
            case 0: try shards.add([user.folded], mark: .urgent)
            case 1: try shards.add([user.folded])
            case 2...4: try shards.apply(.recheck([user], marking))
            case 5: try campaign.add(2)
            case 6:
                if let id = reverts.popLast() { try shards.undo(id) } else { reverts = [try shards.revert(volunteer)] }
            case 7 where !live.isEmpty:
                let (holder, lease) = live.removeLast()
                try shards.apply(.giveBack(lease.id, holder.id, holder.secret))
            case 8...12 where live.count > 2:
                let (holder, lease) = live.removeFirst()
                try shards.report(holder, lease)
            default:
                if let lease = try campaign.lease(volunteer) { live.append((volunteer, lease)) }
                let leased = live.flatMap(\.lease.users).map(\.screenName)
                try #require(Set(leased).count == leased.count)
            }
            try campaign.settle()
        }
        for (holder, lease) in live { try shards.report(holder, lease) }
        try campaign.finish(campaign.volunteers(13...15))
        #expect(try campaign.export().allSatisfy { $0.state == .done })
    }
}
