import Coding
import Values

/// An operator's query about observations or reverts.
package enum AuditQuery: Hashable, Sendable, Coded {
    // To the client's home shard
    case revert(RevertID)
    case reverts(ClientID, Page)

    // To the users' shards
    /// Counts a bounded part of the work, starting after the lease with this number.
    case count(ClientWork, after: Int64)
    case observations(ClientWork, Page)
    case origin(ScreenName, ServiceName, asOf: Timestamp?)

    private enum Tag: UInt8, CaseTag { case revert = 1, reverts = 2, count = 3, observations = 4, origin = 5 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .revert(let id): writer.put(Tag.revert, id)
        case .reverts(let client, let page): writer.put(Tag.reverts, client, page.after, page.limit)
        case .count(let work, let after): writer.put(Tag.count, work, after)
        case .observations(let work, let page): writer.put(Tag.observations, work, page.after, page.limit)
        case .origin(let name, let service, let asOf): writer.put(Tag.origin, name, service, asOf)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .revert: self = try .revert(reader.take())
        case .reverts: self = try .reverts(reader.take(), Page(after: reader.take(), limit: reader.take()))
        case .count: self = try .count(reader.take(), after: reader.take())
        case .observations: self = try .observations(reader.take(), Page(after: reader.take(), limit: reader.take()))
        case .origin: self = try .origin(reader.take(), reader.take(), asOf: reader.take())
        }
    }
}

/// The answer to an ``AuditQuery``.
package enum AuditResult: Hashable, Sendable, Coded {
    case revert(RevertRecord)
    case reverts(Listing<RevertRecord>)
    /// `next` is `nil` after the last part.
    case counted(WorkCounts, next: Int64?)
    case observations(Listing<ObservationItem>)
    case origin(VerdictOrigin)

    private enum Tag: UInt8, CaseTag {
        case revert = 1, reverts = 2, counted = 3, observations = 4, origin = 5
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .revert(let record): writer.put(Tag.revert, record)
        case .reverts(let listing): writer.put(Tag.reverts, listing)
        case .counted(let counts, let next): writer.put(Tag.counted, counts, next)
        case .observations(let listing): writer.put(Tag.observations, listing)
        case .origin(let origin): writer.put(Tag.origin, origin)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .revert: self = try .revert(reader.take())
        case .reverts: self = try .reverts(reader.take())
        case .counted: self = try .counted(reader.take(), next: reader.take())
        case .observations: self = try .observations(reader.take())
        case .origin: self = try .origin(reader.take())
        }
    }
}

/// What one client said about one user, as an operator sees it.
package struct ObservationItem: Hashable, Sendable, PackedRecord {
    package enum Status: UInt8, Hashable, Sendable, CaseIterable, CodedByProxy {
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

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var item = try Self(
            service: coder.next(\.service), client: coder.next(\.client), lease: coder.next(\.lease),
            at: coder.next(\.at), status: coder.next(\.status),
            result: ReportedResult(screenName: coder.next(\.result.screenName), verdict: coder.next(\.result.verdict)))
        let (followsChecker, hasFields) = try coder.flags {
            ($0.result.followsChecker, $0.result.details.fields != nil)
        }
        item.result.followsChecker = followsChecker
        item.result.details = try ResultDetails(
            note: coder.next(\.result.note), fields: coder.next(if: hasFields, \.result.details.fields))
        return item
    }
}

/// A user's verdict for one service, with all observations of the user, oldest first.
package struct VerdictOrigin: Hashable, Sendable, PackedRecord {
    package var verdict: VerdictRecord?
    package var observations: [ObservationItem]

    package init(verdict: VerdictRecord?, observations: [ObservationItem]) {
        self.verdict = verdict
        self.observations = observations
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(verdict: coder.next(\.verdict), observations: coder.next(\.observations))
    }
}
