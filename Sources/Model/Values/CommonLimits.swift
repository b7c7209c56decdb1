import HashRing

/// The limits that several modules must agree on. Other limits are in each module's own `Limits`.
package enum CommonLimits {
    /// Users that one request may add, mark or recheck: a hundred full buckets. A longer import comes as several.
    package static let usersPerRequest: Int = 18_000
    /// The rows that one log entry may touch, roughly. It keeps an apply within a few milliseconds, so that later entries
    /// are not delayed.
    package static let rowsPerEntry: Int = 500

    /// The largest page of a listing. A page of users is some 100 KiB.
    package static let pageItems: Int = 1000
    /// The default page size of a listing.
    package static let usualPageItems: Int = 100

    /// How long a lease request may wait for work: half of what proxies commonly wait.
    package static let longestWaitSeconds: Int = 30
    /// The maximum number of waiting lease requests on one node, including forwarded ones. Each holds an open
    /// connection.
    package static let longPolls: Int = 4096

    /// Uses of one invite. The registry stores the client of each use.
    package static let usesPerInvite: Int = 10_000
    /// The maximum size of an invite link, including the addresses of the nodes.
    package static let inviteLinkBytes: Int = 4096
    /// The length of a client's secret. The shortest is 32 bytes in base64url.
    package static let secretLengths: ClosedRange<Int> = 43...128
    package static let usesPerJoinToken: Int = 1000
    /// How long an invite or a join token lasts at most: a year.
    package static let tokenSeconds: Int = 365 * 86_400

    /// The default rate limit of a checker, in look-ups per window. It is also the default size of a bucket.
    package static let lookupsPerWindow: Int = 180
    package static let lookupWindowSeconds: Int = 900

    /// The longest account id of any platform, in bytes.
    package static let accountIDBytes: Int = Platform.allCases.map { $0.definition.longestID }.max() ?? 0

    package static let shardCounts: ClosedRange<Int> = 1...Limits.shards
    package static let replicaCounts: ClosedRange<Int> = 1...Limits.replicas
    /// The memory that a node aims to stay within, in MiB.
    package static let memoryBudgets: ClosedRange<Int> = 144...1_048_576
    /// Just under 200 MB.
    package static let usualMemoryBudget: Int = 184
    /// A node's share of the shards, relative to others.
    package static let weights: ClosedRange<Int> = Limits.weights

    /// The default `maxConnections` of a dataset on a free platform. Few accounts have more followers.
    package static let datasetMaxConnections: Int = 50_000
    /// The highest allowed `maxConnections`: a list has at most 10,000 parts, and Bluesky gives 100 names at a time.
    package static let longestList: Int = 1_000_000
    /// The default `maxAge` of a dataset on a free platform. About 0.2 % of the verdicts change in that time.
    package static let datasetMaxAgeSeconds: Int = 7 * 86_400
    /// The maximum number of senders of a check or a dataset. Each costs one request for ``tiesPerRequest`` accounts.
    package static let senders: Int = 10
    /// For how many accounts one request to Bluesky returns the ties with a sender.
    package static let tiesPerRequest: Int = 30
    /// The maximum length of a note about a row, in characters.
    package static let rowNoteLength: Int = 2000
}
