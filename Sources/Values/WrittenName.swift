extension ScreenName {
    /// A name in any form that people write: also as `@name`, as the address of its profile, or with blanks around it.
    package init?(typed text: String) {
        // Most names need no cleaning.
        guard let name = ScreenName(text) ?? WrittenName.cleanedName(text) else { return nil }
        self = name
    }

    /// Those forms, for an error message.
    package static let writtenFormat: String =
        Platform.allCases.map { $0.definition.nameFormat.meaning }.joined(separator: ", ")
        + ", or the address of a profile"

    /// Whether the name can be nothing else, also without an `@`.
    package var isUnmistakable: Bool { platform.definition.certainEndings.contains { folded.hasSuffix($0) } }
}

/// The forms in which people write the name of an account.
package enum WrittenName {
    /// Removes blanks, invisible characters and a spreadsheet's marks for text (`="123"`, `'123`) around a value.
    ///
    /// - Returns: `nil` if non-ASCII text remains. No name or id contains it, and comparing it can be slow.
    package static func trimmed(_ text: String) -> Substring? {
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

    private static func withoutAt(_ text: Substring) -> Substring {
        text.hasPrefix("@") ? text.dropFirst().withoutBlanks : text
    }

    /// The owner of a profile's address: `alice` for `https://x.com/alice`.
    package static func pageOwner(_ text: Substring) -> (owner: Substring, platform: Platform)? {
        guard let (host, parts) = page(text) else { return nil }
        return Platform.allCases.lazy
            .compactMap { platform in platform.definition.owner(ofPage: parts, at: host).map { ($0, platform) } }.first
    }

    /// The host of an address in lower case, and the first few parts of its path. The scheme may be left out.
    package static func page(_ text: Substring) -> (host: String, path: ArraySlice<Substring>)? {
        var parts = text.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 7).map(Substring.init)[...]
        guard parts.count > 1 else { return nil }
        if let scheme = parts.first?.lowercased(), scheme == "https:" || scheme == "http:" { parts = parts.dropFirst() }
        return parts.popFirst().map { ($0.lowercased(), parts) }
    }
}

extension Substring {
    /// A part of a path, without the query or the fragment after it.
    var withoutQuery: Substring { prefix { $0 != "?" && $0 != "#" } }
}

extension Unicode.Scalar {
    /// Whether this is white space or invisible.
    package var isBlank: Bool {
        guard !isASCII else { return value <= 0x20 || value == 0x7F }
        return [.control, .format, .spaceSeparator, .lineSeparator, .paragraphSeparator]
            .contains(properties.generalCategory)
    }
}

extension StringProtocol where SubSequence == Substring {
    /// The text without white space and invisible characters around it.
    package var withoutBlanks: Substring {
        let scalars = self[...].unicodeScalars
        guard let first = scalars.firstIndex(where: { !$0.isBlank }),
            let last = scalars.lastIndex(where: { !$0.isBlank })
        else { return "" }
        return Substring(scalars[first...last])
    }
}
