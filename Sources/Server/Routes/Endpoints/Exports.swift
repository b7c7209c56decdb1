import API
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Tables
import Values

/// The export endpoint. It streams page by page and reads the next page only after writing the previous one.
extension Endpoints {
    var exports: [Route] { [jobs.long(Route(custom: Export.self, handler: export))] }

    private func export(_ operation: Export, _ call: Call) async throws -> Answer {
        let format = operation.format ?? operation.what?.usualFormat ?? .ndjson
        let subject = operation.what ?? (format == .graphml ? .follows : .users)
        switch (subject, format) {
        case (.users, .ndjson):
            return try await exportUsers(operation, call, as: NDJSONExport<ExportRow> { $1.write($0) })
        case (.users, .csv):
            let hasNotes: Bool = operation.service.map(ExportRow.hasNotes(in:)) ?? false
            return try await exportUsers(operation, call, as: CSVExport<ExportRow>.users(withNotes: hasNotes))
        case (.doNotContact, .ndjson):
            return try await exportMarks(operation, call, as: NDJSONExport<MarkedAccount> { $1.write($0) })
        case (.doNotContact, .csv):
            return try await exportMarks(operation, call, as: CSVExport.marks)
        case (.users, .graphml), (.accounts, .graphml), (.doNotContact, .graphml):
            throw MalformedCall(.invalidRequest("graphml is a format for follows and relations.", field: "format"))
        case (.relations, .ndjson):
            return try await exportRelations(operation, call, as: NDJSONExport { $1.write(edge: $0) })
        case (.relations, .csv): return try await exportRelations(operation, call, as: CSVExport.relations)
        case (.relations, .graphml): return try await exportRelations(operation, call, as: GraphML())
        case (.follows, _):
            let written: GraphFormat = format == .csv ? .csv : format == .ndjson ? .ndjson : .graphml
            let graph: FollowGraph = try await graph(for: operation, call)
            return .stream(written.contentType) { try await graph.write(written, to: $0) }
        case (.accounts, .ndjson), (.accounts, .csv):
            let written: TableFormat = format == .csv ? .csv : .ndjson
            let graph: FollowGraph = try await graph(for: operation, call)
            return .stream(written.contentType) { try await graph.writeAccounts(asCSV: written == .csv, to: $0) }
        }
    }

    /// Without a service, it goes through the users of one platform after the other, each with its service for `dm`.
    private func exportUsers(_ operation: Export, _ call: Call, as format: some FileFormat<ExportRow>) async throws
        -> Answer
    {
        guard operation.asOf == nil else {
            throw MalformedCall(.invalidRequest("asOf works only in an export of follows or relations.", field: "asOf"))
        }
        if let service = operation.service {
            return try await stream(format, [{ try await call.run(ListingCall(.export(service), $0)) }])
        }
        let readers: [PageReader<ExportRow>] = try await platformsWithUsers(for: call).map { platform, service in
            { page in
                var listing: Listing<ExportRow> = try await call.run(ListingCall(.export(service), page))
                listing.items.removeAll { $0.user.screenName.platform != platform }
                return listing
            }
        }
        return try await stream(format, readers)
    }

    /// The platforms that have users, each with its service for `dm`. The first is left out only if others have some.
    private func platformsWithUsers(for call: Call) async throws -> [(Platform, ServiceName)] {
        func hasUsers(_ service: ServiceName) async throws -> Bool {
            let counts: ShardCounts = try await call.run(QueryCall.counts(of: service))
            return counts.unmarked + counts.pending + counts.bucketed + counts.leased + counts.done + counts.failed > 0
        }
        let registry: Registry = try await call.run(RegistryReadCall())
        var later: [(Platform, ServiceName)] = []
        for platform in Platform.allCases where platform != .first {
            let name: ServiceName = Question.dm.service(on: platform)
            // An operator may have given the name to another service before the platform had one.
            if registry.service(name)?.platform != platform {
                later.append((platform, .dmcheck))
            } else if try await hasUsers(name) {
                later.append((platform, name))
            }
        }
        if later.contains(where: { $1 != .dmcheck }), try await !hasUsers(.dmcheck) { return later }
        return [(.first, .dmcheck)] + later
    }

