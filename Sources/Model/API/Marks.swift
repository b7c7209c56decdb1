import Values

package struct MarkUsers: APIOperation {
    package static let endpoint = Endpoint<MarkOutcome>(
        Self(), .POST, "/v1/marks", "Mark users for a service", access: .operator, body: .users,
        answers: .json(200, "How many were marked"), problems: [.notFound, .conflict])
    @BodyText(note: "dm on each platform if not given") package var service: ServiceName? = nil
    @Field(.length(1...100), note: "instead of service: dm, followings or followers, separated by commas")
    package var ask: String? = nil
    @BodyText(note: "normal if not given") package var priority: Lane? = nil
    package var users = UserSelection.unmarked
    @QueryItem(.length(1...16), note: JobStatus.idNote) package var job: String? = nil
}

package struct RecheckUsers: APIOperation {
    package static let endpoint = Endpoint<RecheckOutcome>(
        Self(), .POST, "/v1/rechecks", "Check users again", access: .operator, body: .users,
        answers: .json(200, "How many were queued again"), problems: [.notFound, .conflict])
    @BodyText(note: "dm on each platform if not given") package var service: ServiceName? = nil
    @Field(.length(1...100), note: "instead of service: dm, followings or followers, separated by commas")
    package var ask: String? = nil
    @BodyText(note: "normal if not given") package var priority: Lane? = nil
    @Field(UserSelection.typedNames, note: "these, or") package var users: [String]? = nil
    @Field(.range(0...Int(Int32.max)), note: "recheck users whose verdict is older than this")
    package var olderThanSeconds: Int? = nil
    @QueryItem(.length(1...16), note: JobStatus.idNote) package var job: String? = nil
}

package struct ShowJob: APIOperation {
    package static let endpoint = Endpoint<JobStatus>(
        Self(), .GET, "/v1/jobs/{id}", "The progress of a call that goes through all users or rows", access: .operator,
        answers: .json(200, "The job"), problems: [.notFound, .conflict])
    @Path package var id: JobID = .blank
}

package struct CountTasks: APIOperation {
    package static let endpoint = Endpoint<Counts>(
        Self(), .GET, "/v1/counts", "Tasks of a service by state", access: .operator, answers: .json(200, "Counts"),
        problems: [.notFound])
    @QueryItem(note: "dm on each platform if not given") package var service: ServiceName? = nil
}

extension Call {
    /// Marks users to be checked.
    ///
    /// - Parameter ask: Instead of a service: questions such as `dm,followings`, each on the user's own platform.
    public static func mark(
        _ users: UserSelection, service: String? = nil, ask: String? = nil, priority: String? = nil
    ) -> Self
    where Answer == MarkOutcome {
        Self(MarkUsers(ask: ask, users: users)) { ($0.$service, $0.$priority) = (service, priority) }
    }

    /// Queues users to be checked again: either those named, or all whose verdict is older than an age.
    ///
    /// - Parameter ask: Instead of a service: questions such as `dm,followings`, each on the user's own platform.
    public static func recheck(
        _ users: [String]? = nil, olderThanSeconds: Int? = nil, service: String? = nil, ask: String? = nil,
        priority: String? = nil
    ) -> Self where Answer == RecheckOutcome {
        Self(
            RecheckUsers(ask: ask, users: users, olderThanSeconds: olderThanSeconds)
        ) { ($0.$service, $0.$priority) = (service, priority) }
    }

    /// The progress of a job that ``MarkOutcome/job`` or ``RecheckOutcome/job`` has named.
    public static func job(_ id: String) -> Self where Answer == JobStatus { Self(ShowJob()) { $0.$id = id } }

    /// A service's task counts by state; without a service, those of the question `dm` on all platforms.
    public static func counts(service: String? = nil) -> Self where Answer == Counts {
        Self(CountTasks()) { $0.$service = service }
    }
}

/// The users to mark.
public enum UserSelection: Codable, Hashable, Sendable, Shaped {
    /// These users.
    case names([String])
    /// Every user that was never marked for the service.
    case unmarked

    /// The node also takes `@name` and the address of a profile, so it checks the names itself.
    static let typedNames: Rule = .each(.length(1...2048))
    package static let shape = Shape.either([(.list(.text), typedNames), (.text, .oneOf(["unmarked"]))])

    /// Reads a list of names or the word `unmarked`.
    public init(from decoder: any Decoder) throws {
        self = (try? String(from: decoder)) == "unmarked" ? .unmarked : .names(try [String](from: decoder))
    }

    /// Writes a list of names or the word `unmarked`.
    public func encode(to encoder: any Encoder) throws {
        switch self {
        case .names(let names): try names.encode(to: encoder)
        case .unmarked: try "unmarked".encode(to: encoder)
        }
    }
}

