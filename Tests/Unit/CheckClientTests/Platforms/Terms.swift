import Values

extension PlatformTerms {
    static let x = XPlatform.terms
    static let bluesky = BlueskyPlatform.terms
}
