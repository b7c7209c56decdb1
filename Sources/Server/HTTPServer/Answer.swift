import API
import Coding
import NIOCore
import NIOHTTP1
import Values

/// The response to a call.
package struct Answer: Sendable {
    /// Produces a body by passing each piece to its argument.
    package typealias Producer = @Sendable (_ write: ([UInt8]) async throws -> Void) async throws -> Void

    package enum Body: Sendable {
        case none
        case bytes(contentType: String, [UInt8])
        /// A streamed body. A thrown error aborts the connection, so that a client cannot mistake a partial body for a
        /// complete one.
        case stream(contentType: String, Producer)
    }

    package var status: Int
    package var headers: [(name: String, value: String)] = []
    package var body: Body

    /// The body, unless it is streamed.
    package var bytes: [UInt8] {
        switch body {
        case .bytes(_, let bytes): bytes
        case .none, .stream: []
        }
    }

    package static let noContent = Answer(status: 204, body: .none)

    package static func json(capacity: Int = 512, _ body: (inout JSONWriter) -> Void) -> Answer {
        var writer = JSONWriter(capacity: capacity)
        writer.object(body)
        return Answer(status: 200, body: .bytes(contentType: "application/json", writer.bytes))
    }

    package static func text(_ status: Int = 200, _ contentType: String, _ bytes: [UInt8]) -> Answer {
        Answer(status: status, body: .bytes(contentType: contentType, bytes))
    }

    package static func stream(_ contentType: String, _ body: @escaping Producer) -> Answer {
        Answer(status: 200, body: .stream(contentType: contentType, body))
    }

    package init(status: Int, body: Body) {
        self.status = status
        self.body = body
    }

    package init(_ status: Int, _ model: some Shaped) {
        self.init(status: status, body: .bytes(contentType: "application/json", model.jsonBytes))
    }

    package init(_ problem: HTTPProblem) {
        status = problem.status
        body = .bytes(contentType: HTTPProblem.contentType, problem.json)
        headers = problem.headerFields
    }

    /// A stream that ends with the ``EndMark`` that its client has sent. Other answers state their length.
    package func ending(with mark: String) -> Answer {
        guard case .stream(let type, let produce) = body, EndMark.isValid(mark) else { return self }
        var answer: Answer = with(EndMark.field, mark)
        if let place = headers.firstIndex(where: { $0.name == Self.lengthField }),
            let length = Int(headers[place].value)
        {
            answer.headers[place].value = String(length + mark.utf8.count)
        }
        answer.body = .stream(contentType: type) { write in
            try await produce(write)
            try await write(Array(mark.utf8))
        }
        return answer
    }

    package func with(_ name: String, _ value: String) -> Answer {
        var answer = self
        answer.headers.append((name, value))
        return answer
    }
}

// MARK: HTTP/1.1

extension Answer {
    /// A stream with this field is sent as it is, without chunks.
    package static let lengthField: String = "Content-Length"

    var hasLength: Bool { headers.contains { $0.name == Self.lengthField } }
    var closesConnection: Bool { headers.contains { $0.name == "Connection" } }

    /// `false` for a stream that has neither a length nor an end mark.
    package var showsItsEnd: Bool {
        guard case .stream = body else { return true }
        return hasLength || headers.contains { $0.name == EndMark.field }
    }

    /// The status line, the fields, and the body unless it is streamed (RFC 9112).
    func wireBytes(to request: RequestHead?, node: String, date: Timestamp, isLast: Bool) -> ByteBuffer {
        let (content, isVersion10) = (request?.method == .HEAD ? [] : bytes, request?.isVersion10 == true)
        var text = ByteWriter(capacity: 512 + content.count)
        text.raw(isVersion10 ? "HTTP/1.0 " : "HTTP/1.1 ")
        text.raw(status == 200 ? "200 OK" : "\(status) \(HTTPResponseStatus(statusCode: status).reasonPhrase)")
        for (name, value) in headers where name != "Connection" { text.line(name, value) }
        text.line("X-Dmcheck-Node", node)
        text.line("Date", date.httpDate)
        if isLast { text.line("Connection", "close") }
        switch body {
        case .none: if status != 204 { text.line("Content-Length", "0") }
        case .bytes(let type, let bytes):
            text.line("Content-Type", type)
            text.line("Content-Length", String(bytes.count))
        case .stream(let type, _):
            text.line("Content-Type", type)
            if !isVersion10, request?.method != .HEAD, !hasLength { text.line("Transfer-Encoding", "chunked") }
        }
        text.raw("\r\n\r\n")
        text.raw(content)
        return text.withBytes { ByteBuffer(bytes: $0) }
    }
}

extension ByteWriter {
    /// Starts a new line with a field. A field that could end the line is left out.
    fileprivate mutating func line(_ name: String, _ value: String) {
        guard name.isValidFieldText, value.isValidFieldText else { return }
        raw("\r\n")
        raw(name)
        raw(": ")
        raw(value)
    }
}