/// The result of marking users.
public struct MarkOutcome: Model {
    /// New tasks.
    public var marked = 0
    /// Users marked before, those raised to urgent included.
    public var already = 0
    /// Names that were never added.
    public var unknown: [String] = []
    /// Users of another platform than the service's; `nil` from a node that knows only X.
    @Always public var unsuitable: [String]? = nil
    /// The job that marks all unmarked users, if it has not ended yet.
    public var job: JobStatus?

    package static let schemaName = "Marking"
    package static let schemaNote =
        "marked: new tasks; unknown: names that were never added; unsuitable: users of another platform"
    package init() {}
}

/// The result of a recheck request.
public struct RecheckOutcome: Model {
    /// Tasks that start again.
    public var requeued = 0
    /// Tasks that were waiting or running.
    public var running = 0
    /// Names that were never added.
    public var unknown: [String] = []
    /// Users of another platform than the service's; `nil` from a node that knows only X.
    @Always public var unsuitable: [String]? = nil
    /// The job that rechecks by age, if it has not ended yet. `requeued` then counts only what it has done so far.
    public var job: JobStatus?

    package static let schemaName = "Recheck"
    package static let schemaNote =
        "running: tasks that were already waiting; unknown: names that were never added; "
        + "unsuitable: users of another platform; job: if it still runs, and requeued is not the total yet"
    package init() {}
}

/// A job that goes over all users. It continues without its caller.
public struct JobStatus: Model {
    /// Its id.
    public var id: String = ""
    /// `running` or `done`.
    @Field(.oneOf(["running", "done"])) public var state: String = ""
    /// The share of its work that is done, 0 to 100.
    public var percent: Int = 0
    /// The tasks that a job over all users has made so far.
    public var queued: Int = 0
    /// How long the rest of a dataset's job takes at the pace so far.
    @Field(.whole) public var timeLeftSeconds: Double? = nil

    package static let schemaName = "Job"
    static let idNote: String = "a new random id for a job over all users, in hex digits; a repeat then joins that job"
    package init() {}
}

/// A service's task counts by state.
public struct Counts: Model {
    /// Users that were never marked for the service.
    public var unmarked = 0
    /// Tasks that wait for a bucket.
    public var pending = 0
    /// Tasks in a bucket that is not leased yet.
    public var bucketed = 0
    /// Tasks leased to a client.
    public var leased = 0
    /// Tasks with a verdict.
    public var done = 0
    /// Tasks given up after too many attempts.
    public var failed = 0
    /// Tasks whose user was deleted.
    public var deleted = 0
    /// Users under whose name a client found another account.
    @Always public var possiblyRenamed: Int? = nil
    /// Current verdicts.
    @Field(.valid(.verdict)) public var byVerdict: [String: Int] = [:]
    /// The age of the oldest waiting task; 0 or `nil` if there is none.
    @Always public var oldestWaitingSeconds: Double? = nil
    /// What discovery has added and left out, if lists are in use.
    public var discovery: DiscoveryCounts?
    /// Why tasks do not move, and what to do; `nil` if nothing holds them up.
    public var waitingFor: [String]?

    package static let schemaNote =
        "byVerdict: users by their current verdict, conditional ones left out; "
        + "possiblyRenamed: users under whose name a client found another account; waitingFor: why work does not move"
    package init() {}

    /// Tasks that are neither done nor failed.
    public var unfinished: Int { pending + bucketed + leased }
}

/// The outcomes of discovery for the names in a service's lists.
public struct DiscoveryCounts: Model {
    /// Names that are not processed yet.
    public var underWay = 0
    /// Users that discovery has added or marked.
    public var discovered = 0
    /// Names that were not marked, by reason.
    @Field(.valid(.discoveryStop)) public var leftOut: [String: Int] = [:]
    /// The entries of the lists that `maxConnections` has skipped; `nil` if there are none.
    public var skippedRelations: Int?
    /// Whether the service's crawl has work left.
    @Always public var running: Bool? = nil
    /// The users whose tasks `service stop` has withdrawn.
    @Always public var stopped: Int? = nil
    /// `true` while the tasks of a stopped crawl are still being withdrawn.
    public var withdrawing: Bool?
    /// The time that the waiting lists take at the recent pace, if there is one.
    public var secondsLeft: Double?
    /// A sentence on the crawl, with the command that continues it; `nil` if the service has had none.
    public var status: String?

    package static let schemaName = "Discovery"
    package static let schemaNote =
        "underWay: unfinished lists and names of all services; leftOut: entries of this service's lists; "
        + "skippedRelations: entries of the lists over maxConnections; stopped: users whose tasks a stop has withdrawn; "
        + "withdrawing: whether that is still going on; "
        + "status: a sentence on the crawl, if the service has had one"
    package init() {}
}
