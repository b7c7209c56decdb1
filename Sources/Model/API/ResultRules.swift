import Coding
import Values

/// What the values of a result must be. A node applies these rules to a report, and a volunteer to its checker's lines.
package enum ResultRules {
    package typealias Entry = (name: ScreenName?, account: AccountID?)

    private static let outcomes: [Values.Verdict] = Values.Service.Schema.users.verdicts

    package static func allows(_ account: AccountID, for name: ScreenName) -> Bool { account.platform == name.platform }

    package static func allows(note: String) -> Bool { note.utf8.count <= CheckResult.noteBytes }

    /// `nil` unless it is a verdict of the row's schema.
    package static func verdict(named name: ShortText, ofList: Bool) -> Values.Verdict? {
        guard let verdict = Values.Verdict(name: name) else { return nil }
        return (ofList ? outcomes.contains(verdict) : verdict.schema != .users) ? verdict : nil
    }

    /// The user for a list entry. An entry without a valid name is identified by its id; with neither, it is left out.
    package static func user(for entry: Entry, on platform: Platform) -> NamedAccount? {
        if let account = entry.account, account.platform != platform { return nil }
        if let name = entry.name, name.platform == platform, !name.isID {
            return NamedAccount(screenName: name, accountID: entry.account)
        }
        guard let account = entry.account ?? entry.name?.id, account.platform == platform else { return nil }
        return NamedAccount(screenName: ScreenName(id: account), accountID: account)
    }

    /// One invalid entry does not make the others invalid. But a list that begins with only invalid entries comes from
    /// a faulty checker, and must not be accepted as an empty list.
    package static func allows(firstPart entries: [Entry], on platform: Platform) -> Bool {
        entries.isEmpty || entries.contains { user(for: $0, on: platform) != nil }
    }

    /// Whether a value fits one of ``CheckResult/detailFields``.
    package static func allows(_ value: JSONValue, in field: FieldDescription) -> Bool {
        let shape: Shape = if case .optional(let inner) = field.shape { inner } else { field.shape }
        let range: ClosedRange<Int> = if case .range(let range) = field.rule { range } else { 0...Int(Int32.max) }
        let bounds: ClosedRange<Double> = Double(range.lowerBound)...Double(range.upperBound)
        switch (shape, value) {
        case (.flag, .bool): return true
        case (.integer, .integer(let number)), (.number, .integer(let number)): return range.contains(Int(number))
        case (.number, .number(let number)): return bounds.contains(number)
        case (.time, .string(let text)): return Timestamp(text) != nil
        case (.text, .string(let text)):
            if case .length(let lengths) = field.rule { return lengths.contains(text.unicodeScalars.count) }
            if case .oneOf(let words) = field.rule { return words.contains(text) }
            return allows(note: text)
        default: return false
        }
    }
}

extension CheckResult {
    /// Why a node would refuse this row, whatever its lease.
    ///
    /// - Parameter beginsList: `false` if entries of its list have come before.
    package func fault(beginsList: Bool) -> String? {
        // A volunteer reports the name as its lease has it.
        guard let name = ScreenName(screenName) ?? ScreenName(screenName.lowercased()) else {
            return "screenName is not the name of an account"
        }
        if let accountID, AccountID(accountID).map({ ResultRules.allows($0, for: name) }) != true {
            return "accountID must be an id on \(name.platform.definition.title), or be left out"
        }
        guard ResultRules.verdict(named: ShortText(verdict.rawValue), ofList: list != nil) != nil else {
            return "\(list == nil ? "verdict" : "outcome") cannot be \(verdict.rawValue)"
        }
        if let note, !ResultRules.allows(note: note) { return "note is longer than \(Self.noteBytes) bytes" }
        for field in Self.detailFields {
            if let value = details[field.name], !ResultRules.allows(value, in: field) {
                return "\(field.name) has the wrong type, or is out of range"
            }
        }
        guard let related = list?.related else { return nil }
        if let index = related.firstIndex(where: { $0.accountID.map { AccountID($0) == nil } ?? false }) {
            return "related[\(index)].accountID must be an id, or be left out"
        }
        let first: [ResultRules.Entry] = related.prefix(beginsList ? ListPart.maximumUsers : 0).map { entry in
            (name: ScreenName(entry.screenName), account: entry.accountID.flatMap { AccountID($0) })
        }
        return ResultRules.allows(firstPart: first, on: name.platform)
            ? nil : "related has no account on \(name.platform.definition.title)"
    }
}
