import Values

/// A look-up that a working program answers quickly. It is made after several failed runs, and is not reported.
struct ControlLookUp: Sendable {
    /// The name of its run, which belongs to no lease.
    static let run: String = "control"

    let user: UserReference
    /// Set if the user's list is asked for.
    let listService: ListService?

    /// Asks again for a result of a lease. `nil` for a list that may take long or cost much.
    init?(repeating result: CheckResult, in lease: HeldLease) {
        guard let user = lease.beingChecked[result.screenName.lowercased()] else { return nil }
        if let list = result.list {
            let length = (lease.lists[user.screenName]?.count ?? 0) + list.related.count
            guard result.verdict == .listed, length <= Limits.usersOfControlList else { return nil }
        }
        (self.user, listService) = (user, lease.listService)
    }

    /// Asks for the verdict on the own account of a user's platform.
    init(onPlatformOf user: UserReference) {
        let platform = ScreenName(user.screenName)?.platform ?? .x
        (self.user, listService) = (platform.ownAccount, nil)
    }

    func isAnswered(by result: CheckResult) -> Bool {
        let isOfSameKind = (result.list == nil) == (listService == nil)
        return result.isFinal && isOfSameKind && result.screenName.lowercased() == user.screenName.lowercased()
    }
}

extension Platform {
    /// The platform's own account. It is public, and will not go away.
    package var ownAccount: UserReference {
        switch self {
        case .x: UserReference(screenName: "X")
        case .bluesky: UserReference(screenName: "bsky.app")
        }
    }
}
