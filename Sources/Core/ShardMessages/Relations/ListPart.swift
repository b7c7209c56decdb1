import Coding
import Values

/// The list in a row of schema `users`: the whole list, or one of its numbered parts.
///
/// A client chooses the size of its parts. The node cuts a long part into *pieces* that fit one log entry each.
package struct ListPart: Hashable, Sendable, PackedRecord {
    package private(set) var related: [UserReference]
    /// Counts from 0.
    package let number: Int
    /// Whether this part completes the list.
    package let isLast: Bool
    /// Identifies the names of the whole part, in any order.
    package private(set) var checksum: UInt64
    package private(set) var piece = 0
    package private(set) var isLastPiece = true

    package init(related: [UserReference] = [], number: Int = 0, isLast: Bool = true) {
        self.related = related
        self.number = number
        self.isLast = isLast
        checksum = related.reduce(isLast ? 1 : 0) { $0 &+ Self.checksum($1.screenName) }
    }

    /// FNV-1a, mixed once more so that the sums of similar names differ.
    private static func checksum(_ name: ScreenName) -> UInt64 {
        let hash = name.ascii.withBytes { bytes in
            bytes.reduce(UInt64(0xCBF2_9CE4_8422_2325)) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        }
        let mixed = (hash ^ hash >> 32) &* 0x9E37_79B9_7F4A_7C15
        return mixed ^ mixed >> 29
    }

    package var endsList: Bool { isLast && isLastPiece }

    fileprivate func pieces(of size: Int) -> [ListPart] {
        guard related.count > size else { return [self] }
        return stride(from: 0, to: related.count, by: size).map { start in
            var cut = self
            cut.related = Array(related[start...].prefix(size))
            cut.piece = start / size
            cut.isLastPiece = start + size >= related.count
            return cut
        }
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var part = try Self(number: coder.next(\.number), isLast: coder.next(\.isLast))
        part.checksum = try coder.next(\.checksum)
        part.piece = try coder.next(\.piece)
        part.isLastPiece = try coder.next(\.isLastPiece)
        part.related = try coder.next(\.related)
        return part
    }
}

/// What the holder of a lease of schema `users` needs to know.
package struct ListTerms: Hashable, Sendable, PackedRecord {
    /// A longer list ends as `skipped`.
    package var maxConnections: Int
    /// For each user of the lease, the number of the part that is expected next.
    package var nextParts: [Int]

    package init(maxConnections: Int, nextParts: [Int]) {
        self.maxConnections = maxConnections
        self.nextParts = nextParts
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(maxConnections: coder.next(\.maxConnections), nextParts: coder.next(\.nextParts))
    }
}

/// A report, cut into batches that fit one log entry each, and the sum of their receipts.
///
/// The batches are applied one after the other. If one fails, the client repeats the report, and the rows of the
/// earlier batches are replayed. A report without lists, new names and profiles is always one batch.
package struct ReportBatches: Sendable {
    private struct Batch {
        var rows: [ReportedResult] = []
        /// The index of each row in the report. Empty if the batch is the whole report.
        var origins: [Int] = []
        var bytes = 0
        var names = 0
        var partialRows = 0

        func origin(of row: Int) -> Int { origins.indices.contains(row) ? origins[row] : row }

        /// Returns `false` if the batch is full.
        mutating func add(_ row: ReportedResult, origin: Int) -> Bool {
            bytes += row.packedSizeBound
            names += row.list?.related.count ?? 0
            partialRows += row.list?.endsList == false ? 1 : 0
            let fits =
                bytes <= Limits.reportBytesPerEntry && names <= Limits.relatedPerEntry
                && partialRows <= Limits.partsPerEntry
            guard fits || rows.isEmpty else { return false }
            rows.append(row)
            origins.append(origin)
            return true
        }
    }

    private var batches = [Batch()]
    private var position = 0
    private let releasesAtEnd: Bool
    package private(set) var receipt = ReportReceipt()

    package init(_ rows: [ReportedResult], release: Bool) {
        releasesAtEnd = release
        func isLarge(_ row: Int) -> Bool {
            rows[row].hasList || rows[row].foundName?.other != nil || rows[row].details.profile != nil
        }
        guard rows.indices.contains(where: isLarge) else {
            batches[0].rows = rows
            return
        }
        for (origin, row) in rows.enumerated() {
            for piece in row.pieces {
                while !batches[batches.count - 1].add(piece, origin: origin) { batches.append(Batch()) }
            }
        }
    }

    package var isFinished: Bool { position == batches.count }
    package var hasBegun: Bool { position > 0 }
    /// The rows of the current batch.
    package var rows: [ReportedResult] { isFinished ? [] : batches[position].rows }
    /// Whether the current batch gives the lease back.
    package var release: Bool { releasesAtEnd && position == batches.count - 1 }

    /// Adds the receipt of the current batch and moves to the next one.
    package mutating func finishBatch(with part: ReportReceipt) {
        let batch = batches[position]
        receipt.accepted += part.accepted
        receipt.replayed += part.replayed
        receipt.discarded += part.discarded
        receipt.rejected += part.rejected.map { .init(row: batch.origin(of: $0.row), reason: $0.reason) }
        receipt.remaining = part.remaining
        receipt.state = part.state
        position += 1
    }

    /// The receipt for a current batch that the shard refused, if the report as a whole has succeeded anyway.
    package func receipt(despite refusal: CheckRefusal) -> ReportReceipt? {
        let endedByThisReport = refusal == .leaseGone && receipt.state == .done && receipt.accepted > 0
        guard endedByThisReport || (refusal == .wrongSchema && hasBegun) else { return nil }
        var part = ReportReceipt()
        part.remaining = receipt.remaining
        part.state = receipt.state
        part.rejected = rows.indices.filter { rows[$0].countsInReceipt }.map {
            .init(row: $0, reason: endedByThisReport ? .conflictsWithEarlier : .malformedRow)
        }
        return part
    }
}

extension ReportedResult {
    /// Of the pieces of a part, only the last stands for the row that the client sent.
    package var countsInReceipt: Bool { list?.isLastPiece ?? true }

    fileprivate var pieces: [ReportedResult] {
        guard let list else { return [self] }
        let size = min(screenName.platform.definition.usersPerEntry, Limits.relatedPerEntry)
        return list.pieces(of: size).map { piece in
            var row = self
            row.list = piece
            return row
        }
    }

    fileprivate var packedSizeBound: Int {
        func size(_ name: ScreenName, _ account: AccountID?) -> Int {
            5 + name.ascii.count + (account?.ascii.count ?? 0)
        }
        let own = 40 + size(screenName, accountID) + details.size + (foundName?.other?.ascii.count ?? 0)
        return (list?.related ?? []).reduce(own) { $0 + size($1.screenName, $1.accountID) }
    }
}
