import Coding

/// X, formerly Twitter. A name is 1 to 15 of `a-z 0-9 _`, and an id is a number.
package enum XPlatform: PlatformDefinition {
    package static let title: String = "X"

    // MARK: Names

    package static var longestName: Int { 15 }
    package static let nameSigns: String = "_"
    package static let nameFormat: TextFormat = TextFormat(
        meaning: "1 to \(longestName) of A-Z a-z 0-9 _", pattern: "[A-Za-z0-9_]{1,\(longestName)}")

    package static func marksName(_ text: ShortText) -> Bool { false }

    package static func folded(_ text: ShortText) -> ShortText? {
        guard (1...longestName).contains(text.count) else { return nil }
        let valid: Int =
            text.count(from: "a", through: "z") + text.count(from: "0", through: "9")
            + text.count(from: "_", through: "_")
        if valid == text.count { return text }
        guard valid + text.count(from: "A", through: "Z") == text.count else { return nil }
        return text.withBytes { $0.map { $0.foldedAlphanumeric ?? $0 } }.withUnsafeBytes(ShortText.init)
    }

    // MARK: Account ids

    package static var longestID: Int { 19 }
    package static let idFormat: TextFormat = TextFormat(
        meaning: "1 to \(longestID) decimal digits", pattern: "[0-9]{1,\(longestID)}")

    package static func marksID(_ text: ShortText) -> Bool { false }

    package static func isID(_ text: ShortText) -> Bool {
        (1...longestID).contains(text.count) && text.count(from: "0", through: "9") == text.count
    }

    // MARK: In people's files

    package static let namesResemble: NameLikeness = .words
    package static let idsAreNumbers: Bool = true
    package static let certainEndings: [String] = []
    package static let headingWords: [Substring] = ["twitter", "x"]

    static let hosts: Set<String> = Set(
        ["", "www.", "m.", "mobile."].flatMap { [$0 + "twitter.com", $0 + "x.com"] })

    /// `alice` for `mobile.twitter.com/alice/status/1?s=20`.
    package static func owner(ofPage path: ArraySlice<Substring>, at host: String) -> Substring? {
        guard hosts.contains(host) else { return nil }
        let parts: ArraySlice<Substring> = path.dropFirst(path.first == "#!" ? 1 : 0)
        if parts.first == "intent", let query = parts.last?.split(whereSeparator: { "?&#".contains($0) }) {
            let key: String = "screen_name="
            return query.first { $0.hasPrefix(key) }.map { $0.dropFirst(key.count) }.flatMap {
                missingNames.contains($0.lowercased()) ? nil : $0
            }
        }
        let owner: Substring = parts.first?.withoutQuery ?? ""
        let rest: [Substring] = parts.dropFirst().map(\.withoutQuery).filter { !$0.isEmpty }
        let isGroup: Bool =
            rest.count > 1 && rest.contains(where: groupPages.contains)
            || rest.contains { partialFollowers.contains(String($0)) }
        let isMissing: Bool =
            missingNames.contains(owner.lowercased()) || owner.lowercased() == "n" && rest.first?.lowercased() == "a"
        return isGroup || isMissing || ownPages.contains(owner.lowercased()) ? nil : owner
    }

    /// Pages that show other people than a profile's owner. Directly below a profile, the same names are tabs of that
    /// profile.
    private static let groupPages: Set<Substring> = ["lists", "likes", "retweets", "reposts", "quotes"]

    /// Pages that show some of an account's followers. The API does not offer them.
    package static let partialFollowers: [String] = ["verified_followers", "followers_you_follow"]
    /// What programs put into an address when the name is missing.
    private static let missingNames: Set<String> = ["0", "false", "na", "nan", "nil", "none", "null", "undefined"]

    package static let pagesByID: [String] = [".com/i/user/", ".com/intent/user?user_id="]

    package static let groupForms: [String] = ["x.com/NAME/followers", "x.com/NAME/following", "x.com/i/lists/ID"]

    package static func group(ofPage path: [String], at host: String) -> AccountGroup.Kind? {
        guard hosts.contains(host), path.count >= 2 else { return nil }
        if path.starts(with: ["i", "lists"]), path.count == 3 || path.dropFirst(3) == ["members"] {
            return isID(ShortText(path[2])) ? .list(owner: nil, key: path[2]) : nil
        }
        guard path.count == 2, let owner = folded(ShortText(String(path[0].trimmingPrefix("@"))))?.string,
            !ownPages.contains(owner)
        else { return nil }
        return path[1] == "followers" ? .followers(of: owner) : path[1] == "following" ? .followings(of: owner) : nil
    }

    /// Reserved paths of the platform that look like profiles.
    private static let ownPages: Set<String> = [
        "account", "compose", "explore", "hashtag", "home", "i", "intent", "login", "messages", "notifications",
        "search",
        "logout", "privacy", "settings", "share", "signup", "tos",
    ]

    // MARK: In the cluster

    package static var stateVersion: UInt32 { 1 }
    package static var listsVersion: UInt32 { StateVersion.relationsAndTrust }
    package static let serviceSuffix: String = ""
    package static var usersPerEntry: Int { 1000 }

    // MARK: For volunteers

    package static let terms: PlatformTerms = PlatformTerms(
        platform: .x, address: "https://api.x.com", needsToken: true, usersPerRequest: 100, usersPerPage: 1000,
        requestsPerWindow: 900, windowSeconds: 900, centsPerUser: 1, requestsInFlight: 1, cacheSeconds: 0)
    package static func madeUpName(_ number: Int) -> String { "demo_\(number)" }
    package static let browserScript: String? = nil
}
