import AnswerRules
import ShardMessages
import Values

/// Decides which ties a dataset needs of an account, which stored ones count, and when the answer `canWrite` has changed.
struct TieKeeping: UsesObservations, UsesDatasets {
    let stores: Stores

    private var tables: ReachTables { datasets.reach }

    /// Updates an account's stored ties, its task and its events after its verdict or the senders have changed. Returns
    /// its progress, including that of the ties.
    func update(_ user: UserRow, in part: DatasetPart, standing: Standing) throws -> Standing {
        let senders: Senders? = standing.isOtherAccount ? nil : part.terms?.senders
        let answer: AccountAnswer? = try senders.flatMap { _ in try verdict(of: user) }
        let keepsChanges: Bool = senders != nil && answer?.flags.contains(.optedOut) != true
        let fingerprint: Int64? = keepsChanges ? senders?.fingerprint : nil
        try tables.eraseAnswers(of: user.uid, in: part.id, keeping: keepsChanges ? fingerprintOfChanges(in: part) : nil)
        let isAbsent: Bool = answer?.isAbsent == true
        let stored: ReachTables.StoredTies? = isAbsent || senders == nil ? nil : try validTies(of: user, in: part)
        if stored == nil { try tables.eraseTies(of: user.uid, in: part.id) }
        guard let senders, let answer else {
            try tables.removeTask(of: user.uid, in: part.id)
            return standing
        }
        var standing: Standing = standing
        // Ties wait for the verdict, so that no request names an account which has opted out.
        if !standing.waits(for: .dm), needsTies(answer, in: part), stored.map({ isFresh($0, in: part) }) != true {
            try tables.addTask(for: user.uid, in: part.id, at: context.now)
            standing.noteMissingTies(hasFailed: try tables.hasFailed(user.uid, in: part.id))
        } else {
            try tables.removeTask(of: user.uid, in: part.id)
        }
        standing.canWrite = Reach(of: answer, ties: try stored?.ties ?? tiesOnX(of: user), from: senders).canWrite
        // Record a change only when both verdict and ties are current. In between, `canWrite` can flip and flip back.
        if let canWrite = standing.canWrite, let fingerprint, !standing.waits(for: .dm), !standing.waitsForTies {
            try record(canWrite, of: user.uid, in: part.id, fingerprint: fingerprint, source: stored?.source)
        }
        return standing
    }

    /// The senders whose changes of `canWrite` the dataset keeps. From state version 10 on, one of them may be away.
    func fingerprintOfChanges(in part: DatasetPart) -> Int64? {
        let senders: Senders? = part.terms?.senders
        return senders?.fingerprint ?? (context.version.includes(.contacts) ? senders?.fingerprintOnReturn : nil)
    }

    /// The ties of a row's account, and the flag that says why they are missing.
    func ties(of user: UserRow, with answer: AccountAnswer, in part: DatasetPart) throws -> (Ties?, AnswerFlag?) {
        guard let senders = part.terms?.senders, !senders.on(answer.user.screenName.platform).isEmpty else {
            return (nil, nil)
        }
        if let ties = try validTies(of: user, in: part)?.ties ?? tiesOnX(of: user) { return (ties, nil) }
        guard answer.needsTies || part.questions.isEmpty else { return (nil, nil) }
        return (nil, try tables.hasFailed(user.uid, in: part.id) ? .failed : .notChecked)
    }

    /// The stored ties, if they were read for the dataset's last check.
    func freshTies(of user: UserRow, in part: DatasetPart) throws -> ReachTables.StoredTies? {
        try validTies(of: user, in: part).flatMap { isFresh($0, in: part) ? $0 : nil }
    }

    /// Whether the verdict `non_dm` comes from a program that sends no flags, and so cannot say `followingOnly`.
    func hasUnknownSetting(_ user: UserRow) throws -> Bool {
        guard let last = try observations.findings(of: user, on: .dm).decision, last.row.verdict == .nonDM else {
            return false
        }
        return last.row.details.flags.isEmpty && last.row.foundName == nil && !last.isByID
    }

    private func verdict(of user: UserRow) throws -> AccountAnswer? {
        try AnswerReader(stores: stores).answer(about: user, to: [.dm])
    }

    /// Whether the dataset needs this account's ties. A dataset without questions gets its verdicts from elsewhere, and
    /// needs the ties of all its accounts.
    private func needsTies(_ answer: AccountAnswer, in part: DatasetPart) -> Bool {
        answer.user.screenName.platform == .bluesky && part.terms?.senders?.on(.bluesky).isEmpty == false
            && (answer.needsTies || part.questions.isEmpty)
    }

    /// The stored ties, if they are those between this account and the dataset's present senders.
    private func validTies(of user: UserRow, in part: DatasetPart) throws -> ReachTables.StoredTies? {
        guard var stored = try tables.ties(of: user.uid, in: part.id), stored.account == user.account,
            stored.fingerprint == part.terms?.senders?.fingerprint
        else { return nil }
        guard try hasUnknownSetting(user) else {
            stored.ties.acceptsFollowed = nil
            return stored
        }
        return stored.ties.acceptsFollowed == nil ? nil : stored
    }

    private func isFresh(_ stored: ReachTables.StoredTies, in part: DatasetPart) -> Bool {
        part.terms?.freshness(for: .dm, on: .bluesky, recheckedUpTo: part.staleUpTo, by: context.clocks).accepts(
            stored.leasedAt) != false
    }

    /// On X, the look-up of an account also returns its ties with the token's owner.
    private func tiesOnX(of user: UserRow) throws -> Ties? {
        guard user.name?.platform == .x else { return nil }
        return try observations.findings(of: user, on: .dm).shown?.row.details.ties.map(Ties.init(reported:))
    }

    private func record(_ canWrite: Bool, of uid: Int64, in id: DatasetID, fingerprint: Int64, source: WorkSource?)
        throws
    {
        let kind: RowEvent.Kind = canWrite ? .canWrite : .cannotWrite
        let last: RowEvent? = try tables.events(of: uid, in: id, fingerprint: fingerprint).last {
            $0.kind == .canWrite || $0.kind == .cannotWrite
        }
        guard last?.kind != kind else { return }
        try tables.add(RowEvent(at: context.now, kind: kind), of: uid, in: id, fingerprint: fingerprint, source: source)
    }
}
