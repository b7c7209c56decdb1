import Values

/// The state version by whose rules a shard applies the current entry.
///
/// It rises at the same log entry on every replica. An old log must replay by its old rules, so every change of what
/// apply does stands behind a check such as `context.version.includes(.jobs)`, and that check stays for good.
struct VersionInForce {
    /// Something that a version has added. ``StateVersion`` describes each.
    struct Feature {
        fileprivate let since: UInt32

        static var relationsAndTrust: Feature { Feature(since: StateVersion.relationsAndTrust) }
        static var exclusiveKnownAnswers: Feature { Feature(since: StateVersion.exclusiveKnownAnswers) }
        static var datasets: Feature { Feature(since: StateVersion.datasets) }
        static var longHistories: Feature { Feature(since: StateVersion.longHistories) }
        static var accounts: Feature { Feature(since: StateVersion.accounts) }
        static var roots: Feature { Feature(since: StateVersion.roots) }
        static var downtime: Feature { Feature(since: StateVersion.downtime) }
        static var jobs: Feature { Feature(since: StateVersion.jobs) }
        static var profiles: Feature { Feature(since: StateVersion.profiles) }
        static var shortLeases: Feature { Feature(since: StateVersion.shortLeases) }
        static var typedCauses: Feature { Feature(since: StateVersion.typedCauses) }
        static var keptAccounts: Feature { Feature(since: StateVersion.keptAccounts) }
        static var reach: Feature { Feature(since: StateVersion.reach) }
        static var contacts: Feature { Feature(since: StateVersion.contacts) }
        static var eras: Feature { Feature(since: StateVersion.eras) }
        static var recoveryEvents: Feature { Feature(since: StateVersion.recoveryEvents) }
        static var departuresByTies: Feature { Feature(since: StateVersion.departuresByTies) }
        static var sharedDeliveries: Feature { Feature(since: StateVersion.sharedDeliveries) }
        static var discoveryPasses: Feature { Feature(since: StateVersion.discoveryPasses) }
        static var taskReasons: Feature { Feature(since: StateVersion.taskReasons) }
        static var vouchedAgreements: Feature { Feature(since: StateVersion.vouchedAgreements) }
        static var safeDefaults: Feature { Feature(since: StateVersion.safeDefaults) }
        static var openRequests: Feature { Feature(since: StateVersion.openRequests) }
        static var separateJobs: Feature { Feature(since: StateVersion.separateJobs) }
        static var keptTasks: Feature { Feature(since: StateVersion.keptTasks) }
        static var endingWaits: Feature { Feature(since: StateVersion.endingWaits) }

        /// One for each deferred step of ``ShardSchema/migrations``, in their order.
        static let withNewTables: [Feature] = [
            .relationsAndTrust, .datasets, .longHistories, .accounts, .jobs, .reach, .contacts, .discoveryPasses,
        ]
    }

    let number: UInt32

    func includes(_ feature: Feature) -> Bool { number >= feature.since }

    /// For a command or an event that says which version it needs.
    func includes(number needed: UInt32) -> Bool { number >= needed }
}
