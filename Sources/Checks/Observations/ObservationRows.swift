/// The stored form of a report: one compact record instead of a row per user.
///
/// For each position:
/// - A varint: the distance from the previous position, minus one.
/// - A byte: the verdict in the low three bits, 0x08 for `followsChecker`, 0x10 for `checkedAt`, 0x20 for a note,
///   0x40 for the fourth bit of the verdict.
/// - If 0x80 is set, a second byte: 0x10 for `needsSecond`, 0x20 if the `ignored` clients follow.
/// - If present, `checkedAt` as an offset from the report's time, then the note.
/// - For the verdict `listed`: its ``ListSummary``.
struct ObservationRows {
    struct Row: Equatable {
        var position: Int
        var verdict: Verdict
        var followsChecker: Bool
        var checkedAt: Timestamp?
        var note: String?
        /// Whether it makes no verdict alone, whatever the bucket's redundancy is.
        var needsSecond = false
        /// The voters that were quarantined when it was reported. They do not help it to make a verdict.
        var ignored: [ClientID] = []
        /// Set if the verdict is `listed`.
        var list: ListSummary?

        var isConditional: Bool { verdict.isConditional(followsChecker: followsChecker) }
        var isConclusive: Bool { verdict.isConclusive(followsChecker: followsChecker) }

        /// Whether two clients found the same.
        func agrees(with other: Row) -> Bool {
            guard let list, let otherList = other.list else { return verdict == other.verdict }
            return list.agrees(with: otherList)
        }

        /// Whether `result` has the same verdict and `followsChecker`.
        func agrees(with result: ReportedResult) -> Bool {
            verdict == result.verdict && followsChecker == result.followsChecker
        }
    }

    static func pack(_ rows: [Row], at: Timestamp) -> [UInt8] {
        var writer = PackedWriter(capacity: rows.count * 2)
        var next = 0
        for row in rows {
            writer.count(row.position - next)
            next = row.position + 1
            var byte = row.verdict.rawValue & 0x07 | (row.verdict.rawValue & 0x08) << 3
            if row.followsChecker { byte |= 0x08 }
            if row.checkedAt != nil { byte |= 0x10 }
            if row.note != nil { byte |= 0x20 }
            let more: UInt8 = (row.needsSecond ? 0x10 : 0) | (row.ignored.isEmpty ? 0 : 0x20)
            writer.byte(more == 0 ? byte : byte | 0x80)
            if more != 0 { writer.byte(more) }
            if !row.ignored.isEmpty { row.ignored.pack(into: &writer) }
            if let moment = row.checkedAt { writer.signed(at.milliseconds &- moment.milliseconds) }
            if let note = row.note { writer.text(note) }
            if row.verdict == .listed { row.list.pack(into: &writer) }
        }
        return writer.bytes
    }

    static func unpack(_ bytes: [UInt8], at: Timestamp, where isWanted: (_ position: Int) -> Bool = { _ in true })
        -> [Row]
    {
        var reader = PackedReader(bytes)
        var rows: [Row] = []
        rows.reserveCapacity(bytes.count / 2)
        var next = 0
        while !reader.atEnd {
            let position = next + reader.count()
            next = position + 1
            let byte = reader.byte()
            // Most rows have no further fields.
            if byte < Verdict.listed.rawValue, !isWanted(position) { continue }
            let more = byte & 0x80 == 0 ? 0 : reader.byte()
            guard let ignored = more & 0x20 == 0 ? [] : try? [ClientID](from: &reader) else { break }
            let moment = byte & 0x10 == 0 ? nil : Timestamp(milliseconds: at.milliseconds &- reader.signed())
            let note = byte & 0x20 == 0 ? nil : reader.text()
            guard let verdict = Verdict(rawValue: byte & 0x07 | (byte & 0x40) >> 3), !reader.failed else { break }
            let list = verdict == .listed ? try? ListSummary?(from: &reader) : nil
            guard isWanted(position) else { continue }
            rows.append(
                Row(
                    position: position, verdict: verdict, followsChecker: byte & 0x08 != 0, checkedAt: moment,
                    note: note, needsSecond: more & 0x10 != 0, ignored: ignored,
                    list: list))
        }
        return rows
    }
}
