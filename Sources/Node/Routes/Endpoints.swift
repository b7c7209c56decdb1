import API
import Checks
import Coordinator
import Cryptography
import HashRing
import Tables

/// The handlers of the operations that the module `API` describes, in files of the same names. A handler gets a
/// validated operation, runs calls of the coordinator and fills the answer. The coordinator makes all decisions.
package struct Endpoints: Sendable {
    let environment: HTTPEnvironment
    let rates = RateMeter()
    let gauges: StateGauges
    let clusterGauges: ClusterGauges

    package init(_ environment: HTTPEnvironment) {
        self.environment = environment
        gauges = StateGauges(registry: environment.metrics)
        clusterGauges = ClusterGauges(registry: environment.metrics)
    }

    /// The table that feeds both the router and the OpenAPI document.
    package func table() -> RouteTable {
        let topics = [
            clients, leases, results, imports, users, marks, services, settings, reverts, operators, cluster, figures,
            exports, backups, health, dashboard, publicPages, trust, datasets,
        ]
        let routes = Array(topics.joined())
        return RouteTable(routes + [OpenAPIDocument.route(describing: routes)])
    }
}

// MARK: Fields that several operations share

/// A value that a path can name.
protocol PathValue {
    init?(_ text: String)
    /// The expected format, for the error message.
    static var pathFormat: String { get }
}

extension PathValue {
    /// - Throws: `not-found` if the text is malformed.
    init(path text: String) throws(MalformedCall) {
        guard let value = Self(text) else { throw .invalidPath(Self.pathFormat) }
        self = value
    }
}

extension ClientID: PathValue { static let pathFormat = "a client's id is 1 to 19 digits without a leading zero" }
extension ServiceName: PathValue { static let pathFormat = "a service's name is 1 to 32 of a-z 0-9 -, a letter first" }
extension RevertID: PathValue { static let pathFormat = "a revert's id is 16 hexadecimal digits" }
extension ShardID: PathValue { static let pathFormat = "a shard's id is a number" }

extension ScreenName {
    static let format: String = "1 to 15 of A-Z a-z 0-9 _, a Bluesky handle, or the address of a profile"

    /// Takes every form that an import takes.
    ///
    /// - Throws: `not-found` if the text is no name.
    init(path text: String) throws(MalformedCall) {
        guard let name = ScreenName(typed: text) else { throw .invalidPath("a screen name is \(Self.format)") }
        self = name
    }
}

extension MalformedCall {
    static func invalidPath(_ format: String) -> Self { Self(.notFound("The name in the path is invalid: \(format).")) }
    static let tooManyUsers = Self(.tooLarge("One request may carry \(HTTPLimits.usersPerRequest) users."))
}

extension ServiceName {
    /// The service that a validated field names; `dmcheck` if there is none.
    init(field: String?) { self = field.flatMap { ServiceName($0) } ?? .dmcheck }
}

extension Timestamp {
    /// The time in a validated field.
    init?(field: String?) {
        guard let field else { return nil }
        self.init(field)
    }
}

extension Marking {
    init(service: String?, priority: String?) {
        self.init(service: ServiceName(field: service), lane: priority.flatMap { Lane(name: $0) } ?? .normal)
    }
}

extension [VerdictCount] {
    var byName: [String: Int] { reduce(into: [:]) { $0[$1.verdict.name] = $1.count } }
}

// MARK: Pages

extension Call {
    /// The requested page of a listing.
    var page: PageRequest {
        PageRequest(
            cursor: query["cursor"].flatMap { Base64URL.decode($0) }, limit: query["limit"].flatMap { Int($0) } ?? 100)
    }
}

extension API.Page {
    /// A page that the coordinator has read.
    init<Record>(_ listing: Listing<Record>, _ item: (Record) -> Item) {
        self.init(items: listing.items.map(item), nextCursor: listing.next.map { Base64URL.encode($0) })
    }

    /// One page of a list in memory. The cursor is an offset.
    init<Record>(_ page: PageRequest, of records: [Record], _ item: (Record) -> Item) throws(Problem) {
        var first = 0
        if let cursor = page.cursor {
            guard let text = String(validating: cursor, as: UTF8.self), let position = Int(text), position >= 0 else {
                throw .invalidRequest("cursor must be a nextCursor of this listing.", field: "cursor")
            }
            first = min(position, records.count)
        }
        let last = min(first + page.limit, records.count)
        self.init(
            items: records[first..<last].map(item),
            nextCursor: last < records.count ? Base64URL.encode(String(last).utf8) : nil)
    }
}
