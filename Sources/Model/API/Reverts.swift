import Foundation
import Values

package struct RevertClient: APIOperation {
    package static let endpoint = Endpoint<Revert>(
        Self(), .POST, "/v1/clients/{id}/revert", "Take a client's work back", access: .operator,
        answers: .json(202, "The revert"), .json(200, "What a revert would take back", RevertDryRun.shape),
        problems: [.notFound, .conflict])
    @Path package var id: ClientID = .blank
    @BodyText(note: "inclusive; from the beginning if not given") package var from: Timestamp? = nil
    @BodyText(note: "exclusive; until now if not given or in the future") package var to: Timestamp? = nil
    @Field(note: "only count") package var dryRun = false
}

package struct ListReverts: APIOperation {
    package static let endpoint = Endpoint<Page<Revert>>(
        Self(), .GET, "/v1/clients/{id}/reverts", "The reverts of a client, oldest first", access: .operator,
        answers: .json(200, "A page of reverts"), problems: [.notFound, .conflict])
    @Path package var id: ClientID = .blank
}

package struct ShowRevert: APIOperation {
    package static let endpoint = Endpoint<Revert>(
        Self(), .GET, "/v1/reverts/{revert}", "A revert and its progress", access: .operator,
        answers: .json(200, "The revert"), problems: [.notFound, .conflict])
    @Path package var revert: RevertID = .blank
}

package struct UndoRevert: APIOperation {
    package static let endpoint = Endpoint<Revert>(
        Self(), .POST, "/v1/reverts/{revert}/undo", "Let reverted work count again", access: .operator,
        answers: .json(202, "The revert, running until it is undone"), problems: [.notFound, .conflict])
    @Path package var revert: RevertID = .blank
}

package struct ShowOrigin: APIOperation {
    package static let endpoint = Endpoint<VerdictOrigin>(
        Self(), .GET, "/v1/users/{screenName}/origin", "Who made a verdict, and how many others they made",
        access: .operator, answers: .json(200, "The verdict and its sources"), problems: [.notFound, .conflict])
    @Path package var screenName: ScreenName = .blank
    @QueryItem(note: "dm on each platform if not given") package var service: ServiceName? = nil
    @QueryItem(note: "the verdict valid then") package var asOf: Timestamp? = nil
}

package struct ListObservations: APIOperation {
    package static let endpoint = Endpoint<Page<Detailed<ClientObservation>>>(
        Self(), .GET, "/v1/clients/{id}/observations", "Everything that a client said, shard by shard",
        access: .operator, answers: .json(200, "A page of observations"), problems: [.notFound, .conflict])
    @Path package var id: ClientID = .blank
    @QueryItem(note: "inclusive") package var from: Timestamp? = nil
    @QueryItem(note: "exclusive") package var to: Timestamp? = nil
    @QueryItem package var lease: LeaseID? = nil
}

extension Call {
    /// Starts to take back what a client reported from `from` until before `to` (RFC 3339); by default everything.
    public static func revert(client: String, from: String? = nil, to: String? = nil) -> Self where Answer == Revert {
        Self(RevertClient()) { ($0.$id, $0.$from, $0.$to) = (client, from, to) }
    }

    /// The reverts of a client, oldest first.
    public static func reverts(of client: String) -> Self where Answer == Page<Revert> {
        Self(ListReverts()) { $0.$id = client }
    }

    /// A revert and its progress.
    public static func revertStatus(_ id: String) -> Self where Answer == Revert {
        Self(ShowRevert()) { $0.$revert = id }
    }

    /// Starts to undo a revert.
    public static func undoRevert(_ id: String) -> Self where Answer == Revert {
        Self(UndoRevert()) { $0.$revert = id }
    }

    /// The origin of a user's verdict, now or at the time `asOf` (RFC 3339).
    public static func origin(of screenName: String, service: String? = nil, asOf: String? = nil) -> Self
    where Answer == VerdictOrigin {
        Self(ShowOrigin(), waitSeconds: countingSeconds) {
            ($0.$screenName, $0.$service, $0.$asOf) = (screenName, service, asOf)
        }
    }

