import API
import Checks
import Coordinator

/// The export endpoint. It streams page by page and reads the next page only after writing the previous one.
extension Endpoints {
    var exports: [Route] { [Route(custom: Export.self, handler: export)] }

    private func export(_ operation: Export, _ call: Call) async throws -> Answer {
        let format = operation.format.flatMap(ExportFormat.init) ?? .ndjson
        let content = operation.what.flatMap(ExportContent.init) ?? (format == .graphml ? .relations : .users)
        switch (content, format) {
        case (.users, .ndjson):
            return try await exportUsers(operation, call, as: NDJSONExport<ExportRow> { $1.write($0) })
        case (.users, .csv): return try await exportUsers(operation, call, as: CSVExport.users)
        case (.users, .graphml):
            throw MalformedCall(.invalidRequest("graphml is a format for relations.", field: "format"))
        case (.relations, .ndjson):
            return try await exportRelations(operation, call, as: NDJSONExport { $1.write(edge: $0) })
        case (.relations, .csv): return try await exportRelations(operation, call, as: CSVExport.relations)
        case (.relations, .graphml): return try await exportRelations(operation, call, as: GraphML())
        }
    }

    private func exportUsers(_ operation: Export, _ call: Call, as format: some FileFormat<ExportRow>) async throws
        -> Answer
    {
        guard operation.asOf == nil else {
            throw MalformedCall(.invalidRequest("asOf belongs to an export of relations.", field: "asOf"))
        }
        return try await stream(format) { page in
            try await list(.export(ServiceName(field: operation.service)), page, for: call.caller)
        }
    }

    private func exportRelations(_ operation: Export, _ call: Call, as format: some FileFormat<Checks.Relation>)
        async throws -> Answer
    {
        let filter = RelationFilter(service: operation.service, time: operation.asOf)
        return try await stream(format) { try await relations(.exportRelations(call.caller, filter, $0)) }
    }

    private func stream<Format: FileFormat>(
        _ format: Format, read: @escaping @Sendable (PageRequest) async throws -> Listing<Format.Item>
    ) async throws -> Answer {
        // Later pages are read after the headers are sent. The first page's staleness bound applies to them too.
        let stale = StaleRead.current
        let first = try await read(PageRequest(limit: HTTPLimits.exportPage))
        return .stream(format.contentType) { write in
            var (format, page) = (format, first)
            if let header = format.header { try await write(Array(header.utf8)) }
            while true {
                try await write(format.encode(page.items))
                guard let next = page.next else { break }
                page = try await StaleRead.$current.withValue(stale) {
                    try await read(PageRequest(cursor: next, limit: HTTPLimits.exportPage))
                }
            }
            if let footer = format.footer { try await write(Array(footer.utf8)) }
        }
    }
}

/// A file format. No value needs escaping: there are only names, ids, words and times.
private protocol FileFormat<Item>: Sendable {
    associatedtype Item: Hashable & Sendable
    var contentType: String { get }
    var header: String? { get }
    var footer: String? { get }
    mutating func encode(_ items: [Item]) -> [UInt8]
}

extension FileFormat {
    var header: String? { nil }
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
    static let users = CSVExport(header: "screenName,accountID,state,verdict,conditional,validFrom,clients\r\n") {
        row in
        [
            row.user.screenName.folded, row.user.accountID?.text ?? "", row.state.rawValue, row.verdict?.name ?? "",
            row.conditional ? "true" : "false", row.validFrom?.text ?? "",
            row.clients.map(\.description).joined(separator: " "),
        ]
    }
}

extension CSVExport<Checks.Relation> {
    static let relations = CSVExport(header: "from,to,service,validFrom,validTo\r\n") {
        [$0.from.folded, $0.to.folded, $0.service.text, $0.validFrom.text, $0.validTo?.text ?? ""]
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

    mutating func encode(_ relations: [Checks.Relation]) -> [UInt8] {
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
            for field in row.details.fields ?? [] {
                $0.key(named: field.name)
                $0.raw(field.value.json.jsonBytes)
            }
        }
    }

    fileprivate mutating func write(edge relation: Checks.Relation) {
        object {
            $0.field("from", relation.from.folded)
            $0.field("to", relation.to.folded)
            $0.field("service", relation.service.text)
            $0.field("validFrom", time: relation.validFrom)
            $0.field("validTo", orNull: relation.validTo?.text)
        }
    }
}
