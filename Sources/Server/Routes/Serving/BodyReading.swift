import HTTPServer
import NIOCore
import NIOHTTP1
import ShardMessages
import Synchronization
import Tables
import Values

/// The result of reading a body. A problem is returned, not thrown, because the caller must be authenticated first.
package enum ReadBody {
    /// Not parsed yet, and empty if there is no body.
    case bytes([UInt8])
    case rows(RowStream)
    case refused(HTTPProblem)
}

extension Route.Body {
    package var limit: Int {
        switch self {
        case .none, .file: HTTPLimits.smallBody
        case .json(_, let limit, _), .jsonOrRows(_, let limit): limit
        }
    }

    private var tooLarge: HTTPProblem { .tooLarge("The body of this call may have at most \(limit) bytes.").closing() }

    /// Whether a body of that type is read by the route itself, row by row.
    func isStream(_ type: MediaType) -> Bool {
        switch self {
        case .none, .json: false
        case .jsonOrRows: type == .ndjson || type == .table
        case .file: true
        }
    }

    /// The problem to answer if the head announces an unsupported encoding or too large a body.
    func rejection(to request: RequestHead) -> HTTPProblem? {
        if let coding = request.contentEncoding, coding.lowercased() != "identity" {
            return .unsupportedMediaType(expected: ["a body without Content-Encoding"]).closing()
        }
        guard let length = request.contentLength, length > limit, !isStream(MediaType(request.contentType))
        else { return nil }
        return tooLarge
    }

    /// Whether the request has a body that must be read. The body of a `GET` or `HEAD` is ignored.
    func isRead(of request: RequestHead) -> Bool {
        guard case .none = self else { return request.hasBody }
        return request.hasBody && request.method != .GET && request.method != .HEAD
    }

    /// The bytes to reserve from the head alone: a fixed amount for a row stream, otherwise `Content-Length` or 0.
    func announcedBytes(of request: RequestHead) -> Int {
        isStream(MediaType(request.contentType)) ? HTTPLimits.streamMemory : request.contentLength ?? 0
    }

    /// Reads a request's body in the form that the route expects.
    ///
    /// - Parameter hold: reserves memory for the given total of bytes.
    package func read(_ request: IncomingRequest, hold: (Int) throws(HTTPProblem) -> Void) async throws -> ReadBody {
        let type = MediaType(request.head.contentType)
        if isStream(type) {
            return .rows(RowStream(isNDJSON: type == .ndjson, chunks: request.body, length: request.head.contentLength))
        }
        var bytes: [UInt8] = []
        if isRead(of: request.head) {
            bytes.reserveCapacity(request.head.contentLength ?? 0)
            for try await chunk in request.body {
                guard bytes.count + chunk.readableBytes <= limit else { return .refused(tooLarge) }
                try hold(bytes.count + chunk.readableBytes)
                chunk.withUnsafeReadableBytes { bytes.append(contentsOf: $0) }
            }
        }
        if case .jsonOrRows = self, type == .json, Self.isList(bytes) {
            return .rows(RowStream(isNDJSON: false, chunks: RequestBody(bytes)))
        }
        return .bytes(bytes)
    }

    /// Whether JSON is a file of users, and not the object of a call: an array of rows, or a page of the X API.
    private static func isList(_ bytes: [UInt8]) -> Bool {
        let start = bytes.prefix(TableLimits.lineBytes).lazy.filter { $0 > UInt8(ascii: " ") }
        return ["[{", "[\"", "{\"data\":"].contains { start.starts(with: $0.utf8) }
    }

    func parse(_ bytes: [UInt8], _ type: MediaType) throws(MalformedCall) -> ParsedJSON? {
        let schema: JSONSchema
        switch self {
        case .file: return nil
        case .none:
            if bytes.isEmpty { return nil }
            // A route without a body accepts only an empty object.
            schema = .object([])
        case .json(let expected, _, _), .jsonOrRows(let expected, _):
            if bytes.isEmpty { throw MalformedCall(.invalidRequest("The body must be JSON; there is none.")) }
            schema = expected
        }
        guard type == .json || type == .absent else { throw MalformedCall(.unsupportedMediaType(expected: mediaTypes)) }
        do {
            let value = try JSONDocument(parsing: bytes).root
            try schema.check(value)
            return value
        } catch let error as JSONSyntaxError {
            throw MalformedCall(HTTPProblem(error))
        } catch let error as JSONFieldError {
            var problem = HTTPProblem(error)
            if case .json(_, _, let wrongType) = self, error.kind == .wrongType { problem.slug = wrongType }
            throw MalformedCall(problem)
        } catch {
            throw MalformedCall(.invalidRequest("The body cannot be read."))
        }
    }

    var mediaTypes: [String] {
        switch self {
        case .none, .json: ["application/json"]
        case .jsonOrRows: ["application/json", "application/x-ndjson"] + MediaType.tables
        case .file: ["*/*"]
        }
    }
}

/// The request content types that the server distinguishes.
enum MediaType: Equatable, Sendable {
    case json, ndjson
    /// A file whose format is detected from its bytes.
    case table
    /// None was sent.
    case absent
    case other

    /// Parses `type/subtype; parameter=value`. JSON in a charset other than UTF-8 gives `.other`. The charset of CSV
    /// and NDJSON is ignored and detected from the data, because senders rarely know it.
    init(_ field: String?) {
        guard let field else {
            self = .absent
            return
        }
        // No known type is this long, and comparing long strings can be slow.
        guard field.utf8.count <= Self.longestField else {
            self = .other
            return
        }
        if field == "application/json" {
            self = .json
            return
        }
        let parts = field.split(separator: ";", omittingEmptySubsequences: false).map(Self.trimmed)
        self =
            switch parts[0].lowercased() {
            case "application/json": Self.isUTF8(parts.dropFirst()) ? .json : .other
            case "application/x-ndjson": .ndjson
            case let type where Self.tables.contains(type): .table
            default: .other
            }
    }

    /// Not `text/plain`: a call's JSON that is sent as that must be refused, or its `mark` would be ignored.
    static let tables: [String] = [
        "text/csv", "text/tab-separated-values", TableFormat.xlsx.contentType, "application/gzip",
        "application/x-gzip", "application/octet-stream",
    ]

    private static let longestField = 256

    private static func isUTF8(_ parameters: ArraySlice<Substring>) -> Bool {
        parameters.allSatisfy { parameter in
            let parameter = parameter.lowercased()
            guard parameter.hasPrefix("charset=") else { return true }
            return ["utf-8", "utf8", "us-ascii"].contains(parameter.dropFirst("charset=".count).filter { $0 != "\"" })
        }
    }

    private static func trimmed(_ text: Substring) -> Substring {
        var text = text.drop { $0 == " " || $0 == "\t" }
        while text.last == " " || text.last == "\t" { text.removeLast() }
        return text
    }
}
