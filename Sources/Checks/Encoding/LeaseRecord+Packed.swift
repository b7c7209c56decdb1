/// Layout: id, service, grant time, deadline as an offset from it, attempt, flags (1: reported, 2: list
/// terms follow), users, list terms.
extension LeaseRecord: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.lease(id)
        writer.text(service.text)
        writer.time(grantedAt)
        writer.signed(deadline.milliseconds &- grantedAt.milliseconds)
        writer.count(attempt)
        writer.byte((reported ? 1 : 0) | (lists == nil ? 0 : 2))
        users.pack(into: &writer)
        lists?.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        let id = try reader.heldLease()
        let service = try reader.service()
        let grantedAt = reader.time()
        let deadline = Timestamp(milliseconds: grantedAt.milliseconds &+ reader.signed())
        let (attempt, flags) = (try reader.tally(), reader.byte())
        self.init(
            id: id, service: service, grantedAt: grantedAt, deadline: deadline, attempt: attempt,
            reported: flags & 1 != 0, users: try [UserReference](from: &reader))
        if flags & 2 != 0 { lists = try ListTerms(from: &reader) }
    }
}

/// Layout: counts, state, rejected rows.
extension ReportReceipt: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        for count in [accepted, replayed, discarded, remaining] { writer.count(count) }
        writer.byte(state.code)
        rejected.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init()
        accepted = try reader.tally()
        replayed = try reader.tally()
        discarded = try reader.tally()
        remaining = try reader.tally()
        state = try reader.code()
        rejected = try [Rejected](from: &reader)
    }
}

/// Layout: row index, reason.
extension ReportReceipt.Rejected: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.count(row)
        writer.byte(reason.code)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(row: try reader.tally(), reason: try reader.code())
    }
}

/// Layout: receipt, row count, row indexes, `isOver`.
extension ReportPreview: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        receipt.pack(into: &writer)
        writer.count(rows.count)
        for row in rows { writer.count(row) }
        writer.flag(isOver)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        let receipt = try ReportReceipt(from: &reader)
        var rows: [Int] = []
        for _ in 0..<reader.count() {
            if reader.atEnd { throw .malformed("rows") }
            rows.append(try reader.tally())
        }
        self.init(receipt: receipt, rows: rows, isOver: reader.flag())
    }
}
