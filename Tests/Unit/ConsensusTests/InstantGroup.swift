import Consensus

/// Replicas whose disks and links have no delay. Those with lower ids answer first.
struct InstantGroup {
    var groups: [RaftGroup]
    var committed: [[Entry]]
    var reads: [ReadState] = []
    var now = Duration.zero
    /// The replicas that get no messages.
    var silent: Set<ReplicaID> = []

    init(
        _ configuration: Configuration = Configuration(voters: (1...3).map { ReplicaID($0) }),
        settings: Settings = Settings(), size: UInt64 = 3
    ) {
        committed = Array(repeating: [], count: Int(size))
        groups = (1...size).map {
            RaftGroup(
                id: ReplicaID($0), settings: settings, restored: .founding(configuration), seed: $0, now: .zero)
        }
    }

    mutating func settle() {
        var isBusy = true
        while isBusy {
            isBusy = false
            for position in groups.indices {
                while let ready = groups[position].takeReady() {
                    isBusy = true
                    if let persist = ready.persist { groups[position].persisted(persist.id, now: now) }
                    committed[position] += ready.committed
                    reads += ready.reads
                    if let last = ready.committed.last { groups[position].applied(through: last.index, now: now) }
                    for message in ready.messages where !silent.contains(message.to) {
                        groups[Int(message.to.rawValue) - 1].receive(message, now: now)
                    }
                }
            }
        }
    }
}
