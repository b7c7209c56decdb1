import struct Values.AccountGroup
import enum Values.XPlatform

/// Reads followers, followings and the members of lists from X. A page has its members' verdicts and counts.
package struct XGroups: GroupSource {
    private static let membersPerPage: Int = 100
    private static let noPosts = GroupRefusal("the likes and reposts of a post are read only on Bluesky")

    private let checker: XChecker

    package init(_ checker: XChecker) { self.checker = checker }

    package func close() async { await checker.close() }

    package func find(_ group: AccountGroup.Kind) async throws -> FoundGroup {
        switch group {
        case .followers(let name): try await find(.followers, of: name)
        case .followings(let name): try await find(.followings, of: name)
        case .list(_, let id): try await find(list: id)
        case .pack, .shortLink: throw GroupRefusal("X has no starter packs")
        case .likes, .reposts: throw Self.noPosts
        }
    }

    private func find(_ direction: ListDirection, of name: String) async throws -> FoundGroup {
        let response: PlatformResponse = try await checker.get(
            "/2/users/by?usernames=\(name.percentEncoded)&user.fields=protected,public_metrics")
        _ = try await checker.pause(after: response)
        switch try Lookup(response).account(UserReference(screenName: name), byID: false, direction) {
        case .step(.account(let id, let size, _, _), _):
            return FoundGroup(
                source: direction == .followers ? .followers(id: id) : .followings(id: id),
                title: "\(direction == .followers ? "followers" : "follows") of \(name)", size: size, lookups: 1,
                pageSize: XPlatform.terms.usersPerPage)
        case .result(let result): throw GroupRefusal("its owner \(name) \(Self.state(result.verdict)) on X")
        case .step, .remark, .skipped, .pause, nil:
            throw PlatformFailure.temporary("X's answer does not contain the account \(name)", mayBeCharged: true)
        }
    }

    private func find(list id: String) async throws -> FoundGroup {
        struct List: Decodable {
            let name: Lenient<String>?
            let size: Int?

            enum CodingKeys: String, CodingKey {
                case name
                case size = "member_count"
            }
        }
        struct Answer: Decodable {
            let data: List?
            let errors: [XProblem]?
        }
        let response: PlatformResponse = try await checker.get("/2/lists/\(id.percentEncoded)?list.fields=member_count")
        _ = try await checker.pause(after: response, listScope: "list.read")
        let answer: Answer? = response.decoded(as: Answer.self)
        guard let list = answer?.data else {
            if let outcome = answer?.errors?.compactMap(\.listOutcome).first {
                throw GroupRefusal("the list \(Self.state(outcome)) on X")
            }
            guard response.status != 400, response.status != 404 else {
                throw GroupRefusal("the list was not found on X")
            }
            throw PlatformFailure.temporary("X answers \(response.status) without the list")
        }
        return FoundGroup(
            source: .list(id: id), title: list.name?.value ?? "list \(id)", size: list.size, lookups: 0,
            pageSize: Self.membersPerPage)
    }

    package func page(of group: FoundGroup, at cursor: String?, size: Int, withVerdicts: Bool) async throws -> GroupPage
    {
        let (id, path, scope): (String, String, String) =
            switch group.source {
            case .followers(let id): (id, "users/\(id.percentEncoded)/followers", "follows.read")
            case .followings(let id): (id, "users/\(id.percentEncoded)/following", "follows.read")
            case .list(let id): (id, "lists/\(id.percentEncoded)/members", "list.read")
            case .likes, .reposts: throw Self.noPosts
            }
        let isVerified: Bool = withVerdicts ? try await checker.isViewerVerified() : false
        let token: String = cursor.map { "&pagination_token=\($0.percentEncoded)" } ?? ""
        let response: PlatformResponse = try await checker.get(
            "/2/\(path)?max_results=\(size)\(token)&user.fields=\(XChecker.verdictFields),\(XChecker.profileFields)")
        _ = try await checker.pause(after: response, listScope: scope)
        guard response.status != 400 else {
            throw GroupRefusal("X refuses the group's next page; the page cursor may have expired")
        }
        let answer = try Lookup(response)
        let next: String?
        switch try answer.page(of: group.title, id: id) {
        case .step(.page(_, _, let cursor, _), _): next = cursor
        case .result(let result): throw GroupRefusal("it \(Self.state(result.verdict)) on X")
        case .step, .remark, .skipped, .pause: throw PlatformFailure.temporary("X's answer lacks the requested page")
        }
        let accounts: [(id: String, account: XAccount)] = (answer.data ?? []).compactMap { one in
            one.id.map { ($0, one) }
        }
        var results: [String?: CheckResult] = [:]
        let users: [UserReference] = accounts.map { UserReference(screenName: $0.id, accountID: $0.id) }
        for case (_, .result(let result)) in answer.lines(
            for: users, byID: true, byVerified: isVerified, withTies: checker.tellsTies)
        {
            results[result.accountID] = result
        }
        if withVerdicts, accounts.count > 1, accounts.allSatisfy({ $0.account.receivesYourDM == nil }) {
            try await requireVerdicts(about: Array(users.prefix(Limits.accountsWithoutField)))
        }
        return GroupPage(
            members: accounts.map { GroupMember(id: $0, name: $1.name, result: results[$0], profile: $1.profile) },
            next: next)
    }

    /// Checks that members of a page without verdicts can be looked up, before the next page is paid for. The check is
    /// free, because X charges for an account only once a day.
    private func requireVerdicts(about members: [UserReference]) async throws {
        do { try await checker.check(members) { _ in } } catch let failure as PlatformFailure {
            switch failure {
            case .permanent, .listsRefused: throw PlatformFailure.permanent(failure.description, mayBeCharged: true)
            case .wait, .temporary: throw PlatformFailure.temporary(failure.description, mayBeCharged: true)
            }
        }
    }

    private static func state(_ outcome: Verdict) -> String {
        outcome == .protected ? "is private" : outcome == .suspended ? "is suspended" : "was not found"
    }
}
