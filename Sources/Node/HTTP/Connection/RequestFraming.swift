import NIOHTTP1

/// Checks that a request head is unambiguous (RFC 9112, sections 6.3 and 3.2).
///
/// The decoder already rejects `Content-Length` with `Transfer-Encoding`, duplicate lengths, bad chunks and folded
/// fields.
enum RequestFraming {
    /// - Returns: why the head is ambiguous, or `nil`.
    static func objection(to head: HTTPRequestHead) -> String? {
        guard head.version == .http1_1 || head.version == .http1_0 else {
            return "The version must be HTTP/1.1 or HTTP/1.0."
        }
        if let field = head.headers.first(where: { !isASCII($0.value) && interpreted.contains($0.name.lowercased()) }) {
            return "The field \(field.name) holds a character that is not ASCII."
        }
        let codings = head.headers["Transfer-Encoding"]
        if !codings.isEmpty {
            guard head.version == .http1_1 else { return "HTTP/1.0 does not support Transfer-Encoding." }
            guard codings.count == 1, codings[0].lowercased() == "chunked" else {
                return "Only Transfer-Encoding: chunked is supported."
            }
            guard !head.headers.contains(name: "Content-Length") else {
                return "There is both a Content-Length and a Transfer-Encoding."
            }
        }
        let lengths = head.headers["Content-Length"]
        guard lengths.count <= 1 else { return "There is more than one Content-Length." }
        if let length = lengths.first {
            guard (1...18).contains(length.utf8.count), length.utf8.allSatisfy({ $0 &- UInt8(ascii: "0") < 10 }) else {
                return "The Content-Length is not a number."
            }
        }
        let hosts = head.headers["Host"]
        guard hosts.count <= 1, hosts.count == 1 || head.version == .http1_0 else {
            return "There must be exactly one Host."
        }
        if let host = hosts.first, host.utf8.contains(where: { $0 <= 0x20 || $0 == 0x2F || $0 == 0x40 || $0 >= 0x7F }) {
            return "The Host header is invalid."
        }
        return targetObjection(head)
    }

    /// Fields whose values are compared as strings, and so must be ASCII. Comparing 8 KiB of combining marks takes a
    /// thousand times as long as reading them.
    private static let interpreted: Set = [
        "connection", "content-encoding", "expect", "transfer-encoding", "upgrade",
    ]

    private static func isASCII(_ text: String) -> Bool { text.utf8.allSatisfy { $0 < 0x80 } }

    private static func targetObjection(_ head: HTTPRequestHead) -> String? {
        guard head.uri.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "#") }) else {
            return "The request target holds a character that must be percent-encoded."
        }
        switch head.method {
        case .CONNECT: return "This is not a proxy."
        case .OPTIONS where head.uri == "*": return nil
        default:
            return head.uri.hasPrefix("/") || head.uri.hasPrefix("http://") || head.uri.hasPrefix("https://")
                ? nil : "The request target must be a path."
        }
    }

    /// Whether the connection closes after this request: HTTP/1.0, `Connection: close` or a protocol upgrade.
    static func isLast(_ head: HTTPRequestHead) -> Bool {
        head.version == .http1_0 || !head.isKeepAlive || head.headers.contains(name: "Upgrade")
    }
}
