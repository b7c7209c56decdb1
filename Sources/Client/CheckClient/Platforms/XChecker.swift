import Foundation

import struct Values.AccountID
import enum Values.Platform
import enum Values.ProfileField
import struct Values.ScreenName

/// Looks accounts up at X with the volunteer's own token. One run is for up to 100 users, with one request for those
/// with an id and one for the others, or for one page of a list.
package actor XChecker: Checker {
    static let verdictFields: String = "protected,receives_your_dm,connection_status"
    /// X does not charge extra for these fields. It sends `name` without being asked.
    static let profileFields: String = Set(
        ProfileField.allCases.flatMap { $0.places(on: .x) }.map { $0.prefix { $0 != "." } }
    ).subtracting(["name"]).sorted().joined(separator: ",")

    /// Whether results tell who follows the token's owner and whom the owner follows. A cluster must not learn that.
    nonisolated let tellsTies: Bool
    private let api: any PlatformAPI
    private let tokens: XTokenFile
    private let now: @Sendable () -> Date
    /// Whether X has shown this token its owner or `receives_your_dm`. It shows neither to an app's token.
    private var isUsersToken: Bool = false
    /// The accounts that have lacked `receives_your_dm` since the last one that had it.
    private var accountsWithoutField: Set<String> = []
    /// Whether the volunteer's own account may be verified; `nil` until X was asked.
    private var isVerified: Bool?
    /// How many answers in a row have had the status 429.
    private var refusals: Int = 0

    /// - Parameter readsOwner: without that paid look-up, the token's owner is assumed to be verified.
    package init(
        api: any PlatformAPI, tokens: XTokenFile, tellsTies: Bool = false, readsOwner: Bool = true,
        now: @escaping @Sendable () -> Date = { Date() }
    ) {
        self.tellsTies = tellsTies
        isVerified = readsOwner ? nil : true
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
                Self.target(of: batch, byID: isByID) + "&user.fields=\(Self.verdictFields),\(Self.profileFields)")
            wait = try pause(after: response)
            if let wait { say(.pause(seconds: wait)) }
            let answer = try Lookup(response)
            try requireField(in: answer)
            for (user, line) in answer.lines(for: batch, byID: isByID, byVerified: isVerified, withTies: tellsTies) {
                if isByID, user.needsName(after: line) { byName.append(user) } else { say(line) }
            }
        }
    }

    private static func target(of users: [UserReference], byID: Bool) -> String {
        (byID ? "/2/users?ids=" : "/2/users/by?usernames=")
            + users.map { $0.key(byID: byID).percentEncoded }.joined(separator: ",")
    }

    /// Looks up the account that the token belongs to.
    package func owner() async throws -> (id: AccountID, name: ScreenName) {
        struct Answer: Decodable { let data: Viewer? }
        let response: PlatformResponse = try await get("/2/users/me")
        if response.decoded(as: XProblem.self)?.isAboutAppToken == true {
            throw PlatformFailure.permanent(appTokenRefusal)
        }
        _ = try pause(after: response)
        let viewer: Viewer? = response.decoded(as: Answer.self)?.data
        guard let id = viewer?.id.flatMap({ AccountID($0) }), let name = viewer?.username.flatMap({ ScreenName($0) })
        else {
            throw PlatformFailure.temporary(
                "X answers \(response.status), and does not say whose token it is; try again later")
        }
        return (id, name)
    }

    /// Whether the token's owner is verified; the answer is cached. In doubt it is `true`, which only makes results
    /// conditional.
    func isViewerVerified() async throws -> Bool {
        struct Answer: Decodable { let data: Viewer? }
        if let isVerified { return isVerified }
        let response: PlatformResponse = try await get(
            "/2/users/me?user.fields=verified,verified_type,subscription_type")
        if response.status == 429 { _ = try pause(after: response) }
        guard response.status < 500 else { throw PlatformFailure.temporary("X answers \(response.status)") }
        // Stop now: with an app's token, X would charge for look-ups that give no verdict.
        if response.status == 403, response.decoded(as: XProblem.self)?.isAboutAppToken == true {
            throw PlatformFailure.permanent(appTokenRefusal)
        }
        // The following look-up will be refused too, and reports the reason.
        guard response.status == 200 else { return true }
        isUsersToken = true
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
        let name = user.screenName
        let direction = job.service.direction
        let response = try await get(
            job.page.map { Self.target(of: $0, direction) }
                ?? Self.target(of: [user], byID: byID) + "&user.fields=protected,\(Self.profileFields)")
        if job.page != nil, let line = Self.refusal(ofList: name, in: response) { return await say(line) }
        if let pause = try pause(after: response, listScope: "follows.read") { await say(.pause(seconds: pause)) }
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
    ///
    /// - Parameter listScope: the scope that the request needs, if it is for a list.
    func pause(after response: PlatformResponse, listScope: String? = nil) throws -> Double? {
        if let refusal = refusal(in: response, listScope: listScope) { throw refusal }
        let pause = response.rateLimitPause(prefix: "x-rate-limit", after: response.status == 429 ? refusals : 0)
        refusals = response.status == 429 ? refusals + 1 : 0
        if response.status == 429, let pause { throw PlatformFailure.wait(seconds: pause) }
        return pause
    }

    /// Sends a request. Refreshes the token first if it has expired, or afterwards if X refuses it.
    func get(_ target: String) async throws -> PlatformResponse {
        let token = try tokens.read()
        if !token.canRefresh || !token.isExpired(at: now()) {
            let response = try await api.send(PlatformRequest(target: target, token: token.accessToken))
            guard response.status == 401, token.canRefresh else { return response }
        }
        // The refresh runs in a task that is never cancelled. X accepts a refresh token only once, so the new token
        // must be saved.
        let fresh = try await Task { try await tokens.refresh(token, at: api, now: now()) }.value
        return try await api.send(PlatformRequest(target: target, token: fresh.accessToken))
    }

    /// The reason and the remedy, if X refuses in a way that waiting does not change.
    private func refusal(in response: PlatformResponse, listScope: String?) -> PlatformFailure? {
        let isForList: Bool = listScope != nil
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
        switch response.status {
        case 401: return .permanent("X refuses the token in \(tokens.path): it has expired or was revoked; \(remedy)")
        case 403:
            // A 403 without a reason may come from a proxy, so it says nothing about the token.
            guard let detail = (problem?.detail ?? problem?.title ?? problem?.type)?.prefix(200) else { return nil }
            let work: String = isForList ? "lists" : "look-ups"
            let scope: String = listScope ?? "users.read"
            let advice: String =
                problem?.isAboutScope == true
                ? "\(work) need the scope \(scope); \(remedy)"
                : problem?.isAboutAppToken == true
                    ? "it is an app's token, not a user's; \(remedy)"
                    : "check the app and its allowed addresses in X's developer console, then start again"
            return denial("X does not allow \(work) with this token (\(detail)); \(advice)")
        default: return nil
        }
    }

    /// Throws if the token cannot see `receives_your_dm`: every further request would be paid for in vain.
    ///
    /// X leaves the field out for a few accounts. Other volunteers give those back, so a lease may have no others.
    private func requireField(in answer: Lookup) throws(PlatformFailure) {
        let accounts = answer.data ?? []
        if accounts.contains(where: { $0.receivesYourDM != nil }) {
            isUsersToken = true
            accountsWithoutField = []
            return
        }
        guard !accounts.isEmpty else { return }

        let ids = Set(accounts.compactMap { $0.username ?? $0.id })
        let isFirstTime = !ids.isSubset(of: accountsWithoutField)
        accountsWithoutField.formUnion(ids)
        let hasFailed = answer.errors?.contains { $0.type?.hasSuffix("/field-hydration-failure") == true } == true
        let areMany = accountsWithoutField.count >= Limits.accountsWithoutField
        if hasFailed, isFirstTime || areMany {
            throw .temporary("X failed to fill in receives_your_dm", mayBeCharged: true)
        }
        guard isUsersToken || hasFailed else { throw .permanent(appTokenRefusal, mayBeCharged: true) }
        guard !areMany else {
            throw .permanent(
                "X has left out receives_your_dm for \(accountsWithoutField.count) accounts in a row, and charges for "
                    + "them; try again later, or \(remedy)", mayBeCharged: true)
        }
    }
}

extension UserReference {
    /// The id or the name by which the user is looked up.
    func key(byID: Bool) -> String { (byID ? knownID?.text : nil) ?? screenName }

    /// Whether to retry by name, because the id was not found and a spreadsheet may have rounded it.
    fileprivate func needsName(after line: CheckerLine) -> Bool {
        guard case .result(let result) = line, result.verdict == .nonexistent else { return false }
        return knownID?.mayBeRounded == true && Platform.x.validName(screenName) != nil
    }
}
