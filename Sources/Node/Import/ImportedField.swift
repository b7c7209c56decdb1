import Checks

/// Extracts names and account ids from the forms found in real lists.
enum ImportedField {
    /// The account id of a row.
    enum Account: Equatable {
        case none
        case known(AccountID)
        case invalid(InvalidRow.Reason)
    }

    /// A screen name, also as `@name` or as the address of its page; `nil` for anything else.
    static func screenName(_ text: String) -> ScreenName? {
        // Fast path: most names need no cleaning.
        if let name = ScreenName(text) { return name }
        guard let plain = trimmed(text) else { return nil }
        return ScreenName(withoutAt(plain)) ?? pageOwner(plain)
    }

    static func account(_ text: String) -> Account {
        if text.isEmpty { return .none }
        if let id = AccountID(text) { return .known(id) }
        guard let plain = trimmed(text) else { return .invalid(.invalidAccountID) }
        if plain.isEmpty || emptyWords.contains(plain.lowercased()) { return .none }
        if let id = AccountID(String(plain)) { return .known(id) }
        let digits = plain.prefix { ("0"..."9").contains($0) }
        let rest = plain[digits.endIndex...]
        if rest.first == ".", rest.dropFirst().allSatisfy({ $0 == "0" }) {
            // `783214.0` was a floating-point number, which keeps only 15 digits reliably.
            if digits.utf8.count > 15 { return .invalid(.roundedAccountID) }
            return AccountID(String(digits)).map(Account.known) ?? .invalid(.invalidAccountID)
        }
        let isPower = rest.allSatisfy { "0123456789.,eE+".contains($0) } && rest.contains { $0 == "e" || $0 == "E" }
        return .invalid(isPower && !digits.isEmpty ? .roundedAccountID : .invalidAccountID)
    }

    /// Common placeholders for a missing value.
    private static let emptyWords: Set<String> = ["null", "none", "nan", "n/a", "-"]

    /// Removes blanks, invisible characters and spreadsheet text markers (`="123"`, `'123`) around a value.
    ///
    /// - Returns: `nil` if non-ASCII text remains. No name or id contains it, and comparing it can be slow.
    static func trimmed(_ text: String) -> Substring? {
        var plain = withoutBlanks(text[...])
        // The wide form of `@`, as East Asian keyboards have it.
        if plain.unicodeScalars.first == "\u{FF20}" {
            plain = withoutBlanks(Substring(plain.unicodeScalars.dropFirst()))
        }
        guard plain.utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
        if plain.hasPrefix("=\""), plain.hasSuffix("\""), plain.utf8.count > 2 {
            plain = withoutBlanks(plain.dropFirst(2).dropLast())
        }
        return plain.hasPrefix("'") ? withoutBlanks(plain.dropFirst()) : plain
    }

    private static func withoutBlanks(_ text: Substring) -> Substring {
        let scalars = text.unicodeScalars
        guard let first = scalars.firstIndex(where: { !isBlank($0) }),
            let last = scalars.lastIndex(where: { !isBlank($0) })
        else { return "" }
        return Substring(scalars[first...last])
    }

    private static func isBlank(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .format, .spaceSeparator, .lineSeparator, .paragraphSeparator: true
        default: false
        }
    }

    private static func withoutAt(_ text: Substring) -> Substring {
        text.hasPrefix("@") ? withoutBlanks(text.dropFirst()) : text
    }

    /// The user of a profile URL: `alice` for `https://mobile.twitter.com/alice/status/1?s=20`; `nil` for other URLs.
    private static func pageOwner(_ text: Substring) -> ScreenName? {
        var parts = text.split(separator: "/")[...]
        if let scheme = parts.first?.lowercased(), scheme == "https:" || scheme == "http:" { parts = parts.dropFirst() }
        guard let host = parts.popFirst()?.lowercased() else { return nil }
        let platform: Platform
        if xHosts.contains(host) {
            platform = .x
            if parts.first == "#!" { parts = parts.dropFirst() }
        } else if blueskyHosts.contains(host), parts.popFirst() == "profile" {
            platform = .bluesky
        } else {
            return nil
        }
        let owner = parts.first?.prefix { $0 != "?" && $0 != "#" } ?? ""
        guard !ownPages.contains(owner.lowercased()), let name = ScreenName(withoutAt(owner)) else { return nil }
        return name.platform == platform ? name : nil
    }

    private static let blueskyHosts = ["bsky.app", "www.bsky.app"]
    private static let xHosts = Set(["", "www.", "m.", "mobile."].flatMap { [$0 + "twitter.com", $0 + "x.com"] })

    /// Reserved paths of the platform that look like profiles.
    private static let ownPages: Set<String> = [
        "compose", "explore", "hashtag", "home", "i", "intent", "login", "messages", "notifications", "search",
        "settings", "share",
    ]
}

/// Accepted headings of a column, most specific first. Only letters are compared, ignoring case.
struct ImportHeadings {
    private let words: [String]
    /// How many of the first words count as a heading in a one-column file. There, the others are read as user names.
    private let sure: Int

    static let screenName = ImportHeadings(
        words: [
            "screenname", "username", "handle", "userscreenname", "userhandle", "twitterhandle", "twitterusername",
            "twitterscreenname", "xhandle", "xusername", "blueskyhandle", "name", "twitter", "account", "profile",
            "user",
        ], sure: 12)

    /// Not `id`: in many lists that is the row's number, or a post's.
    static let accountID = ImportHeadings(
        words: ["accountid", "userid", "useridstr", "twitterid", "twitteruserid", "did"], sure: 6)

    /// The index of the best matching column, if any.
    func column(in header: [CSVFields.Field]) throws(ImportError) -> Int? {
        let known = header.count == 1 ? words.prefix(sure) : words[...]
        let ranks = header.map { known.firstIndex(of: Self.folded(String(decoding: $0.text, as: UTF8.self))) }
        guard let best = ranks.compactMap(\.self).min() else { return nil }
        guard ranks.count(where: { $0 == best }) == 1 else { throw .noNames("two columns are called \(words[best])") }
        return ranks.firstIndex(of: best)
    }

    /// The value of the best matching member, if any.
    func member(of object: JSONValue) -> JSONValue? {
        object.members.compactMap { member in
            words.firstIndex(of: Self.folded(member.key.text)).map { (rank: $0, value: member.value) }
        }.min { $0.rank < $1.rank }?.value
    }

    /// The Latin letters of a heading, in lower case.
    private static func folded(_ heading: String) -> String {
        String(decoding: heading.utf8.map { $0 | 0x20 }.filter { (0x61...0x7A).contains($0) }, as: UTF8.self)
    }
}
