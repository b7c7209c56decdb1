import Foundation
import Values

package struct ShowStats: APIOperation {
    package static let endpoint = Endpoint<Stats>(
        Self(), .GET, "/v1/stats", "Totals and rates", access: .operator, answers: .json(200, "The totals"))
}

package struct ListLimits: APIOperation {
    package static let endpoint = Endpoint<Page<AdvertisedLimit>>(
        Self(), .GET, "/v1/limits", "Limits and their reasons", access: .clientOrOperator,
        answers: .json(200, "A page of limits"))
}

package struct ShowMetrics: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .GET, "/metrics", "Prometheus text", access: .operatorUnlessLoopback,
        answers: .text("text/plain", "All metrics"), problems: [.unauthenticated, .forbidden])
}

package struct ShowPublicProgress: APIOperation {
    package static let endpoint = Endpoint<PublicProgress>(
        Self(), .GET, "/volunteer/figures", "The figures of the public pages; only while publicPage is on",
        access: .anyone, answers: .json(200, "The figures"), problems: [.notFound, .unavailable])
}

package struct ShowProgress: APIOperation {
    package static let endpoint: Endpoint<PublicProgress> = Endpoint(
        Self(), .GET, "/v1/progress", "Overall progress. With spot checks, volunteers get rounded, delayed figures",
        access: .clientOrOperator, answers: .json(200, "The figures, without the volunteers"))
    @QueryItem(note: "for an operator: when the curve begins") package var since: Timestamp? = nil
}

extension Call {
    package static func progress(since: String? = nil) -> Self where Answer == PublicProgress {
        Self(ShowProgress()) { $0.$since = since }
    }

    /// The cluster's statistics.
    public static var stats: Call<Stats> { .init(ShowStats()) }

    /// The limits that the cluster advertises.
    public static var limits: Call<Page<AdvertisedLimit>> { .init(ListLimits()) }
}

/// The cluster's statistics.
public struct Stats: Model {
    /// Users known.
    public var users = 0
    /// Tasks by state.
    @Field(.oneOf(["unmarked", "pending", "bucketed", "leased", "done", "failed", "deleted"]))
    public var tasksByState: [String: Int] = [:]
    /// Clients by state.
    @Field(.valid(.clientState)) public var clientsByState: [String: Int] = [:]
    /// Live leases.
    public var leasesLive = 0
    /// Those of which half of the time has passed without a report.
    public var leasesSlow: Int?
    /// The recent rate of granted leases.
    public var grantsPerSecond = 0.0
    /// The recent rate of accepted results.
    public var resultsPerSecond = 0.0
    /// The node that the figures per user describe. They are averages since its start.
    public var node: String?
    /// Database statements for each user checked.
    @Always public var databaseStatementsPerUser: Double? = nil
    /// Bytes written to disk for each user checked.
    @Always public var databaseBytesPerUser: Double? = nil
    /// Flushes to disk for each user checked.
    @Always public var fsyncsPerUser: Double? = nil
    /// The age of the oldest waiting task; 0 or `nil` if there is none.
    @Always public var oldestWaitingSeconds: Double? = nil
    /// Sentences that say why work does not move, and what to do.
    public var waitingFor: [String]?

    package static let schemaName = "Statistics"
    package static let schemaNote =
        "the figures per user: of the node that answers, since it started; "
        + "leasesSlow: half of their time has passed without a report"
    package init() {}
}

/// A limit that the cluster advertises.
public struct AdvertisedLimit: Model {
    /// The limit's name.
    public var name = ""
    /// The limit.
    public var value = 0.0
    /// The unit of `value`.
    public var unit = ""
    /// Where the number comes from.
    public var source = ""

    package static let schemaName = "Limit"
    package static let schemaNote = "source: where the number comes from"
    package init() {}
}

/// The public progress figures.
package struct PublicProgress: Model {
    package struct CurvePoint: Model {
        package var at = Date.distantPast
        package var results = 0

        package static let schemaNote = "results: all that were accepted until then"
        package init() {}
    }

    package struct Volunteer: Model {
        package var name = ""
        package var results = 0
        package var active = false

        package static let schemaNote = "all clients with this display name, or else screen name"
        package init() {}
    }

    package var at = Date.distantPast
    package var rounded: Bool?
    package var accounts: Int?
    package var finished = 0
    package var remaining = 0
    package var remainingForBrowsers = 0
    package var resultsPerSecond = 0.0
    package var timeLeftSeconds: Double?
    package var curve: [CurvePoint] = []
    package var volunteerCount = 0
    package var allVolunteersCounted = false
    package var volunteers: [Volunteer] = []

    package static let schemaName = "PublicFigures"
    package static let schemaNote =
        "finished, remaining: tasks of all services; accounts: the distinct accounts of those tasks; "
        + "volunteers: the first 100, but empty for a client; "
        + "rounded: set with spot checks, when the counts are rounded up and are those of an earlier time, at"
    package init() {}
}
