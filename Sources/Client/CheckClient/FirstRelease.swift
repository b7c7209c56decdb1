// swift-format-ignore-file: AllPublicDeclarationsHaveDocumentation

import API

// What release b5d8cf4 offered under other names or with other types. Each deprecation names the form that
// replaces it, and that one has the documentation.

@available(*, deprecated, message: "use Call.createInvite(uses:expiresInSeconds:)")
public struct InviteRequest: Codable, Hashable, Sendable {
    public var uses: Int
    public var expiresInSeconds: Int

    public init(uses: Int, expiresInSeconds: Int) { (self.uses, self.expiresInSeconds) = (uses, expiresInSeconds) }
}

@available(*, deprecated, message: "use Call.createJoinToken(uses:expiresInSeconds:)")
public struct JoinTokenRequest: Codable, Hashable, Sendable {
    public var uses: Int
    public var expiresInSeconds: Int

    public init(uses: Int, expiresInSeconds: Int) { (self.uses, self.expiresInSeconds) = (uses, expiresInSeconds) }
}

@available(*, deprecated, message: "use Call.quarantine(_:reason:)")
public struct Quarantine: Codable, Hashable, Sendable {
    public var reason: String

    public init(reason: String) { self.reason = reason }
}

@available(*, deprecated, message: "use Call.addUsers(_:mark:)")
public struct Addition: Codable, Hashable, Sendable {
    public var users: [UserReference]
    public var mark: Mark?

    public init(users: [UserReference], mark: Mark? = nil) { (self.users, self.mark) = (users, mark) }
}

@available(
    *, deprecated, message: "use Call.mark(_:service:priority:) or Call.recheck(_:olderThanSeconds:service:priority:)"
)
public struct Marking: Encodable, Hashable, Sendable {
    /// ``UserSelection`` with the case that it has lost.
    public enum Selection: Hashable, Sendable {
        case names([String])
        case unmarked
        case olderThan(seconds: Int)
    }

    private enum CodingKeys: String, CodingKey { case service, priority, users, olderThanSeconds }

    public var service: String?
    public var priority: String?
    public var selection: Selection

    public init(service: String? = nil, priority: String? = nil, selection: Selection) {
        (self.service, self.priority, self.selection) = (service, priority, selection)
    }

    @_disfavoredOverload
    public init(service: String? = nil, priority: String? = nil, selection: UserSelection) {
        switch selection {
        case .names(let names): self.init(service: service, priority: priority, selection: Selection.names(names))
        case .unmarked: self.init(service: service, priority: priority, selection: Selection.unmarked)
        }
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encodeIfPresent(service, forKey: .service)
        try container.encodeIfPresent(priority, forKey: .priority)
        switch selection {
        case .names(let names): try container.encode(UserSelection.names(names), forKey: .users)
        case .unmarked: try container.encode(UserSelection.unmarked, forKey: .users)
        case .olderThan(let seconds): try container.encode(seconds, forKey: .olderThanSeconds)
        }
    }
}

extension UserSelection {
    @available(*, deprecated, message: "use Call.recheck(olderThanSeconds:)")
    public static func olderThan(seconds: Int) -> Marking.Selection { .olderThan(seconds: seconds) }
}

extension Call {
    @available(*, deprecated, message: "use createInvite(uses:expiresInSeconds:)")
    public static func createInvite(_ request: InviteRequest) -> Self where Answer == Invite {
        createInvite(uses: request.uses, expiresInSeconds: request.expiresInSeconds)
    }

    @available(*, deprecated, message: "use createJoinToken(uses:expiresInSeconds:)")
    public static func createJoinToken(_ request: JoinTokenRequest) -> Self where Answer == JoinToken {
        createJoinToken(uses: request.uses, expiresInSeconds: request.expiresInSeconds)
    }

    @available(*, deprecated, message: "use mark(_:service:priority:)")
    public static func mark(_ marking: Marking) -> Self where Answer == MarkOutcome {
        var call: Self = mark(UserSelection.unmarked)
        call.body = marking
        return call
    }

    @available(*, deprecated, message: "use recheck(_:olderThanSeconds:service:priority:)")
    public static func recheck(_ marking: Marking) -> Self where Answer == RecheckOutcome {
        var call: Self = recheck(olderThanSeconds: nil)
        call.body = marking
        return call
    }
}

@available(*, deprecated, message: "the call now answers with the client or the service")
extension Call where Answer == Done {
    @_disfavoredOverload
    public static func quarantine(_ id: String, reason: String) -> Self {
        Call<Client>.quarantine(id, reason: reason).answering(Done.self)
    }

    @_disfavoredOverload
    public static func reinstate(_ id: String) -> Self { Call<Client>.reinstate(id).answering(Done.self) }

    @_disfavoredOverload
    public static func reset(_ id: String) -> Self { Call<Client>.reset(id).answering(Done.self) }

    @_disfavoredOverload
    public static func pauseService(_ name: String) -> Self { Call<Service>.pauseService(name).answering(Done.self) }

