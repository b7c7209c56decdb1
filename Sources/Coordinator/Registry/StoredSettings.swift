import Checks
import Coding

/// A partial update of the cluster's settings. `nil` leaves a setting unchanged.
package struct SettingsChange: Hashable, Sendable, NumberedRecord {
    /// Who may register.
    package var enrollment: ClusterSettings.Enrollment?
    /// Registrations a minute from one peer address.
    package var registrationsPerMinutePerSource: Int?
    /// Users that one network may be shown within an hour without reporting them.
    package var unreportedUsersPerSource: Int?
    /// Whether the page for volunteers is open to anyone.
    package var publicPage: Bool?
    /// Requests a second from one client.
    package var requestsPerSecondPerClient: Int?
    /// How long a node is dead before its replicas are replaced.
    package var replaceAfterSeconds: Int?
    /// Whether the malfunction rules are applied.
    package var malfunctionEnabled: Bool?
    /// The share of ended buckets that may have died, in thousandths.
    package var deadShareThousandths: Int?
    /// The number of ended buckets required before the dead share is evaluated.
    package var minimumBuckets: Int?
    /// The allowed number of refusals for a full usage window, per window, as a multiple of the client's cap.
    package var windowFactor: Int?

    package init() {}

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var change = Self()
        change.enrollment = try coder.field(1, \.enrollment)
        change.registrationsPerMinutePerSource = try coder.field(2, \.registrationsPerMinutePerSource)
        change.requestsPerSecondPerClient = try coder.field(3, \.requestsPerSecondPerClient)
        change.replaceAfterSeconds = try coder.field(4, \.replaceAfterSeconds)
        change.malfunctionEnabled = try coder.field(5, \.malfunctionEnabled)
        change.deadShareThousandths = try coder.field(6, \.deadShareThousandths)
        change.minimumBuckets = try coder.field(7, \.minimumBuckets)
        change.windowFactor = try coder.field(8, \.windowFactor)
        change.unreportedUsersPerSource = try coder.field(9, \.unreportedUsersPerSource)
        change.publicPage = try coder.field(10, \.publicPage)
        return change
    }
}

extension ClusterSettings {
    func changed(by change: SettingsChange) -> ClusterSettings {
        var settings = self
        if let value = change.enrollment { settings.enrollment = value }
        if let value = change.registrationsPerMinutePerSource { settings.registrationsPerMinutePerSource = value }
        if let value = change.unreportedUsersPerSource { settings.unreportedUsersPerSource = value }
        if let value = change.publicPage { settings.publicPage = value }
        if let value = change.requestsPerSecondPerClient { settings.requestsPerSecondPerClient = value }
        if let value = change.replaceAfterSeconds { settings.replaceAfterSeconds = value }
        if let value = change.malfunctionEnabled { settings.malfunction.enabled = value }
        if let value = change.deadShareThousandths { settings.malfunction.deadShareThousandths = value }
        if let value = change.minimumBuckets { settings.malfunction.minimumBuckets = value }
        if let value = change.windowFactor { settings.malfunction.windowFactor = value }
        return settings
    }
}

/// The cluster's settings as the registry stores them. A shard's copy has another layout.
struct StoredSettings: NumberedRecord {
    let settings: ClusterSettings

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var settings = ClusterSettings()
        settings.enrollment = try coder.field(1, \.settings.enrollment)
        settings.registrationsPerMinutePerSource = try coder.field(2, \.settings.registrationsPerMinutePerSource)
        settings.requestsPerSecondPerClient = try coder.field(3, \.settings.requestsPerSecondPerClient)
        settings.replaceAfterSeconds = try coder.field(4, \.settings.replaceAfterSeconds)
        settings.malfunction.enabled = try coder.field(5, \.settings.malfunction.enabled)
        settings.malfunction.deadShareThousandths = try coder.field(6, \.settings.malfunction.deadShareThousandths)
        settings.malfunction.minimumBuckets = try coder.field(7, \.settings.malfunction.minimumBuckets)
        settings.malfunction.windowFactor = try coder.field(8, \.settings.malfunction.windowFactor)
        settings.unreportedUsersPerSource = try coder.field(9, \.settings.unreportedUsersPerSource)
        settings.publicPage = try coder.field(10, \.settings.publicPage)
        return Self(settings: settings)
    }
}

/// A service as the registry stores it. Each setting is stored with its name, so a new one needs no change here.
struct StoredService: NumberedRecord {
    let service: Service

    private var settings: [ServiceChange.Setting] {
        service.settings.storedNames.map { ServiceChange.Setting(name: $0, value: service.settings[$0]) }
    }

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var settings = ServiceSettings()
        for setting in try coder.repeated(4, \.settings) { settings[setting.name] = setting.value }
        settings.discoverFor = try coder.field(6, \.service.settings.discoverFor?.wire).map([ServiceName].init(wire:))
        settings.direction = try coder.field(7, \.service.settings.direction)
        let service = try Service(
            name: coder.field(1, \.service.name), schema: coder.field(2, \.service.schema),
            platform: coder.field(5, \.service.platform), state: coder.field(3, \.service.state), settings: settings)
        return Self(service: service)
    }
}

extension ServiceSettingName: CodedByProxy {}
