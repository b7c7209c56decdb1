import Foundation

/// Looks accounts up at Bluesky's public API, which needs no account.
///
/// One run is one `getProfiles` for up to 25 users, and one `getProfile` for each that the answer leaves out: only
/// that call tells why.
package actor BlueskyChecker: Checker {
    private let api: any PlatformAPI
    /// Actors of the last interrupted run that `getProfiles` has left out. The next run need not ask it again.
    private var omitted: Set<String> = []
    /// Set when an answer of this run has used up the rate limit.
    private var pause: Double?

    package init(api: any PlatformAPI) { self.api = api }

    package func close() async { await api.close() }

    package func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
        if let name = users.first(where: { !$0.screenName.contains(".") }) {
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

    private func profiles(of actors: [String]) async throws(PlatformFailure) -> [ActorProfile] {
        struct Answer: Decodable { let profiles: [ActorProfile] }
        guard !actors.isEmpty else { return [] }
        let response = try await get("getProfiles", actors.map { ("actors", $0) })
        // One malformed actor fails the whole request. Asking one by one finds it.
        if response.status == 400 { return [] }
        guard let answer = response.decoded(as: Answer.self) else { throw Self.unreadable }
        return answer.profiles
    }

    /// Returns `nil` if Bluesky refuses for a reason that says nothing about the account.
    private func lookUp(_ user: UserReference, as actor: String) async throws(PlatformFailure) -> CheckResult? {
        let response = try await get("getProfile", [("actor", actor)])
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
            PlatformRequest(target: "/xrpc/app.bsky.actor.\(method)?\(PlatformRequest.encode(query))"))
        pause = response.rateLimitPause(prefix: "ratelimit")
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
        let handle = screenName.lowercased()
        return handle == "handle.invalid" ? nil : handle
    }
}

/// The part of `app.bsky.actor.defs#profileViewDetailed` that matters here.
private struct ActorProfile: Decodable {
    struct Associated: Decodable { let chat: Chat? }
    struct Chat: Decodable { let allowIncoming: String? }

    let did: String
    let handle: String
    let associated: Associated?

    /// The result has the leased name, whatever the handle is now.
    func result(for user: UserReference) -> CheckResult {
        CheckResult(
            screenName: user.screenName, accountID: did.utf8.count <= Limits.accountIDBytes ? did : nil,
            verdict: associated?.chat?.allowIncoming == "all" ? .dm : .nonDM)
    }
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
            return isImpossible || message?.lowercased().contains("profile not found") == true ? .nonexistent : nil
        default: return nil
        }
    }
}
