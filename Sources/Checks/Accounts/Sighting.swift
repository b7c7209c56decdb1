import HashRing

/// What the observations of one verdict say about who their user is. An id or a name counts only if all of them have it.
struct Sighting {
    let account: AccountID?
    let name: FoundName?
    let isMissing: Bool
    /// The number of the deciding lease.
    let lease: Int64

    init(_ agreeing: [ObservationRow], lease: Int64) {
        let (account, name) = (agreeing.last?.account, agreeing.last?.foundName)
        self.account = agreeing.allSatisfy { $0.account == account } ? account : nil
        self.name = agreeing.allSatisfy { $0.foundName == name } ? name : nil
        isMissing = agreeing.last?.verdict == .nonexistent
        self.lease = lease
    }
}

extension UserRow {
    /// Whether an observation may say which account this is.
    fileprivate func trusts(_ said: Observation) -> Bool {
        !said.isReverted && !past.doubtedLeases.contains(said.leaseNumber)
    }

    func name(for found: FoundName?) -> ScreenName? { found.flatMap { $0.other ?? ownName } }
}

/// Derives a user's id and names from its observations, as verdicts are derived. So a revert takes them back.
final class SightingReader {
    private let tasks: TaskStore
    private let observations: ObservationStore
    private let identities: Identities

    init(tasks: TaskStore, observations: ObservationStore, identities: Identities) {
        self.tasks = tasks
        self.observations = observations
        self.identities = identities
    }

    /// The newest verdict of any service for which `find` has a result. Each service is read back to its first.
    private func newest<Found>(
        of user: UserRow, counting counts: (Observation) -> Bool, _ find: (Sighting) -> Found?
    ) throws -> (found: Found, at: Timestamp)? {
        var best: (found: Found, at: Timestamp)?
        for service in tasks.queues.services {
            var checks: CheckReader = CheckReader(upTo: try tasks.latest(of: user, service: service), in: observations)
            reading: while let check = try checks.next() {
                for agreeing in check.decisions(counting: counts).reversed() {
                    guard let last = agreeing.last, best.map({ $0.at < last.at }) ?? true else { break reading }
                    guard let found = find(Sighting(agreeing.map(\.row), lease: last.leaseNumber)) else { continue }
                    best = (found, last.at)
                    break reading
                }
            }
        }
        return best
    }

    // MARK: The id

    /// The id that the checks which count have found.
    func foundID(of user: UserRow) throws -> AccountID? {
        try newest(of: user, counting: user.trusts, \.account)?.found
    }

    /// Whether a check that counts has found this id, or was given it and found the user's own name.
    ///
    /// - Parameter lease: the number of the lease after which leases have shown the id.
    func isConfirmed(_ id: AccountID, of user: UserRow, shownAfter lease: Int64) throws -> Bool {
        try newest(of: user, counting: user.trusts) {
            $0.account == id || $0.account == nil && $0.name == .own && $0.lease > lease ? true : nil
        } != nil
    }

    // MARK: Names

    /// The last name that this user's own checks have found.
    func lastName(of user: UserRow, asOf: Timestamp? = nil) throws -> (found: ScreenName, at: Timestamp)? {
        try newest(of: user, counting: { $0.counts(for: user, asOf: asOf) }) { user.name(for: $0.name) }
    }

    /// The time of the last verdict, and whether the account existed.
    func lastCheck(of user: UserRow) throws -> (found: Bool, at: Timestamp)? {
        try newest(of: user, counting: { $0.counts(for: user, asOf: nil) }) { !$0.isMissing }
    }

    /// Whether the last verdict found no account, or one whose name is broken.
    func isWithoutName(_ user: UserRow) throws -> Bool {
        let decisions: [Observation] = try tasks.queues.services.compactMap {
            try Findings(of: user, for: $0, in: observations).decision
        }
        guard let last = decisions.max(by: { $0.at < $1.at }) else { return false }
        let isShown: Bool = ![.suspended, .unknown].contains(last.row.verdict)
        return last.row.verdict == .nonexistent || last.isByID && isShown && last.row.foundName == nil
    }

    /// Whether a verdict before that lease found the account, and no other name than the user's own.
    func hadOwnName(_ user: UserRow, before lease: Int64) throws -> Bool {
        try newest(of: user, counting: user.trusts) {
            $0.lease != lease && !$0.isMissing && $0.name?.other == nil ? true : nil
        } != nil
    }

    /// The twins' answer from a service, if it is newer than `time`.
    func twinsAnswer(about user: UserRow, from service: Service, after time: Timestamp?) throws -> QuestionAnswer? {
        try Question(answeredBy: service).flatMap { try identities.twinsAnswer(about: user, to: $0, after: time) }
    }

    /// Whether a twin of the user is in the dataset.
    func hasTwin(_ user: UserRow, in dataset: DatasetID) throws -> Bool {
        try identities.twins(of: user).contains { $0.news.datasets.contains(dataset) }
    }

    /// The user's own name, and every other that a check has found. O(the user's tasks).
    func allNames(of user: UserRow) throws -> [ScreenName] {
        var names: [ScreenName] = [user.ownName].compactMap(\.self)
        let _: (found: Void, at: Timestamp)? = try newest(of: user, counting: { $0.counts(for: user, asOf: nil) }) {
            if let name = $0.name?.other, !names.contains(name) { names.append(name) }
            return nil
        }
        return names
    }

    /// The account under the last name that is known, also from the user's twins.
    ///
    /// - Parameter time: when it was last seen, for a user that nothing says is renamed. That saves reading its checks.
    func mention(of user: UserRow, asOf: Timestamp? = nil, orSeenAt time: Timestamp? = nil) throws -> Mention {
        var mention: Mention = Mention(name: user.ownName, account: user.account)
        if let time, asOf == nil, !mayHaveNewName(user) {
            mention.at = time
            return mention
        }
        if let (name, at) = try lastName(of: user, asOf: asOf) { (mention.name, mention.at) = (name, at) }
        for (_, news) in try identities.twins(of: user)
        where news.mention.at > mention.at && asOf.map({ news.mention.at <= $0 }) ?? true {
            mention = news.mention
        }
        return mention
    }

    func mayHaveNewName(_ user: UserRow) -> Bool {
        !user.marks.isDisjoint(with: [.renamed, .twins]) || user.name?.isID == true
    }

    /// The last name that was found, if it is not the user's key.
    func newName(of user: UserRow) throws -> ScreenName? {
        guard mayHaveNewName(user), case let mention = try mention(of: user), mention.at.milliseconds > 0 else {
            return nil
        }
        return mention.name == user.name ? nil : mention.name
    }

    /// The name under which listings show the user; `nil` if it has none.
    func listedName(of user: UserRow) throws -> ScreenName? {
        try user.name?.isID == true ? newName(of: user) : user.name
    }

    /// Whether another account has been found under the name that is the key of this user of `shard`.
    func isNameTaken(from user: UserRow, in shard: ShardID) throws -> Bool {
        guard let name = user.name, identities.isInUse else { return false }
        let own: [UserAddress] =
            try [UserAddress(shard: shard, uid: user.uid)] + identities.twins(of: user).map(\.address)
        return try identities.pointers(from: name).contains { !own.contains($0) }
    }

    /// Whether listings have the account under this name already, because of another user.
    func isListedByTwin(_ user: UserRow, as name: ScreenName) throws -> Bool {
        try identities.twins(of: user).contains { _, news in
            news.key == name || news.key.isID && user.name.map { news.key < $0 } == true
        }
    }
}
