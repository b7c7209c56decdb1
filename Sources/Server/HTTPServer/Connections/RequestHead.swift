import Coding
import NIOHTTP1
import Values

/// The head of a request: its method, its target and the fields that the node uses.
///
/// A field that appears twice has both values, joined by a comma (RFC 9110, section 5.3).
package struct RequestHead: Sendable {
    package let method: HTTPMethod
    /// The path with the query.
    package let target: String
    package private(set) var authorization, contentType, idempotencyKey, traceparent: String?
    package private(set) var contentEncoding, endMark, origin: String?
    package private(set) var contentLength: Int?
    /// The values of `X-Forwarded-For`, in order.
    private(set) var forwardedFor: [String] = []
    private(set) var isVersion10 = false
    /// Whether the connection closes after this request: HTTP/1.0, `Connection: close` or a protocol upgrade.
    private(set) var isLast = false
    private var host, cookies, fetchSite, accept: String?
    private var isChunked = false
    private var expectsContinue = false
    private var hasProxyField = false

    /// Checks that the head is unambiguous (RFC 9112, sections 6.3 and 3.2). The decoder has already rejected bad
    /// chunks and folded fields.
    package init(_ head: HTTPRequestHead) throws(HTTPProblem) {
        (method, target, isVersion10) = (head.method, head.uri, head.version == .http1_0)
        guard isVersion10 || head.version == .http1_1 else {
            throw .invalidRequest("The version must be HTTP/1.1 or HTTP/1.0.")
        }
        for (name, value) in head.headers { try read(FieldName(text: name), value) }
        if isVersion10 || !head.isKeepAlive { isLast = true }
        guard !isChunked || contentLength == nil else {
            throw .invalidRequest("There is both a Content-Length and a Transfer-Encoding.")
        }
        guard host != nil || isVersion10 else { throw Self.missingOrRepeatedHost }
        try checkTarget()
    }

    /// The target without its query, for the log.
    package var path: Substring { target.prefix { $0 != "?" } }

    /// Whether a body follows.
    package var hasBody: Bool { isChunked || (contentLength ?? 0) > 0 }

    /// Whether the client waits for `100 Continue` before it sends the body.
    var waitsForContinue: Bool { hasBody && expectsContinue }

    /// Whether a loopback request is really local. Rejects a foreign `Host` (DNS rebinding) and proxy fields.
    package var isDirect: Bool {
        guard let host, !hasProxyField else { return false }
        let name = host.hasPrefix("[") ? host.dropFirst().prefix { $0 != "]" } : host.prefix { $0 != ":" }
        return InternetAddress.isLoopback(host: name)
    }

    /// Whether a proxy has left its traces. HTTP/1.0 needs no `Host`. A client that wants the cluster's own certificate
    /// gives a name that no proxy can have (RFC 6761).
    package var isThroughProxy: Bool {
        hasProxyField || !isDirect && host?.prefix { $0 != ":" }.hasSuffix(".invalid") == false
    }

    /// Whether a browser opens the target as a page.
    package var wantsPage: Bool { accept?.utf8.starts(with: "text/html".utf8) == true }

    package func cookie(named name: String) -> String? {
        let start: [UInt8] = Array("\(name)=".utf8)
        return cookies?.utf8.split { $0 == UInt8(ascii: ";") || $0 == UInt8(ascii: ",") || $0 == 0x20 }
            .first { $0.starts(with: start) }.map { String(decoding: $0.dropFirst(start.count), as: UTF8.self) }
    }

    package var hasCookies: Bool { cookies != nil }

    /// Whether a browser says that a page of this server has sent the request. No page can set these fields.
    ///
    /// - Parameter proxy: the origin of a proxy in front, which may have changed `Host`.
    package func isFromOwnPage(behind proxy: String?) -> Bool {
        if let fetchSite { return fetchSite.utf8.elementsEqual("same-origin".utf8) }
        guard let origin, let host else { return false }
        return ["https://\(host)", "http://\(host)", proxy].contains { $0?.utf8.elementsEqual(origin.utf8) == true }
    }

    private static let missingOrRepeatedHost = HTTPProblem.invalidRequest("There must be exactly one Host.")

    private mutating func read(_ name: FieldName, _ value: String) throws(HTTPProblem) {
        switch name {
        case "authorization": authorization.join(value)
        case "content-type": contentType.join(value)
        case "idempotency-key": idempotencyKey.join(value)
        case "accept": accept = value
        case "dmcheck-end-mark": endMark = value
        case "cookie": cookies.join(value)
        case "origin": origin.join(value)
        case "sec-fetch-site": fetchSite.join(value)
        case "traceparent": traceparent.join(value)
        case "content-encoding": contentEncoding.join(try name.requireASCII(value))
        case "expect": expectsContinue = try name.requireASCII(value).trimmingBlanks.lowercased() == "100-continue"
        case "connection": try name.requireASCII(value)
        case "upgrade":
            try name.requireASCII(value)
            isLast = true
        case "transfer-encoding":
            guard !isVersion10 else { throw .invalidRequest("HTTP/1.0 does not support Transfer-Encoding.") }
            guard !isChunked, try name.requireASCII(value).lowercased() == "chunked" else {
                throw .invalidRequest("Only Transfer-Encoding: chunked is supported.")
            }
            isChunked = true
        case "content-length":
            guard contentLength == nil else { throw .invalidRequest("There is more than one Content-Length.") }
            guard (1...18).contains(value.utf8.count), value.utf8.allSatisfy({ $0 &- UInt8(ascii: "0") < 10 }) else {
                throw .invalidRequest("The Content-Length is not a number.")
            }
            contentLength = Int(value)
        case "host":
            guard host == nil else { throw Self.missingOrRepeatedHost }
            guard !value.utf8.contains(where: { $0 <= 0x20 || $0 == 0x2F || $0 == 0x40 || $0 >= 0x7F }) else {
                throw .invalidRequest("The Host header is invalid.")
            }
            host = value
        case "x-forwarded-for":
            forwardedFor.append(value)
            hasProxyField = true
        case "x-forwarded-host", "x-forwarded-proto", "x-real-ip", "forwarded", "via": hasProxyField = true
        default: return
        }
    }

    private func checkTarget() throws(HTTPProblem) {
        guard target.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "#") }) else {
            throw .invalidRequest("The request target holds a character that must be percent-encoded.")
        }
        guard method != .CONNECT else { throw .invalidRequest("This is not a proxy.") }
        guard
            target.utf8.first == UInt8(ascii: "/") || target.hasPrefix("http://") || target.hasPrefix("https://")
                || method == .OPTIONS && target == "*"
        else { throw .invalidRequest("The request target must be a path.") }
    }
}

