import Foundation
import Values

package struct ListLiveLeases: APIOperation {
    package static let endpoint: Endpoint<Page<LiveLease>> = Endpoint<Page<LiveLease>>(
        Self(), .GET, "/v1/live-leases", "Who holds work now: shard by shard, and in each the oldest lease first",
        access: .operator, answers: .json(200, "A page of leases"), problems: [.notFound, .conflict])
    @QueryItem(.valid(.clientID), note: "only the leases of this client") package var client: ClientID? = nil
    @QueryItem(note: "all if not given") package var service: ServiceName? = nil
    @QueryItem(note: "true: only the slow ones; false: only the others") package var slow: Bool? = nil
}

extension Call {
    /// The live leases of all clients, or those that match what is given.
    public static func liveLeases(client: String? = nil, service: String? = nil, slow: Bool? = nil) -> Self
    where Answer == Page<LiveLease> {
        Self(ListLiveLeases()) { ($0.$client, $0.$service, $0.$slow) = (client, service, slow?.description) }
    }
}

/// A lease as an operator sees it: without its id and its users.
public struct LiveLease: Model {
    /// The id of its holder.
    public var client: String = ""
    /// The service that the users are checked for.
    public var service: String = ""
    /// The id of the shard that has granted it.
    public var shard: String = ""
    /// When it was granted.
    public var grantedAt: Date = Date.distantPast
    /// Until when it lasts unless renewed.
    public var deadline: Date = Date.distantPast
    /// `open`, or `dead`: past its deadline, results still taken until the grace period ends.
    @Field(.oneOf(["open", "dead"])) public var state: String = ""
    /// Whether half of the lease's time has passed without a report.
    public var slow: Bool = false
    /// The number of users still to be reported.
    public var remaining: Int = 0

    package static let schemaNote: String =
        "client: its holder; dead: past its deadline, still reportable for a while; "
        + "slow: half of its time has passed without a report; remaining: the users still to be reported"
    package init() {}
}
