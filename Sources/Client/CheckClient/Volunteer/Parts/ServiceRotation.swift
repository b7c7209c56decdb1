import Values

/// The services that a volunteer works for. It asks them for leases in turn.
///
/// Once a whole round has found no work, the volunteer is idle. It then waits in long polls, each for one service, which
/// the node also ends for new work in another.
///
/// The delay of an empty answer holds only for its service. Otherwise a crowd that waits for one service would keep the
/// volunteer from the work of the others (I24).
struct ServiceRotation: Sendable {
    /// The time without a request that follows a round.
    struct Pause: Sendable {
        let seconds: Double
        /// Whether it only spares the node the short requests of a busy volunteer. An idle one waits in a long poll.
        var endsWhenIdle: Bool = false
    }

    private let configuration: VolunteerConfiguration
    /// The first one is asked next. It is empty only until the cluster has first listed its services.
    private(set) var names: [String]
    private var listing: Retry = Retry()
    /// The services that gave no lease in this round, and those whose delay from an earlier round is not over.
    private var round: [String: (delay: Double, lacksWork: Bool)] = [:]
    /// How often this round has turned to a service because the node said that it has work.
    private var followedHints: Int = 0
    /// How long the next poll waits; `nil` unless the volunteer is idle.
    private(set) var idleSeconds: Int?
    /// The services that the volunteer cannot work for, and has already told its user about.
    private var leftOut: Set<String> = []
    /// The services that the cluster has listed, or whose work has caused a listing.
    private var known: Set<String> = []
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
        configuration.direction(of: lease.service, stated: lease.direction)
    }

    /// Whether all services but the next have just been without work.
    var isAtEndOfEmptyRound: Bool { names.dropFirst().allSatisfy { round[$0]?.lacksWork == true } }

    mutating func advanceAfterGrant() {
        rotate()
        (round, followedHints, idleSeconds) = ([:], 0, nil)
    }

    /// Turns to the next service after an empty answer. If none is left to ask now, returns the pause before the next request.
    ///
    /// - Parameters:
    ///   - delay: what this answer asks for.
    ///   - mayIdle: whether the volunteer has nothing else to do.
    mutating func advance(
        after grant: Grant, of service: String, wait: LeaseRequests.Wait, delay: Double, mayIdle: Bool
    ) -> Pause? {
        rotate()
        round[service] = (delay, grant.lacksWork)
        let lacksWork = round.values.allSatisfy(\.lacksWork)
        let lastSeconds: Int? = exchange(&idleSeconds, with: nil)

        switch wait {
        case .whole(let seconds) where grant.lacksWork:
            turn(toFirstOf: grant.servicesWithWork)
            (round, followedHints) = ([:], 0)
            if mayIdle { idleSeconds = min(2 * seconds, Limits.idlePollSeconds.longest) }
            return Pause(seconds: 0)
        case .cutShort(wasWatching: true) where mayIdle && lacksWork:
            // The work may be of no use, as during a cool-down. So the polls stay long, and their number is limited.
            if followedHints < names.count, turn(toFirstOf: grant.servicesWithWork) {
                followedHints += 1
                idleSeconds = lastSeconds ?? Limits.idlePollSeconds.first
                return nil
            }
            idleSeconds = Limits.idlePollSeconds.first
            return Pause(seconds: endRound(after: grant, pausingAtLeast: Limits.falseAlarmPauseSeconds))
        case .none, .cutShort, .whole:
            guard !turn(toFirstOf: servicesToAsk) else { return nil }
            if mayIdle, lacksWork { idleSeconds = Limits.idlePollSeconds.first }
            let hasAskedToWait = if case .none = wait { false } else { true }
            return Pause(seconds: endRound(after: grant), endsWhenIdle: lacksWork && !hasAskedToWait)
        }
    }

    private var servicesToAsk: [String] { names.filter { round[$0] == nil } }

    private mutating func rotate() {
        if !names.isEmpty { names.append(names.removeFirst()) }
    }

    /// Makes one of these services the next. Returns whether the volunteer works for any of them.
    @discardableResult
    private mutating func turn(toFirstOf services: [String]?) -> Bool {
        guard let place = names.firstIndex(where: (services ?? []).contains) else { return false }
        names.insert(names.remove(at: place), at: 0)
        return true
    }

    /// Returns the pause until the first service may be asked again. The others keep the rest of their delays, unless those
    /// were for lack of work and the node says that work has come.
    private mutating func endRound(after grant: Grant, pausingAtLeast shortest: Double = 0) -> Double {
        let pause = max(shortest, names.map { round[$0]?.delay ?? 0 }.min() ?? 0)
        for (service, answer) in round {
            let hasNewWork = answer.lacksWork && grant.servicesWithWork?.contains(service) == true
            let waitsLonger = answer.delay > pause && !hasNewWork && names.contains(service)
            round[service] = waitsLonger ? (answer.delay - pause, answer.lacksWork) : nil
        }
        followedHints = 0
        turn(toFirstOf: servicesToAsk)
        return pause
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

    /// Work in a service that it has never heard of makes the next listing due.
    mutating func noteWork(in services: [String], now: Double) {
        guard !listing.inFlight, !known.isSuperset(of: services) else { return }
        known.formUnion(services)
        listing.pause(0, now: now)
    }

    mutating func retryListing(after error: ClientError, in agenda: inout Agenda) {
        listing.retry(after: error, in: &agenda)
    }

    /// Returns the reason if the volunteer cannot serve the service that its user has named.
    mutating func choose(from offered: [OfferedService], in agenda: inout Agenda) -> String? {
        listing.succeeded()
        listing.pause(Limits.serviceListingSeconds, now: agenda.now)
        guard let platform = configuration.platform else { return nil }
        known.formUnion(offered.map(\.name))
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

    /// Why a platform's checker cannot serve the service that its user has named. If none is offered, the request for a
    /// lease will say why.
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
