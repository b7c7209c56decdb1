import Foundation

import enum Values.Platform

/// The answer to `GET /2/users` or `/2/users/by`, or a page of a list.
struct Lookup: Decodable {
    struct Meta: Decodable {
        let next: String?
        let count: Int?

        enum CodingKeys: String, CodingKey {
            case next = "next_token"
            case count = "result_count"
        }
    }

    let data: [XAccount]?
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
        let name = user.screenName
        let key = user.key(byID: byID).lowercased()
        guard let account = data?.first(where: { $0.key(byID: byID) == key }), let id = account.id
        else { return outcome(of: name) }
        guard account.protected != true else {
            return .result(
                CheckResult(screenName: name, accountID: id, outcome: .protected).named(account.name).described(
                    by: account.profile))
        }
        let size = direction == .followers ? account.metrics?.followers : account.metrics?.followings
        return .step(.account(id: id, size: size, name: account.name, profile: account.profile))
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
            else { throw .temporary("X's answer lacks the requested page of the list of \(name)") }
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
    /// - Parameter withTies: whether a result tells the follows between its account and the viewer.
    func lines(for users: [UserReference], byID: Bool, byVerified: Bool, withTies: Bool = false) -> [(
        UserReference, CheckerLine
    )] {
        let accounts = Dictionary(grouping: data ?? []) { $0.key(byID: byID) }
        let problems = Dictionary(grouping: errors ?? []) { ($0.value ?? $0.resourceID)?.lowercased() }
        // X also leaves this field out if there is no connection, so only an error tells that it is not known.
        let lacksConnections = errors?.contains { $0.field == "connection_status" } ?? false
        func line(for user: UserReference) -> CheckerLine? {
            let name = user.screenName
            let key = user.key(byID: byID).lowercased()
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
            var result = CheckResult(
                screenName: name, accountID: account.id, verdict: verdict, followsChecker: isConditional ? true : nil,
                note: isConditional && !follows ? "the volunteer is verified" : nil)
            if withTies, let connections = account.connections ?? (lacksConnections ? nil : []) {
                let bits: Int64 =
                    (connections.contains("followed_by") ? 1 : 0) + (connections.contains("following") ? 2 : 0)
                result.details["ties"] = .integer(bits)
            }
            return .result(result.named(account.name).described(by: account.profile))
        }
        return users.compactMap { user in line(for: user).map { (user, $0) } }
    }
}

struct XAccount: Decodable {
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
    let profile: AccountProfile?

    init(from decoder: any Decoder) throws {
        let fields: KeyedDecodingContainer<CodingKeys> = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decodeIfPresent(String.self, forKey: .id)
        username = try fields.decodeIfPresent(String.self, forKey: .username)
        protected = try fields.decodeIfPresent(Bool.self, forKey: .protected)
        receivesYourDM = try fields.decodeIfPresent(Bool.self, forKey: .receivesYourDM)
        connections = try fields.decodeIfPresent([String].self, forKey: .connections)
        metrics = try fields.decodeIfPresent(Metrics.self, forKey: .metrics)
        profile = try AccountProfile(from: decoder, on: .x).bounded
    }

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
struct Viewer: Decodable {
    let id: String?
    let username: String?
    let verified: Bool?
    let verifiedType: String?
    let subscriptionType: String?

    enum CodingKeys: String, CodingKey {
        case id, username, verified
        case verifiedType = "verified_type"
        case subscriptionType = "subscription_type"
    }

    /// `verified` can be false for a Premium subscriber, so any of the fields is enough.
    var mayBeVerified: Bool {
        verified != false || [verifiedType, subscriptionType].contains { ($0 ?? "none").lowercased() != "none" }
    }
}

/// The body of a refusal, or an entry of `errors`.
struct XProblem: Decodable {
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

    /// X refuses an address that the app does not allow with the type of a private list, but names no resource then.
    var listOutcome: Verdict? {
        type?.hasSuffix("/not-authorized-for-resource") == true && resourceID ?? value != nil ? .protected : verdict
    }

    /// X says so by the type, or gives no reason at all.
    var isAboutScope: Bool {
        type?.hasSuffix("/missing-scopes") == true
            || type ?? "about:blank" == "about:blank" && detail ?? title == "Forbidden"
    }

    var isAboutAppToken: Bool { type?.hasSuffix("/unsupported-authentication") == true }

    /// A usage cap comes with status 429, like the rate limit, but does not end with the window.
    var isAboutCredit: Bool {
        let text = [type, title, detail].compactMap(\.self).joined(separator: " ").lowercased()
        return ["credit", "usage-capped", "usagecap", "spend cap"].contains { text.contains($0) }
    }
}
