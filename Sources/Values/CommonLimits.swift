import HashRing

/// The limits that several layers must agree on. One that only one module needs stands in that module's `Limits`.
package enum CommonLimits {
    /// Users that one request may add, mark or recheck: a hundred full buckets. A longer import comes as several.
    package static let usersPerRequest: Int = 18_000
    /// The rows that one log entry may touch, roughly. It keeps an apply within a few milliseconds, so that later entries
    /// are not delayed.
    package static let rowsPerEntry: Int = 500

    /// The largest page of a listing. A page of users is some 100 KiB.
    package static let pageItems: Int = 1000
    /// The size of a page for which a call names none.
    package static let usualPageItems: Int = 100

    /// How long a lease request may wait for work: half of what proxies commonly wait.
    package static let longestWaitSeconds: Int = 30
    /// Such requests on one node, including forwarded ones. Each costs a queue entry and an open connection.
    package static let longPolls: Int = 4096

    /// Uses of one invite. The registry stores the client of each use.
    package static let usesPerInvite: Int = 10_000
    /// An invite's link, with the addresses of the nodes.
    package static let inviteLinkBytes: Int = 4096
    /// The length of a client's secret. The shortest is 32 bytes in base64url.
    package static let secretLengths: ClosedRange<Int> = 43...128
    package static let usesPerJoinToken: Int = 1000
    /// How long an invite or a join token lasts at most: a year.
    package static let tokenSeconds: Int = 365 * 86_400

    /// The look-ups in a window of a checker that names no limit of its own. They are the size of a usual bucket, too.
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

    /// The longest list that a dataset reads by default where that is free. Few accounts have more followers.
    package static let datasetMaxConnections: Int = 50_000
    /// The most that it can be: a list has at most 10,000 parts, and Bluesky gives 100 names at a time.
    package static let longestList: Int = 1_000_000
    /// The age beyond which a new dataset asks again by default where that is free. About 0.2 % of the verdicts change in it.
    package static let datasetMaxAgeSeconds: Int = 7 * 86_400
    /// The senders of a check or a dataset. Each costs one request for ``tiesPerRequest`` accounts.
    package static let senders: Int = 10
    /// The accounts whose ties with one sender Bluesky tells in one request.
    package static let tiesPerRequest: Int = 30
    /// The characters of a note about a row.
    package static let rowNoteLength: Int = 2000
}
