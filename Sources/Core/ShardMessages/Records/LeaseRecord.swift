import Coding
import Values

/// A lease as its holder sees it.
package struct LeaseRecord: Hashable, Sendable, PackedRecord {
    package var id: LeaseID
    package var service: ServiceName
    /// When it was granted.
    package var grantedAt: Timestamp
    /// Until when it may be reported or renewed without counting as dead.
    package var deadline: Timestamp
    /// Which attempt at the bucket's users this is, from 1.
    package var attempt: Int
    /// Whether a result was accepted under this lease. A lease is `slow` when half of its time has passed without one.
    package var reported: Bool
    /// The users still to be reported, in the bucket's order.
    package var users: [UserReference]
    package var schema = Service.Schema.verdict
    /// Set exactly if the schema is `users`.
    package var lists: ListTerms?
    /// For each user, whether a dataset wants its profile. Empty if none does.
    package var wantsProfiles: [Bool] = []

    package init(
        id: LeaseID, service: ServiceName, grantedAt: Timestamp, deadline: Timestamp, attempt: Int, reported: Bool,
        users: [UserReference]
    ) {
        self.id = id
        self.service = service
        self.grantedAt = grantedAt
        self.deadline = deadline
        self.attempt = attempt
        self.reported = reported
        self.users = users
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let (id, service, grantedAt) = try (coder.next(\.id), coder.next(\.service), coder.next(\.grantedAt))
        let duration = try coder.next { $0.deadline.milliseconds &- grantedAt.milliseconds }
        let attempt = try coder.next(\.attempt)
        // The lowest bit is `reported`, and the highest announces `wantsProfiles`. The others hold the position of the schema.
        let schemas = Service.Schema.allCases
        let flags = try coder.next {
            UInt8(1).when($0.reported) | UInt8(schemas.firstIndex(of: $0.schema) ?? 0) << 1
                | UInt8(0x80).when(!$0.wantsProfiles.isEmpty)
        }
        var lease = try Self(
            id: id, service: service, grantedAt: grantedAt,
            deadline: Timestamp(milliseconds: grantedAt.milliseconds &+ duration), attempt: attempt,
            reported: flags.has(1),
            users: coder.next(\.users))
        lease.schema = try schemas.dropFirst(Int(flags >> 1 & 0x3F)).first.orMalformed()
        lease.lists = try coder.next(if: lease.schema == .users, \.lists)
        lease.wantsProfiles = try coder.next(if: flags.has(0x80), \.wantsProfiles) ?? []
        try coder.require(!flags.has(0x80) || !lease.wantsProfiles.isEmpty, "lease")
        return lease
    }
}

/// Why a row of a report was rejected.
package enum RowRejection: String, Hashable, Sendable, CodedByPosition {
    case notInBucket, invalidVerdict, invalidScreenName, accountMismatch, malformedRow, conflictsWithEarlier
}

/// The result of a report. The four counts are disjoint and add up to the rows passed to apply.
package struct ReportReceipt: Hashable, Sendable, PackedRecord {
    /// The state of the lease after the report.
    package enum State: String, Hashable, Sendable, CodedByPosition { case open, done, released }

    /// A rejected row. `row` is its index among the rows passed to apply.
    package struct Rejected: Hashable, Sendable, PackedRecord {
        package var row: Int
        package var reason: RowRejection

        package init(row: Int, reason: RowRejection) {
            self.row = row
            self.reason = reason
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(row: coder.next(\.row), reason: coder.next(\.reason))
        }
    }

    package var accepted = 0
    /// Rows that had already been accepted.
    package var replayed = 0
    /// Rows for users that were deleted meanwhile.
    package var discarded = 0
    package var rejected: [Rejected] = []
    /// Users still to be reported.
    package var remaining = 0
    package var state = State.open

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var receipt = Self()
        receipt.accepted = try coder.next(\.accepted)
        receipt.replayed = try coder.next(\.replayed)
        receipt.discarded = try coder.next(\.discarded)
        receipt.remaining = try coder.next(\.remaining)
        receipt.state = try coder.next(\.state)
        receipt.rejected = try coder.next(\.rejected)
        return receipt
    }
}

/// A dry run of a report. It lets the leader log only the rows that change something.
package struct ReportPreview: Hashable, Sendable, PackedRecord {
    /// The receipt that the report would get.
    package var receipt: ReportReceipt
    /// The rows that would change anything, by their positions in the report, in order.
    package var rows: [Int]
    /// Whether the report repeats the results that ended the lease. Nothing needs to be written then.
    package var isOver: Bool

    package init(receipt: ReportReceipt, rows: [Int], isOver: Bool) {
        self.receipt = receipt
        self.rows = rows
        self.isOver = isOver
    }

    /// Whether there is anything to be written.
    package var changesAnything: Bool { !isOver && (!rows.isEmpty || receipt.state != .open) }

    /// The number of rows for users outside the bucket. They are client faults and are not in ``rows``.
    package var unassignedRows: Int { receipt.rejected.count { $0.reason == .notInBucket } }

    /// The rows of `report` that must be written.
    package func written(of report: [ReportedResult]) -> [ReportedResult] {
        rows.compactMap { report.indices.contains($0) ? report[$0] : nil }
    }

    /// The receipt for the whole report. `written` is the receipt for ``rows`` alone.
    package func answer(with written: ReportReceipt) -> ReportReceipt {
        var answer = written
        answer.replayed += receipt.replayed
        answer.discarded += receipt.discarded
        let isWritten = Set(rows)
        let later = written.rejected.compactMap { rejected in
            rows.indices.contains(rejected.row)
                ? ReportReceipt.Rejected(row: rows[rejected.row], reason: rejected.reason) : nil
        }
        answer.rejected = (receipt.rejected.filter { !isWritten.contains($0.row) } + later).sorted { $0.row < $1.row }
        return answer
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(receipt: coder.next(\.receipt), rows: coder.next(\.rows), isOver: coder.next(\.isOver))
    }
}
