import Coding
import HashRing
import Values

/// The part of the registry that shards need to apply commands: all services and the settings, at one version.
package struct DomainConfiguration: Hashable, Sendable, NumberedRecord {
    /// The registry version. A shard ignores an older configuration.
    package var version: UInt64
    /// All services, by name.
    package var services: [Service]
    /// The cluster's settings.
    package var settings: ClusterSettings
    /// The number of shards in the cluster; 0 before state version 3.
    package var shardCount: Int
    /// Empty before state version 11.
    package var clocks: ClockHistory
    /// 0 before state version 4, because older programs would not store it.
    private var storedStateVersion: UInt32

    /// The state version in force. The first three are not stored, and show only in what they added.
    package var stateVersion: UInt32 {
        if storedStateVersion > 0 { return storedStateVersion }
        if shardCount > 0 { return StateVersion.relationsAndTrust }
        return services.map { $0.platform.definition.stateVersion }.max() ?? 1
    }

    package init(
        version: UInt64, services: [Service], settings: ClusterSettings, shardCount: Int = 0, stateVersion: UInt32 = 0,
        clocks: ClockHistory = ClockHistory()
    ) {
        self.clocks = clocks
        storedStateVersion = stateVersion >= StateVersion.exclusiveKnownAnswers ? stateVersion : 0
        self.shardCount = shardCount
        self.version = version
        self.services = services
        self.settings = settings
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var all = try Self(
            version: coder.field(1, \.version), services: coder.repeated(2, \.services), settings: ClusterSettings())
        all.settings.enrollment = try coder.field(3, \.settings.enrollment)
        let numbers = try coder.rows(4) { all in storedNumbers.map { UInt32(clamping: all.settings[keyPath: $0]) } }
        for (path, number) in zip(storedNumbers, numbers) { all.settings[keyPath: path] = Int(number) }
        all.settings.publicPage = try coder.field(5, \.settings.publicPage)
        all.shardCount = try coder.field(6, \.shardCount)
        all.storedStateVersion = try coder.field(7, \.storedStateVersion)
        if let later = try coder.field(8, \.settings.laterSettings) { all.settings = all.settings.changed(by: later) }
        all.clocks = try ClockHistory(coder.repeated(9, \.clocks.eras))
        try coder.require(all.shardCount <= ShardID.valid.upperBound, "shard count")
        return all
    }

    /// The layout of the first settings, which never changes. Later ones are in field 8.
    private static let storedNumbers: [any WritableKeyPath<ClusterSettings, Int> & Sendable] = [
        \.registrationsPerMinutePerSource, \.requestsPerSecondPerClient, \.replaceAfterSeconds,
        \.malfunction.deadShareThousandths, \.malfunction.minimumBuckets, \.malfunction.windowFactor,
        \.unreportedUsersPerSource, \.storedMalfunctionEnabled,
    ]
}

extension ClusterSettings {
    fileprivate var storedMalfunctionEnabled: Int {
        get { malfunction.enabled ? 1 : 0 }
        set { malfunction.enabled = newValue != 0 }
    }
}
