import Values

/// A look-up that shows whether a program works, after it has failed on several accounts in a row.
///
/// No number of such failures can show that, because a cluster hands out together the accounts that others have given back.
/// So the program is asked about the account that it has answered last, or else about one that everybody knows. The
/// result is not reported.
struct ControlLookUp: Sendable {
    struct Account: Sendable {
        let user: UserReference
        /// Set if its list is asked for.
        let listService: ListService?
    }

    private enum State: Sendable {
        case notNeeded
        case due(Account)
        case underWay(Account)
    }

    /// The name of its run, which belongs to no lease.
    static let run: String = "control"

    private var state: State = .notNeeded
    private var lastAnswered: Account?
    /// Whether it has failed since the program's last result.
    private(set) var hasFailed: Bool = false
    /// Whether the latest one was answered.
    private(set) var hasPassed: Bool = false

    /// The account for which a run should begin.
    var due: Account? { if case .due(let account) = state { account } else { nil } }
    /// The account of the run, while its answer still matters.
    var underWay: Account? { if case .underWay(let account) = state { account } else { nil } }
    var isPending: Bool { due != nil || underWay != nil }

    /// - Parameter failed: an account on which the program has failed. It tells the platform and the kind of result.
    mutating func request(after failed: Account) {
        guard !isPending else { return }
        let platform = ScreenName(failed.user.screenName)?.platform ?? .x
        state = .due(lastAnswered ?? Account(user: platform.ownAccount, listService: failed.listService))
    }

    mutating func begin() {
        if let due { state = .underWay(due) }
    }

    func isAnswered(by result: CheckResult) -> Bool {
        guard let underWay, result.screenName.lowercased() == underWay.user.screenName.lowercased() else {
            return false
        }
        return result.isFinal && (result.list == nil) == (underWay.listService == nil)
    }

    /// Any result makes a control needless.
    mutating func noteResult(for account: Account?) {
        state = .notNeeded
        hasFailed = false
        lastAnswered = account ?? lastAnswered
    }

    mutating func end(hasPassed: Bool) {
        state = .notNeeded
        hasFailed = !hasPassed
        self.hasPassed = hasPassed
    }
}

extension Platform {
    /// The platform's own account. It is public, and will not go away.
    var ownAccount: UserReference {
        switch self {
        case .x: UserReference(screenName: "X")
        case .bluesky: UserReference(screenName: "bsky.app")
        }
    }
}
