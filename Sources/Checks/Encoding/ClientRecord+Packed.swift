/// Layout: id, screen name, state, reason, three timestamps, capability, statistics. Flags in the state carry
/// what came with state version 3.
extension ClientRecord: PackedRecord {
    private static let hasReliability: UInt8 = 0x80
    private static let hasSecretAgreement: UInt8 = 0x40

    func pack(into writer: inout PackedWriter) {
        writer.varint(id.rawValue)
        writer.text(screenName)
        writer.byte(
            state.code | (reliability == nil ? 0 : Self.hasReliability)
                | (isAgreementSecret ? Self.hasSecretAgreement : 0))
        writer.optionalText(reason)
        writer.time(firstRegisteredAt)
        writer.time(lastRegisteredAt)
        writer.time(lastAccessAt)
        capability.pack(into: &writer)
        statistics.pack(into: &writer)
        reliability?.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        let (id, screenName, code) = (reader.client(), reader.text(), reader.byte())
        guard let state = ClientState(code: code & ~(Self.hasReliability | Self.hasSecretAgreement)) else {
            throw .malformed("state \(code)")
        }
        self.init(
            id: id, screenName: screenName, state: state, reason: reader.optionalText(),
            firstRegisteredAt: reader.time(), lastRegisteredAt: reader.time(), lastAccessAt: reader.time(),
            capability: try Capability(from: &reader), statistics: try ClientStatistics(from: &reader))
        isAgreementSecret = code & Self.hasSecretAgreement != 0
        if code & Self.hasReliability != 0 { reliability = try Reliability(from: &reader) }
    }
}

/// Layout: users per window, window seconds, optional bucket limit, optional services.
extension Capability: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.count(usersPerWindow)
        writer.count(windowSeconds)
        writer.flag(maxBuckets != nil)
        if let maxBuckets { writer.count(maxBuckets) }
        services.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            usersPerWindow: try reader.tally(), windowSeconds: try reader.tally(),
            maxBuckets: reader.flag() ? try reader.tally() : nil, services: try [ServiceName]?(from: &reader))
    }
}

/// Buckets, faults, users in the window, agreement, then the verdicts.
extension ClientStatistics: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        for count in [
            bucketsAssigned, bucketsDone, bucketsDead, bucketsReleased, bucketsHeld, unassignedUser, notOwnBucket,
            unknownBucket, malformed, usersInWindow, agreeing, judged,
        ] { writer.count(count) }
        usersByVerdict.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init()
        bucketsAssigned = try reader.tally()
        bucketsDone = try reader.tally()
        bucketsDead = try reader.tally()
        bucketsReleased = try reader.tally()
        bucketsHeld = try reader.tally()
        unassignedUser = try reader.tally()
        notOwnBucket = try reader.tally()
        unknownBucket = try reader.tally()
        malformed = try reader.tally()
        usersInWindow = try reader.tally()
        agreeing = try reader.tally()
        judged = try reader.tally()
        usersByVerdict = try [VerdictCount](from: &reader)
    }
}

/// Layout: verdict, count.
extension VerdictCount: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.byte(verdict.code)
        writer.count(count)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(verdict: try reader.code(), count: try reader.tally())
    }
}
