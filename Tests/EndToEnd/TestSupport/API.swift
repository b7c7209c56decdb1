import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL

/// One answer, as it came over the wire.
package struct Answer: Sendable {
    package let status: Int
    package let headers: HTTPHeaders
    package let text: String
    package let json: JSON
    /// Whether an earlier attempt of the same call may have been applied.
    package var mayBeReplay = false

    /// The problem's slug, if the answer is an error.
    package var slug: String? {
        json["type"].string.flatMap { $0.hasPrefix("urn:dmcheck:problem:") ? String($0.dropFirst(20)) : nil }
    }
}

/// Calls a node over TLS as any other program would: paths, headers and JSON.
///
/// A node may refuse any call for a moment, such as during an election or after a pause of its process. So this client repeats
/// what the API calls safe to repeat. A test of refusals uses ``withoutRetries``.
package struct API: Sendable {
    package let http: HTTPClient
    package let base: String
    package let operatorToken: String
    /// The timeout of an attempt, and the time after which no further one begins.
    package let patience: TimeAmount
    private var retries = true

    /// Their 503 is an answer, and no refusal.
    private static let probes = ["/readyz", "/startupz"]

    package init(http: HTTPClient, base: String, operatorToken: String, patience: TimeAmount = .seconds(60)) {
        self.http = http
        self.base = base
        self.operatorToken = operatorToken
        self.patience = patience
    }

    /// A client that returns the first answer to each call.
    package var withoutRetries: API {
        var copy = self
        copy.retries = false
        return copy
    }

    package func call(
        _ method: HTTPMethod, _ path: String, token: String? = nil, body: JSON? = nil, headers: [(String, String)] = []
    ) async throws -> Answer {
        let bytes = try body.map { try JSONEncoder().encode($0) }
        return try await raw(
            method, path, token: token, body: bytes.map { ByteBuffer(bytes: $0) },
            headers: headers + (body == nil ? [] : [("content-type", "application/json")]))
    }

    package func raw(
        _ method: HTTPMethod, _ path: String, token: String? = nil, body: ByteBuffer? = nil,
        headers: [(String, String)] = []
    ) async throws -> Answer {
        var request = HTTPClientRequest(url: base + path)
        request.method = method
        if let token { request.headers.add(name: "authorization", value: "Bearer \(token)") }
        for (name, value) in headers { request.headers.add(name: name, value: value) }
        if let body { request.body = .bytes(body) }
        guard retries, !Self.probes.contains(where: path.hasPrefix) else { return try await attempt(request) }

        let route = path.prefix { $0 != "?" }
        if method == .POST, route == "/v1/leases", !request.headers.contains(name: "idempotency-key") {
            request.headers.add(name: "idempotency-key", value: UUID().uuidString)
        }
        let isUpload = method == .PUT && route.wholeMatch(of: #//v1/datasets/[^/]+/#) != nil
        let createsAnother = method == .POST && route.contains(/invites|join-tokens|operators|session|sign-in|rechecks/)
        return try await repeated(request, isIdempotent: isUpload ? path.contains("replace=true") : !createsAnother)
    }

    private func repeated(_ request: HTTPClientRequest, isIdempotent: Bool) async throws -> Answer {
        let deadline = NIODeadline.now() + patience
        var mayBeApplied = false
        while true {
            do {
                var answer = try await attempt(request)
                answer.mayBeReplay = mayBeApplied
                guard [503, 504].contains(answer.status), .now() < deadline else { return answer }

                if answer.json["outcome"] != "notApplied" { mayBeApplied = true }
                guard isIdempotent || !mayBeApplied else { return answer }
            } catch let error as HTTPClientError where [.connectTimeout, .tlsHandshakeTimeout].contains(error) {
                // Nothing was sent.
                guard .now() < deadline else { throw error }
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    private func attempt(_ request: HTTPClientRequest) async throws -> Answer {
        let response = try await http.execute(request, timeout: patience)
        let buffer = try await response.body.collect(upTo: 64 << 20)
        let text = String(buffer: buffer)
        let json = (try? JSON(data: Data(buffer.readableBytesView))) ?? .null
        return Answer(status: Int(response.status.code), headers: response.headers, text: text, json: json)
    }

    /// Makes a call as the operator.
    package func operate(_ method: HTTPMethod, _ path: String, _ body: JSON? = nil) async throws -> Answer {
        try await call(method, path, token: operatorToken, body: body)
    }
}

extension HTTPClient.Configuration {
    /// For calls to the nodes whose certificates are signed by the authority in this file.
    package init(authority: String) throws {
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(authority))
        self.init(tlsConfiguration: tls)
        httpVersion = .http1Only
        timeout.connect = .seconds(2)
        // The tests do their own retries.
        connectionPool.retryConnectionEstablishment = false
        connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 128
    }
}
