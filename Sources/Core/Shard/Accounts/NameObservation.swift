import ShardMessages
import Values

/// The id and name that the observations behind one verdict have found. Each counts only if all observations agree on
/// it.
struct NameObservation {
    let account: AccountID?
    let name: FoundName?
    let isMissing: Bool
    /// The number of the deciding lease.
    let lease: Int64

    init(_ agreeing: [ObservationRow], lease: Int64) {
        let account = agreeing.last?.account
        let name = agreeing.last?.foundName
        self.account = agreeing.allSatisfy { $0.account == account } ? account : nil
        self.name = agreeing.allSatisfy { $0.foundName == name } ? name : nil
        isMissing = agreeing.last?.verdict == .nonexistent
        self.lease = lease
    }
}

extension UserRow {
    /// Whether the id and name in an observation count: it is not reverted, and was not looked up by a withdrawn id.
    fileprivate func trusts(_ observation: Observation) -> Bool {
        !observation.isReverted && !past.doubtedLeases.contains(observation.leaseNumber)
    }

    func name(for found: FoundName?) -> ScreenName? { found.flatMap { $0.other ?? ownName } }
}

/// Derives a user's id and name from its observations, so that a revert takes them back like a verdict.
struct NameObservationReader: UsesTasks, UsesQueues, UsesLeases, UsesObservations, UsesIdentities {
    let stores: Stores

    /// A checker of one's own tells something about the account only if it has found an id or a name.
    func tellsAboutAccount(_ observed: NameObservation) throws -> Bool {
        if observed.account != nil || observed.name != nil || context.otherServices.isEmpty { return true }
        return try context.tellsPresence(tasks.service(of: leases.lease(numbered: observed.lease).first))
    }

    /// The newest verdict of any service for which `find` returns a value. Each service is read backward until one
    /// matches.
    func newest<Found>(
        of user: UserRow, counting counts: (Observation) -> Bool, _ find: (NameObservation) -> Found?
    ) throws -> (found: Found, at: Timestamp)? {
        var best: (found: Found, at: Timestamp)?
        for service in queues.services {
            var checks: CheckReader = CheckReader(upTo: try tasks.latest(of: user, service: service), in: observations)
            reading: while let check = try checks.next() {
                for agreeing in check.decisions(counting: counts).reversed() {
                    guard let last = agreeing.last, best.map({ $0.at < last.at }) ?? true else { break reading }
                    let observed = NameObservation(agreeing.map(\.row), lease: last.leaseNumber)
                    guard let found = find(observed), try tellsAboutAccount(observed) else { continue }
                    best = (found, last.at)
                    break reading
                }
            }
        }
        return best
    }

    // MARK: The id

    /// The newest id that a valid check has found.
    func foundID(of user: UserRow) throws -> AccountID? {
        try newest(of: user, counting: user.trusts, \.account)?.found
    }

    /// Whether a valid check has found this id, or has looked the id up and found the user's own name.
    ///
    /// - Parameter lease: leases with a higher number contained the id.
    func isConfirmed(_ id: AccountID, of user: UserRow, shownAfter lease: Int64) throws -> Bool {
        try newest(of: user, counting: user.trusts) {
            $0.account == id || $0.account == nil && $0.name == .own && $0.lease > lease ? true : nil
        } != nil
    }

    // MARK: The account

    /// The time of the last verdict, and whether the account existed.
    func lastCheck(of user: UserRow) throws -> (found: Bool, at: Timestamp)? {
        try newest(of: user, counting: { $0.counts(for: user, asOf: nil) }) { !$0.isMissing }
    }

    /// Whether the last verdict found no account, or one whose name is broken.
    func isWithoutName(_ user: UserRow) throws -> Bool {
        let decisions: [Observation] = try queues.services.filter(context.tellsPresence).compactMap {
            try Findings(of: user, for: $0, in: observations).decision
        }
        guard let last = decisions.max(by: { $0.at < $1.at }) else { return false }
        let isShown: Bool = ![.suspended, .unknown].contains(last.row.verdict)
        return last.row.verdict == .nonexistent || last.isByID && isShown && last.row.foundName == nil
    }

    /// Whether a verdict before `lease` found the account under the user's own name, or without any name.
    func hadOwnName(_ user: UserRow, before lease: Int64) throws -> Bool {
        try newest(of: user, counting: user.trusts) {
            $0.lease != lease && !$0.isMissing && $0.name?.other == nil ? true : nil
        } != nil
    }

    /// The aliases' answer from a service, if it is newer than `time`.
    func aliasAnswer(about user: UserRow, from service: Service, after time: Timestamp?) throws -> QuestionAnswer? {
        try Question(answeredBy: service).flatMap { try identities.aliasAnswer(about: user, to: $0, after: time) }
    }

    /// Whether an alias of the user is in the dataset.
    func hasAlias(_ user: UserRow, in dataset: DatasetID) throws -> Bool {
        try identities.aliases(of: user).contains { $0.state.datasets.contains(dataset) }
    }
}
