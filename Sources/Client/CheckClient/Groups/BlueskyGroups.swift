import struct Values.AccountGroup
import enum Values.BlueskyPlatform
import enum Values.Platform

/// Reads groups from Bluesky. Every page has its members' verdicts, but not their counts.
package struct BlueskyGroups: GroupSource {
    private struct ListView: Decodable {
        let uri: String
        let name: Lenient<String>?
        let listItemCount: Int?
    }

    private struct Post: Decodable {
        let uri: String
        let likeCount: Int?, repostCount: Int?
    }

    private let checker: BlueskyChecker
    private let links: any PlatformAPI

    /// - Parameter links: the host of short links.
    package init(_ checker: BlueskyChecker, links: any PlatformAPI) {
        self.checker = checker
        self.links = links
    }

    /// A reader of ties whose requests keep to one pace with those for the pages.
    package func makeTieReader() -> BlueskyTies { BlueskyTies(checker) }

    package func close() async {
        await checker.close()
        await links.close()
    }

    package func find(_ group: AccountGroup.Kind) async throws -> FoundGroup {
        switch group {
        case .followers(let actor):
            let owner: ActorProfile = try await owner(actor)
            var followers: FoundGroup = found(
                .followers(id: owner.did), "followers of \(owner.name ?? owner.did)", owner.followersCount,
                as: .followers(of: owner.did))
            followers.ownerFollows = owner.followsCount
            return followers
        case .followings(let actor):
            let owner: ActorProfile = try await owner(actor)
            return found(
                .followings(id: owner.did), "follows of \(owner.name ?? owner.did)", owner.followsCount,
                as: .followings(of: owner.did))
        case .list(let actor, let key):
            struct Answer: Decodable { let list: ListView }
            // A list's URI must contain the owner's DID. With a handle, Bluesky finds nothing.
            let id: String = try await owner(actor ?? "").did
            let uri: String = "at://\(id)/app.bsky.graph.list/\(key)"
            let list: ListView = try await get(Answer.self, "graph.getList", [("list", uri), ("limit", "1")]).list
            return found(
                .list(id: uri), list.name?.value ?? "list \(key)", list.listItemCount, as: .list(owner: id, key: key))
        case .pack(let actor, let key):
            struct Pack: Decodable { let list: ListView? }
            struct Answer: Decodable { let starterPack: Pack }
            let id: String = try await owner(actor).did
            let uri: String = "at://\(id)/app.bsky.graph.starterpack/\(key)"
            guard let list = try await get(Answer.self, "graph.getStarterPack", [("starterPack", uri)]).starterPack.list
            else { throw GroupRefusal("the starter pack is there, but the list of its members was deleted") }
            return found(
                .list(id: list.uri), list.name?.value ?? "starter pack \(key)", list.listItemCount,
                as: .pack(owner: id, key: key))
        case .shortLink(let code): return try await find(pack(behind: code))
        case .likes(let actor, let key):
            let (post, owner): (Post, ActorProfile) = try await post(key, of: actor)
            return found(
                .likes(id: post.uri), "likes of \(owner.name ?? owner.did)/\(key)", post.likeCount,
                as: .likes(owner: owner.did, key: key))
        case .reposts(let actor, let key):
            let (post, owner): (Post, ActorProfile) = try await post(key, of: actor)
            return found(
                .reposts(id: post.uri), "reposts of \(owner.name ?? owner.did)/\(key)", post.repostCount,
                as: .reposts(owner: owner.did, key: key))
        }
    }

    /// The pages of a post are empty without an error if the post is gone, or if its URI has a handle.
    private func post(_ key: String, of actor: String) async throws -> (Post, ActorProfile) {
        let owner: ActorProfile = try await owner(actor)
        return (try await post(at: "at://\(owner.did)/app.bsky.feed.post/\(key)"), owner)
    }

    private func post(at uri: String) async throws -> Post {
        struct Answer: Decodable { let posts: [Post] }
        guard let post = try await get(Answer.self, "feed.getPosts", [("uris", uri)]).posts.first else {
            throw GroupRefusal("the post was not found on Bluesky")
        }
        return post
    }

    package func page(of group: FoundGroup, at cursor: String?, size: Int, withVerdicts: Bool) async throws -> GroupPage
    {
        let (method, subject): (String, (String, String)) =
            switch group.source {
            case .followers(let id): ("graph.getFollowers", ("actor", id))
            case .followings(let id): ("graph.getFollows", ("actor", id))
            case .list(let id): ("graph.getList", ("list", id))
            case .likes(let id): ("feed.getLikes", ("uri", id))
            case .reposts(let id): ("feed.getRepostedBy", ("uri", id))
            }
        let page: GraphPage = try await get(
            GraphPage.self, method, [subject, ("limit", String(size))] + (cursor.map { [("cursor", $0)] } ?? []))
        guard let actors = page.actors else { throw BlueskyChecker.unreadable }
        // The post may have been deleted since it was found, and then its members have not left.
        if actors.isEmpty, page.cursor == nil, subject.0 == "uri" { _ = try await post(at: subject.1) }
        let members: [GroupMember] = actors.map { actor in
            GroupMember(
                id: actor.did, name: actor.name, hasOptedOut: actor.hasOptedOut,
                result: actor.result(for: UserReference(screenName: actor.handle)), profile: actor.details)
        }
        return GroupPage(members: members, next: page.cursor == "" ? nil : page.cursor)
    }

    private func found(_ source: FoundGroup.Source, _ title: String, _ size: Int?, as kind: AccountGroup.Kind)
        -> FoundGroup
    {
        var group = FoundGroup(
            source: source, title: title, size: size, lookups: 1, pageSize: BlueskyPlatform.terms.usersPerPage)
        group.address = BlueskyPlatform.address(of: kind)
        return group
    }

    private func owner(_ actor: String) async throws -> ActorProfile {
        let response: PlatformResponse = try await checker.get("actor.getProfile", [("actor", actor)])
        if response.status == 400 {
            let refusal: BlueskyRefusal? = response.decoded(as: BlueskyRefusal.self)
            let state: String =
                refusal?.error == "AccountDeactivated"
                ? "is deactivated" : refusal?.verdict(on: actor) == .suspended ? "is suspended" : "was not found"
            throw GroupRefusal("its owner \(actor) \(state) on Bluesky")
        }
        guard let profile = response.decoded(as: ActorProfile.self) else { throw BlueskyChecker.unreadable }
        guard !profile.hasOptedOut else {
            throw GroupRefusal(
                "its owner \(actor) has opted out: the account asks not to be shown to logged-out viewers "
                    + "(in Bluesky: Settings, Privacy and security, Logged-out visibility)")
        }
        return profile
    }

    /// Resolves a short link to a starter pack. The URL that it leads to is only parsed, never fetched.
    private func pack(behind code: String) async throws -> AccountGroup.Kind {
        struct Answer: Decodable { let url: String }
        let response: PlatformResponse = try await links.send(PlatformRequest(target: "/\(code.percentEncoded)"))
        if response.status == 429, let pause = response.rateLimitPause(prefix: "ratelimit") {
            throw PlatformFailure.wait(seconds: pause)
        }
        guard [200, 400, 404, 410].contains(response.status) else {
            throw PlatformFailure.temporary("the host of short links answers \(response.status)")
        }
        guard response.status == 200 else {
            throw GroupRefusal("the short link was not found; check its upper and lower case letters")
        }
        guard let group = response.decoded(as: Answer.self).flatMap({ AccountGroup(address: $0.url) }),
            group.platform == .bluesky, case .pack = group.kind
        else { throw GroupRefusal("the short link does not lead to a starter pack") }
        return group.kind
    }

    private func get<Answer: Decodable>(_ type: Answer.Type, _ method: String, _ query: [(String, String)]) async throws
        -> Answer
    {
        let response: PlatformResponse = try await checker.get(method, query)
        guard response.status == 200 else {
            let refusal: BlueskyRefusal? = response.decoded(as: BlueskyRefusal.self)
            throw GroupRefusal("Bluesky says: \((refusal?.message ?? refusal?.error ?? "refused").prefix(200))")
        }
        guard let answer = response.decoded(as: type) else { throw BlueskyChecker.unreadable }
        return answer
    }
}
