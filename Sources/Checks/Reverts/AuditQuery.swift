/// An operator's question about who said what, and about what was taken back.
package enum AuditQuery: Hashable, Sendable {
    // To the client's home shard
    case revert(RevertID)
    case reverts(ClientID, Page)

    // To the users' shards
    /// Counts a bounded part of the work, starting after the lease with this number.
    case count(ClientWork, after: Int64)
    case observations(ClientWork, Page)
    case origin(ScreenName, ServiceName, asOf: Timestamp?)
}

/// The answer to an ``AuditQuery``.
package enum AuditResult: Hashable, Sendable {
    case revert(RevertRecord)
    case reverts(Listing<RevertRecord>)
    /// `next` is `nil` after the last part.
    case counted(WorkCounts, next: Int64?)
    case observations(Listing<ObservationItem>)
    case origin(VerdictOrigin)
}

/// What one client said about one user, as an operator sees it.
package struct ObservationItem: Hashable, Sendable {
    package enum Status: UInt8, Hashable, Sendable, CaseIterable, PackedCode {
        /// The user's current verdict rests on it.
        case current = 1
        /// It was outvoted, replaced by a newer verdict, or waits for another client.
        case unused
        case reverted

        /// The name in the interface.
        package var name: String { "\(self)" }
    }

    package var service: ServiceName
    package var client: ClientID
    package var lease: LeaseID
    package var at: Timestamp
    package var status: Status
    package var result: ReportedResult

    package init(
        service: ServiceName, client: ClientID, lease: LeaseID, at: Timestamp, status: Status, result: ReportedResult
    ) {
        self.service = service
        self.client = client
        self.lease = lease
        self.at = at
        self.status = status
        self.result = result
    }
}

/// A user's verdict for one service, with everything that was said about the user, oldest first.
package struct VerdictOrigin: Hashable, Sendable {
    package var verdict: VerdictRecord?
    package var observations: [ObservationItem]

    package init(verdict: VerdictRecord?, observations: [ObservationItem]) {
        self.verdict = verdict
        self.observations = observations
    }
}

extension ShardMachine {
    func answer(_ query: AuditQuery) throws -> QueryResult {
        switch query {
        case .revert(let id):
            return try home.reverts.record(id).map { .audit(.revert($0)) } ?? .refused(.unknownRevert)
        case .reverts(let client, let page):
            guard try home.clients.find(client) != nil else { return .refused(.unknownClient) }
            return .audit(.reverts(try home.reverts.list(of: client, page)))
        case .count(let work, let after):
            return .audit(try WorkReader(store: users, work: work).count(after: after))
        case .observations(let work, let page):
            return .audit(.observations(try WorkReader(store: users, work: work).list(page)))
        case .origin(let name, let service, let asOf):
            return try users.origin(of: name, service: service, asOf: asOf).map { .audit(.origin($0)) }
                ?? .refused(.unknownUser)
        }
    }
}

// MARK: Packed forms: a byte for the case, then the fields in the order of their declaration

extension AuditQuery: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        switch self {
        case .revert(let id):
            writer.byte(1)
            id.pack(into: &writer)
        case .reverts(let client, let page):
            writer.byte(2)
            client.pack(into: &writer)
            page.pack(into: &writer)
        case .count(let work, let after):
            writer.byte(3)
            work.pack(into: &writer)
            writer.signed(after)
        case .observations(let work, let page):
            writer.byte(4)
            work.pack(into: &writer)
            page.pack(into: &writer)
        case .origin(let name, let service, let asOf):
            writer.byte(5)
            name.pack(into: &writer)
            service.pack(into: &writer)
            writer.optionalTime(asOf)
        }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        switch reader.byte() {
        case 1: self = .revert(try RevertID(from: &reader))
        case 2: self = .reverts(reader.client(), try Page(from: &reader))
        case 3: self = .count(try ClientWork(from: &reader), after: reader.signed())
        case 4: self = .observations(try ClientWork(from: &reader), try Page(from: &reader))
        case 5: self = .origin(try reader.screenName(), try reader.service(), asOf: reader.optionalTime())
        case let kind: throw .malformed("audit query \(kind)")
        }
    }
}

extension AuditResult: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        switch self {
        case .revert(let record):
            writer.byte(1)
            record.pack(into: &writer)
        case .reverts(let listing):
            writer.byte(2)
            listing.pack(into: &writer)
        case .counted(let counts, let next):
            writer.byte(3)
            counts.pack(into: &writer)
            writer.flag(next != nil)
            if let next { writer.signed(next) }
        case .observations(let listing):
            writer.byte(4)
            listing.pack(into: &writer)
        case .origin(let origin):
            writer.byte(5)
            origin.verdict.pack(into: &writer)
            origin.observations.pack(into: &writer)
        }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        switch reader.byte() {
        case 1: self = .revert(try RevertRecord(from: &reader))
        case 2: self = .reverts(try Listing(from: &reader))
        case 3: self = .counted(try WorkCounts(from: &reader), next: reader.flag() ? reader.signed() : nil)
        case 4: self = .observations(try Listing(from: &reader))
        case 5:
            let verdict = try VerdictRecord?(from: &reader)
            self = .origin(VerdictOrigin(verdict: verdict, observations: try [ObservationItem](from: &reader)))
        case let kind: throw .malformed("audit result \(kind)")
        }
    }
}

extension ObservationItem: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        service.pack(into: &writer)
        client.pack(into: &writer)
        writer.lease(lease)
        writer.time(at)
        writer.byte(status.code)
        result.screenName.pack(into: &writer)
        writer.byte(result.verdict.code)
        writer.flag(result.followsChecker)
        writer.optionalText(result.note)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            service: try reader.service(), client: reader.client(), lease: try reader.heldLease(), at: reader.time(),
            status: try reader.code(),
            result: ReportedResult(
                screenName: try reader.screenName(), verdict: try reader.code(), followsChecker: reader.flag(),
                note: reader.optionalText()))
    }
}
