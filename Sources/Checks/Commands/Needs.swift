/// Versions of what logs and states hold: of every command, of every state that commands make.
///
/// The registry stores the version in force. A program applies all versions up to its newest, but proposes nothing
/// above the one in force. That version rises once all members support the next. So nodes can be upgraded one at a
/// time, and no replica receives a command that it cannot apply.
package enum StateVersion {
    /// The newest that this program applies. A new or changed command or query adds one, and names it in its ``Needs``.
    package static let newest: UInt32 = 3

    /// Brought handles, DIDs, the platform of a service, the history of results and the setting `publicPage`.
    package static let bluesky: UInt32 = 2
    /// Brought the schema `users`, relations, discovery, sampled trust, known answers and reverts.
    package static let relationsAndTrust: UInt32 = 3
}

/// What a node must ensure before it sends a caller's command or query to a shard.
package struct Needs: Sendable {
    /// The oldest ``StateVersion`` whose programs understand it.
    package var version: UInt32
    /// A service that must exist.
    package var service: ServiceName?
    /// Whether other shards must first deliver their pending events. Only for a call to one shard.
    package var pendingEvents: Bool

    package init(version: UInt32 = 1, service: ServiceName? = nil, pendingEvents: Bool = false) {
        self.version = version
        self.service = service
        self.pendingEvents = pendingEvents
    }

    package static func bluesky(if isNeeded: Bool, service: ServiceName? = nil) -> Needs {
        Needs(version: isNeeded ? StateVersion.bluesky : 1, service: service)
    }
}

extension Command {
    package var needs: Needs {
        switch self {
        case .register(_, let registration): .bluesky(if: ScreenName(registration.screenName)?.platform == .bluesky)
        case .report(_, _, _, let rows, _): rows.needs
        case .addUsers(let users, let mark, _):
            .bluesky(if: users.contains { $0.screenName.platform == .bluesky }, service: mark?.service)
        case .mark(let names, let marking), .recheck(let names, let marking):
            .bluesky(if: names.contains { $0.platform == .bluesky }, service: marking.service)
        case .markUnmarked(let marking), .recheckOlder(_, let marking): Needs(service: marking.service)
        case .deleteUser(let name): .bluesky(if: name.platform == .bluesky)
        // The home shard must know of the client's latest results to tell a new order from a repeated one.
        case .revert, .undoRevert: Needs(version: StateVersion.relationsAndTrust, pendingEvents: true)
        case .addKnown(_, let service), .graph(.discover(let service)):
            Needs(version: StateVersion.relationsAndTrust, service: service)
        case .graph(.block), .graph(.remove), .graph(.adopt): Needs(version: StateVersion.relationsAndTrust)
        case .configure, .digest, .jobStep, .purge, .inbox, .outboxDelivered, .reserve, .ask, .granted, .exhausted,
            .fault, .touch, .beginUnregister, .slotCancelled, .finishUnregister, .quarantine, .reinstate, .keepSources,
            .grant, .fence, .cancel, .renew, .giveBack, .lapse, .release:
            Needs()
        }
    }

    /// The query that tells whether a client's command would be refused, so that it need not be logged. `nil` for
    /// commands of nodes and operators, and for `beginUnregister`, which its operation has already checked.
    package var admissionQuery: Query? {
        switch self {
        case .register(let client, let registration): .mayRegister(client, registration)
        case .reserve(let reservation): .mayLease(reservation)
        case .report(let lease, let client, let secret, let rows, let release):
            .mayReport(lease, client, secret, rows: rows, release: release)
        case .renew(let lease, let client, let secret): .mayRenew(lease, client, secret)
        case .giveBack(let lease, let client, let secret): .lease(lease, client, secret)
        case .beginUnregister, .configure, .digest, .jobStep, .purge, .inbox, .outboxDelivered, .ask, .granted,
            .exhausted, .fault, .touch, .slotCancelled, .finishUnregister, .quarantine, .reinstate, .addUsers,
            .addKnown, .mark, .markUnmarked, .recheck, .recheckOlder, .deleteUser, .grant, .fence, .cancel, .lapse,
            .release, .keepSources, .revert, .undoRevert, .graph:
            nil
        }
    }
}

extension Query {
    package var needs: Needs {
        switch self {
        case .client, .activity: Needs(pendingEvents: true)
        case .users(let filter, _): Needs(service: filter.service)
        case .counts(let service), .export(let service, _): Needs(service: service)
        case .user(let name, _), .events(let name, _): .bluesky(if: name.platform == .bluesky)
        case .audit(.origin(_, let service, _)): Needs(version: StateVersion.relationsAndTrust, service: service)
        case .audit(.revert), .audit(.reverts), .audit(.count), .audit(.observations), .relations:
            Needs(version: StateVersion.relationsAndTrust)
        case .authenticate, .mayLease, .mayRegister, .mayUnregister, .clients, .slots, .openWork, .lease, .mayRenew,
            .mayReport, .leaseAsGranted, .leases, .outbox, .statistics, .digest:
            Needs()
        }
    }
}

extension [ReportedResult] {
    package var needs: Needs {
        if contains(where: { $0.list != nil }) { return Needs(version: StateVersion.relationsAndTrust) }
        return .bluesky(if: contains { $0.screenName.platform == .bluesky })
    }
}
