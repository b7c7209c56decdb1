import Foundation

import struct Values.AccountID
import enum Values.BlueskyPlatform
import enum Values.Platform
import struct Values.ScreenName

/// Looks accounts up at Bluesky's public API, which needs no account.
///
/// One run is one page of a list, or one `getProfiles` for up to 25 users with one `getProfile` for each that the answer
/// leaves out: only that call tells why. Many runs may be under way.
package actor BlueskyChecker: Checker {
    /// What Bluesky says about an account.
    private enum Finding {
        case profile(ActorProfile)
        case missing(Verdict)
    }

    private typealias Speaker = @Sendable (CheckerLine) async -> Void

    private let api: any PlatformAPI
    private let lookUpsAtOnce: Int
    /// Actors of interrupted runs that `getProfiles` has left out. The next run need not ask it again.
    private var omitted: Set<String> = []
    /// How often in a row the requests have had the status 429. Those that were under way together count once.
    private var refusals: Int = 0
    private var isReached: Bool = false

    package init(api: any PlatformAPI, lookUpsAtOnce: Int = 1) {
        self.api = api
        self.lookUpsAtOnce = lookUpsAtOnce
    }

    package func close() async { await api.close() }

    /// Returns once Bluesky has answered, and at once if it has before. No account is looked up.
    ///
    /// - Parameter willRetry: is told why an attempt has failed, and how long the pause before the next one is.
    /// - Throws: a permanent failure, with the cause and a remedy.
    package func reach(
        clock: PersistentChecker.Stopwatch = PersistentChecker.Stopwatch(),
        willRetry: @Sendable (_ reason: String, _ seconds: Double) -> Void
    ) async throws(PlatformFailure) {
        var failures: Int = 0
        while !isReached {
            guard let reason = try await obstacle() else { break }
            failures += 1
            guard failures < Limits.platformFailuresBeforeExit, !Task.isCancelled else {
                throw .permanent(Volunteer.adviceAfter(failures: failures, reason))
            }
            let pause: Double = Double(1 << (failures - 1))
            willRetry(reason, pause)
            guard (try? await clock.sleep(.seconds(pause))) != nil else { throw .permanent(reason) }
        }
        isReached = true
    }

    /// Why Bluesky does not answer at the moment. A refusal is an answer, also that of a server without this call.
    private func obstacle() async throws(PlatformFailure) -> String? {
        do {
            let status: Int = try await api.send(PlatformRequest(target: "/xrpc/_health")).status
            return status >= 500 && status != 501 ? "Bluesky answers \(status)" : nil
        } catch {
            switch error {
            case .wait: return nil
            case .temporary(let reason, _): return reason
            case .permanent, .listsRefused: throw error
            }
        }
    }

    package func check(_ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void) async throws {
        if let name = users.first(where: { !$0.screenName.contains(".") && $0.knownID?.platform != .bluesky }) {
            throw PlatformFailure.permanent("\(name.screenName) is not a Bluesky handle; use --checker x")
        }
        try await find(users, say: say) { user, finding in
            switch finding {
            case .profile(let profile): .result(profile.result(for: user))
            case .missing(let verdict): .result(CheckResult(screenName: user.screenName, verdict: verdict))
            }
        }
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        let isFollowers: Bool = job.service.direction == .followers
        if let page = job.page, let user = job.users.first {
            return try await read(page, of: user, isFollowers: isFollowers, say: say)
        }
        try await find(job.users, say: say) { user, finding in
            switch finding {
            case .missing(let verdict): return .result(CheckResult(screenName: user.screenName, outcome: verdict))
            case .profile(let profile) where profile.hasOptedOut:
                let result = CheckResult(screenName: user.screenName, accountID: profile.accountID, outcome: .protected)
                return .result(result.flagged(["optedOut"]).named(profile.name))
            case .profile(let profile):
                let size: Int? = isFollowers ? profile.followersCount : profile.followsCount
                return .step(
                    .account(id: profile.did, size: size, name: profile.name, profile: profile.details),
                    of: user.screenName)
            }
        }
    }

    private func read(_ page: ListJob.Page, of user: UserReference, isFollowers: Bool, say: Speaker) async throws {
        var query: [(String, String)] = [("actor", page.accountID), ("limit", String(page.size))]
        if let cursor = page.cursor { query.append(("cursor", cursor)) }
        let response = try await get(isFollowers ? "graph.getFollowers" : "graph.getFollows", query)
        if response.status == 400 {
            guard let outcome = response.decoded(as: BlueskyRefusal.self)?.verdict(on: page.accountID) else { return }
            return await say(.result(CheckResult(screenName: user.screenName, outcome: outcome)))
        }
        guard let page = response.decoded(as: GraphPage.self), let actors = isFollowers ? page.followers : page.follows
        else { throw Self.unreadable }
        let next: String? = page.cursor == "" ? nil : page.cursor
        let hidden: [String] = actors.filter(\.hasOptedOut).map(\.did)
        await say(.step(.page(actors.compactMap(\.reference), read: actors.count, next: next, hidden: hidden)))
    }

    /// Says a line for each user that Bluesky tells something about.
    private func find(_ users: [UserReference], say: Speaker, line: (UserReference, Finding) -> CheckerLine)
        async throws
    {
        let profiles = try await profiles(of: users.compactMap(\.actor).filter { !omitted.contains($0) })
        var missing: ArraySlice<(user: UserReference, actor: String)> = []
        for user in users {
            guard let actor = user.actor else {
                await say(.skipped(screenName: user.screenName))
                continue
            }
            if let profile = profiles.first(where: { $0.did == actor || $0.handle.lowercased() == actor }) {
                await say(line(user, .profile(profile)))
            } else {
                missing.append((user, actor))
            }
        }
        if omitted.count > Limits.rememberedUsers { omitted = [] }
        omitted.formUnion(missing.map(\.actor))
        // One account that makes the platform fail must not block the others.
        var failures: [PlatformFailure] = []
        await withTaskGroup(of: (UserReference, Result<Finding?, PlatformFailure>).self) { group in
            for _ in 0..<lookUpsAtOnce {
                if let (user, actor) = missing.popFirst() { group.addTask { (user, await self.lookUp(actor)) } }
            }
            for await (user, result) in group {
                switch result {
                case .success(let finding): if let finding { await say(line(user, finding)) }
                case .failure(let failure): failures.append(failure)
                }
                guard failures.count < Limits.checkerFailures, !failures.contains(where: \.isWait),
                    let (next, actor) = missing.popFirst()
                else { continue }
                group.addTask { (next, await self.lookUp(actor)) }
            }
        }
        if let failure = failures.first(where: \.isWait) ?? failures.first { throw failure }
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

    /// Gives `nil` if Bluesky refuses for a reason that says nothing about the account.
    private func lookUp(_ actor: String) async -> Result<Finding?, PlatformFailure> {
        do throws(PlatformFailure) {
            let response: PlatformResponse = try await get("actor.getProfile", [("actor", actor)])
            let profile: ActorProfile? = response.decoded(as: ActorProfile.self)
            guard response.status == 400 || profile != nil else { throw Self.unreadable }
            omitted.remove(actor)
            return .success(
                profile.map(Finding.profile)
                    ?? response.decoded(as: BlueskyRefusal.self)?.verdict(on: actor).map(Finding.missing))
        } catch {
            return .failure(error)
        }
    }

    /// Returns an answer with status 200 or 400.
    func get(_ method: String, _ query: [(String, String)]) async throws(PlatformFailure) -> PlatformResponse {
        let earlier: Int = refusals
        let response = try await api.send(
            PlatformRequest(target: "/xrpc/app.bsky.\(method)?\(PlatformRequest.encode(query))"))
        if refusals == earlier { refusals = response.status == 429 ? earlier + 1 : 0 }
        if response.status == 429, let pause = response.rateLimitPause(prefix: "ratelimit", after: earlier) {
            throw .wait(seconds: pause)
        }
        guard [200, 400].contains(response.status) else { throw .temporary("Bluesky answers \(response.status)") }
        return response
    }

    static let unreadable = PlatformFailure.temporary("the answer of Bluesky is not the expected JSON")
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
