import Checks
import Wire

/// A partial update of the cluster's settings. `nil` leaves a setting unchanged.
package struct SettingsChange: Hashable, Sendable {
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

extension SettingsChange {
    init(_ wire: WireRegistrySettingsPatch) throws(WireError) {
        self.init()
        if wire.hasEnrollment {
            guard let value = ClusterSettings.Enrollment(rawValue: wire.enrollment) else {
                throw WireError("the enrollment")
            }
            enrollment = value
        }
        registrationsPerMinutePerSource =
            wire.hasRegistrationsPerMinutePerSource ? Int(wire.registrationsPerMinutePerSource) : nil
        unreportedUsersPerSource = wire.hasUnreportedUsersPerSource ? Int(wire.unreportedUsersPerSource) : nil
        publicPage = wire.hasPublicPage ? wire.publicPage : nil
        requestsPerSecondPerClient = wire.hasRequestsPerSecondPerClient ? Int(wire.requestsPerSecondPerClient) : nil
        replaceAfterSeconds = wire.hasReplaceAfterSeconds ? Int(wire.replaceAfterSeconds) : nil
        malfunctionEnabled = wire.hasMalfunctionEnabled ? wire.malfunctionEnabled : nil
        deadShareThousandths = wire.hasDeadShareThousandths ? Int(wire.deadShareThousandths) : nil
        minimumBuckets = wire.hasMinimumBuckets ? Int(wire.minimumBuckets) : nil
        windowFactor = wire.hasWindowFactor ? Int(wire.windowFactor) : nil
    }

    var wire: WireRegistrySettingsPatch {
        var wire = WireRegistrySettingsPatch()
        if let enrollment { wire.enrollment = enrollment.rawValue }
        if let value = registrationsPerMinutePerSource { wire.registrationsPerMinutePerSource = Int64(value) }
        if let value = unreportedUsersPerSource { wire.unreportedUsersPerSource = Int64(value) }
        if let value = requestsPerSecondPerClient { wire.requestsPerSecondPerClient = Int64(value) }
        if let value = replaceAfterSeconds { wire.replaceAfterSeconds = Int64(value) }
        if let value = malfunctionEnabled { wire.malfunctionEnabled = value }
        if let value = deadShareThousandths { wire.deadShareThousandths = Int64(value) }
        if let value = minimumBuckets { wire.minimumBuckets = Int64(value) }
        if let value = windowFactor { wire.windowFactor = Int64(value) }
        if let publicPage { wire.publicPage = publicPage }
        return wire
    }
}
