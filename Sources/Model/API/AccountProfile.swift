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

    /// The longest texts that a platform allows, in bytes.
    private static let displayNameBytes: Int = 640, bioBytes: Int = 2560
    /// No platform is older. Bluesky has the year 1 where it does not know.
    private static let earliest = Date(timeIntervalSince1970: 1_000_000_000)

    package static let schemaNote: String =
        "displayName is cut at \(displayNameBytes) bytes and bio at \(bioBytes); a value that cannot be true is ignored"

    /// Creates an empty profile.
    public init() {}

    /// The same within the limits, and without what is empty or cannot be true; `nil` if nothing is left.
    package var bounded: AccountProfile? {
        var profile: AccountProfile = self
        profile.displayName = displayName?.cut(at: Self.displayNameBytes)
        profile.bio = bio?.cut(at: Self.bioBytes)
        for count in [\Self.followersCount, \.followingsCount, \.postsCount]
        where !(0...Int(Int32.max)).contains(self[keyPath: count] ?? 0) {
            profile[keyPath: count] = nil
        }
        profile.createdAt = createdAt.flatMap { $0 < Self.earliest ? nil : Timestamp($0).date }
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
