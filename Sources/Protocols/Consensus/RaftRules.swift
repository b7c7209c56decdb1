/// The conditions on which the safety and liveness of a group depend. The extension below defines and explains them.
///
/// They form a protocol so that a test can replace one rule with a wrong one and show that the mistake is detected.
package protocol RaftRules: Sendable {
    func accepts(_ message: Message, at replica: ReplicaID) -> Bool
    func isCurrent(_ message: Message, in term: Term) -> Bool

    func quorumSize(voters: Int) -> Int
    var quorumHalves: (incoming: Progress.Lists, outgoing: Progress.Lists) { get }
    func isElected(by votes: [ReplicaID], in configuration: Configuration) -> Bool
    func isQuorumActive(silence: Duration?, timeout: Duration) -> Bool

    func needsPreVote(isOnlyVoter: Bool) -> Bool
    func isLeaderActive(silence: Duration?, timeout: Duration) -> Bool
    func mayVote(vote: ReplicaID?, leader: ReplicaID?) -> Bool
    func isUpToDate(candidate: LogMark, voter: LogMark) -> Bool
    func mayTransfer(successorMatch: LogIndex, last: LogIndex) -> Bool

    func isOutdated(_ append: Message.Append, commit: LogIndex) -> Bool
    func matches(_ append: Message.Append, _ log: ReplicatedLog) -> Bool
    func isDuplicate(_ entry: Entry, in log: ReplicatedLog) -> Bool
    func isWindowFull(messages: Int, bytes: Int, _ settings: Settings) -> Bool
    func needsProbe(_ follower: Progress, in log: ReplicatedLog) -> Bool

    func mayCommit(entryTerm: Term?, leaderTerm: Term) -> Bool
    func followerCommit(leaderCommit: LogIndex, verified: LogIndex, in log: ReplicatedLog) -> LogIndex
    func mayAdoptCommit(_ mark: LogMark, in log: ReplicatedLog) -> Bool

    var voteGate: Gate { get }
    var acknowledgementGate: Gate { get }
    func leaderMatch(in log: ReplicatedLog) -> LogIndex
    func lastApplicableIndex(commit: LogIndex, durable: LogIndex) -> LogIndex
    func lastValidIndex(afterTruncatingFrom index: LogIndex) -> LogIndex
    func hardState(term: Term, vote: ReplicaID?, commit: LogIndex) -> HardState
    func restoredVote(from hardState: HardState) -> ReplicaID?

    func checkChange(isEstablished: Bool, isChanging: Bool) throws(ConfigurationChangeError)
    func mayPromote(isCaughtUp: Bool) -> Bool
    func mayCampaign(unappliedConfiguration: LogIndex?, commit: LogIndex) -> Bool

    func mayRead(commit: LogIndex, firstOfTerm: LogIndex) -> Bool
    func readNeedsQuorum(isOnlyVoter: Bool) -> Bool

    func maySnapshot(at index: LogIndex, applied: LogIndex) -> Bool
    func isNewer(_ snapshot: Snapshot, commit: LogIndex) -> Bool
    func isRedundant(_ snapshot: Snapshot, in log: ReplicatedLog) -> Bool

    var recordsViolations: Bool { get }
    func didAppend(_ entry: Entry, to group: inout RaftGroup)
}

/// The correct rules, with none replaced.
package struct StandardRaftRules: RaftRules {
    package init() {}
}

extension RaftRules {
    // MARK: Messages

    /// A replica handles only messages addressed to it.
    package func accepts(_ message: Message, at replica: ReplicaID) -> Bool { message.to == replica }

    /// Messages of older terms are not processed (Raft, section 5.1).
    package func isCurrent(_ message: Message, in term: Term) -> Bool { message.term >= term }

    // MARK: Quorums

    /// A quorum is a majority, so any two quorums overlap.
    package func quorumSize(voters: Int) -> Int { Configuration.majority(of: voters) }

    /// A leader needs a quorum of the new voters and one of the old voters (Raft, section 6). Learners do not count.
    package var quorumHalves: (incoming: Progress.Lists, outgoing: Progress.Lists) { (.incoming, .outgoing) }

    /// A candidate needs the votes of a majority of each half.
    package func isElected(by votes: [ReplicaID], in configuration: Configuration) -> Bool {
        configuration.hasQuorum { votes.contains($0) }
    }

    /// A leader steps down if no quorum answers within an election timeout, so that its clients stop waiting
    /// (check-quorum, thesis, section 6.2).
    package func isQuorumActive(silence: Duration?, timeout: Duration) -> Bool {
        silence.map { $0 <= timeout } ?? false
    }

    // MARK: Elections

    /// A campaign that needs other voters starts with a pre-vote (thesis, section 9.6).
    package func needsPreVote(isOnlyVoter: Bool) -> Bool { !isOnlyVoter }

    /// Candidates are refused for one election timeout after contact with a leader (thesis, section 4.2.3).
    package func isLeaderActive(silence: Duration?, timeout: Duration) -> Bool { silence.map { $0 < timeout } ?? false }

    /// A replica votes once per term, and only while it knows no leader of that term (Raft, section 5.2).
    package func mayVote(vote: ReplicaID?, leader: ReplicaID?) -> Bool { vote == nil && leader == nil }

    /// A candidate's log must be at least as up to date as the voter's (Raft, section 5.4.1).
    package func isUpToDate(candidate: LogMark, voter: LogMark) -> Bool {
        candidate.term == voter.term ? candidate.index >= voter.index : candidate.term > voter.term
    }

