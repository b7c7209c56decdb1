/// The metadata of a snapshot. The caller streams the state machine's content separately.
package struct Snapshot: Hashable, Sendable {
    /// The last entry that the snapshot contains.
    package let mark: LogMark
    /// The active configuration at `mark`.
    package let configuration: Configuration

    /// A snapshot as of `mark`.
    package init(mark: LogMark, configuration: Configuration) {
        self.mark = mark
        self.configuration = configuration
    }
}

/// A request to send a snapshot.
package struct SnapshotRequest: Hashable, Sendable {
    /// The follower that needs it.
    package let to: ReplicaID
    /// The snapshot must contain at least this index.
    package let atLeast: LogIndex
}

// MARK: - Sending

extension RaftGroup {
    /// Asks the caller for a snapshot, because the follower's next entries were compacted. Appends pause meanwhile.
    mutating func requestSnapshot(for position: Int) {
        guard leader.progress[position].hasAnswered else {
            // The follower may be down. Wait until it answers a heartbeat.
            leader.progress[position].mode = .probe(isWaiting: true)
            return
        }
        let atLeast = log.base.index
        leader.progress[position].mode = .snapshot(atLeast: atLeast)
        snapshotRequests.append(SnapshotRequest(to: leader.progress[position].id, atLeast: atLeast))
    }

    /// The metadata for a snapshot at `index`. It is `nil` if the entry is not applied yet, is compacted, or was applied
    /// before this replica started.
    package func snapshot(at index: LogIndex) -> Snapshot? {
        guard rules.maySnapshot(at: index, applied: applied), index >= appliedAtStart, let term = log.term(at: index)
        else { return nil }
        let active = formerConfigurations.first { $0.replacedAt > index }?.configuration ?? configuration
        return Snapshot(mark: LogMark(index: index, term: term), configuration: active)
    }

    /// The message that tells `follower` to install `snapshot`. Deliver it after the snapshot's last byte.
    package func snapshotMessage(_ snapshot: Snapshot, to follower: ReplicaID) -> Message {
        Message(from: id, to: follower, term: term, body: .snapshot(snapshot))
    }

    /// Reports the end of a transfer that ``Ready/snapshots`` requested. `index` is the snapshot's last index, or `nil`
    /// after a failure. A failed snapshot is requested again when the follower next answers.
    package mutating func snapshotSent(to follower: ReplicaID, through index: LogIndex?, now: Duration) {
        clock = max(clock, now)
        guard isLeader, let position = leader.position(of: follower),
            case .snapshot = leader.progress[position].mode
        else { return }
        if let index, index <= log.last {
            leader.progress[position].probe(from: max(index, log.base.index).next)
        } else {
            leader.progress[position].probe(from: leader.progress[position].match.next)
        }
        leader.progress[position].mode = .probe(isWaiting: true)
    }
}

// MARK: - Installing

extension RaftGroup {
    /// Replaces the log and the state with a newer snapshot. A snapshot is committed state, so the sender's term does
    /// not matter (Raft, section 7).
    mutating func install(_ snapshot: Snapshot, from sender: ReplicaID, now: Duration) {
        guard rules.isNewer(snapshot, commit: commit), snapshot.configuration.contains(id) else {
            send(.appendAccepted(through: commit), to: sender, after: .everything)
            return
        }
        if rules.isRedundant(snapshot, in: log) {
            // The log already has these entries. Only the commit index is new.
            learnCommit(snapshot.mark.index)
            send(.appendAccepted(through: snapshot.mark.index), to: sender, after: .everything)
            return
        }
        guard invariant(!isLeader, "Leader Completeness: a leader has every committed entry") else { return }
        becomeFollower(term: term, leader: leaderID, now: now)
        log.reset(to: snapshot.mark)
        durability.limitWrites(to: .zero)
        unappliedConfigurations.removeAll()
        commit = snapshot.mark.index
        handedOut = snapshot.mark.index
        installing = snapshot
        unwrittenSnapshot = snapshot
        durability.isDirty = true
        send(.appendAccepted(through: snapshot.mark.index), to: sender, after: .everything)
    }

    /// Completes the installation once the snapshot is on disk.
    mutating func finishInstallation(of snapshot: Snapshot) {
        guard installing == snapshot else { return }
        installing = nil
        applied = snapshot.mark.index
        configuration = snapshot.configuration
    }
}
