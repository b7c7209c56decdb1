import Foundation

import struct Values.AccountID
import enum Values.BlueskyPlatform
import enum Values.CommonLimits
import enum Values.Platform
import struct Values.ScreenName

/// Looks accounts up at Bluesky's public API, which needs no account.
///
/// One run is one `getProfiles` for up to 25 users, and one `getProfile` for each that the answer leaves out: only
/// that call tells why. For lists, one run is one request.
package actor BlueskyChecker: Checker {
    private let api: any PlatformAPI
    /// Actors of the last interrupted run that `getProfiles` has left out. The next run need not ask it again.
    private var omitted: Set<String> = []
    /// Set when an answer of this run has used up the rate limit.
    private var pause: Double?
    /// Answers in a row with the status 429.
    private var refusals: Int = 0

    package init(api: any PlatformAPI) { self.api = api }

    package func close() async { await api.close() }

    package func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
        if let name = users.first(where: { !$0.screenName.contains(".") && $0.knownID?.platform != .bluesky }) {
            throw PlatformFailure.permanent("\(name.screenName) is not a Bluesky handle; use --checker x")
        }
        pause = nil
        defer { if let pause { say(.pause(seconds: pause)) } }
        let profiles = try await profiles(of: users.compactMap(\.actor).filter { !omitted.contains($0) })
        var missing: [(user: UserReference, actor: String)] = []
        for user in users {
            guard let actor = user.actor else {
                say(.skipped(screenName: user.screenName))
                continue
            }
            if let profile = profiles.first(where: { $0.did == actor || $0.handle.lowercased() == actor }) {
                say(.result(profile.result(for: user)))
            } else {
                missing.append((user, actor))
            }
        }
        omitted = Set(missing.map(\.actor))
        // One account that makes the platform fail must not block the others.
        var failures: [PlatformFailure] = []
        for (user, actor) in missing where failures.count < Limits.checkerFailures {
            do {
                if let result = try await lookUp(user, as: actor) { say(.result(result)) }
                omitted.remove(actor)
            } catch {
                failures.append(error)
            }
        }
        if let failure = failures.first { throw failure }
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        guard let user = job.users.first else { return }
        guard let actor = job.page?.accountID ?? user.actor else {
            return await say(.skipped(screenName: user.screenName))
        }
        let isFollowers = job.service.direction == .followers
        var (method, query) = ("actor.getProfile", [("actor", actor)])
        if let page = job.page {
            method = isFollowers ? "graph.getFollowers" : "graph.getFollows"
            query.append(("limit", String(page.size)))
            if let cursor = page.cursor { query.append(("cursor", cursor)) }
        }
        pause = nil
        let response = try await get(method, query)
        if let pause { await say(.pause(seconds: pause)) }
        if response.status == 400 {
            guard let outcome = response.decoded(as: Refusal.self)?.verdict(on: actor) else { return }
            await say(.result(CheckResult(screenName: user.screenName, outcome: outcome)))
        } else if job.page == nil {
            guard let profile = response.decoded(as: ActorProfile.self) else { throw Self.unreadable }
            guard !profile.hasOptedOut else {
                let result = CheckResult(screenName: user.screenName, accountID: profile.accountID, outcome: .protected)
                return await say(.result(result.flagged(["optedOut"]).named(profile.name)))
            }
            let size = isFollowers ? profile.followersCount : profile.followsCount
            await say(.step(.account(id: profile.did, size: size, name: profile.name)))
        } else {
            guard let page = response.decoded(as: GraphPage.self),
                let actors = isFollowers ? page.followers : page.follows
            else { throw Self.unreadable }
            let next = page.cursor == "" ? nil : page.cursor
            let hidden: [String] = actors.filter(\.hasOptedOut).map(\.did)
            await say(.step(.page(actors.compactMap(\.reference), read: actors.count, next: next, hidden: hidden)))
        }
    }

    private func profiles(of actors: [String]) async throws(PlatformFailure) -> [ActorProfile] {
        struct Answer: Decodable { let profiles: [ActorProfile] }
        guard !actors.isEmpty else { return [] }
        let response = try await get("actor.getProfiles", actors.map { ("actors", $0) })
        // One malformed actor fails the whole request. Asking one by one finds it.
        if response.status == 400 { return [] }
        guard let answer = response.decoded(as: Answer.self) else { throw Self.unreadable }
        return answer.profiles
    }

    /// Returns `nil` if Bluesky refuses for a reason that says nothing about the account.
    private func lookUp(_ user: UserReference, as actor: String) async throws(PlatformFailure) -> CheckResult? {
        let response = try await get("actor.getProfile", [("actor", actor)])
        if response.status == 400 {
            let verdict = response.decoded(as: Refusal.self)?.verdict(on: actor)
            return verdict.map { CheckResult(screenName: user.screenName, verdict: $0) }
        }
        guard let profile = response.decoded(as: ActorProfile.self) else { throw Self.unreadable }
        return profile.result(for: user)
    }

    /// Returns an answer with status 200 or 400.
    private func get(_ method: String, _ query: [(String, String)]) async throws(PlatformFailure) -> PlatformResponse {
        if let pause { throw .wait(seconds: pause) }
        let response = try await api.send(
            PlatformRequest(target: "/xrpc/app.bsky.\(method)?\(PlatformRequest.encode(query))"))
        pause = response.rateLimitPause(prefix: "ratelimit", after: refusals)
        refusals = response.status == 429 ? refusals + 1 : 0
        if response.status == 429, let pause { throw .wait(seconds: pause) }
        guard [200, 400].contains(response.status) else { throw .temporary("Bluesky answers \(response.status)") }
        return response
    }

    private static let unreadable = PlatformFailure.temporary("the answer of Bluesky is not the expected JSON")
}