    /// A successor campaigns only when it has the whole log. Otherwise it could lose (thesis, section 3.10).
    package func mayTransfer(successorMatch: LogIndex, last: LogIndex) -> Bool { successorMatch == last }

    // MARK: Replication

    /// An append that starts among the committed entries does not change the log.
    package func isOutdated(_ append: Message.Append, commit: LogIndex) -> Bool { append.previous.index < commit }

    /// A follower accepts entries only if it has the entry before them (Log Matching, Raft, section 5.3).
    package func matches(_ append: Message.Append, _ log: ReplicatedLog) -> Bool { log.contains(append.previous) }

    /// An entry that is already in the log is skipped, so a delayed append truncates nothing.
    package func isDuplicate(_ entry: Entry, in log: ReplicatedLog) -> Bool { log.contains(entry.mark) }

    /// The unacknowledged appends to a follower are limited in number and size.
    package func isWindowFull(messages: Int, bytes: Int, _ settings: Settings) -> Bool {
        messages >= settings.inflightMessages || bytes >= settings.inflightBytes
    }

    /// A stalled follower is probed even if `log` no longer has its entries. The probe then requests a snapshot.
    package func needsProbe(_ follower: Progress, in log: ReplicatedLog) -> Bool { follower.hasStalled }

    // MARK: Committing

    /// A leader commits by counting replicas only for entries of its own term (Raft, section 5.4.2 and figure 8).
    package func mayCommit(entryTerm: Term?, leaderTerm: Term) -> Bool { entryTerm == leaderTerm }

    /// A follower commits only entries that the append verified. The rest of `log` may differ from the leader's.
    package func followerCommit(leaderCommit: LogIndex, verified: LogIndex, in log: ReplicatedLog) -> LogIndex {
        min(leaderCommit, verified)
    }

    /// Another replica's commit index is valid here if the local log has the same entry.
    package func mayAdoptCommit(_ mark: LogMark, in log: ReplicatedLog) -> Bool { log.contains(mark) }

    // MARK: Durability

    /// A vote is sent only after it is on disk.
    package var voteGate: Gate { .everything }

    /// Entries are acknowledged only after they are on disk.
    package var acknowledgementGate: Gate { .everything }

    /// The leader's own entries count towards a quorum only after they are on disk.
    package func leaderMatch(in log: ReplicatedLog) -> LogIndex { log.durable }

    /// An entry is applied only after it is on the local disk, so the state machine is never ahead of the log.
    package func lastApplicableIndex(commit: LogIndex, durable: LogIndex) -> LogIndex { min(commit, durable) }

    /// A write that began before a truncation does not confirm the entries that replace the truncated ones.
    package func lastValidIndex(afterTruncatingFrom index: LogIndex) -> LogIndex { index.previous }

    /// Every write includes the commit index. `mayCampaign` depends on it after a restart.
    package func hardState(term: Term, vote: ReplicaID?, commit: LogIndex) -> HardState {
        HardState(term: term, vote: vote, commit: commit)
    }

    /// A vote survives a restart.
    package func restoredVote(from hardState: HardState) -> ReplicaID? { hardState.vote }

    // MARK: Configuration changes

    /// A change starts only after the leader has applied an entry of its own term and the last change is complete.
    package func checkChange(isEstablished: Bool, isChanging: Bool) throws(ConfigurationChangeError) {
        guard isEstablished else { throw .notEstablished }
        guard !isChanging else { throw .changing }
    }

    /// A learner is promoted only when it is caught up, so that it does not delay commits (thesis, section 4.2.1).
    package func mayPromote(isCaughtUp: Bool) -> Bool { isCaughtUp }

    /// A replica does not campaign while a committed configuration is not applied.
    ///
    /// Each configuration entry arrives with a commit index that covers the previous one. So a candidate never counts
    /// votes by a configuration that is two steps old.
    package func mayCampaign(unappliedConfiguration: LogIndex?, commit: LogIndex) -> Bool {
        unappliedConfiguration.map { $0 > commit } ?? true
    }

    // MARK: Reads

    /// A new leader's commit index may be outdated until it commits an entry of its own term (thesis, section 6.4).
    package func mayRead(commit: LogIndex, firstOfTerm: LogIndex) -> Bool { commit >= firstOfTerm }

    /// If there are other voters, a quorum must confirm the leadership before a read is served.
    package func readNeedsQuorum(isOnlyVoter: Bool) -> Bool { !isOnlyVoter }

    // MARK: Snapshots

    /// A snapshot stays valid when later entries are applied. Otherwise a busy group could never be copied.
    package func maySnapshot(at index: LogIndex, applied: LogIndex) -> Bool { index <= applied }

    /// A snapshot never moves the commit index back.
    package func isNewer(_ snapshot: Snapshot, commit: LogIndex) -> Bool { snapshot.mark.index > commit }

    /// A log that contains the snapshot's last entry is kept, because later entries may have been acknowledged.
    package func isRedundant(_ snapshot: Snapshot, in log: ReplicatedLog) -> Bool { log.contains(snapshot.mark) }

    // MARK: Hooks for tests

    /// Whether a violated invariant is stored in `RaftGroup.broken` instead of ending the process.
    package var recordsViolations: Bool { false }

    /// Called for each new entry in memory. It does nothing: an entry has no effect until it is stored or applied.
    package func didAppend(_ entry: Entry, to group: inout RaftGroup) {}
}