    private func graph(for operation: Export, _ call: Call) async throws -> FollowGraph {
        let named: ServiceName? = operation.service
        // This also finds out, before the stream begins, whether the service exists and the cluster can answer.
        _ = try await call.run(ListingCall(.follows(FollowFilter(service: named)), PageRequest(limit: 1)))
        for service in try await call.run(RegistryReadCall()).services where named == nil || named == service.name {
            guard service.direction == nil else { continue }
            guard service.schema == .users else {
                if named == nil { continue }
                throw Refusal.conflict("the service \(service.name) reads no lists; leave the service out")
            }
            let relations = try await call.run(
                RelationsCall(of: .everyone, filter: RelationFilter(service: service.name), page: PageRequest(limit: 1))
            )
            guard named == nil, relations.items.isEmpty else {
                throw Refusal.conflict(
                    "it is not known whether the lists of \(service.name) are followings or followers; run \"dmcheck service "
                        + "set \(service.name) direction=followings\" (or followers), or export --what relations")
            }
        }
        return FollowGraph(service: named, asOf: operation.asOf, with: access(call))
    }

    private func exportRelations(_ operation: Export, _ call: Call, as format: some FileFormat<ShardMessages.Relation>)
        async throws -> Answer
    {
        let filter = RelationFilter(service: operation.service, asOf: operation.asOf)
        return try await stream(
            format, [{ try await call.run(RelationsCall(of: .everyone, filter: filter, page: $0)) }])
    }

    private func exportMarks(
        _ operation: Export, _ call: Call, as format: some FileFormat<MarkedAccount>
    ) async throws -> Answer {
        guard operation.service == nil, operation.asOf == nil else {
            let field: String = operation.service == nil ? "asOf" : "service"
            throw MalformedCall(.invalidRequest("\(field) does not work in an export of do-not-contact.", field: field))
        }
        // The marks without an id are read first, so that one which gets it meanwhile is not missed.
        let waiting: [MarkedAccount] = try await access(call).waitingMarks()
        return try await stream(
            format, [{ try await markedAccounts($0, call) }, { _ in Listing(items: waiting, next: nil) }])
    }

    private typealias PageReader<Item: Hashable & Sendable> = @Sendable (PageRequest) async throws -> Listing<Item>

    /// Writes the listings in order, each with all of its pages. `listings` must not be empty.
    private func stream<Format: FileFormat>(_ format: Format, _ listings: [PageReader<Format.Item>]) async throws
        -> Answer
    {
        // Later pages are read after the headers are sent. The first page's staleness bound applies to them too.
        let first = try await listings[0](PageRequest(limit: CommonLimits.pageItems))
        return .stream(format.contentType) { write in
            var (format, page, listings) = (format, first, listings[...])
            if let header = format.header { try await write(Array(header.utf8)) }
            while true {
                try await write(format.encode(page.items))
                if page.next == nil { listings.removeFirst() }
                guard let read = listings.first else { break }
                page = try await read(PageRequest(cursor: page.next, limit: CommonLimits.pageItems))
            }
            if let footer = format.footer { try await write(Array(footer.utf8)) }
        }
    }
}

/// A file format. Only a note needs escaping: the other values are names, ids, words and times.
private protocol FileFormat<Item>: Sendable {
    associatedtype Item: Hashable & Sendable
    var contentType: String { get }
    var header: String? { get }
    var footer: String? { get }
    mutating func encode(_ items: [Item]) -> [UInt8]
}

extension FileFormat {
    package var header: String? { nil }
    var footer: String? { nil }
}

private struct NDJSONExport<Item: Hashable & Sendable>: FileFormat {
    let contentType = "application/x-ndjson"
    let write: @Sendable (Item, inout JSONWriter) -> Void

    func encode(_ items: [Item]) -> [UInt8] {
        var json = JSONWriter(capacity: items.count * 128)
        for item in items {
            write(item, &json)
            json.endLine()
        }
        return json.bytes
    }
}

private struct CSVExport<Item: Hashable & Sendable>: FileFormat {
    let contentType = "text/csv; charset=utf-8"
    let header: String?
    let fields: @Sendable (Item) -> [String]

    func encode(_ items: [Item]) -> [UInt8] { items.flatMap { (fields($0).joined(separator: ",") + "\r\n").utf8 } }
}