extension UserReference {
    /// What to ask for: the DID if it is known, since handles change. `handle.invalid` stands for every broken handle.
    fileprivate var actor: String? {
        if let accountID, accountID.hasPrefix("did:") { return accountID }
        if let id = ScreenName(screenName)?.id { return id.text }
        let handle = screenName.lowercased()
        return handle == BlueskyPlatform.brokenHandle ? nil : handle
    }
}

/// The part of `app.bsky.actor.defs#profileViewDetailed` that matters here.
private struct ActorProfile: Decodable {
    struct Associated: Decodable { let chat: Chat? }
    struct Chat: Decodable { let allowIncoming: String? }
    struct Label: Decodable {
        let val: String?
        /// Whether it takes an earlier label back.
        let neg: Bool?
    }

    let did: String
    let handle: String
    let associated: Associated?
    let labels: [Label]?
    let followersCount: Int?
    let followsCount: Int?

    var accountID: String? { did.utf8.count <= CommonLimits.accountIDBytes ? did : nil }

    /// Whether the account asks not to be shown to viewers who are logged out, as this checker is.
    var hasOptedOut: Bool { labels?.contains { $0.val == "!no-unauthenticated" && $0.neg != true } ?? false }

    /// `nil` while the handle is broken.
    var name: String? { Platform.bluesky.validName(handle) }

    /// The account as an entry of a list; `nil` if it has opted out.
    var reference: UserReference? { hasOptedOut ? nil : UserReference(listed: handle, id: did, on: .bluesky) }

    /// The result has the leased name, whatever the handle is now.
    func result(for user: UserReference) -> CheckResult {
        guard !hasOptedOut else {
            return CheckResult(screenName: user.screenName, accountID: accountID, verdict: .protected)
                .flagged(["optedOut"]).named(name)
        }
        let senders = associated?.chat?.allowIncoming ?? "following"
        return CheckResult(screenName: user.screenName, accountID: accountID, verdict: senders == "all" ? .dm : .nonDM)
            .flagged(senders == "following" ? ["followingOnly"] : []).named(name)
    }
}

/// The answer to `getFollowers` or `getFollows`.
private struct GraphPage: Decodable {
    let followers: [ActorProfile]?
    let follows: [ActorProfile]?
    let cursor: String?
}

/// The body of an answer with status 400.
private struct Refusal: Decodable {
    let error: String
    let message: String?

    func verdict(on actor: String) -> Verdict? {
        switch error {
        case "AccountTakedown": return .suspended
        case "AccountDeactivated": return .nonexistent
        case "InvalidRequest":
            // The last label of a handle cannot begin with a digit, so no account has such a name.
            let isImpossible = !actor.hasPrefix("did:") && actor.split(separator: ".").last?.first?.isNumber == true
            let isMissing = ["profile not found", "actor not found"].contains {
                message?.lowercased().contains($0) == true
            }
            return isImpossible || isMissing ? .nonexistent : nil
        default: return nil
        }
    }
}
