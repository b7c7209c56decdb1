import Coding

/// A client's HTTP request, forwarded unparsed to another node.
package struct ForwardedCall: Sendable, Equatable {
    package var method: String
    /// The path, including the query.
    package var path: String
    /// The headers that routes use.
    package var headers: [(name: String, value: String)]
    /// The client's address.
    package var peer: String
    package var body: [UInt8]

    package init(
        method: String, path: String, headers: [(name: String, value: String)], peer: String, body: [UInt8]
    ) {
        self.method = method
        self.path = path
        self.headers = headers
        self.peer = peer
        self.body = body
    }

    package static func == (left: ForwardedCall, right: ForwardedCall) -> Bool { left.encoded() == right.encoded() }
}

/// The result of forwarding a call.
package enum ForwardedAnswer: Sendable {
    case answered(status: Int, headers: [(name: String, value: String)], contentType: String?, body: [UInt8])
    /// The call was not executed: it could not be sent, or the other node is not the leader or is overloaded.
    case notExecuted
    /// The link broke or the call was cancelled. The outcome is unknown.
    case lost
    /// The call timed out or the node stopped responding. The outcome is unknown.
    case silent
}

/// Identifies a forwarded call. The forwarding node assigns it.
package struct CallNumber: Hashable, Sendable {
    package let rawValue: UInt64

    package var bytes: [UInt8] { rawValue.encoded(.fixedWidth) }

    /// Reads a call number from the start of `bytes`.
    package static func take(from bytes: [UInt8]) -> (CallNumber, rest: [UInt8])? {
        var reader = ByteReader(bytes, .fixedWidth)
        return try? (CallNumber(rawValue: reader.take()), reader.rest())
    }
}

extension ForwardedCall: FixedLayout {
    package func write(to writer: inout ByteWriter) {
        writer.put(method, path, peer)
        writer.headers(headers)
        writer.raw(body)
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        (method, path, peer) = try (reader.take(), reader.take(), reader.take())
        headers = try reader.headers()
        body = reader.rest()
    }
}

extension ForwardedAnswer: FixedLayout {
    private enum Tag: UInt8, CaseTag { case notExecuted = 1, answered }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .notExecuted, .lost, .silent: writer.put(Tag.notExecuted)
        case .answered(let status, let headers, let contentType, let body):
            writer.put(Tag.answered, UInt16(truncatingIfNeeded: status), contentType ?? "")
            writer.headers(headers)
            writer.raw(body)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .notExecuted: self = .notExecuted
        case .answered:
            let (status, type) = try (Int(reader.take(UInt16.self)), reader.take(String.self))
            guard (200...599).contains(status) else { throw .malformed("status \(status)") }
            self = try .answered(
                status: status, headers: reader.headers(), contentType: type.isEmpty ? nil : type, body: reader.rest())
        }
    }
}

extension ByteWriter {
    /// Writes a one-byte count and the first 255 headers.
    fileprivate mutating func headers(_ headers: [(name: String, value: String)]) {
        byte(UInt8(clamping: headers.count))
        for header in headers.prefix(255) { put(header.name, header.value) }
    }
}

extension ByteReader {
    fileprivate mutating func headers() throws(CodingError) -> [(name: String, value: String)] {
        try (0..<byte()).map { _ throws(CodingError) in try (take(), take()) }
    }
}
