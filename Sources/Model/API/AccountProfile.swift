import Foundation
import Values

/// What an account says about itself, and its counts. The texts are a stranger's.
public struct AccountProfile: Model {
    /// The name that it shows.
    public var displayName: String?
    /// Its description. It can have several lines.
    public var bio: String?
    /// The accounts that follow it.
    public var followersCount: Int?
    /// The accounts that it follows.
    public var followingsCount: Int?
    /// Its posts.
    public var postsCount: Int?
    /// When it was created.
    public var createdAt: Date?

    /// Where a field is kept.
    package enum Property {
        case text(WritableKeyPath<AccountProfile, String?>)
        case count(WritableKeyPath<AccountProfile, Int?>)
        case time(WritableKeyPath<AccountProfile, Date?>)
    }

    package static func property(of field: ProfileField) -> Property {
        switch field {
        case .displayName: .text(\.displayName)
        case .bio: .text(\.bio)
        case .followersCount: .count(\.followersCount)
        case .followingsCount: .count(\.followingsCount)
        case .postsCount: .count(\.postsCount)
        case .createdAt: .time(\.createdAt)
        }
    }

    /// No platform is older. Bluesky has the year 1 where it does not know.
    private static let earliest = Date(timeIntervalSince1970: 1_000_000_000)

    package static let schemaNote: String =
        ProfileField.texts.map { "\($0.rawValue) is cut at \($0.longestText) bytes; " }.joined()
        + "a value that cannot be true is ignored"

    /// Creates an empty profile.
    public init() {}

    /// Asks for each field as a text or as a count, by its kind. A time that cannot be read is left out.
    package init(text: (ProfileField) -> String?, count: (ProfileField) -> Int?) {
        for field in ProfileField.allCases {
            switch Self.property(of: field) {
            case .text(let path): self[keyPath: path] = text(field)
            case .count(let path): self[keyPath: path] = count(field)
            case .time(let path): self[keyPath: path] = text(field).flatMap(JSONCoding.moment)
            }
        }
    }

    /// The field as a table shows it.
    package func text(of field: ProfileField) -> String? {
        switch Self.property(of: field) {
        case .text(let path): self[keyPath: path]
        case .count(let path): self[keyPath: path].map(String.init)
        case .time(let path): self[keyPath: path].map { Timestamp($0).text }
        }
    }

    /// The same within the limits, and without what is empty or cannot be true; `nil` if nothing is left.
    package var bounded: AccountProfile? {
        var profile = AccountProfile()
        for field in ProfileField.allCases {
            switch Self.property(of: field) {
            case .text(let path): profile[keyPath: path] = self[keyPath: path]?.cut(at: field.longestText)
            case .count(let path):
                profile[keyPath: path] = self[keyPath: path].flatMap { (0...Int(Int32.max)).contains($0) ? $0 : nil }
            case .time(let path):
                profile[keyPath: path] = self[keyPath: path].flatMap { $0 < Self.earliest ? nil : Timestamp($0).date }
            }
        }
        return profile == AccountProfile() ? nil : profile
    }
}

extension String {
    /// The first whole code points that fit; `nil` if there are none. A zero byte is left out: many programs end a text there.
    fileprivate func cut(at bytes: Int) -> String? {
        guard utf8.count > bytes || utf8.contains(0) else { return isEmpty ? nil : self }
        var room: Int = bytes
        let kept: [Unicode.Scalar] = unicodeScalars.filter { $0.value != 0 }.prefix {
            room -= UTF8.width($0)
            return room >= 0
        }.map(\.self)
        return kept.isEmpty ? nil : String(String.UnicodeScalarView(kept))
    }
}
