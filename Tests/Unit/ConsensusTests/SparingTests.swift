import Consensus
import Testing

@Suite("A leader spares the voters that a commit does not need")
struct SparingTests {
    /// Replica 1 leads, and every replica has its first entry.
    private func elected(voters: UInt64 = 3, learners: UInt64 = 0) -> InstantGroup {
        var settings = Settings()
        settings.sendsCommitAtOnce = false
        settings.sparing = Settings.Sparing(entries: 3, bytes: 1000, patience: .milliseconds(20))
        let configuration = Configuration(
            voters: (1...voters).map { ReplicaID($0) }, learners: (0..<learners).map { ReplicaID(voters + 1 + $0) })
        var group = InstantGroup(configuration, settings: settings, size: voters + learners)
        group.groups[0].campaign(now: .zero)
        group.settle()
        return group
    }

    @Test("a spare voter gets its entries and their commit with the heartbeat, and the next entry at once")
    func heartbeat() throws {
        var group = elected()
        try group.write(3)
        #expect(group.lengths == [4, 4, 1])
        #expect(group.commit == 4)
        #expect(group.groups[0].holdDeadline == nil)
        group.now += Settings().heartbeatInterval
        group.groups[0].tick(now: group.now)
        group.settle()
        #expect(group.groups.map(\.commit.rawValue) == [4, 4, 4])
        try group.write(2)
        #expect(group.lengths == [6, 6, 5])
    }

    @Test("only so many entries and bytes are held")
    func limits() throws {
        var group = elected()
        try group.write(4)
        #expect(group.lengths == [5, 5, 5])
        try group.write(1, bytes: 1000)
        #expect(group.lengths == [6, 6, 6])
    }

    @Test("five voters have two spare ones, and a learner is never spare")
    func largerGroup() throws {
        var group = elected(voters: 5, learners: 1)
        try group.write(1)
        #expect(group.lengths == [2, 2, 2, 1, 1, 2])
        #expect(group.commit == 2)
    }

    @Test("a silent prompt voter delays one commit, and is spare afterwards")
    func silentVoter() throws {
        var group = elected()
        group.silent = [ReplicaID(2)]
        try group.write(1)
        #expect(group.commit == 1)
        group.now = try #require(group.groups[0].holdDeadline)
        #expect(group.now == .milliseconds(20))
        group.groups[0].releaseOverdueEntries(now: group.now)
        group.settle()
        #expect(group.commit == 2)
        try group.write(1)
        #expect(group.commit == 3)
    }

    @Test("a broken link delays no commit")
    func brokenLink() throws {
        var group = elected()
        group.silent = [ReplicaID(2)]
        _ = group.groups[0].lostContact(with: ReplicaID(2))
        try group.write(2)
        #expect(group.commit == 3)
    }

    @Test("a hand-over to a spare voter needs no heartbeat")
    func handOver() throws {
        var group = elected()
        try group.write(2)
        try group.groups[0].transferLeadership(to: ReplicaID(3), now: .zero)
        group.settle()
        #expect(group.groups.map(\.isLeader) == [false, false, true])
        #expect(group.lengths == [4, 4, 4])
    }

    @Test("the prompt voter is demoted without a heartbeat, and the other takes its role")
    func changeOfVoters() throws {
        var group = elected()
        try group.write(2)
        try group.groups[0].changeConfiguration(ConfigurationChange([.demote(ReplicaID(2))]), now: .zero)
        group.settle()
        #expect(!group.groups[0].status.isChanging)
        try group.write(1)
        #expect(group.lengths == Array(repeating: group.commit, count: 3))
    }

    @Test("held entries are sent before they are compacted")
    func compaction() throws {
        var group = elected()
        try group.write(2)
        group.groups[0].compact(through: LogIndex(3))
        group.settle()
        #expect(group.lengths == [3, 3, 3])
    }

    @Test("if a spare voter campaigns first, the prompt one succeeds the leader without waiting")
    func succession() throws {
        var group = elected()
        try group.write(2)
        group.silent = [ReplicaID(1)]
        for position in 1...2 { _ = group.groups[position].lostContact(with: ReplicaID(1)) }
        group.groups[2].campaign(now: .zero)
        group.settle()
        group.groups[1].tick(now: .zero)
        group.settle()
        #expect(group.groups[1].status.isEstablished)
        #expect(group.lengths == [3, 4, 4])
    }

    @Test("such a campaign does not disturb a voter that hears its leader")
    func activeLeader() throws {
        var group = elected()
        try group.write(2)
        group.groups[2].campaign(now: .zero)
        group.settle()
        #expect(group.groups[1].nextDeadline == Settings().electionTimeout)
        #expect(group.groups[0].isLeader)
    }
}

extension InstantGroup {
    fileprivate var lengths: [UInt64] { groups.map(\.status.lastIndex.rawValue) }
    fileprivate var commit: UInt64 { groups[0].commit.rawValue }

    /// Replica 1 proposes commands, one after the other.
    fileprivate mutating func write(_ count: Int, bytes: Int = 1) throws {
        for _ in 0..<count {
            _ = try groups[0].propose([UInt8](repeating: 7, count: bytes), now: now)
            settle()
        }
    }
}