    @_disfavoredOverload
    public static func resumeService(_ name: String) -> Self { Call<Service>.resumeService(name).answering(Done.self) }

    @_disfavoredOverload
    public static func revokeService(_ name: String) -> Self { Call<Service>.revokeService(name).answering(Done.self) }
}

extension ClusterClient {
    @available(*, deprecated, message: "give the format as ExportFormat")
    @_disfavoredOverload
    public func export(service: String? = nil, format: StreamFormat) async throws(ClientError)
        -> some AsyncSequence<[UInt8], any Error> & Sendable
    { try await export(nil, service: service, format: format == .csv ? ExportFormat.csv : .ndjson) }
}

extension UserRecord {
    @available(*, deprecated, message: "use the top-level VerdictPeriod")
    public typealias VerdictPeriod = API.VerdictPeriod
}

extension ServiceChange {
    @available(*, deprecated, message: "give the settings as JSONValue")
    @_disfavoredOverload
    public init(schema: String? = nil, settings: [String: Int]) {
        self.init(schema: schema, settings: settings.asJSON)
    }
}

/// A type with a property whose type has changed. A type cannot declare one name twice, but its protocol can. The
/// compiler chooses the old form only where the new one does not fit.
public protocol FirstReleaseProperties {}

extension Lease: FirstReleaseProperties {}
extension LeaseRequest: FirstReleaseProperties {}
extension UserRecord: FirstReleaseProperties {}
extension Service: FirstReleaseProperties {}
extension ServiceChange: FirstReleaseProperties {}
extension Settings: FirstReleaseProperties {}
extension Settings.Malfunction: FirstReleaseProperties {}

@available(*, deprecated, message: "users is [Lease.User]")
extension FirstReleaseProperties where Self == Lease {
    @_disfavoredOverload public var users: [UserReference] {
        (users as [Lease.User]).map { UserReference(screenName: $0.screenName, accountID: $0.accountID) }
    }
}

@available(*, deprecated, message: "the property is optional")
extension FirstReleaseProperties where Self == LeaseRequest {
    @_disfavoredOverload public var count: Int {
        get { (count as Int?) ?? 1 }
        set { count = Optional(newValue) }
    }

    @_disfavoredOverload public var waitSeconds: Int {
        get { (waitSeconds as Int?) ?? 0 }
        set { waitSeconds = Optional(newValue) }
    }
}

@available(*, deprecated, message: "verdicts is [Detailed<VerdictPeriod>]")
extension FirstReleaseProperties where Self == UserRecord {
    @_disfavoredOverload public var verdicts: [VerdictPeriod] { (verdicts as [Detailed<VerdictPeriod>]).map(\.base) }
}

@available(*, deprecated, message: "settings is [String: JSONValue], and has more than whole numbers")
extension FirstReleaseProperties where Self == Service {
    @_disfavoredOverload public var settings: [String: Int] { (settings as [String: JSONValue]).wholeNumbers }
}

@available(*, deprecated, message: "settings is [String: JSONValue]")
extension FirstReleaseProperties where Self == ServiceChange {
    @_disfavoredOverload public var settings: [String: Int] {
        get { (settings as [String: JSONValue]).wholeNumbers }
        set { settings = newValue.asJSON }
    }
}

// A node sends every setting. Only a change leaves some out.
@available(*, deprecated, message: "the property is optional")
extension FirstReleaseProperties where Self == Settings {
    @_disfavoredOverload public var enrollment: String { (enrollment as String?) ?? "" }
    @_disfavoredOverload public var malfunction: Settings.Malfunction {
        (malfunction as Settings.Malfunction?) ?? Settings.Malfunction()
    }
    @_disfavoredOverload public var registrationsPerMinutePerSource: Int {
        (registrationsPerMinutePerSource as Int?) ?? 0
    }
    @_disfavoredOverload public var replaceAfterSeconds: Int { (replaceAfterSeconds as Int?) ?? 0 }
    @_disfavoredOverload public var requestsPerSecondPerClient: Int {
        (requestsPerSecondPerClient as Int?) ?? 0
    }
}

@available(*, deprecated, message: "the property is optional")
extension FirstReleaseProperties where Self == Settings.Malfunction {
    @_disfavoredOverload public var enabled: Bool { (enabled as Bool?) ?? false }
    @_disfavoredOverload public var deadShare: Double { (deadShare as Double?) ?? 0 }
    @_disfavoredOverload public var minimumBuckets: Int { (minimumBuckets as Int?) ?? 0 }
    @_disfavoredOverload public var windowFactor: Double {
        Double((windowFactor as Int?) ?? 0)
    }
}

extension [String: Int] {
    fileprivate var asJSON: [String: JSONValue] { mapValues { .integer(Int64($0)) } }
}

extension [String: JSONValue] {
    fileprivate var wholeNumbers: [String: Int] {
        compactMapValues { if case .integer(let number) = $0 { Int(number) } else { nil } }
    }
}
