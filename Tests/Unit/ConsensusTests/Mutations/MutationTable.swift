import Consensus

enum Mutation {
    /// Every deliberate fault, by name.
    static let all: [(name: String, fault: any RaftRules)] = [
        ("acknowledgeBeforeDurable", AcknowledgeBeforeDurable()),
        ("voteBeforeDurable", VoteBeforeDurable()),
        ("countOwnCopyEarly", CountOwnCopyEarly()),
        ("commitOlderTermByCounting", CommitOlderTermByCounting()),
        ("forgetVoteOnRestart", ForgetVoteOnRestart()),
        ("applyConfigurationEarly", ApplyConfigurationEarly()),
        ("ignoreOutgoingHalf", IgnoreOutgoingHalf()),
        ("readWithoutRound", ReadWithoutRound()),
        ("acceptOldTerm", AcceptOldTerm()),
        ("voteTwice", VoteTwice()),
        ("ignoreCandidateLog", IgnoreCandidateLog()),
        ("skipPreviousCheck", SkipPreviousCheck()),
        ("trustCommitBlindly", TrustCommitBlindly()),
        ("alwaysTruncate", AlwaysTruncate()),
        ("campaignWithUnappliedChange", CampaignWithUnappliedChange()),
        ("changeWhileChanging", ChangeWhileChanging()),
        ("halfIsQuorum", HalfIsQuorum()),
        ("countLearners", CountLearners()),
        ("readBeforeOwnCommit", ReadBeforeOwnCommit()),
        ("installOldSnapshot", InstallOldSnapshot()),
        ("omitCommitHint", OmitCommitHint()),
        ("applyBeforeDurable", ApplyBeforeDurable()),
        ("ignoreLeader", IgnoreLeader()),
        ("skipCheckQuorum", SkipCheckQuorum()),
        ("transferEarly", TransferEarly()),
        ("skipPreVote", SkipPreVote()),
        ("promoteEarly", PromoteEarly()),
        ("ignoreFlowControl", IgnoreFlowControl()),
        ("changeBeforeEstablished", ChangeBeforeEstablished()),
        ("ignoreAddressee", IgnoreAddressee()),
        ("confirmTruncatedContent", ConfirmTruncatedContent()),
        ("ignoreCommitOfOthers", IgnoreCommitOfOthers()),
        ("stallBelowBase", StallBelowBase()),
    ]
}

/// Rules with one deliberate mistake. A violated invariant is recorded, so that the test can report it.
private protocol FaultyRules: RaftRules {}

extension FaultyRules {
    var recordsViolations: Bool { true }
}

/// Entries are acknowledged before they are on disk.
private struct AcknowledgeBeforeDurable: FaultyRules {
    var acknowledgementGate: Gate { .open }
}

/// A vote is sent before it is on disk.
private struct VoteBeforeDurable: FaultyRules {
    var voteGate: Gate { .open }
}

/// A leader counts its own entries before they are on disk.
private struct CountOwnCopyEarly: FaultyRules {
    func leaderMatch(in log: ReplicatedLog) -> LogIndex { log.last }

    func didAppend(_ entry: Entry, to group: inout RaftGroup) {
        if group.isLeader { group.updateOwnMatch(now: group.clock) }
    }
}

/// Entries of an older term are committed by counting replicas.
private struct CommitOlderTermByCounting: FaultyRules {
    func mayCommit(entryTerm: Term?, leaderTerm: Term) -> Bool { true }
}

/// A restart loses the vote.
private struct ForgetVoteOnRestart: FaultyRules {
    func restoredVote(from hardState: HardState) -> ReplicaID? { nil }
}

/// A configuration takes effect when it is appended.
private struct ApplyConfigurationEarly: FaultyRules {
    func didAppend(_ entry: Entry, to group: inout RaftGroup) {
        if case .configuration(let change) = entry.payload { group.activate(change, now: group.clock) }
    }
}

/// Only the new voters count in the joint phase.
private struct IgnoreOutgoingHalf: FaultyRules {
    var quorumHalves: (incoming: Progress.Lists, outgoing: Progress.Lists) { (.incoming, []) }

    func isElected(by votes: [ReplicaID], in configuration: Configuration) -> Bool {
        Configuration(voters: configuration.voters).hasQuorum { votes.contains($0) }
    }
}

/// A read is served without a quorum round.
private struct ReadWithoutRound: FaultyRules {
    func readNeedsQuorum(isOnlyVoter: Bool) -> Bool { false }
}

/// Messages of an older term are processed.
private struct AcceptOldTerm: FaultyRules {
    func isCurrent(_ message: Message, in term: Term) -> Bool { true }

    func isOutdated(_ append: Message.Append, commit: LogIndex) -> Bool { false }
}

/// A replica votes twice in one term.
private struct VoteTwice: FaultyRules {
    func mayVote(vote: ReplicaID?, leader: ReplicaID?) -> Bool { true }
}

/// A candidate's log is not checked.
private struct IgnoreCandidateLog: FaultyRules {
    func isUpToDate(candidate: LogMark, voter: LogMark) -> Bool { true }
}

