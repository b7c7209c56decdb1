/// A service that a client may take leases of.
public struct OfferedService: Decodable, Hashable, Sendable {
    /// The name to put into a lease request.
    public let name: String
    /// The kind of its results, such as `verdict`.
    public let schema: String
    /// Where its users are: `x` or `bluesky`.
    public let platform: String

    package init(name: String, schema: String = "verdict", platform: String) {
        self.name = name
        self.schema = schema
        self.platform = platform
    }
}

extension Call where Answer == Page<OfferedService> {
    /// The services that a client may take leases of. A client may ask only for itself.
    public static func services(offeredTo client: String) -> Call { Call(.GET, "v1", "clients", client, "services") }
}

/// The services that a volunteer works for. It asks them for leases in turn.
struct ServiceRotation: Sendable {
    /// The first is asked next. Empty until the cluster has listed its services.
    private(set) var names: [String]
    /// The pauses that the latest empty answers in a row asked for.
    private var pauses: [Double] = []

    init(names: [String]) { self.names = names }

    /// Keeps the order of the services that stay.
    mutating func replace(with current: [String]) {
        let (old, new) = (Set(names), Set(current))
        names = names.filter(new.contains) + current.filter { !old.contains($0) }
    }

    /// Turns to the next service. If all have now been asked in vain, returns the longest pause that one asked for.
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
    /// Asks which services there are, at the start and then now and again. Only a platform's checker knows which of
    /// them it can serve.
    mutating func listServices(now: Double) {
        guard configuration.platform != nil, serviceListing.isReady(now) else { return }
        serviceListing.begin()
        call(.listServices)
    }

    mutating func chooseServices(from offered: [OfferedService], now: Double) {
        serviceListing.succeeded()
        serviceListing.pause(Limits.serviceListingSeconds, now: now)
        guard let platform = configuration.platform else { return }
        if case .stopping = phase { return }
        let suitable = offered.filter { $0.platform == platform.name && $0.schema == "verdict" }.map(\.name)
        guard let wanted = configuration.service else {
            // If there is none, the lease request for the built-in service brings the cluster's explanation.
            services.replace(with: suitable.isEmpty ? [platform.builtInService] : suitable)
            return
        }
        if let service = offered.first(where: { $0.name == wanted }), !suitable.contains(wanted) {
            let reason =
                "--checker \(platform.name) cannot serve \(wanted) (platform \(service.platform), schema "
                + "\(service.schema)); leave --service out, or use another checker"
            stop(.failed(reason), now: now)
        } else {
            services.replace(with: [wanted])
        }
    }

    mutating func serviceListingFailed(_ error: ClientError, now: Double) {
        // An older node does not have this call.
        guard error.isTransient else { return chooseServices(from: [], now: now) }
        serviceListing.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
        say(waitingFor: .listing, "cannot list the services: \(error)")
    }
}
