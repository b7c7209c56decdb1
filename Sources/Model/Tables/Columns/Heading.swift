import Values

/// What a heading says about its column. Only the ASCII letters of the heading are compared, ignoring case.
struct Heading {
    enum Meaning: Comparable {
        case none
        /// `id`: usually the number of a row.
        case bareID
        /// `name`: usually the name of a person.
        case name
        /// Other words beside a platform's name: `Twitter followers`.
        case mention
        /// Other words beside a word for an account: `author_handle`, `Your Bluesky handle, if any`.
        case phrase
        /// `url`, `Profile link`.
        case address
        case accountID
        /// `Twitter`, `account`, `Bluesky profile`.
        case account
        /// `screenName`, `handle` and the others of ``Heading/screenNames``.
        case screenName
    }

    /// The heading's ASCII letters in lower case, without any other characters.
    let folded: String
    private(set) var meaning: Meaning = .none
    /// The platform that the heading names, if it names exactly one.
    private(set) var platform: Platform?
    /// Whether the heading names an unsupported network, such as Instagram, whose accounts are also written `@name`.
    private(set) var isForeign: Bool = false

    /// Headings for account names, in order of preference. If a table has several of them, the earliest in this list
    /// wins.
    static let screenNames: [String] = [
        "screenname", "username", "handle", "userscreenname", "userhandle", "twitterhandle", "twitterusername",
        "twitterscreenname", "xhandle", "xusername", "blueskyhandle",
    ]
    /// Less specific headings for accounts, also in order of preference.
    static let accounts: [String] = ["twitter", "account", "profile", "user"]
    /// Headings for ids, in order of preference. In a list of users, an invalid id under one of them makes its row
    /// invalid.
    static let accountIDs: [String] = ["accountid", "userid", "useridstr", "twitterid", "twitteruserid", "did"]

    init(_ text: String) {
        let bytes = Array(text.utf8.prefix(Self.longest))
        folded = String(decoding: bytes.filter(\.isLetter).map { $0 | 0x20 }, as: UTF8.self)
        guard !folded.isEmpty else { return }
        let parts = Self.parts(of: folded[...])
        let words = parts ?? Self.words(in: bytes)
        let platforms = Set(words.compactMap { Self.platforms[$0] })
        platform = platforms.count == 1 ? platforms.first : nil
        isForeign = platforms.isEmpty && Self.foreign.contains { folded.contains($0) }
        guard !isForeign else { return }
        if Self.screenNames.contains(folded) {
            meaning = .screenName
        } else if let parts {
            meaning = Self.meaning(ofKnown: parts)
        } else if let remark = bytes.firstIndex(of: UInt8(ascii: "(")),
            Heading(String(decoding: bytes[..<remark], as: UTF8.self)).meaning >= .account
        {
            // `Handle (without @)`
            meaning = .account
        } else if Self.nouns.contains(where: { folded.hasSuffix($0) })
            || !platforms.isEmpty && words.contains(where: { Self.accountWords.contains($0) })
        {
            meaning = .phrase
        } else if !platforms.isEmpty {
            meaning = .mention
        }
    }

    /// Whether a program has generated the heading by numbering the columns: `0`, `V1`, `Column2`, `Unnamed: 3`.
    static func isGenerated(_ text: String) -> Bool {
        text.utf8.last?.isDigit == true && text.utf8.count(where: \.isDigit) <= 2
            && ["", "c", "col", "column", "field", "q", "unnamed", "v", "var", "x"].contains(Heading(text).folded)
    }

    /// How strongly the heading indicates accounts of a supported platform, from 0 to 2. For example, `username` scores
    /// 0, because any web site has user names.
    var sureness: Int {
        guard isExact else { return platform == nil ? 0 : 2 }
        return platform != nil || folded.contains("screenname") ? 2 : folded.contains("handle") ? 1 : 0
    }

    /// Whether this is the id heading that corresponds to the heading `names`, as `author_id` does to `author_handle`.
    func isID(of names: Heading) -> Bool {
        guard let noun = Self.nouns.first(where: names.folded.hasSuffix), names.folded != noun else { return false }
        return ["id", "idstr", "userid", "did"].contains { names.folded.dropLast(noun.count) + $0 == folded }
    }

