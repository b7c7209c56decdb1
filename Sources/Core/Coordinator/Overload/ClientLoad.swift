import HashRing

/// Slows the clients down to what this node can do (I20). New leases are held back first, and then reports. Renewals and
/// the calls of operators do not pass through here.
struct ClientLoad: Sendable {
    var leases: LeasePacing = LeasePacing()
    var history: StrainHistory = StrainHistory()
    /// By the thread that applies them.
    private var reports: [ReportQueue]
    /// The shard of each report that is not answered yet.
    private var shards: [OperationID: ShardID] = [:]
    /// What the other nodes have lately said about themselves.
    private var peers: [NodeID: (strain: Strain, at: Duration)] = [:]

    init(threads: Int) { reports = Array(repeating: ReportQueue(), count: threads) }

    private func thread(of shard: ShardID) -> Int { Int(shard.rawValue) % reports.count }

    /// Whether the shard would refuse a report.
    func isFull(_ shard: ShardID, at now: Duration) -> Bool { reports[thread(of: shard)].isFull(at: now) }

    /// Returns whether the report may begin at once. Otherwise its ticket is completed or failed.
    mutating func enter(_ ticket: Ticket, reportingTo shard: ShardID, cost: Int, in agenda: inout Agenda) -> Bool {
        shards[ticket.operation] = shard
        return reports[thread(of: shard)].enter(ticket, cost: cost, in: &agenda)
    }

    /// Every request ends here, also by its time-out.
    mutating func noteAnswer(of operation: OperationID, in agenda: inout Agenda) {
        if let shard = shards.removeValue(forKey: operation) {
            reports[thread(of: shard)].leave(operation, in: &agenda)
        }
    }

    mutating func noteApplied(in shard: ShardID, after delay: Duration) {
        reports[thread(of: shard)].noteApplied(after: delay)
    }

    mutating func note(_ strain: Strain, of peer: NodeID, at now: Duration) { peers[peer] = (strain, now) }

    func isStalled(_ peer: NodeID) -> Bool { peers[peer]?.strain == .stalled }

    /// The strain that this node's queues show.
    func strain(at now: Duration) -> Strain {
        // The mean, because one thread with a long job should not stop the work of the others.
        let waits = reports.filter(\.isInUse).map { $0.wait(at: now) }
        let wait = waits.reduce(.zero, +) / max(1, waits.count)
        return wait > Limits.reportWait.long ? .congested : wait < Limits.reportWait.short ? .light : .full
    }

    /// Runs once in each ``Limits/announcementInterval``. The node with the most strain sets the pace of all.
    mutating func check(own: Strain, in agenda: inout Agenda) {
        let now = agenda.now.monotonic
        peers = peers.filter { now - $0.value.at <= Limits.announcementInterval * 3 / 2 }
        let strains = [own] + peers.values.map(\.strain)
        let isCongested = strains.contains(.congested)
        leases.check(isCongested: isCongested, hasRoom: !isCongested && !strains.contains(.full), in: &agenda)
        for index in reports.indices { reports[index].check(in: &agenda) }
    }
}
