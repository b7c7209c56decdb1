import Consensus
import HashRing

// Fails requests that depend on silent nodes within a second, long before links time out or leaders step down.

extension NodeState {
    /// Fails the pending work of a leader that has lost contact with its quorum. It stays leader until Raft decides
    /// otherwise, because contact may return soon.
    mutating func noteSilence(at position: Int) {
        guard isSilent(position), groups[position].leads else { return }
        loseProposed(at: position)
        var proposals: [HostedGroup.Proposal] = []
        swap(&proposals, &groups[position].unproposed)
        let questions = groups[position].unread + groups[position].reading.flatMap(\.questions)
        groups[position].unread = []
        groups[position].reading = []
        for proposal in proposals { lose(proposal, .noLeader) }
        for question in questions { lose(question, .noLeader) }
    }

    /// Whether the group's leader, or for a leader its quorum, has been silent for too long.
    func isSilent(_ position: Int) -> Bool {
        guard let silence = groups[position].raft?.silence(now: now.monotonic) else { return false }
        return silence > Limits.silence
    }

    /// Monitors the group's remote leader for a while after a request was sent to it.
    mutating func watchLeader(of position: Int) {
        guard groups[position].raft != nil else { return }
        groups[position].asked = now.monotonic
        guard !groups[position].isWatched else { return }
        groups[position].isWatched = true
        timers.add(.watch(groups[position].key), due: now.monotonic + Limits.silenceGrain)
    }

    /// Checks the monitored leader. If it is silent, the calls sent to it fail.
    mutating func checkLeader(of key: GroupKey) {
        guard let position = position(of: key) else { return }
        groups[position].isWatched = false
        guard let node = routes.leader(of: position), node != identity.node, !groups[position].leads else { return }
        if isSilent(position) {
            routes.forget(node, of: position)
            for call in calls.takeForGroups(at: node) { lose(call) }
            effects.append(.silent(node))
        } else if now.monotonic - groups[position].asked < Limits.callTimeout {
            groups[position].isWatched = true
            timers.add(.watch(key), due: now.monotonic + Limits.silenceGrain)
        }
    }
}
