import Values

/// A look-up of an account that a working program answers, after several runs have failed in a row.
///
/// If it fails too, the program is probably down. If it passes, that only permits further tries: the answer may come from a
/// cache, or the leased accounts may differ from it. The result is not reported.
struct ControlLookUp: Sendable {
    struct Account: Sendable {
        let user: UserReference
        /// Set if its list is asked for.
        let listService: ListService?
    }

    private enum State: Sendable { case notNeeded, due, underWay, passed, failed }

    /// The name of its run, which belongs to no lease.
    static let run: String = "control"

    /// Any result resets it.
    private var state: State = .notNeeded
    /// The account that the program has answered last, or else one that everybody knows. A list must be known to be short.
    private(set) var account: Account?

    var isDue: Bool { state == .due }
    /// Whether a run has begun whose answer still matters.
    var isUnderWay: Bool { state == .underWay }
    var isPending: Bool { isDue || isUnderWay }
    var hasPassed: Bool { state == .passed }
    var hasFailed: Bool { state == .failed }
    var suggestsOutage: Bool { isPending || hasFailed }

    /// - Parameter failed: an account on which the program has failed. It tells the platform and the kind of result.
    mutating func request(after failed: Account) {
        if account == nil, failed.listService == nil {
            let platform = ScreenName(failed.user.screenName)?.platform ?? .x
            account = Account(user: platform.ownAccount, listService: nil)
        }
        if account != nil, !isPending { state = .due }
    }

    mutating func begin() { state = .underWay }

    func isAnswered(by result: CheckResult) -> Bool {
        guard isUnderWay, let account, result.screenName.lowercased() == account.user.screenName.lowercased() else {
            return false
        }
        return result.isFinal && (result.list == nil) == (account.listService == nil)
    }

    mutating func end(hasPassed: Bool) { state = hasPassed ? .passed : .failed }

    mutating func noteResult(for answered: Account?) {
        state = .notNeeded
        account = answered ?? account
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
