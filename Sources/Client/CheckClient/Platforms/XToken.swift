import Files
import Foundation

/// A user's OAuth 2.0 token for X, with what is needed to refresh it.
package struct XToken: Codable, Hashable, Sendable {
    package var accessToken: String
    package var refreshToken: String?
    package var clientID: String?
    /// Seconds since 1970.
    package var expiresAt: Double?

    private enum CodingKeys: String, CodingKey {
        case accessToken = "access_token"
        case refreshToken = "refresh_token"
        case clientID = "client_id"
        case expiresAt = "expires_at"
    }

    static func remedy(for file: String) -> String {
        "get a new token with: dmcheck login x --client-id ID --checker-token-file \(file.shellWord)"
    }

    var canRefresh: Bool { refreshToken != nil && clientID != nil }

    func isExpired(at now: Date) -> Bool { expiresAt.map { $0 <= now.timeIntervalSince1970 } ?? false }

    /// Exchanges an authorization code or a refresh token for a token (RFC 6749, sections 4.1.3 and 6).
    static func request(
        grant: [(String, String)], clientID: String, at api: any PlatformAPI, now: Date
    ) async throws(PlatformFailure) -> XToken {
        let form = PlatformRequest.encode(grant + [("client_id", clientID)])
        let response: PlatformResponse
        do {
            response = try await api.send(PlatformRequest(target: "/2/oauth2/token", form: form))
        } catch {
            // Token requests are never charged.
            if case .permanent(let reason, _) = error { throw .permanent(reason) }
            throw .temporary(error.description)
        }
        if response.status == 429, let pause = response.rateLimitPause(prefix: "x-rate-limit") {
            throw .wait(seconds: pause)
        }
        let fields =
            response.decoded(as: [String: JSONValue].self)?.filter { $0.value != .null }.mapValues(\.text) ?? [:]
        if fields["error"] == "unauthorized_client" {
            throw .permanent(
                "X wants a client secret from this app; set its type to \"Native App\" in X's developer console, "
                    + "then log in again")
        }
        if [400, 401, 403].contains(response.status) {
            let reason = fields["error_description"] ?? fields["error"] ?? "status \(response.status)"
            throw .permanent(
                "X refuses to issue a token: the login has expired or is not valid (\(reason.prefix(200))); \(remedy(for: "FILE"))"
            )
        }
        guard response.status == 200, let accessToken = fields["access_token"] else {
            throw .temporary("X answers \(response.status) without a token")
        }
        let lifetime = fields["expires_in"].flatMap { Int($0) }
        return XToken(
            accessToken: accessToken, refreshToken: fields["refresh_token"], clientID: clientID,
            expiresAt: lifetime.map { now.timeIntervalSince1970.rounded(.down) + Double($0) })
    }
}

/// The file that holds an ``XToken`` as JSON, or only an access token as text.
///
/// X accepts each refresh token once. So the file is the only copy: it is read before every request, replaced
/// atomically, and refreshed under a lock (`FILE.lock`), which lets several processes share it.
package struct XTokenFile: Sendable {
    package let path: String

    package init(path: String) { self.path = path }

    /// Replacing a symbolic link instead of its target would leave a used refresh token there.
    private var target: String { Paths.resolved(path) }

    package func read() throws(PlatformFailure) -> XToken {
        guard let file = FileHandle(forReadingAtPath: target) else {
            throw .permanent("cannot read the token file \(path); \(XToken.remedy(for: path))")
        }
        defer { try? file.close() }
        let contents = (try? file.read(upToCount: Limits.tokenFileBytes)) ?? Data()
        let text = String(decoding: contents, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
        let token =
            text.hasPrefix("{") ? try? JSONCoding.decode(XToken.self, from: text.utf8) : XToken(accessToken: text)
        guard let token, !token.accessToken.isEmpty, token.accessToken.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else {
            throw .permanent("\(path) holds neither a token nor JSON with access_token; \(XToken.remedy(for: path))")
        }
        return token
    }

    /// Replaces the file. Only its owner can read it.
    package func write(_ token: XToken) throws(PlatformFailure) {
        do {
            try OpenFile<DiskError>.replace(target, with: JSONCoding.encode(token) + [UInt8(ascii: "\n")])
        } catch {
            throw writeFailure((error as? DiskError)?.code ?? EINVAL)
        }
    }

    /// Returns the successor of `stale`: from the file if another process has refreshed it, else from X.
    func refresh(_ stale: XToken, at api: any PlatformAPI, now: Date) async throws(PlatformFailure) -> XToken {
        let lock = open(target + ".lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0 else { throw writeFailure(errno) }
        defer { close(lock) }
        guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
            throw errno == EWOULDBLOCK ? .wait(seconds: 1) : writeFailure(errno)
        }
        defer { _ = flock(lock, LOCK_UN) }
        let stored = try read()
        guard stored == stale, let refreshToken = stored.refreshToken, let clientID = stored.clientID else {
            return stored
        }
        // Write once before refreshing, to detect a full disk while the refresh token is still valid.
        try write(stored)
        var fresh = try await XToken.request(
            grant: [("grant_type", "refresh_token"), ("refresh_token", refreshToken)], clientID: clientID, at: api,
            now: now)
        fresh.refreshToken = fresh.refreshToken ?? refreshToken
        try write(fresh)
        return fresh
    }

    private func writeFailure(_ code: Int32) -> PlatformFailure {
        let reason = String(cString: strerror(code))
        return .permanent("cannot write the token file \(path) (\(reason)); keep it in a folder that can be written")
    }
}
