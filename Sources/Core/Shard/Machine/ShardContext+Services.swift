import ShardMessages
import Values

/// What the configuration says about a service.
extension ShardContext {
    /// The settings of a service, or the defaults if it is unknown.
    func settings(_ service: ServiceName) -> ServiceSettings { self.service(service)?.settings ?? ServiceSettings() }

    func schema(of service: ServiceName) -> Service.Schema { self.service(service)?.schema ?? .verdict }

    func largestBucket(of service: ServiceName) -> Int {
        min(platform(of: service).definition.usersPerEntry, Limits.bucketPositions)
    }

    func platform(of service: ServiceName) -> Platform { self.service(service)?.platform ?? .first }

    /// Whether the service's verdicts say if an account exists. A checker of one's own may mean anything by `nonexistent`.
    func tellsPresence(_ service: ServiceName) -> Bool {
        !settings(service).ownChecker || !version.includes(.separateJobs)
    }

    /// Refuses marking for an unknown or revoked service.
    func refusal(for marking: Marking) -> CheckRefusal? {
        guard let service = self.service(marking.service) else { return .unknownService }
        return service.state == .revoked ? .revokedService : nil
    }

    /// When the service's current epoch began.
    func currentEpoch(of service: ServiceName) -> Timestamp {
        let length = Int64(max(1, settings(service).epochSeconds)) * 1000
        return Timestamp(milliseconds: now.milliseconds - now.milliseconds % length)
    }
}

extension ShardContext {
    /// The services' limits that the terms of datasets depend on; `nil` while there are no terms.
    var listLimits: [Int]? {
        guard version.includes(.jobs) else { return nil }
        return configuration.services.filter { $0.schema == .users && Question(answeredBy: $0) != nil }
            .map(\.settings.maxConnections)
    }

    var sampledServices: [ServiceName] { configuration.services.filter { $0.settings.trust == .sampled }.map(\.name) }
}
