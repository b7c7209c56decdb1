import HashRing
import ShardMessages
import Values

/// How often a client agreed with verdicts that involved several clients.
struct AgreementTally {
    var agreeing = 0
    var judged = 0
}

/// The working state while a report's rows are evaluated. Evaluation changes only this value.
struct ReportInProgress {
    /// An account id that a client reported for a user and that differs from the stored one.
    struct FoundAccount {
        var uid: Int64
        var account: AccountID
        /// Whether to flag the user as possibly renamed.
        var flagsUser: Bool
    }

    let lease: Lease
    var bucket: Bucket
    let users: BucketUsers
    let service: ServiceName
    let kind: any ResultKind
    /// The accepted rows, in report order.
    var rows: [ObservationRow] = []
    var receipt = ReportReceipt()
    /// For each position in the bucket, the index of the report's last row that changes it.
    var changes: [Int?]
    /// The rows that were stored without completing a result.
    var partialRows: [Int] = []
    /// The profiles in the report, by row index.
    var profiles: [Int: String] = [:]
    var accounts: [FoundAccount] = []
    /// The ids and names that the verdicts of this report confirm.
    var nameObservations: [(uid: Int64, observed: NameObservation)] = []
    /// Whether every verdict needs a name observation, because some users of the shard are renamed or have aliases.
    var observesAllNames: Bool = false
    /// The accepted rows for users that the service has checked before, as positions in `rows`.
    var rechecks: [Int] = []
    /// Tasks that fail because enough clients reported the same differing account id.
    var failed = 0
    /// Counts of accepted rows, new verdicts and replaced verdicts, indexed by the verdict's raw value.
    var accepted = Verdict.zeroCounts
    var verdicts = Verdict.zeroCounts
    var replaced = Verdict.zeroCounts
    var judged: [ClientID: AgreementTally] = [:]
    /// The home shards of the other clients in `judged`.
    var homes: [ClientID: ShardID] = [:]
    private var earlierRows: [Int: ObservationRow]?
    /// Reads the earlier observations. `nil` if there can be none.
    var reader: VoteReader?
    /// Trust's view of the report. `nil` if the service does not measure its clients.
    var comparison: Comparison?
    /// Whether this client's results are final because it is vouched for, in a service where other clients' results
    /// need confirmation.
    var isFinal: Bool = false
    /// The positions in the order that the client was shown, which reports usually follow.
    var order: [Int] = []

    init(lease: Lease, bucket: Bucket, users: BucketUsers, service: ServiceName, kind: any ResultKind) {
        self.kind = kind
        self.lease = lease
        self.bucket = bucket
        self.users = users
        self.service = service
        changes = Array(repeating: nil, count: bucket.count)
    }

    var changesAnything: Bool { changes.contains { $0 != nil } || !partialRows.isEmpty }

    /// The indices of the report's rows that change something, in order.
    var changingRows: [Int] { (partialRows + changes.compactMap(\.self)).sorted() }

    /// The accepted rows in the bucket's order. O(positions), also for a shuffled lease.
    var rowsByPosition: [ObservationRow] {
        if rows.indices.dropFirst().allSatisfy({ rows[$0 - 1].position < rows[$0].position }) { return rows }
        var indices = [Int?](repeating: nil, count: bucket.count)
        for index in rows.indices { indices[rows[index].position] = index }
        var ordered: [ObservationRow] = []
        ordered.reserveCapacity(rows.count)
        for case let index? in indices { ordered.append(rows[index]) }
        return ordered
    }

    /// Whether a verdict from this row may change the user's id or name. It is `mutating` only to avoid a copy of
    /// `self`.
    mutating func needsNameObservation(_ row: ObservationRow) -> Bool {
        if observesAllNames || row.identifies { return true }
        return row.verdict == .nonexistent ? users.entries[row.position].user?.accountID != nil : false
    }

    /// Records the id and name on which the rows behind one verdict agree. The deciding row comes last.
    mutating func observeName(_ agreeing: [ObservationRow]) {
        guard let position = agreeing.last?.position, users.entries[position].uid > 0 else { return }
        nameObservations.append((users.entries[position].uid, NameObservation(agreeing, lease: lease.number)))
    }

    mutating func reject(_ row: Int, _ reason: RowRejection) {
        receipt.rejected.append(ReportReceipt.Rejected(row: row, reason: reason))
    }

    /// The receipt, after all rows were evaluated.
    func answer(release: Bool) -> ReportReceipt {
        var answer = receipt
        answer.remaining = bucket.open
        if answer.remaining == 0 {
            answer.state = .done
        } else {
            answer.state = release ? .released : .open
        }
        return answer
    }

    /// The row that this lease reported for a position, in this report or an earlier one.
    mutating func taken(_ position: Int, by store: ObservationStore) throws -> ObservationRow? {
        if let row = rows.last(where: { $0.position == position }) { return row }
        let earlier = try earlierRows ?? store.rows(of: lease)
        earlierRows = earlier
        return earlier[position]
    }
}
