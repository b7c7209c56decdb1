import Values

/// The services that a volunteer works for. It asks them for leases in turn.
struct ServiceRotation: Sendable {
    /// The services' names. The first one is asked next. Empty until the cluster has listed its services.
    private(set) var names: [String]
    /// The retry delays of the latest consecutive answers that granted no lease.
    private var pauses: [Double] = []
    /// The services that the volunteer cannot work for, and has already told its user about.
    var leftOut: Set<String> = []
    /// The directions that the cluster has listed, by service. A lease from an older node has none.
    var directions: [String: String] = [:]
    /// The services that are known to have the schema `users`.
    var listServices: Set<String> = []
    /// Why each service's latest answer was empty, if it was.
    var emptyReasons: [String: Grant.Reason] = [:]

    init(names: [String]) { self.names = names }

    /// Replaces the services. Those that were already known keep their order.
    mutating func replace(with current: [String]) {
        let (old, new) = (Set(names), Set(current))
        names = names.filter(new.contains) + current.filter { !old.contains($0) }
    }

    /// Turns to the next service. If no service had work, returns the longest retry delay.
    mutating func advance(wasGranted: Bool, pause: Double) -> Double? {
        if !names.isEmpty { names.append(names.removeFirst()) }
        pauses = wasGranted ? [] : pauses + [pause]
        guard pauses.count >= names.count else { return nil }
        defer { pauses = [] }
        return pauses.max()
    }

    /// Drops a service that refuses leases, unless it is the only one. Returns whether another is left to ask.
    mutating func drop(_ name: String?) -> Bool {
        guard let name, names.contains(where: { $0 != name }) else { return false }
        names.removeAll { $0 == name }
        return true
    }
}

extension Volunteer {
    /// Asks which services there are, at the start and then periodically. Only a platform's checker knows which of them
    /// it can serve.
    mutating func listServices(now: Double) {
        guard configuration.platform != nil, isDue(serviceListing.readyAt, now: now) else { return }
        serviceListing.begin()
        call(.listServices)
    }

    mutating func chooseServices(from offered: [OfferedService], now: Double) {
        serviceListing.succeeded()
        serviceListing.pause(Limits.serviceListingSeconds, now: now)
        guard let platform = configuration.platform else { return }
        if case .stopping = phase { return }
        for service in offered { services.directions[service.name] = service.direction }
        services.listServices = Set(offered.filter { $0.schema == "users" }.map(\.name))
        if let wanted = configuration.service {
            let reason = obstacle(to: wanted, among: offered, on: platform)
            if let reason { stop(.failed(reason), now: now) } else { services.replace(with: [wanted]) }
            return
        }
        var suitable: [String] = []
        for service in offered where service.platform == platform.name {
            if listRefusal != nil, services.listServices.contains(service.name) { continue }
            if let reason = obstacle(to: service, on: platform) {
                if services.leftOut.insert(service.name).inserted { say(.serviceLeftOut(reason)) }
            } else {
                suitable.append(service.name)
            }
        }
        // Without a usable service, request the built-in one. The cluster's error then explains why.
        services.replace(with: suitable.isEmpty ? [platform.builtInService] : suitable)
    }

    /// Why a platform's checker cannot serve the service that its user has named. An older node offers none.
    private func obstacle(to name: String, among offered: [OfferedService], on platform: PlatformTerms) -> String? {
        if let service = offered.first(where: { $0.name == name }) { return obstacle(to: service, on: platform) }
        guard !offered.isEmpty else { return nil }
        return "the cluster offers no service \(name) to --checker \(platform.name); check that it exists and is not "
            + "revoked, and if it has ownChecker=true, give its checker with --checker exec:COMMAND"
    }

    /// Stops asking for a service that has got `ownChecker` since the last listing.
    mutating func leave(_ service: String, now: Double) {
        guard !services.drop(service) else { return }
        stop(
            .failed("the service \(service) has ownChecker=true; give its checker with --checker exec:COMMAND"),
            now: now)
    }

    /// Why a platform's checker cannot serve a service.
    private func obstacle(to service: OfferedService, on platform: PlatformTerms) -> String? {
        guard service.platform == platform.name, ["verdict", "users"].contains(service.schema) else {
            return "--checker \(platform.name) cannot serve \(service.name) (platform \(service.platform), schema "
                + "\(service.schema)); leave --service out, or use another checker"
        }
        guard service.schema == "users" else { return nil }
        if let given = configuration.direction, let set = service.direction, given.rawValue != set,
            ListDirection(service: service.name) == nil
        {
            return "the service \(service.name) reads \(set), not \(given.rawValue); leave --direction out"
        }
        guard configuration.direction(of: service.name, stated: service.direction) == nil else { return nil }
        return "the name of the service \(service.name) does not say which list to read; to work for it, give "
            + "--service \(service.name) with --direction followers or --direction followings, or ask an "
            + "operator to set its direction"
    }

    mutating func serviceListingFailed(_ error: ClientError, now: Double) {
        // An older node does not have this call.
        guard error.isTransient else { return chooseServices(from: [], now: now) }
        serviceListing.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
        announceRetry(.listing, "cannot list the services yet", error, now: now)
    }
}
