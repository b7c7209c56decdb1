/// The versions of the commands and of the replicated state.
///
/// The registry stores the version in force. A program applies all versions up to its newest, but proposes nothing
/// above the one in force. That version rises once all members support the next. So nodes can be upgraded one at a
/// time, and no replica receives a command that it cannot apply.
package enum StateVersion {
    /// The newest version that this program applies. A new or changed command or query names its version in its
    /// `Needs`. It must be a version that no release has used.
    package static let newest: UInt32 = 17
    /// The floor: the version of the preceding release. Older data still opens, but until the version has risen to this one,
    /// a node takes only the calls that let an operator finish the upgrade or take a backup.
    package static let oldestServed: UInt32 = 16

    /// Added handles, DIDs, the platform of a service, the history of results and the setting `publicPage`.
    package static let bluesky: UInt32 = 2
    /// Added the schema `users`, relations, discovery, sampled trust, known answers and reverts.
    package static let relationsAndTrust: UInt32 = 3
    /// From this version on, a task waits while its user is leased as a known answer.
    package static let exclusiveKnownAnswers: UInt32 = 4
    /// Added datasets, the flags of a result, the setting `direction` and the services for Bluesky's lists.
    package static let datasets: UInt32 = 5
    /// Added the streaks of equal results and the progress of jobs. Revoked services no longer count against the limit.
    package static let longHistories: UInt32 = 6
    /// Added found ids and names, keys of the form `id:ID`, lists with ids and the setting `resumeDaily`.
    package static let accounts: UInt32 = 7
    /// Added vouching, the revision of judgements, and the acceptance of results that nobody confirms.
    package static let roots: UInt32 = 7
    /// Added spent sign-in tickets, revoked invites, display names, and the settings `publicTitle` and `publicAbout`.
    package static let console: UInt32 = 7
    /// From this version on, time in which a shard was off fails no task.
    package static let downtime: UInt32 = 8
    /// Added the terms of a dataset, its coverage and its changes, and rows that stay with their account after a
    /// rename.
    package static let jobs: UInt32 = 8
    /// Added the profiles of accounts, for datasets that ask for details.
    package static let profiles: UInt32 = 8
    /// Added leases that are shorter than their service's. From this version on, no cool-down keeps a vouched client idle.
    package static let shortLeases: UInt32 = 8
    /// Added cluster secrets, the names of removed nodes, invite links that outlast a removal, and the last backup's time.
    package static let clusterSecret: UInt32 = 8
    /// From this version on, the cause of a throttle or a quarantine is stored as a value, not as a sentence.
    package static let typedCauses: UInt32 = 8
    /// From this version on, a user that keeps its id after a revert leaves the count of `possiblyRenamed`.
    package static let keptAccounts: UInt32 = 8
    /// Added the senders, the ties, the group and the notes of a dataset.
    package static let reach: UInt32 = 9
    /// Added the mark `doNotContact`, the authors and revisions of notes, ticks from a file, and a group that outlasts a
    /// corrected file.
    package static let contacts: UInt32 = 10
    /// Added the eras of ``ClockHistory``, so that work goes on after the clocks were set back.
    package static let eras: UInt32 = 11
    /// Added the events with which a recovered shard comes to agree with the others, and gaps in the events' numbers.
    package static let recoveryEvents: UInt32 = 11
    /// From this version on, an account can leave a sender's own followers or follows even if their reading was cut short.
    package static let departuresByTies: UInt32 = 11
    /// Added the setting `ownChecker`.
    package static let ownCheckers: UInt32 = 12
    /// Added log entries that carry the events or the acknowledgements of several shards, and one claim of budget for all
    /// names in such an entry.
    package static let sharedDeliveries: UInt32 = 13
    /// From this version on, the leader of a list's shard looks its names up, and only those that need a change are logged.
    package static let discoveryPasses: UInt32 = 14
    /// From this version on, a task records who has asked for it, and is withdrawn when no reason for it is left. Added
    /// next month's crawl, and forgetting a seed.
    package static let taskReasons: UInt32 = 15
    /// From this version on, a vouched client's waiting result is also accepted early if others have reported the same.
    package static let vouchedAgreements: UInt32 = 15
    /// From this version on, a cluster asks for invites and makes spot checks, unless it is a playground. Added leases that
    /// only confirm, and the rules that make spot checks cheap enough for every cluster.
    package static let safeDefaults: UInt32 = 16
    /// From this version on, an order or a doubt outlasts its task until a check has a result. A verdict that arises without
    /// a report is held to the terms of each dataset.
    package static let openRequests: UInt32 = 16
    /// From this version on, a checker of one's own changes no dataset's table, and a dataset's list continues no crawl.
    package static let separateJobs: UInt32 = 16
    /// From this version on, waiting tasks stay while `service discover` goes over the stored lists.
    package static let keptTasks: UInt32 = 16
    /// From this version on, every wait for a confirmation ends, and a verdict that is asked again for doubt is flagged. Added
    /// the roles of clients.
    package static let endingWaits: UInt32 = 17
    /// From this version on, a dataset remembers its file's encoding, and where the file has refusals and contacts.
    package static let namedRecords: UInt32 = 17
}
