/// The versions of the commands and of the replicated state.
///
/// The registry stores the version in force. A program applies all versions up to its newest, but proposes nothing
/// above the one in force. That version rises once all members support the next. So nodes can be upgraded one at a
/// time, and no replica receives a command that it cannot apply.
package enum StateVersion {
    /// The newest version that this program applies. A new or changed command or query names its version in its
    /// ``Needs``. It must be a version that no release has used.
    package static let newest: UInt32 = 6

    /// Added handles, DIDs, the platform of a service, the history of results and the setting `publicPage`.
    package static let bluesky: UInt32 = 2
    /// Added the schema `users`, relations, discovery, sampled trust, known answers and reverts.
    package static let relationsAndTrust: UInt32 = 3
    /// From this version on, a task waits while its user is leased as a known answer.
    package static let exclusiveKnownAnswers: UInt32 = 4
    /// Added the named fields of ``ResultDetails``.
    package static let resultFields: UInt32 = 4
    /// Added datasets, the flags of a result, the setting `direction` and the services for Bluesky's lists.
    package static let datasets: UInt32 = 5
    /// Added the streaks of equal results and the progress of jobs. Revoked services no longer count against the limit.
    package static let longHistories: UInt32 = 6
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

extension [ReportedResult] {
    package var needs: Needs {
        var version: UInt32 = 1
        var lastSchema: Service.Schema?
        for index in indices {
            // Asking the schema is slow, and the rows of a report usually share one.
            let schema = self[index].hasList ? .users : self[index].verdict.schema
            if schema != lastSchema { (lastSchema, version) = (schema, Swift.max(version, schema.stateVersion)) }
            if self[index].details.hasFields { version = Swift.max(version, StateVersion.resultFields) }
            if self[index].screenName.platform == .bluesky { version = Swift.max(version, StateVersion.bluesky) }
        }
        return Needs(version: version)
    }

    package var inconclusiveCount: Int { indices.count { !self[$0].isConclusive } }
}
