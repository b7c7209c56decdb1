import Foundation
import Values

extension PlatformTerms {
    /// The capability that a volunteer for this platform declares when it registers.
    package var capability: Capability {
        Capability(usersPerWindow: usersPerRequest * requestsPerWindow, windowSeconds: windowSeconds)
    }
}

/// Why a request to a platform gave no results. Checkers never sleep: the volunteer decides when to try again.
package enum PlatformFailure: Error, Hashable, CustomStringConvertible {
    /// Not a fault: the request may be repeated after this time.
    case wait(seconds: Double)
    /// A later attempt may succeed. `mayBeCharged`: the platform may have done the look-up.
    case temporary(String, mayBeCharged: Bool = false)
    /// No attempt will succeed until the volunteer does what the text says.
    case permanent(String, mayBeCharged: Bool = false)
    /// A permanent failure that affects only lists. Verdicts can still be looked up.
    case listsRefused(String)

    package var description: String {
        switch self {
        case .wait(let seconds): "the platform is busy; try again in \(Wording.duration(seconds: seconds))"
        case .temporary(let reason, _), .permanent(let reason, _), .listsRefused(let reason): reason
        }
    }

    var isWait: Bool { if case .wait = self { true } else { false } }

    package var mayBeCharged: Bool {
        switch self {
        case .wait, .listsRefused: false
        case .temporary(_, let mayBeCharged), .permanent(_, let mayBeCharged): mayBeCharged
        }
    }
}

/// A `GET`, or a `POST` if it has a form.
package struct PlatformRequest: Sendable {
    /// Path and query.
    package var target: String
    package var token: String?
    package var form: String?

    package init(target: String, token: String? = nil, form: String? = nil) {
        self.target = target
        self.token = token
        self.form = form
    }

    /// Fields as a query or as the body of a form.
    static func encode(_ fields: [(String, String)]) -> String {
        fields.map { "\($0.0)=\($0.1.percentEncoded)" }.joined(separator: "&")
    }
}

/// A platform's complete answer.
package struct PlatformResponse: Sendable {
    package let status: Int
    /// By name in lower case.
    package let headers: [String: String]
    package let body: String

    package init(status: Int, headers: [String: String] = [:], body: String) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// The body; `nil` if it is not JSON of this shape.
    func decoded<Value: Decodable>(as type: Value.Type) -> Value? { try? JSONCoding.decode(type, from: body.utf8) }

    /// Seconds until the next request is allowed; `nil` if the rate limit is not used up.
    ///
    /// - Parameter prefix: What the platform's headers have in front of `-remaining` and `-reset`.
    /// - Parameter refusals: How many answers in a row had the status 429 before this one.
    func rateLimitPause(prefix: String, after refusals: Int = 0) -> Double? {
        func number(_ name: String) -> Double? { headers[name].flatMap { Double($0) } }
        guard status == 429 || number("\(prefix)-remaining") == 0 else { return nil }
        // The reset time is by the platform's clock, which may differ from ours, and is rounded to seconds.
        let now = (headers["date"].flatMap(HTTPDate.moment) ?? Date()).timeIntervalSince1970
        let untilReset = number("\(prefix)-reset").map { $0 - now + 1 }
        let untilDate: Double? = headers["retry-after"].flatMap(HTTPDate.moment).map { $0.timeIntervalSince1970 - now }
        let stated = [untilReset, untilDate, number("retry-after")].compactMap(\.self).filter { $0 > 0 }.max()
        let doubled: Double = min(
            Limits.unstatedRateLimitSeconds * Double(1 << min(refusals, 10)), Limits.longestUnstatedRateLimitSeconds)
        // After a repeated refusal, wait at least for the back-off, because the stated time was too short.
        return min(max(stated ?? doubled, refusals > 0 ? doubled : 0), Limits.longestRateLimitSeconds)
    }
}

/// Sends requests to a platform. Tests replace it.
package protocol PlatformAPI: Sendable {
    func send(_ request: PlatformRequest) async throws(PlatformFailure) -> PlatformResponse
    func close() async
}

extension Platform {
    /// The platform's checker. The caller must close it.
    ///
    /// - Parameters:
    ///   - tokenFile: for a platform that needs a token.
    ///   - requestsPerSecond: replaces the published limit of a platform that is paced here.
    ///   - tellsTies: has results on X tell the follows between their accounts and the token's owner.
    ///   - readsOwner: whether it may pay X for reading the token's own account.
    package func checker(
        api: any PlatformAPI, tokenFile: String?, requestsPerSecond: Int?, tellsTies: Bool = false,
        readsOwner: Bool = true
    ) -> any Checker {
        switch self {
        case .x:
            XChecker(api: api, tokens: XTokenFile(path: tokenFile ?? ""), tellsTies: tellsTies, readsOwner: readsOwner)
        case .bluesky: BlueskyChecker(api: paced(api, requestsPerSecond), lookUpsAtOnce: Limits.lookUpsAtOnce)
        }
    }

    /// Creates the reader of the platform's groups, such as followers or lists. The caller must close it.
    ///
    /// - Parameter links: connects to the host of short links, if the platform has one.
    package func groupSource(
        api: any PlatformAPI, tokenFile: String?, requestsPerSecond: Int?, tellsTies: Bool = false,
        links: () throws -> any PlatformAPI
    ) rethrows -> any GroupSource {
        switch self {
        case .x: XGroups(XChecker(api: api, tokens: XTokenFile(path: tokenFile ?? ""), tellsTies: tellsTies))
        case .bluesky: BlueskyGroups(BlueskyChecker(api: paced(api, requestsPerSecond)), links: try links())
        }
    }

    private func paced(_ api: any PlatformAPI, _ requestsPerSecond: Int?) -> PacedPlatform {
        let terms: PlatformTerms = definition.terms
        let requests: Int = requestsPerSecond.map { $0 * terms.windowSeconds } ?? terms.requestsPerWindow
        return PacedPlatform(api, requests: requests, windowSeconds: terms.windowSeconds)
    }
}
