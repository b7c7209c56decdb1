/// A kind of check.
public struct Service: Decodable, Hashable, Sendable {
    /// `[a-z][a-z0-9-]{0,31}`.
    public let name: String
    /// The schema of its results.
    public let schema: String
    /// The platform whose users it checks: `x` or `bluesky`.
    public let platform: String
    /// `active`, `paused` or `revoked`.
    public let state: String
    /// The settings, by name.
    public let settings: [String: JSONValue]

    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    /// Reads the four fixed fields. Every other field is a setting.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: Name.self)
        name = try container.decode(String.self, forKey: Name(stringValue: "name"))
        schema = try container.decode(String.self, forKey: Name(stringValue: "schema"))
        platform = try container.decodeIfPresent(String.self, forKey: Name(stringValue: "platform")) ?? "x"
        state = try container.decode(String.self, forKey: Name(stringValue: "state"))
        let words = ["name", "schema", "platform", "state"]
        settings = try [String: JSONValue](from: decoder).filter { !words.contains($0.key) }
    }
}

/// An invitation.
public struct Invite: Decodable, Hashable, Sendable {
    /// The code to send in a registration's `invite` field.
    public let invite: String
    /// The addresses, the authority's fingerprint and the invite, for `dmcheck work` or a browser. Older nodes send none.
    public let link: String?
    /// When it ends, RFC 3339.
    public let expiresAt: String
}

/// The body of a request for an invitation.
public struct InviteRequest: Codable, Hashable, Sendable {
    /// The number of registrations that it allows.
    public var uses: Int
    /// How long it lasts.
    public var expiresInSeconds: Int

    /// Creates a request.
    public init(uses: Int, expiresInSeconds: Int) {
        self.uses = uses
        self.expiresInSeconds = expiresInSeconds
    }
}

/// Why a client is quarantined.
public struct Quarantine: Codable, Hashable, Sendable {
    /// Shown to the client.
    public var reason: String

    /// Creates a request body.
    public init(reason: String) { self.reason = reason }
}
