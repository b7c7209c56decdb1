import Values

/// In JSON, a change names some of the cluster's settings, and an answer has all. Both follow ``ClusterSetting/all``.
extension SettingsChange: Model {
    package static var schemaName: String { "Settings" }

    package static var schemaFields: [FieldDescription] {
        func fields(in group: ClusterSetting.Group?) -> [FieldDescription] {
            ClusterSetting.all.filter { $0.group == group }.map(\.field.always)
        }
        return fields(in: nil)
            + ClusterSetting.Group.allCases.map { group in
                let name: String = group.rawValue.prefix(1).uppercased() + group.rawValue.dropFirst()
                return FieldDescription(
                    group.rawValue, .optional(.object(name: name, note: group.note, fields(in: group)))
                ).always
            }
    }

    package init(from decoder: any Decoder) throws {
        self.init()
        let top: [String: JSONValue] = try [String: JSONValue](from: decoder)
        for setting in ClusterSetting.all {
            let object: JSONValue? = setting.group.map { top[$0.rawValue] } ?? .object(top)
            if case .object(let members) = object { self[setting] = members[setting.name].flatMap(setting.value) }
        }
    }

    package func encode(to encoder: any Encoder) throws {
        try Members(change: self, group: nil).encode(to: encoder)
        var container: KeyedEncodingContainer<AnyKey> = encoder.container(keyedBy: AnyKey.self)
        for group in ClusterSetting.Group.allCases {
            try container.encode(Members(change: self, group: group), forKey: AnyKey(stringValue: group.rawValue))
        }
    }

    /// The settings of one object, in the order of the table.
    private struct Members: Encodable {
        let change: SettingsChange
        let group: ClusterSetting.Group?

        func encode(to encoder: any Encoder) throws {
            var container: KeyedEncodingContainer<AnyKey> = encoder.container(keyedBy: AnyKey.self)
            for setting in ClusterSetting.all where setting.group == group {
                try container.encodeIfPresent(
                    change[setting].map(setting.json), forKey: AnyKey(stringValue: setting.name))
            }
        }
    }
}

extension ClusterSetting {
    private static let wholeShare: Double = 1000

    fileprivate var field: FieldDescription {
        switch form {
        case .integer(_, let range): FieldDescription(name, .optional(.integer), .range(range), note: note)
        case .share: FieldDescription(name, .optional(.number), .range(0...1), note: note)
        case .flag: FieldDescription(name, .optional(.flag), note: note)
        case .word(_, let words): FieldDescription(name, .optional(.text), .oneOf(words), note: note)
        case .text(_, let longest): FieldDescription(name, .optional(.text), .length(0...longest), note: note)
        }
    }

    /// Takes a value that has passed the field's rule.
    fileprivate func value(_ json: JSONValue) -> SettingsChange.Value? {
        switch form {
        case .integer: Int(json.text).map { .number($0) }
        case .share: Double(json.text).flatMap { Int(exactly: ($0 * Self.wholeShare).rounded()) }.map { .number($0) }
        case .flag: .flag(json == .bool(true))
        case .word, .text: .text(json.text)
        }
    }

    fileprivate func json(_ value: SettingsChange.Value) -> JSONValue {
        switch value {
        case .number(let number):
            if case .share = form { .number(Double(number) / Self.wholeShare) } else { .integer(Int64(number)) }
        case .flag(let flag): .bool(flag)
        case .text(let text): .string(text)
        }
    }
}

extension FieldDescription {
    /// The same as a member that every answer has.
    package var always: FieldDescription {
        var field: FieldDescription = self
        field.role = Roles.Always.self
        return field
    }
}
