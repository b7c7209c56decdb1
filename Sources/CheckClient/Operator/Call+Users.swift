extension Call where Answer == ImportOutcome {
    /// Adds up to 18,000 users. For more, use ``ClusterClient/importUsers(_:format:mark:replaceAccountIDs:)``.
    ///
    /// - Parameter replaceAccountIDs: Whether a different account id replaces the stored one. Otherwise its row is
    ///   invalid.
    public static func addUsers(
        _ users: [UserReference], mark: Mark? = nil, replaceAccountIDs: Bool = false
    ) -> Call {
        Call(.POST, "v1", "users", body: Addition(users: users, mark: mark))
            .asking("replaceAccountIDs", replaceAccountIDs ? "true" : nil)
    }
}

extension Call where Answer == Page<UserRow> {
    /// Lists the users that match the given filters.
    public static func users(
        service: String? = nil, state: String? = nil, priority: String? = nil, prefix: String? = nil,
        possiblyRenamed: Bool = false
    ) -> Call {
        Call(.GET, "v1", "users").asking("service", service).asking("state", state).asking("priority", priority)
            .asking("prefix", prefix).asking("possiblyRenamed", possiblyRenamed ? "true" : nil)
    }
}

extension Call where Answer == UserRecord {
    /// A user's record, now or at the time `asOf` (RFC 3339).
    public static func user(_ screenName: String, asOf: String? = nil) -> Call {
        Call(.GET, "v1", "users", screenName).asking("asOf", asOf)
    }
}

extension Call where Answer == Page<Event> {
    /// Everything that happened to a user, in order.
    public static func userEvents(_ screenName: String) -> Call { Call(.GET, "v1", "users", screenName, "events") }

    /// A client's activity log between two times (RFC 3339).
    public static func clientActivity(_ id: String, from: String? = nil, to: String? = nil) -> Call {
        Call(.GET, "v1", "clients", id, "activity").asking("from", from).asking("to", to)
    }
}

extension Call where Answer == Done {
    /// Deletes a user and what is known of it. With `block`, later imports and discoveries leave the name out.
    public static func deleteUser(_ screenName: String, block: Bool = false) -> Call {
        Call(.DELETE, "v1", "users", screenName).asking("block", block ? true : nil)
    }

    /// Allows a blocked name to be imported again.
    public static func unblockUser(_ screenName: String) -> Call { Call(.DELETE, "v1", "blocks", screenName) }

    /// Follows the stored lists of a service that `maxDepth` or `dailyBudget` has stopped, within the present limits.
    public static func discoverUsers(service: String) -> Call { Call(.POST, "v1", "services", service, "discover") }
}

extension Call where Answer == MarkOutcome {
    /// Marks users to be checked.
    public static func mark(_ marking: Marking) -> Call { Call(.POST, "v1", "marks", body: marking) }
}

extension Call where Answer == RecheckOutcome {
    /// Queues users to be checked again.
    public static func recheck(_ marking: Marking) -> Call { Call(.POST, "v1", "rechecks", body: marking) }
}

extension Call where Answer == Counts {
    /// A service's task counts by state.
    public static func counts(service: String? = nil) -> Call {
        Call(.GET, "v1", "counts").asking("service", service)
    }
}