    /// What a client reported, optionally within a period (RFC 3339) or under one lease.
    public static func observations(
        of client: String, from: String? = nil, to: String? = nil, lease: String? = nil
    ) -> Self where Answer == Page<Detailed<ClientObservation>> {
        Self(ListObservations()) { ($0.$id, $0.$from, $0.$to, $0.$lease) = (client, from, to, lease) }
    }

    /// Counts what a revert would take back, and changes nothing.
    public static func revertDryRun(client: String, from: String? = nil, to: String? = nil) -> Self
    where Answer == WorkCounts {
        Call<Revert>(RevertClient(dryRun: true), waitSeconds: countingSeconds) {
            ($0.$id, $0.$from, $0.$to) = (client, from, to)
        }
        .answering(WorkCounts.self)
    }

    /// Extra time for a call that counts a client's work in all shards; the node's own limit.
    private static var countingSeconds: Int { 60 }
}

/// How much depends on a part of a client's work.
public struct WorkCounts: Model {
    /// The client's observations.
    public var observations = 0
    /// The distinct users of those observations.
    public var users = 0
    /// Current verdicts that rest on them.
    public var verdicts = 0
    /// Those verdicts that rest on this client alone.
    public var unconfirmed = 0

    package static let schemaNote =
        "verdicts: current ones that rest on the observations; unconfirmed: those that rest on no other client"
    package init() {}
}

/// A job that takes a client's work back.
public struct Revert: Model {
    /// The revert's id.
    public var id = ""
    /// The client's id.
    public var client = ""
    /// `running` or `done`. Undoing the revert makes it run again.
    @Field(.oneOf(["running", "done"])) public var state = ""
    /// The start of the reverted period, if it has one.
    @Nullable public var from: Date? = nil
    /// Its end, exclusive.
    @Nullable public var to: Date? = nil
    /// When the revert began.
    public var startedAt = Date.distantPast
    /// When it was undone, if it was.
    @Nullable public var undoneAt: Date? = nil
    /// The number of shards.
    public var shards = 0
    /// Shards that have finished.
    public var shardsDone = 0
    /// Observations reverted so far.
    public var observations = 0
    /// The distinct users of those observations.
    public var users = 0
    /// Verdicts that rested on them.
    public var verdicts = 0
    /// Those verdicts that rested on this client alone.
    public var unconfirmed = 0

    package static let schemaNote = "once undoneAt is set, state and shardsDone describe the undo"
    package init() {}
}

/// What a revert would take back.
package struct RevertDryRun: Model {
    package var client = ""
    package var dryRun = false
    package var observations = 0
    package var users = 0
    package var verdicts = 0
    package var unconfirmed = 0

    package static let schemaNote =
        "verdicts: current ones that rest on the observations; unconfirmed: those that rest on no other client"
    package init() {}
}

/// Where a verdict comes from.
public struct VerdictOrigin: Model {
    /// A report behind the verdict, with the amount of work from the same lease and client.
    public struct Source: Model {
        /// The client's id.
        public var client = ""
        /// The lease's id.
        public var lease = ""
        /// When it was reported.
        public var at = Date.distantPast
        /// The work of that lease, this verdict included.
        public var sameLease = WorkCounts()
        /// All work of that client.
        public var sameClient = WorkCounts()

        package static let schemaName = "VerdictSource"
        package static let schemaNote = "the counts include this observation"
        package init() {}
    }

    /// The user.
    public var screenName = ""
    /// The service.
    public var service = ""
    /// `nil` if the user has no verdict.
    @Nullable(.valid(.verdict)) public var verdict: String? = nil
    /// Whether the verdict may not hold for other senders.
    public var conditional = false
    /// Since when the verdict is valid.
    @Nullable public var validFrom: Date? = nil
    /// Until when it was valid; `nil` if it still is.
    @Nullable public var validTo: Date? = nil
    /// The reports that it rests on.
    public var sources: [Source] = []
    /// All observations of the user.
    public var observations: [Detailed<ClientObservation>] = []

    package static let schemaName = "Origin"
    package init() {}
}