/// The entry before an append is not checked.
private struct SkipPreviousCheck: FaultyRules {
    func matches(_ append: Message.Append, _ log: ReplicatedLog) -> Bool { true }
}

/// A follower commits entries that it has not verified.
private struct TrustCommitBlindly: FaultyRules {
    func followerCommit(leaderCommit: LogIndex, verified: LogIndex, in log: ReplicatedLog) -> LogIndex {
        min(leaderCommit, log.last)
    }
}

/// Every append truncates the log, even a delayed one.
private struct AlwaysTruncate: FaultyRules {
    func isOutdated(_ append: Message.Append, commit: LogIndex) -> Bool { false }

    func isDuplicate(_ entry: Entry, in log: ReplicatedLog) -> Bool { false }
}

/// A replica campaigns before it has applied a committed configuration.
private struct CampaignWithUnappliedChange: FaultyRules {
    func mayCampaign(unappliedConfiguration: LogIndex?, commit: LogIndex) -> Bool { true }
}

/// A second change starts before the first is complete.
private struct ChangeWhileChanging: FaultyRules {
    func checkChange(isEstablished: Bool, isChanging: Bool) throws(ConfigurationChangeError) {
        try StandardRaftRules().checkChange(isEstablished: isEstablished, isChanging: false)
    }
}

/// Half of the voters are a quorum.
private struct HalfIsQuorum: FaultyRules {
    func quorumSize(voters: Int) -> Int { max(voters / 2, 1) }

    func isElected(by votes: [ReplicaID], in configuration: Configuration) -> Bool {
        votes.count(where: configuration.isVoter) >= quorumSize(voters: configuration.voters.count)
    }
}

/// Learners count as voters.
private struct CountLearners: FaultyRules {
    var quorumHalves: (incoming: Progress.Lists, outgoing: Progress.Lists) { ([.incoming, .learner], .outgoing) }
}

/// A leader serves reads before it has committed in its term.
private struct ReadBeforeOwnCommit: FaultyRules {
    func mayRead(commit: LogIndex, firstOfTerm: LogIndex) -> Bool { true }
}

/// A snapshot replaces a newer log.
private struct InstallOldSnapshot: FaultyRules {
    func isNewer(_ snapshot: Snapshot, commit: LogIndex) -> Bool { true }

    func isRedundant(_ snapshot: Snapshot, in log: ReplicatedLog) -> Bool { false }
}

/// The commit index is not written with entries.
private struct OmitCommitHint: FaultyRules {
    func hardState(term: Term, vote: ReplicaID?, commit: LogIndex) -> HardState { HardState(term: term, vote: vote) }
}

/// Entries are applied before they are on the local disk.
private struct ApplyBeforeDurable: FaultyRules {
    func lastApplicableIndex(commit: LogIndex, durable: LogIndex) -> LogIndex { commit }
}

/// A replica votes although its leader is active.
private struct IgnoreLeader: FaultyRules {
    func isLeaderActive(silence: Duration?, timeout: Duration) -> Bool { false }
}

/// A leader without a quorum does not step down.
private struct SkipCheckQuorum: FaultyRules {
    func isQuorumActive(silence: Duration?, timeout: Duration) -> Bool { true }
}

/// A successor campaigns before it has the whole log.
private struct TransferEarly: FaultyRules {
    func mayTransfer(successorMatch: LogIndex, last: LogIndex) -> Bool { true }
}

/// A campaign starts without a pre-vote.
private struct SkipPreVote: FaultyRules {
    func needsPreVote(isOnlyVoter: Bool) -> Bool { false }
}

/// A learner is promoted before it is caught up.
private struct PromoteEarly: FaultyRules {
    func mayPromote(isCaughtUp: Bool) -> Bool { true }
}

/// The in-flight limits are ignored.
private struct IgnoreFlowControl: FaultyRules {
    func isWindowFull(messages: Int, bytes: Int, _ settings: Settings) -> Bool { false }
}

/// A change starts before the leader has applied an entry of its term.
private struct ChangeBeforeEstablished: FaultyRules {
    func checkChange(isEstablished: Bool, isChanging: Bool) throws(ConfigurationChangeError) {
        try StandardRaftRules().checkChange(isEstablished: true, isChanging: isChanging)
    }
}

/// A replica handles messages for another replica.
private struct IgnoreAddressee: FaultyRules {
    func accepts(_ message: Message, at replica: ReplicaID) -> Bool { true }
}

/// An old write confirms entries that replaced its own.
private struct ConfirmTruncatedContent: FaultyRules {
    func lastValidIndex(afterTruncatingFrom index: LogIndex) -> LogIndex { LogIndex(.max) }
}

/// The commit index in vote requests and refusals is ignored.
private struct IgnoreCommitOfOthers: FaultyRules {
    func mayAdoptCommit(_ mark: LogMark, in log: ReplicatedLog) -> Bool { false }
}

/// A stalled follower gets nothing if its entries were compacted.
private struct StallBelowBase: FaultyRules {
    func needsProbe(_ follower: Progress, in log: ReplicatedLog) -> Bool {
        follower.hasStalled && log.term(at: follower.next.previous) != nil
    }
}
