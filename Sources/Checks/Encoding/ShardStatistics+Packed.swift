/// Layout: tasks by state, deleted users, possibly renamed users, verdicts, flags, and what they announce:
/// `oldestWaiting` (1) and `discovery` (2).
extension ShardCounts: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        for count in [unmarked, pending, bucketed, leased, done, failed, deleted, possiblyRenamed] {
            writer.count(count)
        }
        byVerdict.pack(into: &writer)
        writer.byte((oldestWaiting == nil ? 0 : 1) | (discovery == nil ? 0 : 2))
        oldestWaiting?.pack(into: &writer)
        discovery?.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init()
        unmarked = try reader.tally()
        pending = try reader.tally()
        bucketed = try reader.tally()
        leased = try reader.tally()
        done = try reader.tally()
        failed = try reader.tally()
        deleted = try reader.tally()
        possiblyRenamed = try reader.tally()
        byVerdict = try [VerdictCount](from: &reader)
        let flags = reader.byte()
        if flags & 1 != 0 { oldestWaiting = reader.time() }
        if flags & 2 != 0 { discovery = try DiscoveryCounts(from: &reader) }
    }
}

/// Layout: users, tasks, services, clients, live leases, lifetime totals.
extension ShardStatistics: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.count(users)
        tasks.pack(into: &writer)
        services.pack(into: &writer)
        clients.pack(into: &writer)
        writer.count(leasesLive)
        for total in [leasesGranted, resultsAccepted] { writer.varint(total) }
        // Left out while empty, because older programs cannot read them.
        let hasTrust = trust != TrustTotals()
        if !history.isEmpty || hasTrust { history.pack(into: &writer) }
        if hasTrust { trust.pack(into: &writer) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init()
        users = try reader.tally()
        tasks = try ShardCounts(from: &reader)
        services = try [ServiceCounts](from: &reader)
        clients = try [ClientStateCount](from: &reader)
        leasesLive = try reader.tally()
        leasesGranted = UInt64(try reader.tally())
        resultsAccepted = UInt64(try reader.tally())
        if !reader.atEnd { history = try ResultHistory(from: &reader) }
        if !reader.atEnd { trust = try TrustTotals(from: &reader) }
    }
}

/// The service, then its counts.
extension ShardStatistics.ServiceCounts: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.text(service.text)
        counts.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(service: try reader.service(), counts: try ShardCounts(from: &reader))
    }
}

/// Layout: state, count.
extension ShardStatistics.ClientStateCount: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        writer.byte(state.code)
        writer.count(count)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(state: try reader.code(), count: try reader.tally())
    }
}
