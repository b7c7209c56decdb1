import Foundation

import struct Values.AccountID
import enum Values.Platform

/// Looks accounts up at X with the volunteer's own token. One run is for up to 100 users, with one request for those
/// with an id and one for the others, or for one page of a list.
package actor XChecker: Checker {
    private let api: any PlatformAPI
    private let tokens: XTokenFile
    private let now: @Sendable () -> Date
    /// Whether X has ever shown `receives_your_dm` to this checker.
    private var hasSeenField = false
    /// Whether the volunteer's own account may be verified; `nil` until X was asked.
    private var isVerified: Bool?

    package init(api: any PlatformAPI, tokens: XTokenFile, now: @escaping @Sendable () -> Date = { Date() }) {
        self.api = api
        self.tokens = tokens
        self.now = now
    }

    private var remedy: String { XToken.remedy(for: tokens.path) }

    private var appTokenRefusal: String {
        "the token cannot see receives_your_dm: X shows it to a user's token, not to an app's; \(remedy)"
    }

    package func close() async { await api.close() }

    package func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
        if let handle = users.first(where: { $0.screenName.contains(".") }) {
            throw PlatformFailure.permanent("\(handle.screenName) is not a name on X; use --checker bluesky")
        }
        let isVerified: Bool = try await isViewerVerified()
        var byName: [UserReference] = users.filter { $0.knownID == nil }
        var wait: Double?
        for isByID in [true, false] {
            let batch: [UserReference] = isByID ? users.filter { $0.knownID != nil } : byName
            guard !batch.isEmpty else { continue }
            if let wait { throw PlatformFailure.wait(seconds: wait) }
            let response = try await get(
                Self.target(of: batch, byID: isByID) + "&user.fields=protected,receives_your_dm,connection_status")
            wait = try pause(after: response)
            if let wait { say(.pause(seconds: wait)) }
            let answer = try Lookup(response)
            try requireField(in: answer)
            for (user, line) in answer.lines(for: batch, byID: isByID, byVerified: isVerified) {
                if isByID, user.needsName(after: line) { byName.append(user) } else { say(line) }
            }
        }
    }

    private static func target(of users: [UserReference], byID: Bool) -> String {
        (byID ? "/2/users?ids=" : "/2/users/by?usernames=")
            + users.map { $0.key(byID: byID).percentEncoded }.joined(separator: ",")
    }

    /// Asks X once. Unless it says no, the answer is yes: a conditional result is safe.
    private func isViewerVerified() async throws -> Bool {
        struct Answer: Decodable { let data: Viewer? }
        if let isVerified { return isVerified }
        let response: PlatformResponse = try await get(
            "/2/users/me?user.fields=verified,verified_type,subscription_type")
        if response.status == 429 { _ = try pause(after: response) }
        guard response.status < 500 else { throw PlatformFailure.temporary("X answers \(response.status)") }
        // An app's token may look accounts up, so the look-up would be paid for.
        if response.status == 403, response.decoded(as: XProblem.self)?.isAboutAppToken == true {
            throw PlatformFailure.permanent(appTokenRefusal)
        }
        // The look-up gets the same refusal, and explains it.
        guard response.status == 200 else { return true }
        let answer: Bool = response.decoded(as: Answer.self)?.data?.mayBeVerified ?? true
        isVerified = answer
        return answer
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        guard let user = job.users.first else { return }
        try await read(job, of: user, byID: user.knownID != nil, say: say)
    }

    private func read(_ job: ListJob, of user: UserReference, byID: Bool, say: @Sendable (CheckerLine) async -> Void)
        async throws
    {
        let (name, direction) = (user.screenName, job.service.direction)
        let response = try await get(
            job.page.map { Self.target(of: $0, direction) }
                ?? Self.target(of: [user], byID: byID) + "&user.fields=protected,public_metrics")
        if job.page != nil, let line = Self.refusal(ofList: name, in: response) { return await say(line) }
        if let pause = try pause(after: response, isForList: true) { await say(.pause(seconds: pause)) }
        let answer = try Lookup(response)
        let line =
            try job.page.map { try answer.page(of: name, id: $0.accountID) }
            ?? answer.account(user, byID: byID, direction)
        guard let line else { return }
        guard job.page == nil, byID, user.needsName(after: line) else { return await say(line) }
        try await read(job, of: user, byID: false, say: say)
    }

    private static func target(of page: ListJob.Page, _ direction: ListDirection) -> String {
        let list = direction == .followers ? "followers" : "following"
        let token = page.cursor.map { "&pagination_token=\($0.percentEncoded)" } ?? ""
        return "/2/users/\(page.accountID.percentEncoded)/\(list)?max_results=\(page.size)\(token)"
    }

    /// The line for an error status that concerns only this list: its account has changed, or its cursor has expired.
    private static func refusal(ofList name: String, in response: PlatformResponse) -> CheckerLine? {
        guard [400, 401, 403, 404].contains(response.status) else { return nil }
        let problem = response.decoded(as: Lookup.self)?.errors?.first ?? response.decoded(as: XProblem.self)
        if let outcome = problem?.listOutcome { return .result(CheckResult(screenName: name, outcome: outcome)) }
        return response.status == 400 && problem?.isAboutCredit != true ? .skipped(screenName: name) : nil
    }

    /// The wait before the next request, if this one has used up the rate limit. Throws if X has refused this one.
    private func pause(after response: PlatformResponse, isForList: Bool = false) throws -> Double? {
        if let refusal = refusal(in: response, isForList: isForList) { throw refusal }
        let pause = response.rateLimitPause(prefix: "x-rate-limit")
        if response.status == 429, let pause { throw PlatformFailure.wait(seconds: pause) }
        return pause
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
    private func refusal(in response: PlatformResponse, isForList: Bool) -> PlatformFailure? {
        guard (400..<500).contains(response.status) else { return nil }
        let problem = response.decoded(as: XProblem.self)
        if response.status == 402 || problem?.isAboutCredit == true {
            return .permanent(
                "the credit at X is used up; add credit or raise the cap in X's developer console, then start again")
        }
        // A plan or a token may allow look-ups and no lists.
        func denial(_ reason: String) -> PlatformFailure { isForList ? .listsRefused(reason) : .permanent(reason) }
        if problem?.reason == "client-not-enrolled" {
            return denial(
                "the app has no access to \(isForList ? "lists in " : "")X's API; add it to a project that has a plan "
                    + "in X's developer console, then start again. A new login does not help")
        }
        let detail = (problem?.detail ?? problem?.title ?? "no reason given").prefix(200)
        switch response.status {
        case 401: return .permanent("X refuses the token in \(tokens.path): it has expired or was revoked; \(remedy)")
        case 403:
            let (work, scope): (String, String) = isForList ? ("lists", "follows.read") : ("look-ups", "users.read")
            return denial(
                "X does not allow \(work) with this token (\(detail)), they need the scope \(scope); \(remedy)")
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
        throw .permanent(appTokenRefusal, mayBeCharged: true)
    }
}

extension UserReference {
    /// What a request asks for.
    fileprivate func key(byID: Bool) -> String { (byID ? knownID?.text : nil) ?? screenName }

    /// Whether its id was not found, and may be one that a spreadsheet has rounded.
    fileprivate func needsName(after line: CheckerLine) -> Bool {
        guard case .result(let result) = line, result.verdict == .nonexistent else { return false }
        return knownID?.mayBeRounded == true && Platform.x.validName(screenName) != nil
    }
}

/// The answer to `GET /2/users` or `/2/users/by`, or a page of a list.
private struct Lookup: Decodable {
    struct Meta: Decodable {
        let next: String?
        let count: Int?

        enum CodingKeys: String, CodingKey {
            case next = "next_token"
            case count = "result_count"
        }
    }

    let data: [Account]?
    let errors: [XProblem]?
    let meta: Meta?

    init(_ response: PlatformResponse) throws(PlatformFailure) {
        guard response.status == 200 else { throw .temporary("X answers \(response.status)") }
        guard let answer = response.decoded(as: Lookup.self) else {
            throw .temporary("the answer of X is not the expected JSON", mayBeCharged: true)
        }
        self = answer
    }

    /// Whether a user's list can be read. A protected list is never read, even if the volunteer may see it.
    func account(_ user: UserReference, byID: Bool, _ direction: ListDirection) -> CheckerLine? {
        let (name, key) = (user.screenName, user.key(byID: byID).lowercased())
        guard let account = data?.first(where: { $0.key(byID: byID) == key }), let id = account.id
        else { return outcome(of: name) }
        guard account.protected != true else {
            return .result(CheckResult(screenName: name, accountID: id, outcome: .protected).named(account.name))
        }
        let size = direction == .followers ? account.metrics?.followers : account.metrics?.followings
        return .step(.account(id: id, size: size, name: account.name))
    }

    /// X omits `data` on an empty page. A failure must not be taken for one: it would end the list early.
    func page(of name: String, id: String) throws(PlatformFailure) -> CheckerLine {
        let accounts = data ?? []
        let next = meta?.next.flatMap { $0.isEmpty ? nil : $0 }
        if accounts.isEmpty {
            // The errors of a page can be about its entries. They then say nothing about the list's owner.
            let subjects = (errors ?? []).map { ($0.resourceID ?? $0.value ?? id).lowercased() }
            let isAboutOwner = meta == nil || subjects.contains { $0 == id || $0 == name.lowercased() }
            if next == nil, isAboutOwner, let outcome = outcome(of: name) { return outcome }
            guard data != nil || meta != nil, meta?.count ?? 0 == 0, (errors ?? []).allSatisfy({ $0.verdict != nil })
            else { throw .temporary("X answers without the page of the list of \(name)") }
        }
        // Some very old accounts have names that are no longer valid.
        let users: [UserReference] = accounts.compactMap { UserReference(listed: $0.username, id: $0.id, on: .x) }
        return .step(.page(users, read: accounts.count, next: next))
    }

    private func outcome(of name: String) -> CheckerLine? {
        errors?.compactMap(\.listOutcome).first.map { .result(CheckResult(screenName: name, outcome: $0)) }
    }

    /// A user that the answer does not explain gets no line, and is asked about again.
    ///
    /// - Parameter byVerified: whether the viewer is verified. An account may accept messages from such users alone.
    func lines(for users: [UserReference], byID: Bool, byVerified: Bool) -> [(UserReference, CheckerLine)] {
        let accounts = Dictionary(grouping: data ?? []) { $0.key(byID: byID) }
        let problems = Dictionary(grouping: errors ?? []) { ($0.value ?? $0.resourceID)?.lowercased() }
        // X also leaves this field out if there is no connection, so only an error tells that it is not known.
        let lacksConnections = errors?.contains { $0.field == "connection_status" } ?? false
        func line(for user: UserReference) -> CheckerLine? {
            let (name, key) = (user.screenName, user.key(byID: byID).lowercased())
            guard let account = accounts[key]?.first else {
                let verdict = problems[key]?.compactMap(\.verdict).first
                return verdict.map { .result(CheckResult(screenName: name, verdict: $0)) }
            }
            guard let isOpen = account.receivesYourDM, !(isOpen && lacksConnections && account.connections == nil)
            else { return .skipped(screenName: name) }
            let verdict: Verdict = isOpen ? .dm : account.protected == true ? .protected : .nonDM
            let follows = isOpen && account.connections?.contains("followed_by") == true
            // `followsChecker` is what makes a result conditional, on every node.
            let isConditional: Bool = follows || isOpen && byVerified
            return .result(
                CheckResult(
                    screenName: name, accountID: account.id, verdict: verdict,
                    followsChecker: isConditional ? true : nil,
                    note: isConditional && !follows ? "the volunteer is verified" : nil
                ).named(account.name))
        }
        return users.compactMap { user in line(for: user).map { (user, $0) } }
    }
}

private struct Account: Decodable {
    struct Metrics: Decodable {
        let followers: Int?
        let followings: Int?

        enum CodingKeys: String, CodingKey {
            case followers = "followers_count"
            case followings = "following_count"
        }
    }

    let id: String?
    let username: String?
    let protected: Bool?
    let receivesYourDM: Bool?
    let connections: [String]?
    let metrics: Metrics?

    var name: String? { Platform.x.validName(username) }

    func key(byID: Bool) -> String? { byID ? id : username?.lowercased() }

    enum CodingKeys: String, CodingKey {
        case id, username, protected
        case receivesYourDM = "receives_your_dm"
        case connections = "connection_status"
        case metrics = "public_metrics"
    }
}

/// The volunteer's own account.
private struct Viewer: Decodable {
    let verified: Bool?
    let verifiedType: String?
    let subscriptionType: String?

    enum CodingKeys: String, CodingKey {
        case verified
        case verifiedType = "verified_type"
        case subscriptionType = "subscription_type"
    }

    /// `verified` can be false for a Premium subscriber, so any of the fields is enough.
    var mayBeVerified: Bool {
        verified != false || [verifiedType, subscriptionType].contains { ($0 ?? "none").lowercased() != "none" }
    }
}

/// The body of a refusal, or an entry of `errors`.
private struct XProblem: Decodable {
    let type: String?
    let title: String?
    let detail: String?
    let reason: String?
    let field: String?
    let value: String?
    let resourceID: String?

    enum CodingKeys: String, CodingKey {
        case type, title, detail, reason, field, value
        case resourceID = "resource_id"
    }

    /// Suspended and missing accounts have the same `type`; only the text tells them apart.
    var verdict: Verdict? {
        if detail?.contains("has been suspended") == true { return .suspended }
        return title == "Not Found Error" || detail?.hasPrefix("Could not find user") == true ? .nonexistent : nil
    }

    var listOutcome: Verdict? { type?.hasSuffix("/not-authorized-for-resource") == true ? .protected : verdict }

    var isAboutAppToken: Bool { type?.hasSuffix("/unsupported-authentication") == true }

    /// A usage cap comes with status 429, like the rate limit, but does not end with the window.
    var isAboutCredit: Bool {
        let text = [type, title, detail].compactMap(\.self).joined(separator: " ").lowercased()
        return ["credit", "usage-capped", "usagecap", "spend cap"].contains { text.contains($0) }
    }
}
