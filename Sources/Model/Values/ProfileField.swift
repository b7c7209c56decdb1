/// One of the things that a profile says about an account, and a column of `--details`.
///
/// Parsing, cells, the types in a graph and help all follow from this list. Contributing has the recipe for a new one.
package enum ProfileField: String, Sendable, CaseIterable {
    case displayName, bio, followersCount, followingsCount, postsCount, createdAt

    package enum Kind: Hashable, Sendable {
        /// It is cut at the longest that a platform allows.
        case text(bytes: Int)
        case count
        case time
    }

    /// Each place is a path into the platform's JSON for an account. The first that has a value counts.
    private var row: (kind: Kind, onBluesky: [String], onX: [String]) {
        switch self {
        case .displayName: (.text(bytes: 640), ["displayName"], ["name"])
        case .bio: (.text(bytes: 2560), ["description"], ["description"])
        case .followersCount: (.count, ["followersCount"], ["public_metrics.followers_count"])
        case .followingsCount: (.count, ["followsCount"], ["public_metrics.following_count"])
        // Recorded answers of X have the first name, and its specification has the second.
        case .postsCount: (.count, ["postsCount"], ["public_metrics.tweet_count", "public_metrics.post_count"])
        case .createdAt: (.time, ["createdAt"], ["created_at"])
        }
    }

    /// The fields that every release has written. Its tables are recognised by them, so this list never grows.
    package static let original: [ProfileField] = [
        .displayName, .bio, .followersCount, .followingsCount, .postsCount, .createdAt,
    ]
    package static let texts: [ProfileField] = allCases.filter { $0.longestText > 0 }
    /// All names, for a sentence.
    package static let names: String =
        allCases.dropLast().map(\.rawValue).joined(separator: ", ") + " and " + allCases[allCases.count - 1].rawValue

    package var kind: Kind { row.kind }

    /// In bytes; 0 for a count or a time.
    package var longestText: Int { if case .text(let bytes) = kind { bytes } else { 0 } }

    package func places(on platform: Platform) -> [String] {
        switch platform {
        case .bluesky: row.onBluesky
        case .x: row.onX
        }
    }
}
