import Coding

/// Values for some of the cluster's settings. The registry merges a change, so concurrent ones do not overwrite each
/// other.
package struct SettingsChange: Hashable, Sendable, NumberedRecord {
    /// A setting as it is kept; see ``ClusterSetting/Form``.
    package enum Value: Hashable, Sendable {
        case number(Int)
        case flag(Bool)
        case text(String)
    }

    /// By the numbers of the settings.
    private var values: [Int: Value] = [:]

    package init() {}

    /// The values that `settings` has for those of the table that `isNamed` chooses.
    package init(_ settings: ClusterSettings, naming isNamed: (ClusterSetting) -> Bool = { _ in true }) {
        for setting in ClusterSetting.all where isNamed(setting) { self[setting] = settings[setting] }
    }

    package subscript(setting: ClusterSetting) -> Value? {
        get { values[setting.number] }
        set { values[setting.number] = newValue }
    }

    /// The oldest ``StateVersion`` that can take the change. An older program passes over a setting that it does not know,
    /// which is right only for its default.
    package var stateVersion: UInt32 {
        ClusterSetting.all.filter { self[$0] != nil && self[$0] != ClusterSettings()[$0] }.map(\.since).max() ?? 1
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var change: SettingsChange = Self()
        for setting in ClusterSetting.all { change[setting] = try coder.field(of: setting) { $0[setting] } }
        return change
    }
}

extension ClusterSettings {
    /// The last of the settings that are always stored. Each place that stores them has a fixed layout for those.
    private static let lastOfFirstSettings: Int = 10

    subscript(setting: ClusterSetting) -> SettingsChange.Value {
        switch setting.form {
        case .integer(let property, _), .share(let property): .number(self[keyPath: property])
        case .flag(let property): .flag(self[keyPath: property])
        case .word(let property, _), .text(let property, _): .text(self[keyPath: property])
        }
    }

    package func changed(by change: SettingsChange) -> ClusterSettings {
        var settings: ClusterSettings = self
        for setting in ClusterSetting.all {
            switch setting.form {
            case .integer(let property, _), .share(let property):
                if case .number(let number) = change[setting] { settings[keyPath: property] = number }
            case .flag(let property): if case .flag(let flag) = change[setting] { settings[keyPath: property] = flag }
            case .word(let property, _), .text(let property, _):
                if case .text(let text) = change[setting] { settings[keyPath: property] = text }
            }
        }
        return settings
    }

    /// The settings that are stored only while they differ from their defaults. So a new one changes no byte until it is
    /// used, and replicas stay equal during an upgrade. `nil` if there are none.
    package var laterSettings: SettingsChange? {
        let later = SettingsChange(self) { $0.number > Self.lastOfFirstSettings && self[$0] != ClusterSettings()[$0] }
        return later == SettingsChange() ? nil : later
    }

    /// The settings as the registry stores them. A shard's copy has another layout.
    package struct Stored: NumberedRecord {
        package let settings: ClusterSettings

        package init(_ settings: ClusterSettings) { self.settings = settings }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            var stored: SettingsChange = SettingsChange()
            for setting in ClusterSetting.all {
                guard setting.number <= lastOfFirstSettings else {
                    stored[setting] = try coder.field(of: setting) { $0.settings.laterSettings?[setting] }
                    continue
                }
                // Among the first settings, an absent field is a zero.
                let value: SettingsChange.Value? = try coder.field(of: setting) {
                    $0.settings[setting] == setting.zero ? nil : $0.settings[setting]
                }
                stored[setting] = value ?? setting.zero
                try coder.require(stored[setting] != .text(""), setting.name)
            }
            return Self(ClusterSettings().changed(by: stored))
        }
    }
}

extension ClusterSetting {
    fileprivate var zero: SettingsChange.Value {
        switch form {
        case .integer, .share: .number(0)
        case .flag: .flag(false)
        case .word, .text: .text("")
        }
    }
}

extension NumberedCoder {
    /// The field of a setting, which is left out if it is `nil`.
    fileprivate mutating func field(of setting: ClusterSetting, _ get: (Record) -> SettingsChange.Value?)
        throws(CodingError) -> SettingsChange.Value?
    {
        switch setting.form {
        case .integer, .share:
            let number: Int? = try field(setting.number) {
                if case .number(let number) = get($0) { number } else { nil }
            }
            return number.map { .number($0) }
        case .flag:
            let flag: Bool? = try field(setting.number) { if case .flag(let flag) = get($0) { flag } else { nil } }
            return flag.map { .flag($0) }
        case .word(_, let words):
            let word: String? = try field(setting.number) { if case .text(let text) = get($0) { text } else { nil } }
            try require(word.map(words.contains) ?? true, setting.name)
            return word.map { .text($0) }
        case .text:
            let text: String? = try field(setting.number) { if case .text(let text) = get($0) { text } else { nil } }
            return text.map { .text($0) }
        }
    }
}
