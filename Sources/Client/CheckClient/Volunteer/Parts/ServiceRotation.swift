import Values

/// The services that a volunteer works for. It asks them for leases in turn.
struct ServiceRotation: Sendable {
    private let configuration: VolunteerConfiguration
    /// The first one is asked next. It is empty only until the cluster has first listed its services.
    private(set) var names: [String]
    private var listing: Retry = Retry()
    /// The retry delays of the latest consecutive answers that granted no lease.
    private var pauses: [Double] = []
    /// The services that the volunteer cannot work for, and has already told its user about.
    private var leftOut: Set<String> = []
    /// The directions that the cluster has listed, by service. A lease from an older node has none.
    private var directions: [String: String] = [:]
    /// The services that are known to have the schema `users`.
    private var listServices: Set<String> = []
    /// Once it is `false`, none of `listServices` is among `names`.
    private var takesLists: Bool = true

    init(_ configuration: VolunteerConfiguration) {
        self.configuration = configuration
        names = configuration.platform == nil ? [configuration.service ?? ServiceName.dmcheck.text] : []
    }

    /// What the next request names; `nil` for the node's default.
    var next: String? { configuration.platform == nil ? configuration.service : names.first }
    var isNextForLists: Bool { next.map(listServices.contains) ?? false }

    func direction(of lease: Lease) -> ListDirection? {
        configuration.direction(of: lease.service, stated: lease.direction ?? directions[lease.service])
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

    /// Drops all services for lists, unless there are no others. Returns whether another is left to ask.
    mutating func dropLists(including known: [String]) -> Bool {
        listServices.formUnion(known)
        guard !listServices.isSuperset(of: names) else { return false }
        names = names.filter { !listServices.contains($0) }
        takesLists = false
        return true
    }

    // MARK: The listing

    /// Asks which services there are, at the start and then periodically. Only a platform's checker knows which of them
    /// it can serve.
    mutating func listIfDue(in agenda: inout Agenda) {
        if configuration.platform != nil { listing.sendIfDue(.listServices, in: &agenda) }
    }

    mutating func retryListing(after error: ClientError, in agenda: inout Agenda) {
        listing.retry(after: error, in: &agenda)
    }

    /// Returns the reason if the volunteer cannot serve the service that its user has named.
    mutating func choose(from offered: [OfferedService], in agenda: inout Agenda) -> String? {
        listing.succeeded()
        listing.pause(Limits.serviceListingSeconds, now: agenda.now)
        guard let platform = configuration.platform else { return nil }
        for service in offered { directions[service.name] = service.direction }
        listServices = Set(offered.filter { $0.schema == "users" }.map(\.name))
        if let wanted = configuration.service {
            names = [wanted]
            return obstacle(to: wanted, among: offered, on: platform)
        }

        var suitable: [String] = []
        for service in offered where service.platform == platform.name {
            guard takesLists || !listServices.contains(service.name) else { continue }
            if let reason = obstacle(to: service, on: platform) {
                if leftOut.insert(service.name).inserted { agenda.say(.serviceLeftOut(reason)) }
            } else {
                suitable.append(service.name)
            }
        }
        // Without a usable service, request the built-in one. The cluster's error then explains why.
        if suitable.isEmpty { suitable = [platform.builtInService] }
        // Those that were already known keep their order.
        names = names.filter(suitable.contains) + suitable.filter { !names.contains($0) }
        return nil
    }

    /// Why a platform's checker cannot serve the service that its user has named. An older node offers none.
    private func obstacle(to name: String, among offered: [OfferedService], on platform: PlatformTerms) -> String? {
        if let service = offered.first(where: { $0.name == name }) { return obstacle(to: service, on: platform) }
        guard !offered.isEmpty else { return nil }
        return "the cluster offers no service \(name) to --checker \(platform.name); check that it exists and is not "
            + "revoked, and if it has ownChecker=true, give its checker with --checker exec:COMMAND"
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
}
