import Foundation

import enum Values.CommonLimits
import enum Values.Platform

/// The part of `app.bsky.actor.defs#profileViewDetailed` that matters here.
struct ActorProfile: Decodable {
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
    private let profile: AccountProfile

    private enum CodingKeys: CodingKey { case did, handle, associated, labels, followersCount, followsCount }

    init(from decoder: any Decoder) throws {
        let fields: KeyedDecodingContainer<CodingKeys> = try decoder.container(keyedBy: CodingKeys.self)
        did = try fields.decode(String.self, forKey: .did)
        handle = try fields.decode(String.self, forKey: .handle)
        associated = try fields.decodeIfPresent(Associated.self, forKey: .associated)
        labels = try fields.decodeIfPresent([Label].self, forKey: .labels)
        followersCount = try fields.decodeIfPresent(Int.self, forKey: .followersCount)
        followsCount = try fields.decodeIfPresent(Int.self, forKey: .followsCount)
        profile = try AccountProfile(from: decoder, on: .bluesky)
    }

    var accountID: String? { did.utf8.count <= CommonLimits.accountIDBytes ? did : nil }

    /// Whether the account asks not to be shown to viewers who are logged out, as this checker is.
    var hasOptedOut: Bool { labels?.contains { $0.val == "!no-unauthenticated" && $0.neg != true } ?? false }

    /// `nil` while the handle is broken.
    var name: String? { Platform.bluesky.validName(handle) }

    /// The account as an entry of a list; `nil` if it has opted out.
    var reference: UserReference? { hasOptedOut ? nil : UserReference(listed: handle, id: did, on: .bluesky) }

    /// An entry of a list has no counts.
    var details: AccountProfile? { hasOptedOut ? nil : profile.bounded }

    /// The result has the leased name, whatever the handle is now.
    func result(for user: UserReference) -> CheckResult {
        guard !hasOptedOut else {
            return CheckResult(screenName: user.screenName, accountID: accountID, verdict: .protected)
                .flagged(["optedOut"]).named(name)
        }
        let senders = associated?.chat?.allowIncoming ?? "following"
        return CheckResult(screenName: user.screenName, accountID: accountID, verdict: senders == "all" ? .dm : .nonDM)
            .flagged(senders == "following" ? ["followingOnly"] : []).named(name).described(by: details)
    }
}

/// A page of a group. Each method has its own name for the accounts.
struct GraphPage: Decodable {
    struct Item: Decodable { let subject: ActorProfile }
    struct Like: Decodable { let actor: ActorProfile }

    let items: [Item]?
    let likes: [Like]?
    let repostedBy: [ActorProfile]?
    let followers: [ActorProfile]?
    let follows: [ActorProfile]?
    let cursor: String?

    var actors: [ActorProfile]? { followers ?? follows ?? repostedBy ?? items?.map(\.subject) ?? likes?.map(\.actor) }
}

/// The body of an answer with status 400.
struct BlueskyRefusal: Decodable {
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
