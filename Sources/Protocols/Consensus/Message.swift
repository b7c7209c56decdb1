/// A message between two replicas of a group.
///
/// Messages may be lost, delayed, duplicated and reordered. Only the replica `to` accepts a message, so a late message
/// to a removed replica has no effect on its replacement.
package struct Message: Hashable, Sendable {
    /// The sender.
    package let from: ReplicaID
    /// The recipient.
    package let to: ReplicaID
    /// The sender's term. In a pre-vote request or a granted pre-vote, the term of the proposed election.
    package let term: Term
    /// The content.
    package let body: Body

    /// Creates a message.
    package init(from: ReplicaID, to: ReplicaID, term: Term, body: Body) {
        self.from = from
        self.to = to
        self.term = term
        self.body = body
    }

    /// The kinds of messages.
    package enum Body: Hashable, Sendable {
        /// Asks whether the recipient would grant a vote (thesis, section 9.6).
        case preVoteRequest(VoteRequest)
        /// Answers a pre-vote request. A refusal carries the sender's own term. `commit` is the sender's last committed
        /// entry.
        case preVote(granted: Bool, commit: LogMark)
        /// Asks for a vote in the message's term.
        case voteRequest(VoteRequest)
        /// Answers a vote request.
        case vote(granted: Bool, commit: LogMark)
        /// Replicates entries. An empty append is a probe or an update of the commit index.
        case append(Append)
        /// The sender's log on disk matches the leader's through this index.
        case appendAccepted(through: LogIndex)
        /// The sender's log does not contain the append's `previous` entry.
        case appendRejected(AppendRejection)
        /// The leader's keep-alive. `round` is the current quorum round for reads.
        case heartbeat(commit: LogIndex, round: UInt64)
        /// Answers a heartbeat and repeats its round.
        case heartbeatAnswer(round: UInt64)
        /// Tells a leader that its term is over. Without it, a replica with a higher term that cannot win an election
        /// could never rejoin the group.
        case superseded
        /// Tells the successor of a leadership transfer to campaign without a pre-vote (thesis, section 3.10).
        case campaignNow
        /// Tells the recipient to install the snapshot that it has received.
        case snapshot(Snapshot)

        /// Whether the message makes its recipient follow the sender.
        var assertsLeadership: Bool {
            switch self {
            case .append, .heartbeat: true
            case .preVoteRequest, .preVote, .voteRequest, .vote, .appendAccepted, .appendRejected, .heartbeatAnswer,
                .superseded, .campaignNow, .snapshot:
                false
            }
        }
    }

    /// The content of a vote or pre-vote request.
    package struct VoteRequest: Hashable, Sendable {
        /// The candidate's last entry.
        package let last: LogMark
        /// Whether the leader asked for this election. Replicas then vote even if they have an active leader.
        package let isTransfer: Bool
        /// The candidate's last committed entry.
        package let commit: LogMark

        /// Creates a request.
        package init(last: LogMark, isTransfer: Bool, commit: LogMark) {
            self.last = last
            self.isTransfer = isTransfer
            self.commit = commit
        }
    }

    /// A range of the leader's log.
    package struct Append: Hashable, Sendable {
        /// The entry before `entries`.
        package let previous: LogMark
        /// Consecutive entries; may be empty.
        package let entries: [Entry]
        /// The leader's commit index.
        package let commit: LogIndex

        /// Creates an append.
        package init(previous: LogMark, entries: [Entry], commit: LogIndex) {
            self.previous = previous
            self.entries = entries
            self.commit = commit
        }
    }

    /// A rejected append, with a hint that helps the leader find where the logs diverge.
    package struct AppendRejection: Hashable, Sendable {
        /// The index of the append's `previous` entry.
        package let index: LogIndex
        /// The follower's last entry that may match the leader's log.
        package let hint: LogMark

        /// Creates a rejection.
        package init(index: LogIndex, hint: LogMark) {
            self.index = index
            self.hint = hint
        }
    }
}
