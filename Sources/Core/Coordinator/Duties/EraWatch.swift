import Consensus
import ShardMessages
import Values

// Notices that the clocks were set back, and has the registry begin a new era. See `ClockHistory`.

extension NodeState {
    /// Whether a group that is led here has entries from the future. Such a shard grants nothing, because every order
    /// looks expired to it.
    var isClockSetBack: Bool {
        let limit: Timestamp = now.wall.adding(seconds: Limits.clockSetBackSeconds)
        return groups.contains { $0.isEstablishedLeader && time(of: $0) > limit }
    }

    var mayBeginEra: Bool { registry.stateVersion >= StateVersion.eras && now.wall.era < Timestamp.lastEra }

    /// Runs with each announcement. Several nodes may propose the same era, and the first proposal counts.
    mutating func watchEra() {
        guard isClockSetBack else {
            checksWithClockSetBack = 0
            if groups[.registry].isEstablishedLeader, let confirmed = registry.clocks.confirmation(at: now.wall) {
                propose(.noteEra(confirmed), ticket: nil)
            }
            return
        }
        checksWithClockSetBack += 1
        // By the second check, the peers have had their say about this node's clock.
        guard checksWithClockSetBack > 1 else { return }
        let latest: Timestamp = groups.map(time(of:)).max() ?? registry.time
        if checksWithClockSetBack % Limits.checksPerClockAlarm == 2, latest.era == now.wall.era {
            agenda.raise(.clockSetBack(from: latest, to: now.wall, isHandled: mayBeginEra))
        }
        guard mayBeginEra else { return }
        // After a restore or a recovery, a shard can be in a later era than the registry.
        let start: Timestamp = now.wall.inEra(max(now.wall.era + 1, latest.era))
        agenda.start(EraProposal(era: ClockHistory.Era(start: start, previousEnd: latest)))
    }

    /// Takes the era of the registry.
    mutating func followEra() {
        guard agenda.clocks.era != registry.clocks.currentEra else { return }
        agenda.clocks.era = registry.clocks.currentEra
        checksWithClockSetBack = 0
        // The next hints then count as new work, which wakes the requests that were refused meanwhile.
        for shard in shards { readiness.forget(shard) }
    }

    mutating func noteLatestEntry() {
        guard let latest = groups.map(time(of:)).max(), latest.era == registry.clocks.currentEra else { return }
        agenda.clocks.noteEntry(of: latest.onCalendar)
    }

    private func time(of group: HostedGroup) -> Timestamp {
        group.key == .registry ? registry.time : group.summary?.time ?? .never
    }
}

/// Sends an era to the registry's leader. If it is lost, the next check sends it again.
private struct EraProposal: Duty {
    let era: ClockHistory.Era

    func begin(in node: inout NodeContext) { node.propose(.noteEra(era), thenResume) }

    func resume(at _: Void, with _: Reply, in node: inout NodeContext) { node.end() }
}
