import HashRing
import SwiftProtobuf
import Wire

/// The order of the settings in the encoded lists. Only append.
private let clusterSettings: [any WritableKeyPath<ClusterSettings, Int> & Sendable] = [
    \.registrationsPerMinutePerSource, \.requestsPerSecondPerClient, \.replaceAfterSeconds,
    \.malfunction.deadShareThousandths, \.malfunction.minimumBuckets, \.malfunction.windowFactor,
    \.unreportedUsersPerSource,
]

extension [ServiceName] {
    /// The names, separated by spaces.
    package var wire: String { map(\.text).joined(separator: " ") }

    package init(wire: String) { self = wire.split(separator: " ").compactMap { ServiceName(String($0)) } }
}

extension Platform {
    /// Empty for X, so that a service of X has the same bytes in every state version.
    package var wire: String { self == .x ? "" : rawValue }

    package init?(wire: String) { self.init(rawValue: wire.isEmpty ? Platform.x.rawValue : wire) }
}

extension DomainConfiguration {
    var wire: WireConfiguration {
        .with {
            $0.version = version
            $0.shardCount = UInt32(clamping: shardCount)
            $0.services = services.map { service in
                .with {
                    $0.name = service.name.text
                    $0.schema = service.schema.rawValue
                    $0.platform = service.platform.wire
                    $0.state = service.state.rawValue
                    $0.settings = service.settings.storedNames.map { UInt32(clamping: service.settings[$0]) }
                    if let names = service.settings.discoverFor { $0.discoverFor = names.wire }
                }
            }
            $0.enrollment = settings.enrollment.rawValue
            $0.publicPage = settings.publicPage
            $0.settings =
                clusterSettings.map { UInt32(clamping: settings[keyPath: $0]) } + [settings.malfunction.enabled ? 1 : 0]
        }
    }

    init(wire: WireConfiguration) throws(CommandDecodingError) {
        var services: [Service] = []
        for message in wire.services {
            guard let schema = Service.Schema(rawValue: message.schema),
                let platform = Platform(wire: message.platform),
                let state = Service.State(rawValue: message.state)
            else { throw .malformed("service \(message.name)") }
            var settings = ServiceSettings()
            for (name, value) in zip(ServiceSettingName.allCases, message.settings) { settings[name] = Int(value) }
            if message.hasDiscoverFor { settings.discoverFor = [ServiceName](wire: message.discoverFor) }
            services.append(
                Service(
                    name: try WireField.service(message.name), schema: schema, platform: platform, state: state,
                    settings: settings))
        }
        var settings = ClusterSettings()
        guard let enrollment = ClusterSettings.Enrollment(rawValue: wire.enrollment) else {
            throw .malformed("enrollment \(wire.enrollment)")
        }
        settings.enrollment = enrollment
        settings.publicPage = wire.publicPage
        for (path, value) in zip(clusterSettings, wire.settings) { settings[keyPath: path] = Int(value) }
        if wire.settings.count > clusterSettings.count {
            settings.malfunction.enabled = wire.settings[clusterSettings.count] != 0
        }
        guard wire.shardCount <= ShardID.valid.upperBound else { throw .malformed("shard count") }
        self.init(version: wire.version, services: services, settings: settings, shardCount: Int(wire.shardCount))
    }
}

extension DomainConfiguration {
    /// Encodes the configuration for the shard's file.
    func packed() throws -> [UInt8] { try wire.serializedBytes() }

    /// Decodes the output of ``packed()``.
    init(packed bytes: [UInt8]) throws {
        let message = try WireConfiguration(serializedBytes: bytes)
        try self.init(wire: message)
    }
}