extension CSVExport<ExportRow> {
    static func users(withNotes: Bool) -> CSVExport<ExportRow> {
        let headings: String =
            "screenName,accountID,state,verdict,conditional,validFrom,clients,flags,unconfirmedVerdict"
        return CSVExport(header: headings + (withNotes ? ",note\r\n" : "\r\n")) { row in
            let cells: [String] = [
                row.user.screenName.folded, row.user.accountID?.text ?? "", row.state.rawValue, row.verdict?.name ?? "",
                row.conditional ? "true" : "false", row.validFrom?.text ?? "",
                row.clients.map(\.description).joined(separator: " "), row.flags.text,
                row.unconfirmedVerdict?.name ?? "",
            ]
            guard withNotes else { return cells }
            var note: [UInt8] = []
            note.append(cell: row.note ?? "", separator: UInt8(ascii: ","))
            return cells + [String(decoding: note, as: UTF8.self)]
        }
    }
}

extension CSVExport<ShardMessages.Relation> {
    static let relations = CSVExport(header: "from,to,service,validFrom,validTo\r\n") {
        [$0.from.folded, $0.to.folded, $0.service.text, $0.validFrom.text, $0.validTo?.text ?? ""]
    }
}

extension CSVExport<MarkedAccount> {
    static let marks = CSVExport(header: "account,accountID,markedAt,doNotContact\r\n") {
        [$0.account, $0.accountID, Timestamp($0.markedAt).text, "yes"]
    }
}

/// Declares each node before its first edge. In a graph of more than ``HTTPLimits/exportedNodes`` users, some nodes are
/// declared again.
private struct GraphML: FileFormat {
    let contentType = "application/graphml+xml"
    let header: String? = """
        <?xml version="1.0" encoding="UTF-8"?>
        <graphml xmlns="http://graphml.graphdrawing.org/xmlns">
        <key id="service" for="edge" attr.name="service" attr.type="string"/>
        <key id="validFrom" for="edge" attr.name="validFrom" attr.type="string"/>
        <key id="validTo" for="edge" attr.name="validTo" attr.type="string"/>
        <graph id="relations" edgedefault="directed">

        """
    let footer: String? = "</graph>\n</graphml>\n"
    private var declared: Set<ScreenName> = []

    mutating func encode(_ relations: [ShardMessages.Relation]) -> [UInt8] {
        if declared.count > HTTPLimits.exportedNodes { declared.removeAll(keepingCapacity: true) }
        var text = ""
        for relation in relations {
            for name in [relation.from, relation.to] where declared.insert(name).inserted {
                text += "<node id=\"\(name)\"/>\n"
            }
            text += "<edge source=\"\(relation.from)\" target=\"\(relation.to)\">"
            text += "<data key=\"service\">\(relation.service)</data>"
            text += "<data key=\"validFrom\">\(relation.validFrom.text)</data>"
            if let end = relation.validTo { text += "<data key=\"validTo\">\(end.text)</data>" }
            text += "</edge>\n"
        }
        return Array(text.utf8)
    }
}

/// Lines are written without a model, because an export has millions. A test compares them with `ExportedUser`.
extension JSONWriter {
    fileprivate mutating func write(_ row: ExportRow) {
        object {
            $0.members(of: row.user)
            $0.field("state", row.state.rawValue)
            $0.field("verdict", orNull: row.verdict?.name)
            $0.field("conditional", row.conditional)
            $0.field("validFrom", orNull: row.validFrom?.text)
            $0.strings("clients", row.clients.lazy.map(\.description))
            for field in row.details.fieldsBesideFlags {
                $0.key(named: field.name)
                $0.raw(field.value.json.jsonBytes)
            }
            $0.field("flags", row.flags.text)
            $0.field("unconfirmedVerdict", orNull: row.unconfirmedVerdict?.name)
            if let name = row.currentName { $0.field("currentName", plain: name.ascii) }
        }
    }

    fileprivate mutating func write(_ marked: MarkedAccount) {
        object {
            $0.field("account", marked.account)
            $0.field("accountID", marked.accountID)
            $0.field("markedAt", time: Timestamp(marked.markedAt))
            $0.field("doNotContact", true)
        }
    }

    fileprivate mutating func write(edge relation: ShardMessages.Relation) {
        object {
            $0.field("from", relation.from.folded)
            $0.field("to", relation.to.folded)
            $0.field("service", relation.service.text)
            $0.field("validFrom", time: relation.validFrom)
            $0.field("validTo", orNull: relation.validTo?.text)
        }
    }
}
