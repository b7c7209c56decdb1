import Coding

/// Bluesky. A name is a handle, which is a domain name, and an id is a DID.
package enum BlueskyPlatform: PlatformDefinition {
    package static let title: String = "Bluesky"

    // MARK: Names

    package static var longestName: Int { 253 }
    /// The longest label of a domain name (RFC 1035, section 2.3.4).
    private static let longestLabel: Int = 63
    /// Bluesky shows this for every account whose handle is broken, so it identifies nobody.
    package static let brokenHandle: String = "handle.invalid"
    private static let brokenName: ShortText = ShortText(brokenHandle)
    package static let nameSigns: String = ".-"
    package static let nameFormat: TextFormat = TextFormat(
        meaning: "a Bluesky handle (a domain name of at most \(longestName) characters)",
        pattern: "([A-Za-z0-9]([A-Za-z0-9-]{0,\(longestLabel - 2)}[A-Za-z0-9])?[.])+"
            + "[A-Za-z]([A-Za-z0-9-]{0,\(longestLabel - 2)}[A-Za-z0-9])?")

    package static func marksName(_ text: ShortText) -> Bool { text.count(from: ".", through: ".") > 0 }

    /// Follows the handle syntax of the AT Protocol. The last label starts with a letter, which excludes numbers and
    /// addresses.
    package static func folded(_ text: ShortText) -> ShortText? {
        guard text.count <= longestName else { return nil }
        var name = text
        if text.count(from: "A", through: "Z") > 0 {
            name = text.withBytes { $0.map { $0.foldedAlphanumeric ?? $0 } }.withUnsafeBytes(ShortText.init)
        }
        let allowed =
            name.count(from: "a", through: "z") + name.count(from: "0", through: "9")
            + name.count(from: "-", through: ".")
        return allowed == name.count && name.withBytes(hasValidLabels) && name != brokenName ? name : nil
    }

    private static func hasValidLabels(_ name: UnsafeRawBufferPointer) -> Bool {
        func isLabel(from start: Int, to end: Int) -> Bool {
            (1...longestLabel).contains(end - start) && name[start] != UInt8(ascii: "-")
                && name[end - 1] != UInt8(ascii: "-")
        }
        var start = 0
        for place in 0..<name.count where name[place] == UInt8(ascii: ".") {
            guard isLabel(from: start, to: place) else { return false }
            start = place + 1
        }
        return start > 0 && isLabel(from: start, to: name.count) && name[start] >= UInt8(ascii: "a")
    }

    // MARK: Account ids

    package static var longestID: Int { 128 }
    package static let idFormat: TextFormat = TextFormat(
        meaning: "for a handle a DID of at most \(longestID) characters",
        pattern: "did:[a-z]+:[A-Za-z0-9._:%-]*[A-Za-z0-9._-]")

    package static func marksID(_ text: ShortText) -> Bool { text.withBytes { $0.first == UInt8(ascii: "d") } }
    package static func isID(_ text: ShortText) -> Bool { text.withBytes(isDID) }

    /// `did:METHOD:IDENTIFIER`, by the DID syntax of the AT Protocol.
    private static func isDID(_ text: UnsafeRawBufferPointer) -> Bool {
        guard text.count <= longestID, text.starts(with: "did:".utf8) else { return false }
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        let method = text.dropFirst(4).prefix { letters.contains($0) }
        let rest = text[method.endIndex...]
        guard !method.isEmpty, rest.first == UInt8(ascii: ":"), rest.last != UInt8(ascii: ":"),
            rest.last != UInt8(ascii: "%")
        else { return false }
        // The colon follows the digits.
        let unusual = text.count - text.count(from: "a", through: "z") - text.count(from: "0", through: ":")
        return unusual == 0 || unusual == text.count(from: "A", through: "Z") + text.count { "._%-".utf8.contains($0) }
    }

    // MARK: In people's files

    package static let namesResemble: NameLikeness = .domains
    package static let idsAreNumbers: Bool = false
    package static let certainEndings: [String] = [".bsky.social"]
    package static let headingWords: [Substring] = ["bluesky", "bsky"]

    static let hosts: [String] = ["bsky.app", "www.bsky.app", "staging.bsky.app"]

    /// `alice.example` for `bsky.app/profile/alice.example/post/1`, and for `at://alice.example`. A handle that Bluesky
    /// gave out is also the host of its profile.
    package static func owner(ofPage path: ArraySlice<Substring>, at host: String) -> Substring? {
        if host == "at:" {
            let collection: Substring? = path.dropFirst().first
            return [nil, "app.bsky.actor.profile", "app.bsky.feed.post"].contains(collection)
                ? path.first.map(unescaped) : nil
        }
        if certainEndings.contains(where: { host.hasSuffix($0) }), !host.hasPrefix("www.") {
            return path.allSatisfy(\.withoutQuery.isEmpty) ? host[...] : nil
        }
        guard hosts.contains(host), path.first == "profile" else { return nil }
        let rest: [Substring] = path.dropFirst(2).map(\.withoutQuery)
        return rest.contains(where: groupPages.contains) ? nil : unescaped(path.dropFirst().first?.withoutQuery ?? "")
    }

    /// Restores the colons of a DID that a browser has escaped.
    package static func unescaped(_ owner: Substring) -> Substring {
        guard owner.utf8.starts(with: "did%3".utf8) else { return owner }
        return owner.replacing("%3A", with: ":").replacing("%3a", with: ":").replacing("%25", with: "%")
    }

    /// Pages below a profile that show other people.
    private static let groupPages: Set<Substring> = ["lists", "feed", "liked-by", "reposted-by", "quotes"]

    package static let pagesByID: [String] = []

    /// The host that resolves short links. The variable `DMCHECK_BLUESKY_LINK_URL` replaces it.
    package static let linkAddress: String = "https://go.bsky.app"
    package static let groupForms: [String] = [
        "bsky.app/profile/NAME/followers", "bsky.app/profile/NAME/follows", "bsky.app/profile/NAME/lists/KEY",
        "bsky.app/starter-pack/NAME/KEY", "go.bsky.app/CODE", "bsky.app/profile/NAME/post/KEY/liked-by",
        "bsky.app/profile/NAME/post/KEY/reposted-by",
    ]

    package static func group(ofPage path: [String], at host: String) -> AccountGroup.Kind? {
        guard let last = path.last, isRecordKey(last) else { return nil }
        if host == "go.bsky.app" { return path.count == 1 ? .shortLink(last) : nil }
        if host == "at:", path.count == 3 {
            let pages: [String: [String]] = [
                "app.bsky.graph.list": ["profile", path[0], "lists", last],
                "app.bsky.graph.starterpack": ["starter-pack", path[0], last],
            ]
            return pages[path[1]].flatMap { group(ofPage: $0, at: hosts[0]) }
        }
        guard hosts.contains(host), path.count >= 2 else { return nil }
        if path == ["starter-pack-short", last] { return .shortLink(last) }
        let written = ShortText(String(unescaped(path[1][...]).trimmingPrefix("@")))
        guard let owner = isID(written) ? written.string : folded(written)?.string else { return nil }
        let post: String = path.count == 5 && isRecordKey(path[3]) ? path[3] : ""
        return switch [path[0]] + path.dropFirst(2) {
        case ["profile", "followers"]: .followers(of: owner)
        case ["profile", "follows"]: .followings(of: owner)
        case ["profile", "lists", last]: .list(owner: owner, key: last)
        case ["starter-pack", last], ["start", last]: .pack(owner: owner, key: last)
        case ["profile", "post", post, "liked-by"]: .likes(owner: owner, key: post)
        case ["profile", "post", post, "reposted-by"]: .reposts(owner: owner, key: post)
        default: nil
        }
    }

    /// The likers and the reposters of the post at this address; empty for any other address.
    static func audiences(ofPost address: String) -> [AccountGroup.Kind] {
        let page: Substring = (WrittenName.trimmed(address)?.withoutQuery ?? "")
            .replacing("at://", with: "bsky.app/profile/").replacing("/app.bsky.feed.post/", with: "/post/")
        guard page.split(separator: "/").dropLast().last == "post" else { return [] }
        return ["liked-by", "reposted-by"].compactMap { AccountGroup(address: "\(page)/\($0)")?.kind }
    }

    /// The address that ``group(ofPage:at:)`` reads as this group.
    package static func address(of group: AccountGroup.Kind) -> String {
        switch group {
        case .followers(let owner): "https://bsky.app/profile/\(owner)/followers"
        case .followings(let owner): "https://bsky.app/profile/\(owner)/follows"
        case .list(let owner, let key): "https://bsky.app/profile/\(owner ?? "")/lists/\(key)"
        case .pack(let owner, let key): "https://bsky.app/starter-pack/\(owner)/\(key)"
        case .shortLink(let code): "\(linkAddress)/\(code)"
        case .likes(let owner, let key): "https://bsky.app/profile/\(owner)/post/\(key)/liked-by"
        case .reposts(let owner, let key): "https://bsky.app/profile/\(owner)/post/\(key)/reposted-by"
        }
    }

    private static func isRecordKey(_ text: String) -> Bool {
        text.utf8.count <= 512 && text.utf8.first != UInt8(ascii: ".")
            && text.utf8.allSatisfy { $0.foldedAlphanumeric != nil || ".-_:~".utf8.contains($0) }
    }

    // MARK: In the cluster

    package static var stateVersion: UInt32 { StateVersion.bluesky }
    package static var listsVersion: UInt32 { StateVersion.datasets }
    package static let serviceSuffix: String = "-bluesky"
    /// A result with the longest handle, DID and note takes 600 bytes.
    package static var usersPerEntry: Int { 400 }

    // MARK: For volunteers

    /// Twenty concurrent requests reach the rate limit even if each answer takes two seconds.
    package static let terms: PlatformTerms = PlatformTerms(
        platform: .bluesky, address: "https://public.api.bsky.app", needsToken: false, usersPerRequest: 25,
        usersPerPage: 100, requestsPerWindow: 3000, windowSeconds: 300, centsPerUser: 0, requestsInFlight: 20,
        cacheSeconds: 30)
    package static func madeUpName(_ number: Int) -> String { "demo-\(number).example" }
    package static let browserScript: String? = "bluesky.js"
}
