import Consensus

// When a replica's log drops the entries that its file holds.

extension HostedGroup {
    /// Compacts a shard's log after its file has become durable up to `index`.
    mutating func handleCheckpoint(at index: LogIndex, rules: any NodeRules, in agenda: inout Agenda) {
        guard let status = raft?.status, opening == 0 else { return }
        // Keep some entries, so that a slightly lagging follower does not need a snapshot.
        let slowest = status.followers.filter(\.isActive).map(\.match).min() ?? status.applied
        let kept = LogIndex(status.applied.rawValue - min(status.applied.rawValue, rules.entriesKeptForFollowers))
        let held = (raft?.log).flatMap { catchUps.held(in: $0, for: status.followers, limit: rules.bytesHeldForCopy) }
        compact(through: min(index, status.applied, max(slowest, kept), held ?? index), in: &agenda)
    }

    /// Compacts the registry's log after its image has become durable. A few entries are kept for lagging followers.
    mutating func handleImage(at index: LogIndex, in agenda: inout Agenda) {
        guard index.rawValue > Limits.registryEntriesKept else { return }
        compact(through: LogIndex(index.rawValue - Limits.registryEntriesKept), in: &agenda)
    }

    private mutating func compact(through index: LogIndex, in agenda: inout Agenda) {
        guard let status = raft?.status, installing == nil, index > status.base.index else { return }
        raft?.compact(through: index)
        agenda.emit(.compact(key, through: index, status.configuration))
    }
}
