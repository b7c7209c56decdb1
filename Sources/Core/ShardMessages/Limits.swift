import Values

/// The sizes that a shard accepts.
package enum Limits {
    package static var rowsPerEntry: Int { CommonLimits.rowsPerEntry }

    /// Positions in one bucket, regardless of `bucketSize`. A grant reads one row per position.
    package static let bucketPositions = 1000

    /// The maximum number of buckets formed after one log entry, besides those that the entry itself filled. Each costs
    /// one row, so resuming a paused service takes only milliseconds.
    package static let bucketsPerEntry = 128

    /// Buckets that one grant may form to find one that its client is not excluded from. The others stay ready.
    package static let formingAttempts = 4

    /// Buckets whose users' names stay in memory, by shard: a report then reads no user row. 64 x 180 names are below 1 MiB,
    /// and below 6 MiB with the longest handles.
    package static let cachedBuckets = 64

    /// Buckets whose unpacked observations stay in memory until the next report, by shard.
    package static let cachedObservationBuckets = 24

    /// How many of a user's newest tasks are scanned before the index is used: one for each of the three questions.
    package static let tasksWalked: Int = 3

    /// The largest file whose digest is taken inside apply. That takes some tens of milliseconds.
    package static let digestBytesInApply: Int = 2 << 20

    /// Jobs whose progress a shard remembers.
    package static let jobReports: Int = 256

    /// A revert adds no exclusion for a client that already has this many in the shard, because every grant to the
    /// client reads them all.
    package static let exclusionsByRevert = 1000

    /// How many of the newest observations are shown with a verdict's origin, besides those that decided the verdict.
    package static let observationsPerOrigin = 200

    /// Clients whose records stay in memory between commits, by shard.
    package static let rememberedClients = 4096

    /// Bytes of a result's note and numbered fields together; more make its row `malformedRow`.
    /// 180 of them stay below an entry's 256 KiB.
    package static let noteLength = 1000

    /// Account mismatches stored per user, one per client. Enough for an operator to identify the right account.
    package static let mismatchesPerUser = 20

    /// Proven clients that must report the same differing account id before the task fails. A single client may be
    /// wrong.
    package static let agreeingMismatches = 2

    /// How many of a shard's newest leases are examined to count independent clients.
    package static let recentLeases = 64
    /// A client counts as active for this long after it has registered or asked for a lease.
    package static let presenceSeconds: Int = 3600
    /// How many users of one dispute or spot check a vouched client gets: enough to detect a liar. While other clients
    /// are active, it is also the size of its leases of new users, unless one request to the platform takes more.
    package static let vouchedSample: Int = 20
    /// The most lists of one newcomer's lease that go into one other lease. With small parts, few are repeated beyond
    /// those that its trust needs, and it soon has several partners.
    package static let newcomerSample: Int = 20
    /// After this time, a result counts as left waiting, even though a vouched client is expected to confirm it.
    package static let confirmationSeconds: Int = 30
    /// The confirmations that a vouched client has given back are kept from the vouched for this long, so that others get them.
    package static let returnedSeconds: Int = 15
    /// With many clients, the confirmations of one full bucket are spread over this many of them.
    package static let confirmersPerLease = 6
    /// How long a spot check may wait for others to share a lease with, in seconds.
    package static let spotCheckSeconds = 10
    /// Mixing spot checks into a lease of up to this many users is cheap, so they are not held back to be batched.
    package static let smallLease = 32
    /// The largest share of known answers in a lease, in millionths.
    package static let knownShare = 250_000
    /// How many known answers a grant may skip because the client has seen them before.
    package static let knownSkipped = 64

    /// How long ended leases and keys are remembered, in seconds: the interface promises 24 hours.
    package static let memorySeconds = 86400

    /// How long a refused lease id is kept, in seconds. Its grant order expires after 10 seconds.
    package static let refusalSeconds = 600
    /// How late a purge usually comes at most.
    package static let latePurgeSeconds: Int = 30

    /// Entries of one client's activity: some weeks of a busy volunteer, below 1 MiB.
    package static let activityPerClient = 10_000

    /// Idempotency keys kept per client. No client retries a request after a thousand newer ones.
    package static let keysPerClient = 1000

    /// Rows that one purge deletes of each kind.
    package static let purgeRows = 200

    /// Users scanned for one page of a listing before a partial page is returned.
    package static let usersPerScan = 2000

    /// Slots that one reservation may open. Well above the default cap, for services that allow more.
    package static let slotsPerReserve = 100

    /// Services of a cluster, with the revoked ones. Their results stay, and all of them are in one log entry.
    package static let servicesEver: Int = 500

    // MARK: Datasets

    /// Datasets of a cluster, with the uploads under way. Every shard keeps the counts of each in memory.
    package static let datasets: Int = 1000
    /// How long an upload may be inactive before its rows are erased, in seconds. Its node sends a keep-alive every
    /// minute.
    package static let uploadSeconds: Int = 900
    /// The size limit, in bytes of rows, for one step of a job or one page of an answer.
    package static let datasetBytesPerStep: Int = 256 * 1024
    /// How long a private lease lasts without a report. So the work of a volunteer that dies is free within a minute.
    package static let privateLeaseSeconds: Int = 60
    /// The target size of a lease on ties, in requests to the platform: one second at Bluesky's pace.
    package static let requestsPerTieLease: Int = 10
    /// How long an incomplete batch of accounts waits for more before its ties are leased.
    package static let tieBatchSeconds: Int = 10
    /// The attempts to read an account's ties before they count as failed.
    package static let tieAttempts: Int = 3
    /// After this time, a sender that was gone or had opted out is looked up again.
    package static let senderRetrySeconds: Int = 900

    /// The contacts of a file in one command or event, and the bytes of their texts. Each touches about four rows.
    static let contactsPerEntry: Int = 125
    static let contactBytesPerEntry: Int = 64 * 1024
    /// How many of the last changes of contacts the catalog remembers.
    package static let contactChanges: Int = 500

    // MARK: Accounts

    /// Users with the same id that one user exchanges its state with. There are more only if a client has invented the id.
    package static let aliasesPerUser: Int = 16
    /// States of aliases in one event: 80 KiB with the longest names.
    package static let aliasStatesPerEvent: Int = 100
    /// Backpressure: announcing ids pauses while this many events for one shard are undelivered.
    package static let pointerWindow: UInt64 = 64

    // MARK: Lists

    /// Related users in one log entry; a page of X's API. Longer parts are cut into several entries.
    static let relatedPerEntry = 1000
    /// Bytes of rows with lists in one log entry, which may have 256 KiB.
    static let reportBytesPerEntry = 200 * 1024
    /// Incomplete parts in one log entry: half of the rows that a leader admits for one user at a time.
    static let partsPerEntry = 8
    /// Parts of one list: a million names in pages of 100. Each leaves a checksum in the list's row.
    package static let partsPerList = 10_000
    /// A list is skipped at once if it has more parts than `maxConnections` plus `surplusParts`, or more names than
    /// four times `maxConnections` plus `surplusNames`.
    package static let surplusParts = 100
    package static let surplusNames = 20_000
    /// Two lists agree if they share this much of their union.
    package static let listAgreementPercent = 95
    /// How many entries may differ between two readings of a short list that still count as agreeing.
    package static let ordinaryChanges: Int = 3
    /// How many earlier lists of a user a new list is compared with, in addition to `redundancy` lists.
    package static let comparedLists = 32
    /// Entries in one chunk: below 1,000 bytes with ids, so pages fill well and erasing one name rewrites little.
    package static let namesPerChunk = 32
    /// Keys in one segment of the index of lists: 2.5 MB, which a shard's cache holds. Finding who lists an account takes
    /// one search in each segment.
    package static let keysPerSegment: Int = 1 << 17
    /// How many ids are tried when a name without an id is matched in one owner's lists. Further ids get list entries
    /// of their own.
    package static let formsPerEntry: Int = 8
    /// The newest chunks of an owner that are searched for a name.
    package static let chunksPerKey: Int = 4
    /// Rows read for one page of relations before a partial page is returned, and how many rows one check counts as.
    package static let relationsPerScan = 2000
    package static let rowsPerListHistory = 7
    /// The search for stopped lists pauses while so many lists wait in a shard. They fill a batch.
    package static let listsQueuedAhead: Int = 64
    /// How long after midnight discovery resumes the work that exceeded the daily budget. It allows for clock skew
    /// between shards.
    package static let resumingSeconds: Int = 60
    /// How long `service discover` keeps, at most, the tasks that it has not reached again. They can be leased meanwhile.
    package static let walkSeconds: Int = 30
    /// If a shard has this many waiting tasks, discovery can wait for a second without leaving clients idle.
    package static let amplePendingTasks = 64
    /// The pace of a crawl is that of a shard's last leases, as far as they are recent. X limits requests by quarters of an hour.
    package static let paceSample: (leases: Int, seconds: Int) = (256, 1800)
}
