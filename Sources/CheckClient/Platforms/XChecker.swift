import Foundation

/// Looks accounts up at X with the volunteer's own token. One run is one request for up to 100 names.
package actor XChecker: Checker {
    private let api: any PlatformAPI
    private let tokens: XTokenFile
    private let now: @Sendable () -> Date
    /// Whether X has ever shown `receives_your_dm` to this checker.
    private var hasSeenField = false

    package init(api: any PlatformAPI, tokens: XTokenFile, now: @escaping @Sendable () -> Date = { Date() }) {
        self.api = api
        self.tokens = tokens
        self.now = now
    }

    package func close() async { await api.close() }

    package func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
        if let handle = users.first(where: { $0.screenName.contains(".") }) {
            throw PlatformFailure.permanent("\(handle.screenName) is not a name on X; use --checker bluesky")
        }
        let names = users.map(\.screenName.percentEncoded).joined(separator: ",")
        let response = try await get(
            "/2/users/by?usernames=\(names)&user.fields=protected,receives_your_dm,connection_status")
        let pause = response.rateLimitPause(prefix: "x-rate-limit")
        if let refusal = refusal(in: response) { throw PlatformFailure.permanent(refusal) }
        if let pause {
            if response.status == 429 { throw PlatformFailure.wait(seconds: pause) }
            say(.pause(seconds: pause))
        }
        guard response.status == 200 else { throw PlatformFailure.temporary("X answers \(response.status)") }
        guard let answer = response.decoded(as: Lookup.self) else {
            throw PlatformFailure.temporary("the answer of X is not the expected JSON", mayBeCharged: true)
        }
        try requireField(in: answer)
        answer.lines(for: users).forEach(say)
    }

    /// Sends a request. Refreshes the token first if it has expired, or afterwards if X refuses it.
    private func get(_ target: String) async throws -> PlatformResponse {
        let token = try tokens.read()
        if !token.canRefresh || !token.isExpired(at: now()) {
            let response = try await api.send(PlatformRequest(target: target, token: token.accessToken))
            guard response.status == 401, token.canRefresh else { return response }
        }
        // In a task that is never cancelled: X accepts a refresh token once, so its answer must reach the file.
        let fresh = try await Task { try await tokens.refresh(token, at: api, now: now()) }.value
        return try await api.send(PlatformRequest(target: target, token: fresh.accessToken))
    }

    /// The reason and the remedy, if X refuses in a way that waiting does not change.
    private func refusal(in response: PlatformResponse) -> String? {
        guard (400..<500).contains(response.status) else { return nil }
        let problem = response.decoded(as: XProblem.self)
        if response.status == 402 || problem?.isAboutCredit == true {
            return "the credit at X is used up; add credit or raise the cap in X's developer console, then start again"
        }
        let detail = (problem?.detail ?? problem?.title ?? "no reason given").prefix(200)
        switch response.status {
        case 401: return "X refuses the token in \(tokens.path): it has expired or was revoked; \(XToken.remedy)"
        case 403: return "X does not allow look-ups with this token (\(detail)); \(XToken.remedy)"
        default: return nil
        }
    }

    /// Throws if the token cannot see `receives_your_dm`: every further request would be paid for in vain.
    private func requireField(in answer: Lookup) throws(PlatformFailure) {
        let accounts = answer.data ?? []
        if accounts.contains(where: { $0.receivesYourDM != nil }) {
            hasSeenField = true
            return
        }
        // One account without the field says nothing about a token that has worked.
        guard accounts.count > (hasSeenField ? 1 : 0) else { return }
        if answer.errors?.contains(where: { $0.type?.hasSuffix("/field-hydration-failure") == true }) == true {
            throw .temporary("X failed to fill in receives_your_dm", mayBeCharged: true)
        }
        throw .permanent(
            "the token cannot see receives_your_dm: X shows it to a user's token, not to an app's; \(XToken.remedy)",
            mayBeCharged: true)
    }
}

/// The answer to `GET /2/users/by`.
private struct Lookup: Decodable {
    let data: [Account]?
    let errors: [XProblem]?

    /// A user that the answer does not explain gets no line, and is asked about again.
    func lines(for users: [UserReference]) -> [CheckerLine] {
        let accounts = Dictionary(grouping: data ?? []) { $0.username?.lowercased() }
        let problems = Dictionary(grouping: errors ?? []) { ($0.value ?? $0.resourceID)?.lowercased() }
        // X also leaves this field out if there is no connection, so only an error tells that it is not known.
        let lacksConnections = errors?.contains { $0.field == "connection_status" } ?? false
        return users.compactMap { user -> CheckerLine? in
            let name = user.screenName
            guard let account = accounts[name.lowercased()]?.first else {
                let verdict = problems[name.lowercased()]?.compactMap(\.verdict).first
                return verdict.map { .result(CheckResult(screenName: name, verdict: $0)) }
            }
            guard let isOpen = account.receivesYourDM, !(isOpen && lacksConnections && account.connections == nil)
            else { return .skipped(screenName: name) }
            let verdict: Verdict = isOpen ? .dm : account.protected == true ? .protected : .nonDM
            let follows = isOpen && account.connections?.contains("followed_by") == true
            return .result(
                CheckResult(
                    screenName: name, accountID: account.id, verdict: verdict, followsChecker: follows ? true : nil))
        }
    }
}

private struct Account: Decodable {
    let id: String?
    let username: String?
    let protected: Bool?
    let receivesYourDM: Bool?
    let connections: [String]?

    enum CodingKeys: String, CodingKey {
        case id, username, protected
        case receivesYourDM = "receives_your_dm"
        case connections = "connection_status"
    }
}

/// The body of a refusal, or an entry of `errors`.
private struct XProblem: Decodable {
    let type: String?
    let title: String?
    let detail: String?
    let field: String?
    let value: String?
    let resourceID: String?

    enum CodingKeys: String, CodingKey {
        case type, title, detail, field, value
        case resourceID = "resource_id"
    }

    /// Suspended and missing accounts have the same `type`; only the text tells them apart.
    var verdict: Verdict? {
        if detail?.contains("has been suspended") == true { return .suspended }
        return title == "Not Found Error" || detail?.hasPrefix("Could not find user") == true ? .nonexistent : nil
    }

    /// A usage cap comes with status 429, like the rate limit, but does not end with the window.
    var isAboutCredit: Bool {
        let text = [type, title, detail].compactMap(\.self).joined(separator: " ").lowercased()
        return ["credit", "usage-capped", "usagecap", "spend cap"].contains { text.contains($0) }
    }
}
