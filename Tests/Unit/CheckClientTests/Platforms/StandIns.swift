import CheckClient
import Foundation

/// The clock of the stand-ins. It is years from the real one, so a checker has to go by their `Date` header.
enum PlatformTime {
    static let seconds = 1_700_000_000
    static let header = "Tue, 14 Nov 2023 22:13:20 GMT"
}

/// X's user look-up, lists and token endpoint, modelled on its OpenAPI document (2.167) and RFC 6749.
///
/// The beginning of a name says what kind of account it is. `listN` has the id N, N followers and N + 1 followings.
/// Nobody has the id 404.
actor XStandIn: PlatformAPI {
    private(set) var lookups = 0
    /// Users on the pages that were served.
    private(set) var listed = 0
    /// Tokens issued so far. Only `access-N` and `refresh-N` of the latest are valid, and the app's token `app`.
    private(set) var generation = 0
    /// How often it was asked who is signed in. That has a rate limit of its own, and meets no fault.
    private(set) var viewerRequests = 0
    private let viewer: String
    private var isExpired = false
    private var remaining: Int
    private var faults: [PlatformResponse]
    private var authorization: [String: String] = [:]

    /// - Parameter faults: The answers to the first requests.
    init(
        remaining: Int = 900, faults: [PlatformResponse] = [],
        viewer: String =
            #"{"data":{"id":"1","username":"me","verified":false,"verified_type":"none","subscription_type":"None"}}"#
    ) {
        self.viewer = viewer
        self.remaining = remaining
        self.faults = faults
    }

    func openWindow(requests: Int) { remaining = requests }

    func fail(with response: PlatformResponse) { faults.append(response) }

    func expireToken() { isExpired = true }

    /// The user opens the login page; returns its query.
    func authorize(_ address: String) -> [String: String] {
        authorization = queryFields(address).compactMapValues(\.first)
        return authorization
    }

    func close() {}

    func send(_ request: PlatformRequest) -> PlatformResponse {
        if request.target == "/2/users/me?user.fields=verified,verified_type,subscription_type" {
            viewerRequests += 1
            guard request.token != "app" else {
                return answer(403, #"{"type":"https://api.twitter.com/2/problems/unsupported-authentication"}"#)
            }
            return PlatformResponse(status: 200, body: viewer)
        }
        if !faults.isEmpty { return faults.removeFirst() }
        if request.target == "/2/oauth2/token", let form = request.form {
            return issueToken(queryFields("?" + form).compactMapValues(\.first))
        }
        guard request.token == "app" || (request.token == "access-\(generation)" && !isExpired) else {
            return answer(401, #"{"title":"Unauthorized","type":"about:blank","status":401,"detail":"Unauthorized"}"#)
        }
        guard remaining > 0 else { return answer(429, #"{"title":"Too Many Requests","status":429}"#) }
        remaining -= 1
        let query = queryFields(request.target).mapValues { $0.joined().components(separatedBy: ",") }
        if let path = request.target.prefixMatch(of: #//2/users/(\d+)/(followers|following)\?/#), let id = Int(path.1) {
            return page(of: path.2 == "followers" ? id : id + 1, query.compactMapValues(\.first))
        }
        let ids = request.target.hasPrefix("/2/users?") ? query["ids"] : nil
        let usernames = request.target.hasPrefix("/2/users/by?") ? query["usernames"] : nil
        guard let names = usernames ?? ids?.map({ $0 == "404" ? $0 : "list" + $0 }), names.count <= 100 else {
            return answer(400, #"{"title":"Invalid Request"}"#)
        }
        lookups += 1
        let fields = (query["user.fields"] ?? []).filter { request.token != "app" || $0 == "protected" }
        let data = names.reversed().filter { error($0) == nil }.map { account($0, fields: fields) }
        let lists = [("data", data), ("errors", names.compactMap(error))].filter { !$0.1.isEmpty }
        let members = lists.map { "\"\($0.0)\":[\($0.1.joined(separator: ","))]" }
        return answer(200, "{\(members.joined(separator: ","))}")
    }

    private func page(of total: Int, _ query: [String: String]) -> PlatformResponse {
        let start = Int(query["pagination_token"]?.dropFirst(16) ?? "0")
        guard let start, let size = Int(query["max_results"] ?? "100"), (1...1000).contains(size) else {
            return answer(400, #"{"title":"Invalid Request"}"#)
        }
        let end = min(total, start + size)
        listed += end - start
        let users = (start..<end).map { #"{"id":"\#($0 + 5_000_000)","name":"N","username":"u\#($0)"}"# }
        let data = users.isEmpty ? "" : #""data":[\#(users.joined(separator: ","))],"#
        let next = end < total ? #","next_token":"ABCDEFGHIJKLMNOP\#(end)""# : ""
        return answer(200, #"{\#(data)"meta":{"result_count":\#(users.count)\#(next)}}"#)
    }

    private func account(_ name: String, fields: [String]) -> String {
        var values = ["protected": "\(name.contains("locked"))"]
        if !name.hasPrefix("blank") { values["receives_your_dm"] = "\(name.hasPrefix("open"))" }
        if name.contains("fan") { values["connection_status"] = #"["followed_by"]"# }
        if name.contains("idol") { values["connection_status"] = #"["following"]"# }
        let size = Int(name.trimmingPrefix("list"))
        values["public_metrics"] = size.map { #"{"followers_count":\#($0),"following_count":\#($0 + 1)}"# }
        let extra = values.filter { fields.contains($0.key) }.map { ",\"\($0.key)\":\($0.value)" }.joined()
        return #"{"id":"\#(size ?? 9_007_199_254_740_993)","name":"N","username":"\#(name.uppercased())"\#(extra)}"#
    }

    private func error(_ name: String) -> String? {
        let start = #"{"value":"\#(name)","type":"https://api.twitter.com/2/problems/"#
        switch name.prefix(4) {
        case "gone", "404":
            return start + #"resource-not-found","title":"Not Found Error","#
                + #""detail":"Could not find user with usernames: [\#(name)]."}"#
        case "bann":
            return start + #"resource-not-found","title":"Forbidden","detail":"User has been suspended: [\#(name)]."}"#
        case "fail": return start + #"internal-error","title":"Internal Error","detail":"Something is broken."}"#
        default: return nil
        }
    }

    private func issueToken(_ form: [String: String]) -> PlatformResponse {
        let isRefresh = form["grant_type"] == "refresh_token" && form["refresh_token"] == "refresh-\(generation)"
        let isLogin =
            form["grant_type"] == "authorization_code" && form["code"] == "the code"
            && form["redirect_uri"] == authorization["redirect_uri"]
            && XLogin.challenge(for: form["code_verifier"] ?? "") == authorization["code_challenge"]
        guard form["client_id"] == "my:app", isRefresh || isLogin else {
            return answer(400, #"{"error":"invalid_request","error_description":"The token was invalid."}"#)
        }
        generation += 1
        isExpired = false
        return answer(
            200, #"{"expires_in":7200,"access_token":"access-\#(generation)","refresh_token":"refresh-\#(generation)"}"#
        )
    }

    private func answer(_ status: Int, _ body: String) -> PlatformResponse {
        let headers = [
            "date": PlatformTime.header, "x-rate-limit-limit": "900", "x-rate-limit-remaining": "\(remaining)",
            "x-rate-limit-reset": "\(PlatformTime.seconds + 600)",
        ]
        return PlatformResponse(status: status, headers: headers, body: body)
    }
}

/// Bluesky's profiles and lists, modelled on their lexicons.
///
/// The account `NAME.example` has the DID `did:plc:NAME`, and its name says what kind of account it is. Each has 350
/// followers and follows 2. The first entry of a list has a broken handle, and the second hundred is hidden
/// and mostly not counted.
actor BlueskyStandIn: PlatformAPI {
    private(set) var requests = 0
    private let faults: [Int: PlatformResponse]

    /// - Parameter faults: Answers by the number of the request, from 1.
    init(faults: [Int: PlatformResponse] = [:]) { self.faults = faults }

    func close() {}

    func send(_ request: PlatformRequest) -> PlatformResponse {
        requests += 1
        if let fault = faults[requests] { return fault }
        let query = queryFields(request.target)
        guard !query.values.joined().contains(where: { $0.hasSuffix(".1") }) else {
            return refusal("InvalidRequest", "Error: actor must be a valid did or a handle")
        }
        if request.target.hasPrefix("/xrpc/app.bsky.actor.getProfiles?"), let actors = query["actors"],
            actors.count <= 25
        {
            let profiles = actors.reversed().compactMap(profile).joined(separator: ",")
            return PlatformResponse(status: 200, body: #"{"profiles":[\#(profiles)]}"#)
        }
        for (list, total) in [("Followers", 350), ("Follows", 2)]
        where request.target.hasPrefix("/xrpc/app.bsky.graph.get\(list)?") {
            return page(list.lowercased(), of: total, query.compactMapValues(\.first))
        }
        guard request.target.hasPrefix("/xrpc/app.bsky.actor.getProfile?"), let actor = query["actor"]?.first else {
            return refusal("InvalidRequest", "Error: invalid parameters")
        }
        if let profile = profile(actor) { return PlatformResponse(status: 200, body: profile) }
        switch name(actor) {
        case "banned": return refusal("AccountTakedown", "Account has been suspended")
        case "left": return refusal("AccountDeactivated", "Account is deactivated")
        default: return refusal("InvalidRequest", "Profile not found")
        }
    }

    private func page(_ list: String, of total: Int, _ query: [String: String]) -> PlatformResponse {
        guard let subject = query["actor"].flatMap(profile), let size = Int(query["limit"] ?? "50"), size <= 100,
            let start = Int(query["cursor"]?.trimmingPrefix("a&b=") ?? "0")
        else { return refusal("InvalidRequest", "Error: invalid parameters") }
        let end = min(total, start + size)
        let actors = (start..<end).filter { !(100..<200).contains($0) }.map { number in
            #"{"did":"did:plc:u\#(number)","handle":"\#(number == 0 ? "handle.invalid" : "u\(number).example")"}"#
        }
        // The end shows only in an empty page without a cursor.
        let cursor = start < total ? #","cursor":"a&b=\#(end)""# : ""
        return PlatformResponse(
            status: 200, body: #"{"subject":\#(subject),"\#(list)":[\#(actors.joined(separator: ","))]\#(cursor)}"#)
    }

    private func name(_ actor: String) -> String {
        actor.lowercased().replacing("did:plc:", with: "").replacing(".example", with: "")
    }

    private func profile(_ actor: String) -> String? {
        let name = name(actor)
        guard ["all", "none", "following", "plain", "broken"].contains(name) else { return nil }
        let (handle, allowed) = name == "broken" ? ("handle.invalid", "all") : ("\(name).example", name)
        let chat = name == "plain" ? "" : #","associated":{"chat":{"allowIncoming":"\#(allowed)"}}"#
        return #"{"did":"did:plc:\#(name)","handle":"\#(handle)","followersCount":260,"followsCount":2\#(chat)}"#
    }

    private func refusal(_ error: String, _ message: String) -> PlatformResponse {
        PlatformResponse(status: 400, body: #"{"error":"\#(error)","message":"\#(message)"}"#)
    }
}

func queryFields(_ address: String) -> [String: [String]] {
    Dictionary(grouping: URLComponents(string: address)?.queryItems ?? [], by: \.name)
        .mapValues { $0.compactMap(\.value) }
}

/// The results of one run of a platform's checker, and how it ended.
struct PlatformRun {
    var lines: [CheckerLine] = []
    var failure: PlatformFailure?

    init(_ checker: some Checker, _ names: String...) async throws {
        try await self.init(checker, users: names.map { UserReference(screenName: $0) })
    }

    init(_ checker: some Checker, users: [UserReference]) async throws {
        let (said, feed) = AsyncStream.makeStream(of: CheckerLine.self)
        do {
            try await checker.check(users) { feed.yield($0) }
        } catch let error as PlatformFailure {
            failure = error
        }
        feed.finish()
        for await line in said { lines.append(line) }
    }

    var results: [CheckResult] { lines.compactMap { if case .result(let result) = $0 { result } else { nil } } }
    var verdicts: [Verdict] { results.map(\.verdict) }
    var isTemporaryFailure: Bool { if case .temporary = failure { true } else { false } }
    /// Empty unless the failure is permanent.
    var finalReason: String { if case .permanent(let reason, _) = failure { reason } else { "" } }
}
