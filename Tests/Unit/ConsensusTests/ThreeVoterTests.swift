import Consensus
import Testing

@Suite("A group of three voters")
struct ThreeVoterTests {
    private func trioWithLateCommits() -> InstantGroup {
        var settings = Settings()
        settings.sendsCommitAtOnce = false
        var trio = InstantGroup(settings: settings)
        trio.groups[0].campaign(now: .zero)
        trio.settle()
        return trio
    }

    @Test("a command's commit can wait for the next append or heartbeat, but not that of a term's first entry")
    func lateCommit() throws {
        var trio = trioWithLateCommits()
        #expect(trio.groups.map(\.commit.rawValue) == [1, 1, 1])
        _ = try trio.groups[0].propose([1], now: .zero)
        trio.settle()
        #expect(trio.groups.map(\.commit.rawValue) == [2, 1, 1])
        _ = try trio.groups[0].propose([2], now: .zero)
        trio.settle()
        #expect(trio.groups.map(\.commit.rawValue) == [3, 2, 2])
        trio.now += Settings().heartbeatInterval
        trio.groups[0].tick(now: trio.now)
        trio.settle()
        #expect(trio.groups.map(\.commit.rawValue) == [3, 3, 3])
    }

    @Test("a change of the configuration ends on every replica without a heartbeat")
    func changeDoesNotWait() throws {
        var trio = trioWithLateCommits()
        try trio.groups[0].changeConfiguration(ConfigurationChange([.demote(ReplicaID(3))]), now: .zero)
        trio.settle()
        let leader = trio.groups[0].status
        #expect(leader.configuration.voters.count == 2)
        #expect(!leader.isChanging)
        #expect(trio.groups.map(\.commit) == Array(repeating: leader.lastIndex, count: 3))
    }

    @Test("a voter that has lost acknowledged entries reports it and stops taking part")
    func forgets() throws {
        var trio = InstantGroup()
        trio.groups[0].campaign(now: .zero)
        trio.settle()
        for number in 1...5 { _ = try trio.groups[0].propose([UInt8(number)], now: .zero) }
        trio.settle()
        #expect(trio.groups.allSatisfy { $0.forgotten == nil })
        trio.groups[1] = RaftGroup(
            id: ReplicaID(2), settings: Settings(),
            restored: .founding(Configuration(voters: (1...3).map { ReplicaID($0) })), seed: 2, now: .zero)
        trio.now = Settings().heartbeatInterval
        trio.groups[0].tick(now: trio.now)
        trio.settle()
        #expect(trio.groups[1].forgotten == LogIndex(6))
        trio.groups[1].tick(now: .seconds(3600))
        #expect(trio.groups[1].takeReady()?.messages.isEmpty ?? true, "it asks for no vote")
        #expect(trio.groups[2].forgotten == nil)
    }

    @Test("a leader stops when a follower has committed more than the leader's log holds")
    func leaderForgets() throws {
        let (founder, others) = (ReplicaID(1), [ReplicaID(2), ReplicaID(3)])
        let founding = Configuration(voters: [founder], learners: others)
        var trio = InstantGroup(founding)
        trio.groups[0].campaign(now: .zero)
        trio.settle()
        for _ in 1...3 {
            trio.now += Settings().heartbeatInterval
            trio.groups[0].tick(now: trio.now)
            trio.settle()
        }
        try trio.groups[0].changeConfiguration(ConfigurationChange(others.map { .promote($0) }), now: trio.now)
        trio.settle()
        try #require(trio.groups[1].configuration == Configuration(voters: [founder] + others))
        let committed = try #require(trio.committed[1].last?.index)

        // The founder's disk loses the promotions, so it is the only voter again and elects itself.
        trio.groups[0] = RaftGroup(
            id: founder, settings: Settings(), restored: .founding(founding), seed: 1, now: trio.now)
        trio.groups[0].campaign(now: trio.now)
        trio.settle()
        #expect(trio.groups[0].forgotten == committed)
        #expect(trio.groups.dropFirst().allSatisfy { $0.forgotten == nil })
        trio.groups[0].tick(now: trio.now + Settings().heartbeatInterval)
        #expect(trio.groups[0].takeReady()?.messages.isEmpty ?? true, "it sends no more heartbeats")
    }

