/// Layout: user, time added, tasks, verdicts, flags (1: `possiblyRenamed`, 2: `mayHaveRelations`), account mismatches,
/// and with the second flag the optional depth.
extension UserRecord: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        user.pack(into: &writer)
        writer.time(addedAt)
        tasks.pack(into: &writer)
        verdicts.pack(into: &writer)
        writer.byte((possiblyRenamed ? 1 : 0) | (mayHaveRelations ? 2 : 0))
        accountMismatches.pack(into: &writer)
        if mayHaveRelations { depth.pack(into: &writer) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            user: try UserReference(from: &reader), addedAt: reader.time(), tasks: try [TaskRecord](from: &reader),
            verdicts: try [VerdictRecord](from: &reader), possiblyRenamed: false)
        let flags = reader.byte()
        possiblyRenamed = flags & 1 != 0
        mayHaveRelations = flags & 2 != 0
        accountMismatches = try [AccountMismatch](from: &reader)
        if mayHaveRelations { depth = try Int?(from: &reader) }
    }
}

/// Layout: account, client, lease, time.
extension AccountMismatch: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.text(account.text)
        writer.varint(client.rawValue)
        writer.lease(lease)
        writer.time(at)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            account: try reader.account(), client: reader.client(), lease: try reader.heldLease(), at: reader.time())
    }
}

/// Layout: service, state, lane, attempt, optional failure.
extension UserRecord.TaskRecord: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.text(service.text)
        writer.byte(state.code)
        writer.byte(lane.code)
        writer.count(attempt)
        failure.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            service: try reader.service(), state: try reader.code(), lane: try reader.code(),
            attempt: try reader.tally(), failure: try TaskFailure?(from: &reader))
    }
}

/// Layout: service, verdict, conditional flag, validity period, clients, leases.
extension VerdictRecord: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.text(service.text)
        writer.byte(verdict.code)
        writer.flag(conditional)
        writer.time(validFrom)
        writer.optionalTime(validTo)
        clients.pack(into: &writer)
        leases.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            service: try reader.service(), verdict: try reader.code(), conditional: reader.flag(),
            validFrom: reader.time(), validTo: reader.optionalTime(), clients: try [ClientID](from: &reader),
            leases: try [LeaseID](from: &reader))
    }
}
