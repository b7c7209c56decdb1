import Foundation

/// How much depends on a part of a client's work.
public struct WorkCounts: Decodable, Hashable, Sendable {
    /// The client's observations.
    public let observations: Int
    /// The users that they are about.
    public let users: Int
    /// Current verdicts that rest on them.
    public let verdicts: Int
    /// Those verdicts that rest on this client alone.
    public let unconfirmed: Int
}

/// A job that takes a client's work back.
public struct Revert: Decodable, Hashable, Sendable {
    /// The revert's id.
    public let id: String
    /// The client's id.
    public let client: String
    /// `running` or `done`. Undoing the revert makes it run again.
    public let state: String
    /// The start of the reverted period, if it has one.
    public let from: Date?
    /// Its end, exclusive.
    public let to: Date?
    /// When the revert began.
    public let startedAt: Date
    /// When it was undone, if it was.
    public let undoneAt: Date?
    /// The number of shards.
    public let shards: Int
    /// Shards that have finished.
    public let shardsDone: Int
    /// Observations reverted so far.
    public let observations: Int
    /// The users that they are about.
    public let users: Int
}

/// What one client said about one user.
public struct ClientObservation: Decodable, Hashable, Sendable {
    /// The user.
    public let screenName: String
    /// The service.
    public let service: String
    /// The verdict or outcome.
    public let verdict: String
    /// When it was reported.
    public let at: Date
    /// The client's id.
    public let client: String
    /// The lease's id.
    public let lease: String
    /// `current` if the current verdict rests on it; else `unused` or `reverted`.
    public let status: String
}

/// Where a verdict comes from.
public struct VerdictOrigin: Decodable, Hashable, Sendable {
    /// A report, and what else may be wrong if it is.
    public struct Source: Decodable, Hashable, Sendable {
        /// The client's id.
        public let client: String
        /// The lease's id.
        public let lease: String
        /// When it was reported.
        public let at: Date
        /// The work of that lease, this verdict included.
        public let sameLease: WorkCounts
        /// All work of that client.
        public let sameClient: WorkCounts
    }

    /// The user.
    public let screenName: String
    /// The service.
    public let service: String
    /// `nil` if the user has no verdict.
    public let verdict: String?
    /// Since when the verdict is valid.
    public let validFrom: Date?
    /// The reports that it rests on.
    public let sources: [Source]
    /// Everything that was said about the user.
    public let observations: [ClientObservation]
}

private struct RevertRequest: Encodable, Sendable {
    var from: String?
    var to: String?
    var dryRun: Bool?
}

extension Call where Answer == Revert {
    /// Starts to take back what a client reported from `from` until before `to` (RFC 3339); by default everything.
    public static func revert(client: String, from: String? = nil, to: String? = nil) -> Call {
        Call(.POST, "v1", "clients", client, "revert", body: RevertRequest(from: from, to: to))
    }

    /// A revert and its progress.
    public static func revertStatus(_ id: String) -> Call { Call(.GET, "v1", "reverts", id) }

    /// Starts to undo a revert.
    public static func undoRevert(_ id: String) -> Call { Call(.POST, "v1", "reverts", id, "undo") }
}

extension Call where Answer == WorkCounts {
    /// Counts what a revert would take back, and changes nothing.
    public static func revertDryRun(client: String, from: String? = nil, to: String? = nil) -> Call {
        var call = Call(.POST, "v1", "clients", client, "revert", body: RevertRequest(from: from, to: to, dryRun: true))
        call.waitSeconds = Limits.countingSeconds
        return call
    }
}

extension Call where Answer == Page<Revert> {
    /// The reverts of a client, oldest first.
    public static func reverts(of client: String) -> Call { Call(.GET, "v1", "clients", client, "reverts") }
}

extension Call where Answer == Page<ClientObservation> {
    /// What a client reported, optionally within a period (RFC 3339) or under one lease.
    public static func observations(
        of client: String, from: String? = nil, to: String? = nil, lease: String? = nil
    ) -> Call {
        Call(.GET, "v1", "clients", client, "observations").asking("from", from).asking("to", to).asking("lease", lease)
    }
}

extension Call where Answer == VerdictOrigin {
    /// The origin of a user's verdict, now or at the time `asOf` (RFC 3339).
    public static func origin(of screenName: String, service: String? = nil, asOf: String? = nil) -> Call {
        var call = Call(.GET, "v1", "users", screenName, "origin").asking("service", service).asking("asOf", asOf)
        call.waitSeconds = Limits.countingSeconds
        return call
    }
}
