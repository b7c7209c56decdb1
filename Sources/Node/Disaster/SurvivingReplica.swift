import Consensus
import Coordinator
import HashRing
import ShardStore

/// A replica read from a data folder, with its whole log and its latest configuration.
struct SurvivingReplica {
    let key: GroupKey
    let stored: StoredGroup
    let entries: [Entry]
    /// The last configuration in the log, applied or not.
    let configuration: Configuration

    init(_ stored: StoredGroup, _ records: [LogRecord]) throws(RecoveryError) {
        let damaged = RecoveryError.damaged(file: "node.db")
        guard var configuration = LogCodec.configuration(stored.configuration) else { throw damaged }
        entries = records.compactMap(LogCodec.entry)
        guard entries.count == records.count else { throw damaged }
        for case .configuration(let change) in entries.map(\.payload) { configuration = change }
        key = ShardID(rawValue: stored.group.rawValue).map(GroupKey.shard) ?? .registry
        self.stored = stored
        self.configuration = configuration
    }

    var id: ReplicaID { ReplicaID(stored.replica) }
    var last: UInt64 { entries.last?.index.rawValue ?? stored.baseIndex }
    var lastTerm: UInt64 { max(stored.hardState.term, entries.last?.term.rawValue ?? stored.baseTerm) }
    /// Whether the replica is new and has received no entries or configuration.
    var isEmpty: Bool { last == 0 || configuration.replicas.isEmpty }

    var name: String {
        switch key {
        case .registry: "registry"
        case .shard(let shard): "shard \(shard)"
        }
    }

    /// The entries after `index`, in order. `command` is `nil` for entries that do not change the state machine.
    func commands(after index: UInt64) -> [(index: UInt64, term: UInt64, command: [UInt8]?)] {
        entries.filter { $0.index.rawValue > index }.map { entry in
            guard case .command(let bytes) = entry.payload else {
                return (entry.index.rawValue, entry.term.rawValue, nil)
            }
            return (entry.index.rawValue, entry.term.rawValue, bytes)
        }
    }

    /// Decides whether this replica should become the only voter.
    ///
    /// - Parameter survivors: the group's replicas on surviving nodes, including this one.
    func candidacy(among survivors: Set<ReplicaID>) -> Candidacy {
        if isEmpty || configuration.hasQuorum(survivors.contains) { return .leftAlone }
        let voters = configuration.replicas.filter { configuration.isVoter($0) && survivors.contains($0) }
        // If no voter survived, fall back to the learners.
        let candidates = voters.isEmpty ? configuration.learners.filter(survivors.contains) : voters
        guard candidates.contains(id) else { return .leftAlone }
        let others = candidates.filter { $0 != id }
        return others.isEmpty ? .alone : .among(others)
    }

    enum Candidacy: Hashable {
        /// The group has a majority, or this replica is not a candidate.
        case leftAlone
        /// This replica is the only candidate.
        case alone
        /// These replicas are candidates too.
        case among([ReplicaID])
    }
}
