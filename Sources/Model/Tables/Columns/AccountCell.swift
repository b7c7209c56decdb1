import Values

/// Parses account names and ids in the various notations that people use in their lists.
package enum AccountCell {
    /// The user with this name and id, which must be of one platform. The id may be empty.
    package static func user(name: String, id: String, line: Int) -> Result<NamedAccount, InvalidRow> {
        guard let screenName = ScreenName(typed: name) else {
            return .failure(InvalidRow(line: line, value: name, reason: .invalidScreenName))
        }
        switch Identifier(id, on: screenName.platform) {
        case .none: return .success(NamedAccount(screenName: screenName))
        case .known(let known): return .success(NamedAccount(screenName: screenName, accountID: known))
        case .invalid(let reason): return .failure(InvalidRow(line: line, value: id, reason: reason))
        }
    }

    /// The account that a text refers to, as a name or as `id:ID`.
    package static func account(in text: String) -> ScreenName? {
        certainID(in: text).map { ScreenName(id: $0) } ?? ScreenName(typed: text)?.withoutVariant
    }

    /// The cell text to write for an account name. It gets an `@` only if it could be misread as "no account" or as the
    /// label of a total.
    package static func text(naming name: String) -> String {
        let word: String = name.lowercased()
        return ColumnForm.fillers.contains(word) || word == "total" || word == "sum" ? "@" + name : name
    }

    /// The cell texts for a column of accounts that a user has typed. The `@` is removed from the names, unless any of
    /// them would then be read as doubtful or invalid.
    package static func column(naming typed: [String]) -> [String] {
        let texts: [String] = typed.map {
            $0.hasPrefix("@") && isName(String($0.dropFirst())) ? text(naming: String($0.dropFirst())) : $0
        }
        let rows: [Record] = texts.map { Record(line: 0, cells: [Cell($0)]) }
        let table = ColumnChoice(headings: nil, indices: [0], rows: rows[...], origin: .objects, purpose: .dataset)
        let form = ColumnForm(of: 0, in: table, hasHeader: true, headerRow: nil)
        let allFit: Bool = rows.allSatisfy { row in
            ScreenName(typed: row[0]).map { form.fit(of: $0, in: row) == .fits } ?? true
        }
        return allFit ? texts : typed
    }

    /// The result of parsing a cell in an id column.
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
            guard let plain = WrittenName.trimmed(text) else { return .invalid(.invalidAccountID) }
            if plain.isEmpty || missingIDs.contains(plain.lowercased()) { return .none }
            // The R package rtweet writes an `x` before an id, so that spreadsheets do not convert it to a number.
            if let id = AccountID(String(plain.trimmingPrefix("x"))) { return .known(id) }
            let digits = plain.prefix { ("0"..."9").contains($0) }
            let rest = plain[digits.endIndex...]
            if rest.first == ".", rest.dropFirst().allSatisfy({ $0 == "0" }) {
                // An id such as `783214.0` has been stored as a floating-point number, which rounds long ids.
                if digits.utf8.count > exactDigits { return .invalid(.roundedAccountID) }
                return AccountID(String(digits)).map(Self.known) ?? .invalid(.invalidAccountID)
            }
            let isPower = rest.allSatisfy { "0123456789.,eE+".contains($0) } && rest.contains { "eE".contains($0) }
            return .invalid(isPower && !digits.isEmpty ? .roundedAccountID : .invalidAccountID)
        }
    }

    /// The number of decimal digits that a `Double` always preserves.
    static let exactDigits: Int = 15

    /// Whether a long id ends in the zeros that rounding leaves.
    static func looksRounded(_ id: AccountID) -> Bool {
        let digits = id.text.utf8
        guard digits.count > exactDigits, id.platform.definition.idsAreNumbers else { return false }
        return digits.suffix(min(digits.count - exactDigits, 2)).allSatisfy { $0 == UInt8(ascii: "0") }
    }

    /// Whether a long id could be the result of rounding to a `Double`. It is then either the exact value of a
    /// `Double`, or the shortest decimal form of one, padded with zeros.
    static func mayBeRounded(_ id: AccountID) -> Bool {
        guard let number = UInt64(id.text), number > 1 << 53 else { return looksRounded(id) }
        let shortest: [UInt8] = "\(Double(number))".utf8.prefix { $0 != UInt8(ascii: "e") }.filter(\.isDigit)
        let digits: String.UTF8View = id.text.utf8
        return looksRounded(id) || UInt64(exactly: Double(number)) == number
            || digits.starts(with: shortest) && digits.dropFirst(shortest.count).allSatisfy { $0 == UInt8(ascii: "0") }
    }

    static func isName(_ text: String) -> Bool { ScreenName(text) != nil }

    /// Whether a cell says that there is no value. An account with such a name is written with `@`.
    static func isPlaceholder(_ plain: Substring) -> Bool { plain.utf8.count <= 4 && placeholders.contains(plain) }

    private static let placeholders: Set<Substring> = [
        "", "-", "NA", "N/A", "n/a", "#N/A", "NULL", "Null", "null", "NaN", "None", "none", "NONE",
    ]
    private static let missingIDs: Set<String> = ["null", "none", "nan", "na", "n/a", "#n/a", "-"]

    /// The id in a cell of a column of ids.
    static func id(in text: String) -> AccountID? { certainID(in: text) ?? AccountID(text) }

    /// The id in a text that can only be an id: a non-numeric id such as a DID, or a profile URL that contains an id.
    static func certainID(in text: String) -> AccountID? {
        // Most ids need no cleaning.
        if let id = AccountID(text), !id.platform.definition.idsAreNumbers { return id }
        guard
            text.utf8.contains(where: { $0 == UInt8(ascii: ":") || $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "%") }
            ), let plain = WrittenName.trimmed(text)?.trimmingPrefix("@")
        else { return nil }
        let marks: [String] = Platform.allCases.flatMap { $0.definition.pagesByID }
        if let end = marks.lazy.compactMap({ plain.firstRange(of: $0)?.upperBound }).first {
            return AccountID(String(plain[end...].prefix { !"/?&#".contains($0) }))
        }
        let id: AccountID? = AccountID(String(WrittenName.pageOwner(plain)?.owner ?? BlueskyPlatform.unescaped(plain)))
        return id?.platform.definition.idsAreNumbers == false ? id : nil
    }
}
