import Checks

/// Versions of what logs and states hold: of every command, of every state that commands make.
///
/// The registry stores the version in force. A program applies all versions up to its newest, but proposes nothing
/// above the one in force. That version rises once all members support the next. So nodes can be upgraded one at a
/// time, and no replica receives a command that it cannot apply.
package enum StateVersion {
    /// The newest that this program applies. Whoever adds a command, or changes what one does, adds one, and proposes it only
    /// where ``Registry/stateVersion`` says that it may be.
    package static let newest: UInt32 = 3

    /// Brought handles, DIDs, the platform of a service, the history of results and the setting `publicPage`.
    static let bluesky: UInt32 = 2
    /// Brought the schema `users`, relations, discovery, sampled trust, known answers and reverts.
    static let relationsAndTrust: UInt32 = 3
}

extension ServiceChange {
    fileprivate var stateVersion: UInt32 {
        let ofSettings = settings.map(\.name.stateVersion).max() ?? 1
        if schema == .users || discoverFor != nil { return max(ofSettings, StateVersion.relationsAndTrust) }
        return max(ofSettings, platform == .bluesky ? StateVersion.bluesky : 1)
    }
}

extension Request {
    /// The oldest state version whose programs can apply the request.
    var stateVersion: UInt32 {
        func bluesky(if isNeeded: Bool) -> UInt32 { isNeeded ? StateVersion.bluesky : 1 }
        return switch self {
        case .relations, .exportRelations, .unblock, .discover, .deleteUser(_, _, block: true), .revert, .undoRevert,
            .showRevert,
            .reverts, .countWork, .observations, .origin, .addKnown:
            StateVersion.relationsAndTrust
        case .report(_, _, let rows, _, _) where rows.contains { $0.list != nil }: StateVersion.relationsAndTrust
        case .putService(_, _, let change): change.stateVersion
        case .addUsers(_, let users, _, _): bluesky(if: users.contains { $0.screenName.platform == .bluesky })
        case .mark(_, let names, _), .recheck(_, let names, _): bluesky(if: names.contains { $0.platform == .bluesky })
        case .user(_, let name, _), .userEvents(_, let name, _), .deleteUser(_, let name, _):
            bluesky(if: name.platform == .bluesky)
        case .report(_, _, let rows, _, _): bluesky(if: rows.contains { $0.screenName.platform == .bluesky })
        case .register(_, let registration, _): bluesky(if: ScreenName(registration.screenName)?.platform == .bluesky)
        case .putSettings(_, let settings): bluesky(if: settings.publicPage)
        case .patchSettings(_, let change): bluesky(if: change.publicPage == true)
        case .stale(let read): read.stateVersion
        case .authenticate, .malformedReport, .lease, .leases, .showLease, .renew, .giveBack, .unknownLease, .client,
            .unregister, .clients, .activity, .quarantine, .reinstate, .reset, .users, .markUnmarked, .recheckOlder,
            .counts, .export, .services, .service, .setServiceState, .settings, .createInvite, .operators,
            .changeOperator, .join, .createJoinToken, .drainNode, .removeNode, .moveShard, .backUp, .cluster,
            .statistics, .readiness:
            1
        }
    }
}