/// The name of a header field. It matches a lower-case literal, whatever its own case.
private struct FieldName {
    let text: String

    @inline(__always)
    static func ~= (known: StaticString, name: FieldName) -> Bool {
        name.text.utf8.count == known.utf8CodeUnitCount
            && known.withUTF8Buffer { known in name.text.withBytes { $0.elementsEqual(known) { $0 | 0x20 == $1 } } }
    }

    /// Refuses non-ASCII header values before they are compared as strings. Comparing 8 KiB of combining marks takes a
    /// thousand times as long as reading them.
    @discardableResult
    func requireASCII(_ value: String) throws(HTTPProblem) -> String {
        guard value.utf8.allSatisfy({ $0 < 0x80 }) else {
            throw .invalidRequest("The field \(text) holds a character that is not ASCII.")
        }
        return value
    }
}

extension String? {
    fileprivate mutating func join(_ value: String) {
        self = map { "\($0), \(value.trimmingBlanks)" } ?? value.trimmingBlanks
    }
}

extension String {
    /// The decoder leaves blanks at the end of a value.
    fileprivate var trimmingBlanks: String {
        let isText = { (byte: UInt8) in byte != 0x20 && byte != 0x09 }
        if utf8.last.map(isText) ?? true { return self }
        return utf8.lastIndex(where: isText).map { String(decoding: utf8[...$0], as: UTF8.self) } ?? ""
    }

    /// Whether the text can stand in a header field without ending it.
    package var isValidFieldText: Bool { withBytes { !$0.contains { $0 < 0x20 && $0 != 0x09 } } }
}