    /// Whether the heading consists only of words that are known from headings for accounts or ids.
    var isExact: Bool { meaning != .none && meaning != .mention && meaning != .phrase }
    /// Whether this is a common heading for other data, such as `city`, or for a whole list, such as `members`.
    var isCommon: Bool { Self.lists.contains(folded) || isAboutOthers || Self.foreign.contains(folded) }
    /// Whether the heading indicates other data, such as `website` or `city`. Words and domain names in its column are
    /// then not accounts.
    var isAboutOthers: Bool { Self.others.contains(folded) }

    private static func meaning(ofKnown parts: [Substring]) -> Meaning {
        if parts == ["id"] || parts == ["id", "str"] || parts == ["uid"] { return .bareID }
        if parts.contains(where: idWords.contains) { return .accountID }
        if parts.contains(where: addressWords.contains) { return .address }
        if parts.contains(where: { platforms[$0] != nil || accountWords.contains($0) }) { return .account }
        return parts == ["name"] || parts == ["names"] ? .name : .none
    }

    /// Splits letters into known words; `nil` if that is not possible.
    private static func parts(of letters: Substring, room: Int = 4) -> [Substring]? {
        guard !letters.isEmpty else { return [] }
        guard room > 0 else { return nil }
        for word in vocabulary where letters.utf8.starts(with: word.utf8) {
            if let rest = parts(of: letters.dropFirst(word.utf8.count), room: room - 1) { return [word] + rest }
        }
        return nil
    }

    /// The words of `Twitter_followers` or `twitterFollowers`, in lower case.
    private static func words(in bytes: [UInt8]) -> [Substring] {
        var spaced: [UInt8] = []
        for (index, byte) in bytes.enumerated() {
            if byte.isUppercase, index > 0, bytes[index - 1].isLowercase { spaced.append(.space) }
            spaced.append(byte.isLetter ? byte | 0x20 : .space)
        }
        return String(decoding: spaced, as: UTF8.self).split(separator: " ")
    }

    private static let longest: Int = 256
    private static let platforms: [Substring: Platform] = Platform.allCases.reduce(into: [:]) { words, platform in
        for word in platform.definition.headingWords { words[word] = platform }
    }
    private static let foreign: [String] = [
        "discord", "facebook", "github", "instagram", "linkedin", "mastodon", "telegram", "threads", "tiktok",
        "youtube", "accountaddress",
    ]
    private static let nouns: [String] = ["handle", "username", "screenname"]
    private static let accountWords: Set<Substring> = [
        "screenname", "screennames", "username", "usernames", "handle", "handles", "account", "accounts", "profile",
        "profiles", "user", "users", "benutzername", "nutzername", "konto", "profil", "compte", "utilisateur", "cuenta",
        "usuario", "perfil",
    ]
    private static let addressWords: Set<Substring> = ["url", "urls", "link", "links"]
    private static let idWords: Set<Substring> = ["id", "ids", "uid", "did", "dids"]
    /// Longest first, so that the result does not depend on the order of a set.
    private static let vocabulary: [Substring] =
        (Array(platforms.keys) + accountWords + addressWords + idWords + ["name", "names", "str", "social", "media"])
        .sorted { ($1.count, $0) < ($0.count, $1) }
    private static let lists: Set<String> = [
        "person", "people", "member", "members", "list", "followers", "following", "author", "authors", "contact",
        "contacts", "source", "target",
    ]
    private static let others: Set<String> = [
        "website", "websites", "site", "sites", "web", "homepage", "domain", "domains", "host", "hostname", "blog",
        "email", "emails", "mail", "file", "files", "filename", "firstname", "lastname", "fullname", "displayname",
        "surname", "party", "city", "country", "region", "organisation", "organization", "company", "title", "role",
        "category", "type", "group", "date", "year", "age", "note", "notes", "comment", "comments", "description",
        "bio", "platform", "verdict", "cursor",
    ]
}
