extension ScreenName {
    /// A name in any form that people write: also as `@name`, as the address of its profile, or with blanks around it.
    package init?(typed text: String) {
        // Most names need no cleaning.
        guard let name = ScreenName(text) ?? WrittenName.cleanedName(text) else { return nil }
        self = name
    }

    /// The accepted ways to write an account, for an error message.
    package static let writtenFormat: String =
        Platform.allCases.map { $0.definition.nameFormat.meaning }.joined(separator: ", ")
        + ", or the address of a profile"

    /// Whether the text is certainly an account name, even without an `@`.
    package var isUnmistakable: Bool { platform.definition.certainEndings.contains { folded.hasSuffix($0) } }
}

/// The forms in which people write the name of an account.
package enum WrittenName {
    /// Removes blanks, invisible characters and a spreadsheet's marks for text (`="123"`, `'123`) around a value. Of a
    /// Markdown link, it keeps the address.
    ///
    /// - Returns: `nil` if non-ASCII text remains. No name or id contains it, and comparing it can be slow.
    package static func trimmed(_ text: String) -> Substring? {
        var plain: Substring = text.withoutBlanks
        if let link = markdownLink(plain) { plain = link.address }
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

    /// The parts of `[label](address)`, which may be an item of a list, or of `<address>`.
    package static func markdownLink(_ text: Substring) -> (label: Substring, address: Substring)? {
        let bytes: Substring.UTF8View = text.utf8
        if bytes.last == UInt8(ascii: ">"), bytes.starts(with: "<http".utf8) {
            return ("", Substring(bytes.dropFirst().dropLast()))
        }
        guard bytes.last == UInt8(ascii: ")") else { return nil }
        let link: Substring.UTF8View = bytes.drop(while: "-* ".utf8.contains).dropLast()
        guard link.first == UInt8(ascii: "["), let middle = link.firstRange(of: "](".utf8) else { return nil }
        let address: Substring.UTF8View = link[middle.upperBound...]
        guard address.contains(UInt8(ascii: "/")), !address.contains(UInt8(ascii: ")")) else { return nil }
        return (
            Substring(link[..<middle.lowerBound].dropFirst()), Substring(address.prefix { $0 != UInt8(ascii: " ") })
        )
    }

    /// Whether an address leads to any page of a platform, which need not be a profile.
    package static func isOnPlatform(_ address: String) -> Bool {
        page(address[...]).map { XPlatform.hosts.contains($0.host) || BlueskyPlatform.hosts.contains($0.host) } ?? false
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