    @Test("a follower says so if it has committed another entry than its leader has", arguments: [1, 2] as [UInt64])
    func diverges(index: UInt64) throws {
        var trio = InstantGroup()
        trio.groups[0].campaign(now: .zero)
        trio.settle()
        try #require(trio.groups[2].commit == LogIndex(1))
        let append = Message.Append(
            previous: LogMark(index: LogIndex(index), term: Term(5)), entries: [], commit: .zero)
        let message = Message(from: ReplicaID(2), to: ReplicaID(3), term: Term(5), body: .append(append))
        trio.groups[2].receive(message, now: .zero)
        // Beyond the commit index, logs may differ.
        #expect(trio.groups[2].diverged == (index == 1 ? LogIndex(1) : nil))
    }

    @Test("a leader does not stop for an acknowledgement from outside its group")
    func acknowledgementOfNonMember() {
        var trio = InstantGroup()
        trio.groups[0].campaign(now: .zero)
        trio.settle()
        let body = Message.Body.appendAccepted(through: LogIndex(100))
        let message = Message(from: ReplicaID(9), to: ReplicaID(1), term: trio.groups[0].term, body: body)
        trio.groups[0].receive(message, now: .zero)
        #expect(trio.groups[0].isLeader && trio.groups[0].forgotten == nil)
    }

    @Test("elects, replicates, reads and hands over")
    func life() throws {
        var trio = InstantGroup()
        trio.groups[0].campaign(now: .zero)
        trio.settle()
        #expect(trio.groups[0].isLeader)
        #expect(trio.groups.map(\.leaderID) == [ReplicaID(1), ReplicaID(1), ReplicaID(1)])
        for number in 1...5 { _ = try trio.groups[0].propose([UInt8(number)], now: .zero) }
        try trio.groups[0].read(ReadID(1), now: .zero)
        trio.settle()
        #expect(trio.committed[0].count == 6)
        #expect(trio.committed[1] == trio.committed[0])
        #expect(trio.committed[2] == trio.committed[0])
        #expect(trio.reads == [ReadState(id: ReadID(1), index: LogIndex(1))])
        var follower = trio.groups[1]
        #expect(throws: ProposalError.notLeader(hint: ReplicaID(1))) {
            _ = try follower.propose([1], now: .zero)
        }
        try trio.groups[0].transferLeadership(to: ReplicaID(3), now: .zero)
        trio.settle()
        #expect(trio.groups[2].isLeader)
        #expect(!trio.groups[0].isLeader)
    }

    @Test("replaces voters in one joint change, and the leader that leaves is succeeded at once")
    func replaces() throws {
        var trio = InstantGroup()
        trio.groups[0].campaign(now: .zero)
        trio.settle()
        let joiner = RaftGroup(
            id: ReplicaID(4), settings: Settings(), restored: .joining, seed: 4, now: .zero)
        trio.groups.append(joiner)
        trio.committed.append([])
        try trio.groups[0].changeConfiguration(ConfigurationChange(.addLearner(ReplicaID(4))), now: .zero)
        trio.settle()
        #expect(trio.groups[3].configuration.learners == [ReplicaID(4)])
        for _ in 1...3 {
            trio.now += .milliseconds(150)
            trio.groups[0].tick(now: trio.now)
            trio.settle()
        }
        let change = ConfigurationChange([.promote(ReplicaID(4)), .remove(ReplicaID(1))])
        try trio.groups[0].changeConfiguration(change, now: trio.now)
        trio.settle()
        #expect(trio.groups[1].configuration == Configuration(voters: [2, 3, 4].map { ReplicaID($0) }))
        #expect(!trio.groups[0].isLeader)
        #expect(trio.groups.filter(\.isLeader).count == 1)
    }
}
