import Checks

extension ScreenName {
    /// A name in any form that people write: also as `@name`, as the address of its profile, or with blanks around it.
    package init?(typed text: String) {
        // Most names need no cleaning.
        guard let name = ScreenName(text) ?? AccountCell.cleanedName(text) else { return nil }
        self = name
    }
}

/// Finds names and account ids in the forms that real lists have.
package enum AccountCell {
    /// The user with this name and id, which must be of one platform. The id may be empty.
    package static func user(name: String, id: String, line: Int) -> Result<UserReference, InvalidRow> {
        guard let screenName = ScreenName(typed: name) else {
            return .failure(InvalidRow(line: line, value: name, reason: .invalidScreenName))
        }
        switch Identifier(id, on: screenName.platform) {
        case .none: return .success(UserReference(screenName: screenName))
        case .known(let known): return .success(UserReference(screenName: screenName, accountID: known))
        case .invalid(let reason): return .failure(InvalidRow(line: line, value: id, reason: reason))
        }
    }

    /// What a cell of ids holds.
    enum Identifier: Equatable {
        case none
        case known(AccountID)
        case invalid(InvalidRow.Reason)

        init(_ text: String, on platform: Platform) {
            self.init(text)
            if case .known(let id) = self, id.platform != platform { self = .invalid(.invalidAccountID) }
        }

        init(_ text: String) { self = text.isEmpty ? .none : AccountID(text).map(Self.known) ?? Self.cleaned(text) }

        private static func cleaned(_ text: String) -> Self {
            guard let plain = trimmed(text) else { return .invalid(.invalidAccountID) }
            if plain.isEmpty || missingIDs.contains(plain.lowercased()) { return .none }
            if let id = AccountID(String(plain)) { return .known(id) }
            let digits = plain.prefix { ("0"..."9").contains($0) }
            let rest = plain[digits.endIndex...]
            if rest.first == ".", rest.dropFirst().allSatisfy({ $0 == "0" }) {
                // `783214.0` was a floating-point number.
                if digits.utf8.count > exactDigits { return .invalid(.roundedAccountID) }
                return AccountID(String(digits)).map(Self.known) ?? .invalid(.invalidAccountID)
            }
            let isPower = rest.allSatisfy { "0123456789.,eE+".contains($0) } && rest.contains { "eE".contains($0) }
            return .invalid(isPower && !digits.isEmpty ? .roundedAccountID : .invalidAccountID)
        }
    }

    /// The digits that a floating-point number keeps reliably.
    static let exactDigits: Int = 15

    /// Whether a long id ends in the zeros that rounding leaves.
    static func looksRounded(_ id: AccountID) -> Bool {
        let digits = id.text.utf8
        guard digits.count > exactDigits, id.platform == .x else { return false }
        return digits.suffix(min(digits.count - exactDigits, 2)).allSatisfy { $0 == UInt8(ascii: "0") }
    }

    static func isName(_ text: String) -> Bool { ScreenName(text) != nil }

    /// Whether a cell says that there is no value. An account with such a name is written with `@`.
    static func isPlaceholder(_ plain: Substring) -> Bool { plain.utf8.count <= 4 && placeholders.contains(plain) }

    private static let placeholders: Set<Substring> = [
        "", "-", "NA", "N/A", "n/a", "#N/A", "NULL", "Null", "null", "NaN", "None", "none", "NONE",
    ]
    private static let missingIDs: Set<String> = ["null", "none", "nan", "na", "n/a", "#n/a", "-"]

    /// Removes blanks, invisible characters and a spreadsheet's marks for text (`="123"`, `'123`) around a value.
    ///
    /// - Returns: `nil` if non-ASCII text remains. No name or id contains it, and comparing it can be slow.
    static func trimmed(_ text: String) -> Substring? {
        var plain = text.withoutBlanks
        // The wide form of `@`, as East Asian keyboards have it.
        if plain.unicodeScalars.first == "\u{FF20}" { plain = "@" + Substring(plain.unicodeScalars.dropFirst()) }
        guard plain.utf8.allSatisfy({ $0 < 0x80 }) else {
            // Copying from an app leaves an invisible mark after the `@`.
            guard plain.unicodeScalars.first == "@" else { return nil }
            let name = Substring(plain.unicodeScalars.dropFirst()).withoutBlanks
            return name.utf8.allSatisfy { $0 < 0x80 } ? "@" + name : nil
        }
        if plain.hasPrefix("=\""), plain.hasSuffix("\""), plain.utf8.count > 2 {
            plain = plain.dropFirst(2).dropLast().withoutBlanks
        }
        return plain.hasPrefix("'") ? plain.dropFirst().withoutBlanks : plain
    }

    fileprivate static func cleanedName(_ text: String) -> ScreenName? {
        if text.utf8.first == UInt8(ascii: "@"), let name = ScreenName(text.dropFirst()) { return name }
        guard let plain = trimmed(text) else { return nil }
        if let name = ScreenName(withoutAt(plain)) { return name }
        guard let (owner, platform) = pageOwner(plain), let name = ScreenName(withoutAt(owner)) else { return nil }
        return name.platform == platform ? name : nil
    }

    /// Whether a text is a DID, or the address of a profile that has an id in place of the name.
    static func isCertainID(_ plain: Substring) -> Bool {
        if let id = AccountID(String(pageOwner(plain)?.owner ?? plain)), id.platform == .bluesky { return true }
        return [".com/i/user/", ".com/intent/user?user_id="].contains { plain.contains($0) }
    }

    private static func withoutAt(_ text: Substring) -> Substring {
        text.hasPrefix("@") ? text.dropFirst().withoutBlanks : text
    }

    /// The owner of a profile's address: `alice` for `https://mobile.twitter.com/alice/status/1?s=20`.
    private static func pageOwner(_ text: Substring) -> (owner: Substring, platform: Platform)? {
        var parts = text.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 5).map(Substring.init)[...]
        guard parts.count > 1 else { return nil }
        if let scheme = parts.first?.lowercased(), scheme == "https:" || scheme == "http:" { parts = parts.dropFirst() }
        guard let host = parts.popFirst()?.lowercased() else { return nil }
        let platform: Platform
        if xHosts.contains(host) {
            platform = .x
            if parts.first == "#!" { parts = parts.dropFirst() }
            if parts.first == "intent", let query = parts.last?.split(whereSeparator: { "?&#".contains($0) }) {
                let key = "screen_name="
                return query.first { $0.hasPrefix(key) }.map { ($0.dropFirst(key.count), .x) }
            }
        } else if blueskyHosts.contains(host), parts.popFirst() == "profile" {
            platform = .bluesky
        } else {
            return nil
        }
        let owner = parts.first?.prefix { $0 != "?" && $0 != "#" } ?? ""
        return ownPages.contains(owner.lowercased()) ? nil : (owner, platform)
    }

    private static let blueskyHosts: [String] = ["bsky.app", "www.bsky.app", "staging.bsky.app"]
    private static let xHosts: Set<String> = Set(
        ["", "www.", "m.", "mobile."].flatMap { [$0 + "twitter.com", $0 + "x.com"] })

    /// Reserved paths of the platform that look like profiles.
    private static let ownPages: Set<String> = [
        "compose", "explore", "hashtag", "home", "i", "intent", "login", "messages", "notifications", "search",
        "settings", "share",
    ]
}
